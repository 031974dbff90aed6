#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "chains/backup/restore_checks.hpp"
#include "chains/io/chains_folder.hpp"
#include "net/file/locked_directory.hpp"
#include "replication/io/space_account.hpp"
#include "replication/storage/io/backup_reader.hpp"

namespace artillery::chains {

/// The folder of a replica that is made from a backup, beside the replicas of a running node. The calls block.
class staged_replica {
public:
  staged_replica(chains_folder folder, restore_checks checks, const node_id& node, bool has_engine,
                 const net::strand& of)
      : folder_{std::move(folder)}, checks_{std::move(checks)}, node_{node}, has_engine_{has_engine}, space_{of} {}

  /// Reads the whole backup. Writes the folder, except in a dry run.
  [[nodiscard]] replication::disk_problem write(replication::backup_reader& from);
  /// Returns why the chain may not continue with what `write` has read. It does not block.
  [[nodiscard]] replication::disk_problem check(const call_result& survey) const {
    if (auto problem = checks_.check_content(result_.info, epoch_, survey.surveyed)) return problem;
    return checks_.check_copies(result_.info.last, node_, survey.answers, survey.surveyed.hosts);
  }
  /// Makes it the chain's folder. No replica may use that.
  [[nodiscard]] replication::disk_problem install();
  /// Deletes what was not installed, and allows the next restore of this chain.
  void clean_up();

  [[nodiscard]] const restore_checks& checks() const noexcept { return checks_; }
  [[nodiscard]] const restore_result& result() const noexcept { return result_; }

private:
  [[nodiscard]] replication::disk_problem prepare_folder();
  [[nodiscard]] replication::disk_problem claim_space(std::uint64_t bytes_read);
  [[nodiscard]] std::string path() const { return folder_.restoring_of(checks_.chain) + "/replica"; }

  chains_folder folder_;
  restore_checks checks_;
  node_id node_;
  bool has_engine_;
  replication::space_account space_;
  std::uint64_t free_ = replication::disk_usage::unlimited;  // the least that the disk had without this restore
  net::locked_directory lock_;
  bool is_locked_ = false;
  restore_result result_;
  std::uint64_t epoch_ = 0;
};

}  // namespace artillery::chains
