#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/replication/types.hpp"
#include "replication/wire/message.hpp"

// The settings that the two ends of a stream exchange (docs/internals/wire-format.md, "Settings").

namespace artillery::replication {

/// The largest value that a chain, or a part of it, accepts, and the replica that sets this limit.
struct value_limit {
  std::uint64_t size = 0;  // 0: not known
  replica_id set_by;

  [[nodiscard]] bool is_known() const noexcept { return size != 0; }
  friend bool operator==(const value_limit&, const value_limit&) noexcept = default;
};

[[nodiscard]] inline value_limit smaller_of(const value_limit& a, const value_limit& b) noexcept {
  if (!a.is_known()) return b;
  return b.is_known() && b.size < a.size ? b : a;
}

/// Whether a part of the chain can keep its data on disks. Releases before `disk` do not wait for disks.
enum class disks_in_chain : std::uint8_t {
  unknown = 0,  // also: a replica of that part is of such a release
  none = 1,
  some = 2
};

/// The defects that replicas report of themselves. Each member has a bit for each replica; the head is bit 0.
struct defect_marks {
  std::uint64_t damaged = 0;     // its store cannot be read completely
  std::uint64_t unfit = 0;       // it asks for a replacement
  std::uint64_t backlogged = 0;  // its engine has had unwritten objects for a while

  [[nodiscard]] defect_marks only(std::uint64_t bits) const noexcept {
    return {damaged & bits, unfit & bits, backlogged & bits};
  }
  friend bool operator==(const defect_marks&, const defect_marks&) noexcept = default;
};

/// Settings that a replica sends to its neighbours and clients. 0: not sent.
struct peer_settings {
  std::uint64_t value_size_max = 0;
  value_limit takes{};  // of the sender and all replicas behind it
  std::uint64_t results_per_session_max = 0;
  std::uint64_t replicas_wanted = 0;
  std::uint64_t replicas_min = 0;
  disks_in_chain disks = disks_in_chain::unknown;    // of the sender and all replicas behind it
  std::uint64_t effects_max = effects_of_older_max;  // that they all take in one record; 0: not known yet
  std::vector<std::uint64_t> tags{};                 // of the sender: see `routing::tag`
  space_report space{};                              // of the sender and all replicas behind it
  node_id older{};              // one of them that runs an older release, if `effects_max` shows that
  std::uint64_t with_disk = 0;  // a bit for each replica of the view that is known to have a disk; the head is bit 0
  defect_marks marks{};
  chain_size size{};  // committed at the sender, if that is a replica

  friend bool operator==(const peer_settings&, const peer_settings&) noexcept = default;
};

inline constexpr std::size_t settings_tags_max = 256;
/// Maximum size of the frame's body. A longer one is malformed.
inline constexpr std::size_t settings_size_max = 4096;

void encode(frame& out, std::uint64_t epoch, const peer_settings& message);
[[nodiscard]] std::optional<peer_settings> decode_settings(bytes_view in);

/// A setting that differs between two nodes, though it should not, or a value that only one of them accepts.
struct settings_difference {
  std::string_view setting;  // name in the configuration; static text
  std::uint64_t own = 0;
  std::uint64_t others = 0;

  friend bool operator==(const settings_difference&, const settings_difference&) noexcept = default;
};

/// Returns one sentence with the setting, both values and the remedy. `who`: the other node.
[[nodiscard]] std::string explain(const settings_difference& what, std::string_view who);
/// Likewise for an event that reports a problem of another node, such as `settings_differ`. Empty for all others.
[[nodiscard]] std::string explain(const event& what);

/// A setting of a peer that differs from this replica's.
struct known_difference {
  settings_difference what;
  node_id who;
};

/// How often a replica ended its stream while it was receiving.
struct refusal {
  /// Number of links in a row that must end with the same record in flight before its size is taken for the reason.
  static constexpr std::uint32_t times_max = 5;

  replica_id by;
  version last;             // newest record that it held when it reconnected
  std::uint32_t times = 0;  // in a row, each time with the next record in flight
};

/// What a replica reports of itself and all replicas behind it.
struct rear_report {
  value_limit takes;
  disks_in_chain disks = disks_in_chain::unknown;
  std::uint64_t effects_max = 0;  // 0: not known yet
  space_report space{};
  node_id older{};
  friend bool operator==(const rear_report&, const rear_report&) noexcept = default;
};

}  // namespace artillery::replication
