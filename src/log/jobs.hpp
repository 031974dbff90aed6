#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <system_error>
#include <variant>
#include <vector>

#include "log/apply/history_id.hpp"
#include "replication/log_format/window.hpp"

// Work that blocks. The core describes it, and `disk_worker` and `machine_worker` do it on other threads.

namespace artillery::replication::machines {

struct snapshot_info {
  position at{};
  std::uint64_t size = 0;  ///< of the sequence of bytes that is transferred, including the files of its folder
  std::uint32_t checksum = 0;
  bool has_files = false;  ///< it has a folder, so release 0.3 cannot read it

  friend bool operator==(const snapshot_info&, const snapshot_info&) noexcept = default;
};

/// A short name of a snapshot, for reports. A request has the whole `snapshot_info`.
struct snapshot_tag {
  std::uint64_t index = 0;  ///< 0: none
  std::uint32_t checksum = 0;

  friend bool operator==(const snapshot_tag&, const snapshot_tag&) noexcept = default;
};

[[nodiscard]] inline snapshot_tag tag_of(const std::optional<snapshot_info>& snapshot) noexcept {
  return snapshot ? snapshot_tag{snapshot->at.index, snapshot->checksum} : snapshot_tag{};
}

/// A snapshot that is being received.
struct partial_snapshot {
  snapshot_info of{};
  /// Where the next piece begins. After a restart or an error it goes back to the last sync, and is below `of.size`.
  std::uint64_t offset = 0;

  friend bool operator==(const partial_snapshot&, const partial_snapshot&) noexcept = default;
};

struct versioned_digest {
  std::uint64_t version = 0;
  std::uint64_t value = 0;

  friend bool operator==(const versioned_digest&, const versioned_digest&) noexcept = default;
};

struct entry_range {
  std::uint64_t first = 0;
  std::uint64_t last = 0;

  [[nodiscard]] bool holds(std::uint64_t index) const noexcept { return first <= index && index <= last; }
  friend bool operator==(const entry_range&, const entry_range&) noexcept = default;
};

[[nodiscard]] inline bool any_holds(const std::vector<entry_range>& ranges, std::uint64_t index) noexcept {
  return std::ranges::any_of(ranges, [index](const entry_range& each) { return each.holds(index); });
}

/// L10: the entries of a call of `apply` that has thrown, or has not returned.
struct suspect_entries {
  /// After so many deaths at one entry, the next start pauses there. A single one may have any cause.
  static constexpr std::uint64_t deaths_max = 2;

  entry_range range{};       ///< all 0: none
  std::uint64_t deaths = 0;  ///< of consecutive processes, each within a call for exactly these entries

  /// Returns the record after which the next start tries the entries once more.
  [[nodiscard]] suspect_entries for_next_start() const noexcept { return {range, std::min(deaths, deaths_max - 1)}; }
};

/// What the files of a node hold: a journal of consecutive entries, and at most one snapshot.
struct stored_state {
  std::uint64_t first = 1;  ///< `last.index + 1` if the journal is empty
  position last{};          ///< stays known if the journal is empty
  std::uint64_t synced = 0;
  std::uint64_t journal_bytes = 0;
  std::optional<snapshot_info> snapshot{};
  bool must_load = false;            ///< the snapshot came from elsewhere, and the machine may hold only a part of it
  std::vector<entry_range> holes{};  ///< entries of the journal that were found damaged, in order
  std::uint64_t outvoted_at = 0;     ///< see `disk::set_verdict`
  std::optional<versioned_digest> initial{};
  position reached{};  ///< see `disk::set_reached`
  std::optional<partial_snapshot> partial{};
  std::uint64_t linked_bytes = 0;  ///< of the snapshot: in holes, and in hard links to the state machine's files
  /// Set if this process has verified the whole snapshot while receiving it: the sum of its files' stamps at that time.
  std::optional<std::uint64_t> verified_stamp{};
  std::optional<position> adopting{};  ///< see `disk::begin_adoption`; all 0 if it is damaged
  bool has_adopted = false;
  bool has_damaged_folder = false;               ///< of a former `snapshot`; `disk::erase_snapshot` frees its files
  snapshot_tag copy_of{};                        ///< L8: the last one that was received, until `disk::confirm_copy`
  std::vector<std::uint64_t> equalled_copies{};  ///< see `disk::set_equalled_copies`
  std::uint64_t identified_from = 0;             ///< see `disk::set_identified`
  std::optional<log_skips> skips = log_skips{};  ///< see `disk::set_skips`; nothing if the record is damaged
  suspect_entries suspects{};                    ///< as `disk::open` has found them
  bool has_fatal_snapshots = false;              ///< likewise: see `snapshot_trace`
  bool is_streamed = false;                      ///< `snapshot` needs the open database

