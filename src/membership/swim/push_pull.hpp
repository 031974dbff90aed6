#pragma once

#include <cstdint>
#include <optional>

#include "artillery/clock.hpp"
#include "artillery/endpoint.hpp"
#include "membership/wire/message.hpp"

namespace artillery::membership {

/// The purpose of a stream. Most streams carry one question and one answer and are then closed. `messages` carries any
/// number. `compare` continues as an `exchange` if there is a difference.
enum class stream_purpose : std::uint8_t {
  ping,       ///< ours: a probe, after a datagram was not answered
  join,       ///< ours: first exchange with a seed
  compare,    ///< ours: anti-entropy, which compares digests first
  exchange,   ///< ours: both views, whole or only the buckets that differ
  fetch,      ///< ours: an event that a notice announced
  messages,   ///< ours: messages to one member, and their receipts
  datagrams,  ///< ours: datagrams to a member that they do not reach as such
  serve       ///< the peer's
};

struct stream {
  std::uint64_t number = 0;
  stream_purpose purpose{};
  endpoint peer;
  time_point deadline;  ///< then the stream is closed
  bool up = false;
  bool greeted = false;              ///< the peer's first frame has arrived
  bool spoken = false;               ///< our first frame was sent
  bool introduced = false;           ///< the peer has sent its own claim, and is accepted
  node_id who = {};                  ///< id of the peer: from its claim, or of the member that gets messages
  node_id certified = {};            ///< id of the peer by its certificate; none: any
  bucket_set buckets = all_buckets;  ///< of an exchange
  bool joining = false;              ///< of a push-pull: the member that asks knew no other
  bool introduces = false;           ///< of a push-pull: this node knew no other member when it began
};

/// A node whose certificate has another id than the member that it claims to be, or that has its address.
struct misnamed_node {
  endpoint at;
  node_id who;
  node_id certified;
};

/// A datagram that waits for its stream.
struct wrapped_datagram {
  node_id to;
  bytes datagram;
};
/// Number of datagrams that wait for their streams. Further ones are dropped.
inline constexpr std::size_t wrapped_max = 64;

/// An address where this node may find its cluster.
struct seed {
  endpoint at;
  time_point next_try;
  duration wait{};
  std::optional<time_point> forgotten_at = {};  ///< set for advisory seeds only
  bool tried = false;
};

/// Whether a seed is used for good.
enum class seed_kind : std::uint8_t {
  given,    ///< the user gave this address
  advisory  ///< found by a look-up, by discovery or in a former run: the member there may have left or moved
};

/// A seed that missed another attempt, after several others.
struct silent_seed {
  endpoint at;
  seed_kind kind = seed_kind::given;
};

/// Number of members above which an exchange covers only the buckets that differ.
inline constexpr std::size_t exchange_whole_max = 32;

/// Size in bytes above which a push-pull frame is sent and the next entry starts another. So a view of any size needs
/// no large buffer.
inline constexpr std::size_t push_pull_frame_size = std::size_t{32} << 10U;

}  // namespace artillery::membership
