#pragma once

#include <optional>

#include "artillery/replication/log_types.hpp"
#include "replication/machines/files.hpp"
#include "replication/machines/jobs.hpp"
#include "replication/machines/journal.hpp"
#include "replication/machines/snapshot_file.hpp"

namespace artillery::replication::machines {

/// Does the jobs of a log's files, one at a time. The first one is `disk::open`.
class disk_worker {
public:
  disk_worker(files& folder, const log_config& config) : folder_{folder}, journal_{folder, config.kept_bytes} {}

  /// Blocks. All errors are in the result.
  [[nodiscard]] disk_result run(const disk_job& job);

private:
  void perform(const disk::open& job, disk_result& result);
  void perform(const disk::append& job, disk_result& result);
  void perform(const disk::read& job, disk_result& result);
  void perform(const disk::trim& job, disk_result& result);
  void perform(const disk::reset& job, disk_result& result);
  void perform(const disk::read_piece& job, disk_result& result);
  void perform(const disk::write_piece& job, disk_result& result);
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

  void receive(const disk::write_piece& piece);
  void finish_accepting(const snapshot_info& accepted);
  void settle_names();

  files& folder_;
  journal journal_;
  bool is_open_ = false;
  std::uint64_t outvoted_at_ = 0;
  std::optional<versioned_digest> initial_;
  position reached_;
  std::optional<position> adopting_;
  bool has_adopted_ = false;
  std::optional<snapshot_info> snapshot_;
  bool must_load_ = false;
  bool is_unsettled_ = false;             // an error has interrupted a change of the snapshots' names
  std::optional<snapshot_info> written_;  // while `accept_written` has not succeeded
  std::optional<snapshot_check> received_;
  snapshot_check sent_;
};

}  // namespace artillery::replication::machines