  /// Whether the files show that this node has been part of a log.
  [[nodiscard]] bool has_log() const noexcept { return journal_bytes != 0 || snapshot || must_load; }
  /// Returns the disk space that the snapshot takes.
  [[nodiscard]] std::uint64_t snapshot_space() const noexcept { return snapshot ? snapshot->size - linked_bytes : 0; }
  /// Returns the entry from which on no damage is known.
  [[nodiscard]] std::uint64_t intact_from() const noexcept { return holes.empty() ? first : holes.back().last + 1; }
};

/// Each job is atomic in a crash, and can be repeated after an error.
namespace disk {
/// Reads the files, deletes unfinished ones, and syncs.
struct open {};
/// The first batch `continues` the journal. In an empty journal, it may begin with earlier entries.
struct append {
  std::vector<batch> batches;
  bool syncs = false;
};
/// Returns the batch with this entry, and later ones until they exceed `bytes_max`. None if the journal lacks it.
/// If the entry is damaged, the error is `errc::damaged_data`, and `stored_state::holes` lists it.
struct read {
  std::uint64_t from = 0;
  std::size_t bytes_max = 0;
};
/// Adds to a new segment that begins with the entry `first`; the batch with that entry starts it. The segment takes
/// effect once it reaches the next one. After an error, start it again.
struct patch {
  std::uint64_t first = 0;
  std::vector<batch> batches;
};
/// Deletes whole files of entries before this one, as long as `kept_bytes` remain.
struct trim {
  std::uint64_t before = 0;
  std::uint64_t kept_bytes = 0;
};
/// Empties the journal, which then continues after this position.
struct reset {
  position at;
};
/// Returns bytes of the snapshot. Later jobs may overtake `read_piece`, `write_piece` and `erase_partial`, but these
/// three keep their order.
struct read_piece {
  std::uint64_t offset = 0;
  std::size_t bytes_max = 0;
};
/// Continues `stored_state::partial`; offset 0 replaces it. The last piece checks and syncs it. Damage deletes it, and
/// so does a lack of space for all that is left. A piece that does not continue it is `errc::invalid_argument`.
struct write_piece {
  snapshot_info of;
  std::uint64_t offset = 0;
  bytes data;
  std::uint64_t hole_bytes = 0;  ///< see `peer_message`
};
/// Makes the received file the snapshot, with `must_load`. Resets the journal to its position, unless that is between
/// `first - 1` and `last`.
struct accept_received {};
/// Clears `must_load`, or sets it. Erases a snapshot whose files the database has taken.
struct mark_loaded {
  bool is_loaded = true;
  std::uint64_t linked_bytes = 0;  ///< after the load
};
/// Makes the file that the machine has written the snapshot.
struct accept_written {};
struct erase_snapshot {};
struct erase_partial {};
/// Records the digest before the first entry. A crash may leave none.
struct set_initial {
  versioned_digest digest;
};
/// L7: records a synced position of the journal's newest epoch. It shows if the journal later loses that epoch.
struct set_reached {
  position at;
};
/// L7: records that the state machine has a history id whenever it has this entry. 0 removes the record.
struct set_identified {
  std::uint64_t from = 0;
};
/// L8: records that the state after this entry differed from that of a majority. 0 removes the record.
struct set_verdict {
  std::uint64_t outvoted_at = 0;
};
/// L8: clears `stored_state::copy_of`.
struct confirm_copy {};
/// L8: records the copies at other nodes that have had the same digest as this node: see `witnesses`.
struct set_equalled_copies {
  static constexpr std::size_t count_max = 64;
  std::vector<std::uint64_t> keys;
};
/// L14: records the skips that the state machine and the snapshot agree with.
struct set_skips {
  log_skips skips;
};
/// L12: records that the state machine has data of its own, which is to begin a log at this position; all 0 at first.
struct begin_adoption {
  position at{};
};
/// Replaces that record by `has_adopted`.
struct end_adoption {};
}  // namespace disk

using disk_job = std::variant<disk::open, disk::append, disk::read, disk::trim, disk::reset, disk::read_piece,
                              disk::write_piece, disk::accept_received, disk::mark_loaded, disk::accept_written,
                              disk::erase_snapshot, disk::patch, disk::begin_adoption, disk::end_adoption,
                              disk::set_initial, disk::set_verdict, disk::set_reached, disk::erase_partial,
                              disk::confirm_copy, disk::set_equalled_copies, disk::set_identified, disk::set_skips>;

struct disk_result {
  std::error_code error{};
  std::string problem{};  ///< file, cause and remedy. Without an error: damage that `disk::open` has passed over
  stored_state stored{};  ///< after the job, also if it failed
  std::vector<batch> batches{};
  bytes piece{};
  bool is_known_damage = false;  ///< an earlier job has reported the problem
  std::uint64_t hole_bytes = 0;  ///< of the whole snapshot, with a `piece`
};

/// L10: what a call of `apply` leaves in the node's files, so that the next start knows where it has ended.
struct call_trace {
  bool records_exception = false;
  /// If this is set, it is recorded before the call, and `after` replaces it when the call has returned.
  std::optional<suspect_entries> during{};
  suspect_entries after{};
};

struct machine_job {
  enum class kind : std::uint8_t {
    sync,           ///< `sync`, then `last_applied`, `stored_history_id`, and at index 0 `has_unreplicated_data`
    apply,          ///< `entries`; checks the number of results
    digest,         ///< `digest_version` and `compute_digest`
    store_history,  ///< `history`
    load_snapshot,  ///< checks the stored snapshot, loads it, and continues like `sync`; checks the index
    recover,        ///< `recover_after_exception`; if that returns true, continues like `sync`
    write_snapshot  ///< `at`; writes and syncs a new file, on a thread of its own
  };

