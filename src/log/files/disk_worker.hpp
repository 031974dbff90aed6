#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <cstdint>
#include "artillery/replication/log_types.hpp"
#include "log/files/files.hpp"
#include "log/jobs.hpp"
#include "log/journal/journal.hpp"
#include "log/snapshot/snapshot_file.hpp"
#include "log/snapshot/snapshot_receiver.hpp"
#include "log/snapshot/snapshot_source.hpp"

namespace artillery::replication::machines {

/// A `disk::read_piece`, `write_piece` or `erase_partial`, on its way from the `disk_worker` to the `piece_worker` and
/// back.
struct piece_task {
  disk_job job;
  std::optional<stored_snapshot> stored{};
  std::uint64_t version = 0;  ///< changes with `stored`
  disk_result result{};
  std::optional<snapshot_receiver::status> received{};
};

/// Reads and writes the pieces of snapshots, one call at a time. It may run beside the `disk_worker`.
class piece_worker {
public:
  explicit piece_worker(files& folder) noexcept : folder_{folder}, receiver_{folder} {}

  [[nodiscard]] static bool takes(const disk_job& job) noexcept;
  /// Throws.
  [[nodiscard]] snapshot_receiver::status open();
  /// Blocks. All errors are in the task's result.
  void run(piece_task& task, const progress_hook& progress = [] {});
  /// Frees the memory that reading a snapshot has taken.
  void close_source() noexcept { source_.reset(); }

private:
  files& folder_;
  snapshot_receiver receiver_;
  std::optional<snapshot_source> source_;
  std::uint64_t version_ = 0;  // of `source_`
};

/// Does the jobs of a log's files, one at a time. The first one is `disk::open`.
class disk_worker {
public:
  disk_worker(files& folder, const log_config& config) : folder_{folder}, journal_{folder, config.kept_bytes} {}

  /// Blocks. All errors are in the result.
  [[nodiscard]] disk_result run(const disk_job& job);

  // The steps of `run`, for a caller that gives `pieces` another thread.
  /// Does a job that `pieces` does not take. Pass `take_obsolete` to `remove_obsolete` afterwards.
  [[nodiscard]] disk_result run_short(const disk_job& job);
  [[nodiscard]] std::vector<std::string> take_obsolete() noexcept { return std::exchange(obsolete_, {}); }
  [[nodiscard]] piece_task begin(disk_job job);
  [[nodiscard]] piece_worker& pieces() noexcept { return pieces_; }
  [[nodiscard]] disk_result finish(piece_task task);

private:
  void perform(const disk::open& job, disk_result& result);
  void perform(const disk::append& job, disk_result& result);
  void perform(const disk::read& job, disk_result& result);
  void perform(const disk::trim& job, disk_result& result);
  void perform(const disk::reset& job, disk_result& result);
  // `run_short` only prepares the files for these.
  static void perform(const disk::read_piece& /*job*/, disk_result& /*result*/) {}
  static void perform(const disk::write_piece& /*job*/, disk_result& /*result*/) {}
  static void perform(const disk::erase_partial& /*job*/, disk_result& /*result*/) {}

  void perform(const disk::accept_received& job, disk_result& result);
  void perform(const disk::mark_loaded& job, disk_result& result);
  void perform(const disk::accept_written& job, disk_result& result);
  void perform(const disk::erase_snapshot& job, disk_result& result);
  void perform(const disk::patch& job, disk_result& result);
  void perform(const disk::set_initial& job, disk_result& result);
  void perform(const disk::begin_adoption& job, disk_result& result);
  void perform(const disk::end_adoption& job, disk_result& result);
  void perform(const disk::set_verdict& job, disk_result& result);
  void perform(const disk::set_reached& job, disk_result& result);
  void perform(const disk::set_identified& job, disk_result& result);
  void perform(const disk::set_skips& job, disk_result& result);
  void perform(const disk::confirm_copy& job, disk_result& result);
  void perform(const disk::set_equalled_copies& job, disk_result& result);

  [[nodiscard]] stored_state stored() const;
  void read_copy_records();
  void read_skips(disk_result& result);
  void find_obsolete();
  void defer_freeing(const std::string& name);
  void remove_loaded();
  void unsettle() noexcept;
  void set_snapshot(const std::optional<stored_snapshot>& next);
  void finish_accepting(const stored_snapshot& accepted);
  void settle_names();

  files& folder_;
  journal journal_;
  bool is_open_ = false;
  std::uint64_t outvoted_at_ = 0;
  std::optional<versioned_digest> initial_;
  position reached_;
  std::uint64_t identified_from_ = 0;
  std::optional<log_skips> skips_;
  suspect_entries suspects_;
  bool has_fatal_snapshots_ = false;
  snapshot_tag copy_of_;
  std::vector<std::uint64_t> equalled_copies_;
  std::optional<position> adopting_;
  bool has_adopted_ = false;
  std::optional<snapshot_info> snapshot_;
  bool must_load_ = false;
  bool is_unsettled_ = false;             // an error has interrupted a change of the snapshots' names
  std::optional<snapshot_info> written_;  // while `accept_written` has not succeeded
  std::string root_;                      // the folder of the snapshot, also of a damaged one
  bool is_streamed_ = false;
  std::uint64_t linked_bytes_ = 0;
  std::optional<std::uint64_t> verified_stamp_;
  std::uint64_t version_ = 0;  // see `piece_task`
  std::vector<std::string> obsolete_;
  std::vector<std::string> doubtful_;  // folders that stay until the snapshot is replaced
  snapshot_receiver::status received_;
  bool is_accepted_ = false;  // `received_` has become the snapshot
  piece_worker pieces_{folder_};
};

}  // namespace artillery::replication::machines
