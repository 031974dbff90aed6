#pragma once

#include <cstdint>
#include <string>
#include <system_error>
#include <variant>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/discovery/types.hpp"
#include "base/codec/wire.hpp"

// The frame of artillery's own providers: a datagram as in base/codec/wire.hpp with this body:
//
//   total length 2 (of the whole datagram; must match) | minor version 1 | realm 8 | node id 16 | boot epoch µs 8
//   | sequence 4 | ttl ms 4 | query id 8 | hop limit 1 | answer port 2 | send time µs 8 | authentication length 2
//   | fields … | authentication trailer (none yet)
//
// A field is: type 1 | length 2 | value. Unknown fields are skipped. If the type of an unknown field has its high bit
// set, the field is critical and the frame is refused. The hop limit will not be authenticated, because relays change
// it.

namespace artillery::discovery {

/// Largest datagram in bytes; larger ones are refused. This size passes every link unfragmented, including tunnels.
inline constexpr std::size_t frame_size_max = 1200;
/// Questions are padded to this size in bytes, so that an ordinary answer is not larger than its question.
inline constexpr std::size_t frame_size_aim = 512;

/// Identifies the cluster in frames by two hashes of its name. All datagrams of artillery carry `tag`. `hash` is longer
/// and makes accidental matches on the shared port sufficiently unlikely.
struct realm {
  std::uint32_t tag = 0;
  std::uint64_t hash = 0;

  [[nodiscard]] static realm of(std::string_view cluster) noexcept;
};

/// Orders the frames of one node. Frames of a later run of the node are later than all frames of earlier runs.
struct position {
  std::uint64_t epoch = 0;
  std::uint32_t sequence = 0;

  friend constexpr bool operator==(const position&, const position&) noexcept = default;
  friend constexpr std::strong_ordering operator<=>(const position&, const position&) noexcept = default;
};

enum class frame_kind : std::uint8_t { announce = 1, goodbye = 2, seek = 3, offer = 4 };

struct frame_header {
  frame_kind kind{};
  node_id node;
  position at;
  duration ttl{};  ///< whole milliseconds
  std::uint64_t query = 0;
  std::uint8_t hop_limit = 0;
  std::uint16_t answer_port = 0;  ///< 0: the datagram's source port
  std::uint64_t sent_us = 0;
  bool v6_only = false;  ///< on this link, the sender receives only IPv6

  friend bool operator==(const frame_header&, const frame_header&) = default;
};

/// The body of ANNOUNCE, which is sent to all, and of OFFER, which answers a question.
struct announcement {
  service what;

  friend bool operator==(const announcement&, const announcement&) = default;
};

struct goodbye {
  node_id instance;

  friend bool operator==(const goodbye&, const goodbye&) = default;
};

struct question {
  /// Number of known services that fit into the largest frame together with the longest type.
  static constexpr std::size_t known_max = 128;

  std::string type;                  ///< empty: any type
  node_id instance;                  ///< if set, only this instance is asked
  std::vector<std::uint64_t> known;  ///< upper halves of the instance ids that need not answer
  bool first_wins = false;           ///< only the first answer counts, so less loaded hosts should answer sooner

  friend bool operator==(const question&, const question&) = default;
};

struct frame {
  frame_header header;
  std::variant<announcement, goodbye, question> body;
  /// Fields that this version does not know, as received. Relays pass them on.
  std::vector<std::byte> other_fields = {};

  friend bool operator==(const frame&, const frame&) = default;
};

/// Writes `what` into `out`, which is cleared first. Pads it to at least `size_min` bytes.
void encode(const frame& what, const realm& where, std::size_t size_min, std::vector<std::byte>& out);

struct decoded_frame {
  std::error_code error;  ///< malformed, unsupported_version, wrong_cluster, checksum_mismatch
  frame what;
};

/// Decodes any bytes to a frame or an error. The service in a decoded announcement is valid.
[[nodiscard]] decoded_frame decode(bytes_view datagram, const realm& where);

}  // namespace artillery::discovery