  kind what = kind::sync;
  std::vector<committed_entry> entries{};
  position at{};
  history_id history{};
  std::optional<std::uint64_t> verified_stamp{};  ///< of `stored_state`: unchanged files are not read twice
  /// L7: a position of the machine that the chain has. If a `database_guard` names another one, `load_snapshot` loads
  /// nothing. Its result is then that of a `recover` without a sync.
  position checked{};
  bool is_check_doubtful = false;  ///< see `window_page::is_position_doubtful`
  bool skips = false;              ///< L14: `apply` only passes the index of its one entry
  call_trace trace{};
};

struct machine_result {
  machine_job::kind of = machine_job::kind::sync;
  /// `errc::machine_failed`, or the error of a file. With `errc::damaged_data`, the machine was not called.
  /// `errc::foreign_data`: a restored snapshot was not loaded, since the machine is not empty.
  std::error_code error{};
  std::string problem{};         ///< without an error: a warning
  std::vector<bytes> results{};  ///< after an exception: those that were added before it
  std::uint64_t last_applied = 0;
  bool is_durable = false;
  std::optional<std::uint64_t> digest{};
  std::uint64_t digest_version = 0;
  std::optional<history_id> history{};  ///< nothing if the machine stores none
  bool has_recovered = false;
  bool is_system_error = false;    ///< the machine has thrown an error that a restart may end, such as a full disk
  std::uint64_t linked_bytes = 0;  ///< of a loaded snapshot: see `stored_state`
  /// Nothing if `last_applied` is above 0, or the state machine cannot tell.
  std::optional<bool> has_unreplicated_data{};
  bool may_have_data = false;       ///< of a `sync` that has failed: `has_unreplicated_data` returns true, or throws
  bool refuses_snapshots = false;   ///< after an error: see `database_guard`
  bool needs_recovery = false;      ///< a `write_snapshot` that has failed has left the database closed
  bool has_taken_snapshot = false;  ///< the loaded database shares files with the snapshot, and changes them
};

}  // namespace artillery::replication::machines
