#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <system_error>
#include <variant>
#include <vector>

#include "replication/machines/batch.hpp"

// Work that blocks. The core describes it, and `disk_worker` and `machine_worker` do it on other threads.

namespace artillery::replication::machines {

struct snapshot_info {
  position at{};
  std::uint64_t size = 0;  ///< of the file
  std::uint32_t checksum = 0;

  friend bool operator==(const snapshot_info&, const snapshot_info&) noexcept = default;
};

/// What the files of a node hold: a journal of entries without gaps, and at most one snapshot.
struct stored_state {
  std::uint64_t first = 1;  ///< `last.index + 1` if the journal is empty
  position last{};          ///< stays known if the journal is empty
  std::uint64_t synced = 0;
  std::uint64_t journal_bytes = 0;
  std::optional<snapshot_info> snapshot{};
  bool must_load = false;  ///< the snapshot came from elsewhere, and the machine may hold only a part of it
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
/// At damage, the journal then begins behind it, and the error is `errc::damaged_data`.
struct read {
  std::uint64_t from = 0;
  std::size_t bytes_max = 0;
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
/// Returns bytes of the snapshot's file.
struct read_piece {
  std::uint64_t offset = 0;
  std::size_t bytes_max = 0;
};
/// Adds to the file that is being received; offset 0 begins it. The last piece checks and syncs it. After an error, the
/// file is deleted.
struct write_piece {
  snapshot_info of;
  std::uint64_t offset = 0;
  bytes data;
};
/// Makes the received file the snapshot, with `must_load`. Resets the journal to its position, unless that is between
/// `first - 1` and `last`.
struct accept_received {};
/// Clears `must_load`, or sets it.
struct mark_loaded {
  bool is_loaded = true;
};
/// Makes the file that the machine has written the snapshot.
struct accept_written {};
struct erase_snapshot {};
}  // namespace disk

using disk_job =
    std::variant<disk::open, disk::append, disk::read, disk::trim, disk::reset, disk::read_piece, disk::write_piece,
                 disk::accept_received, disk::mark_loaded, disk::accept_written, disk::erase_snapshot>;

struct disk_result {
  std::error_code error{};
  std::string problem{};  ///< file, cause and remedy. Without an error: damage that `disk::open` has passed over
  stored_state stored{};  ///< after the job, also if it failed
  std::vector<batch> batches{};
  bytes piece{};
};

struct machine_job {
  enum class kind : std::uint8_t {
    sync,           ///< `sync`, then `last_applied`
    apply,          ///< `entries`; checks the number of results
    digest,         ///< `digest`
    load_snapshot,  ///< checks the stored snapshot, loads it, and continues like `sync`; checks the index
    write_snapshot  ///< `at`; writes and syncs a new file, on a thread of its own
  };

  kind what = kind::sync;
  std::vector<committed_entry> entries{};
  position at{};
};

struct machine_result {
  machine_job::kind of = machine_job::kind::sync;
  /// `errc::machine_failed`, or the error of a file. With `errc::damaged_data`, the machine was not called.
  std::error_code error{};
  std::string problem{};
  std::vector<bytes> results{};  ///< after an exception: those that were added before it
  std::uint64_t last_applied = 0;
  bool is_durable = false;
  std::optional<std::uint64_t> digest{};
};

}  // namespace artillery::replication::machines
