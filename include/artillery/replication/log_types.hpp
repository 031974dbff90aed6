#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/clock.hpp"
#include "artillery/detail/enum_names.hpp"
#include "artillery/node_id.hpp"

/// @file
/// The plain values of a `replicated_log`.

namespace artillery::replication {

/// Maximum size of an entry in bytes. It does not depend on `value_size_max`.
inline constexpr std::size_t entry_size_max = std::size_t{16} << 20U;

/// Configuration of a `replicated_log`. Nodes may have different values.
struct log_config {
  /// Size in bytes of the newest entries, which each replica keeps in memory. While a disk lags, they may grow to five
  /// times this size, plus one entry. From 1 KiB to 64 MiB.
  std::size_t memory_bytes = std::size_t{8} << 20U;
  /// Size in bytes of the applied entries that stay on disk. A node that has missed less returns without a snapshot.
  /// A machine in memory writes a snapshot after as many bytes, or after the size of its last one if that is more.
  /// A node keeps less while its disk is short of space, and up to 16 times as much for a node that catches up.
  std::uint64_t kept_bytes = std::uint64_t{64} << 20U;
  /// A machine counts as stalled while one call of `apply` has lasted this long. Writers then no longer wait for it,
  /// and its node keeps the entries on disk.
  duration apply_timeout = std::chrono::seconds{3};
  /// Like `apply_timeout` for its other functions, for which the writers at other nodes wait at most 200 ms. It limits
  /// the time without progress, not the duration. An interrupted transfer of a snapshot can resume for this long, and
  /// for at least 30 s. A snapshot that finishes after this timeout is still used.
  duration snapshot_timeout = std::chrono::minutes{10};
  /// Digests are compared at each multiple of this index, when the log is idle, and when a state machine starts.
  /// If a digest takes long, the nodes skip multiples, so that hashing takes at most about a tenth of the time.
  std::uint64_t digest_interval = 100'000;
  /// Maximum number of calls of one kind that wait at this node.
  std::size_t waiting_max = 65'536;
  /// Maximum rate at which this node sends snapshots, to all receivers together. At least 1,024; 0 means no limit.
  std::uint64_t snapshot_bytes_per_second = 0;
  /// Begins the log with this node's database, if that has data but was never replicated, and the log has no entries.
  /// With entries, such a database is refused. It has no effect on any other database, so it can stay set. A
  /// `state_machine` needs `has_unreplicated_data` for it.
  bool adopt = false;
  /// The state machine gets no entry from this index on, and then counts as failed. That ends when the entry at which
  /// it has stopped is skipped: see `replicated_log::async_skip`. 1 starts a node without applying; 0 means no pause.
  std::uint64_t pause_at = 0;

  /// Returns what is wrong, or an empty text.
  [[nodiscard]] std::string validate() const;
};

/// Options of `replicated_log::async_submit`.
struct submit_options {
  duration timeout = std::chrono::seconds{5};  ///< time limit of the call; above 0
  /// Appends the entry only if the log ends at this index, which is 0 for an empty log. Otherwise: `errc::log_moved`.
  std::optional<std::uint64_t> after{};
  /// A term that this log object got from `async_lead`; 0: none. Once a log has had a term, every entry needs the
  /// current one. Otherwise: `errc::not_leader`.
  std::uint64_t term = 0;
  /// The entry is accepted even while the disks are full. Set this only for an entry that deletes data, since it uses
  /// the space that the nodes keep for their own work. A head before release 0.6 answers `errc::unsupported_version`.
  bool frees_space = false;
};

/// Result of `replicated_log::async_submit`.
struct submit_result {
  std::uint64_t index = 0;  ///< place of the entry in the log, from 1
  /// What this node's machine returned. Nothing if it did not apply the entry in time, or a snapshot skipped the entry.
  std::optional<bytes> value{};
  /// With an error, or without a value: the cause in words. Empty if there is nothing to add.
  std::string problem{};
};

/// How far a node's copy of the replicated log can be relied on.
enum class machine_state : std::uint8_t {
  unknown,      ///< the node does not answer
  absent,       ///< the node runs no `replicated_log`
  catching_up,  ///< it starts, or lacks older entries or a snapshot
  complete,     ///< it counts as a copy
  stalled,      ///< its machine or its disk makes no progress
  failed        ///< its machine has thrown and needs a snapshot, or is refused since its digest differs
};

/// What this node knows of the machine of another replica.
struct machine_status {
  node_id node;                                  ///< the node of that replica
  machine_state state = machine_state::unknown;  ///< `problem` explains it
  std::uint64_t applied = 0;                     ///< newest entry that its machine has applied
  std::string problem{};                         ///< cause and remedy; empty if there is none
};

/// Snapshot of a `replicated_log`, for display and monitoring.
struct log_status {
  machine_state state = machine_state::catching_up;  ///< of this node; `problem` explains it
  std::uint64_t first = 1;                           ///< oldest entry that this node keeps
  std::uint64_t committed = 0;                       ///< newest entry that it knows of
  std::uint64_t applied = 0;                         ///< newest entry that its machine has applied
  std::uint64_t disk_bytes = 0;                      ///< of its entries and its snapshot, without hard links
  std::uint64_t snapshots_written = 0;               ///< successful calls of `state_machine::write_snapshot`
  std::uint64_t snapshots_loaded = 0;                ///< successful calls of `state_machine::load_snapshot`
  std::uint64_t snapshot_bytes_left = 0;             ///< of the snapshot that it receives
  std::uint64_t diverged_at = 0;                     ///< index at which two digests differ; 0: none
  std::string problem{};                             ///< cause and remedy; empty if there is none
  std::vector<machine_status> others{};              ///< the other replicas
  bool applies_late = false;  ///< its state machine is at least 5 s behind the entries that it knows of
  /// When the last entry of this node timed out, if all have done so for six seconds.
  std::optional<time_point> entries_failed_at{};
  std::uint64_t term = 0;  ///< newest term that this node knows of; 0: the log has never had a leader
  /// The node that leads in `term`; nothing if that term has ended. It is advisory: use it to route requests.
  std::optional<node_id> leader{};
  std::uint64_t snapshot_bytes_sent = 0;      ///< to other nodes, since this log started
  std::uint64_t snapshot_bytes_received = 0;  ///< from other nodes, since this log started
  /// Whether this node has `expect` 0. It never counts as a copy, so `complete` only means that its log works.
  bool is_follower = false;
  /// Whether its `state_machine` is on disk, but lacks `stored_history_id`, or has started at index 0 without
  /// `has_unreplicated_data`.
  bool lacks_checks = false;
  /// Whether this node needs entries or a snapshot that no node offers, and no other node can apply entries either.
  bool lacks_donor = false;
  /// Why no snapshot could replace this node's database, with the remedy; empty if one can.
  std::string load_obstacle{};
  std::uint64_t stopped_at = 0;          ///< the entry at which its state machine has failed or is paused; 0: none
  std::vector<std::uint64_t> skipped{};  ///< the entries that no state machine applies, in ascending order
  /// What a node that is catching up is busy with or waits for, if that can take long; otherwise empty.
  std::string activity{};
};

/// Returns the name of an enumerator.
template <class = void>
[[nodiscard]] constexpr std::string_view to_string(detail::enumerator_of<machine_state> value) noexcept {
  return value.name;
}

}  // namespace artillery::replication
