#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "artillery/chains/backup.hpp"
#include "chains/step.hpp"
#include "replication/chain/disk_usage.hpp"
#include "replication/storage/disk_problem.hpp"

namespace artillery::chains {

/// Decides whether one chain of a running cluster may continue with a backup. Each function returns the reason against
/// it.
struct restore_checks {
  std::string cluster;
  std::size_t count = 0;  ///< of the cluster's chains
  std::size_t chain = 0;
  restore_options how{};

  [[nodiscard]] replication::disk_problem check_chain(const status& surveyed) const;
  /// Needs only the beginning of the file.
  [[nodiscard]] replication::disk_problem check_header(const replication::backup_info& backup) const;
  /// `disk` is the node's space budget without this restore. All its chains must still accept writes afterwards.
  [[nodiscard]] replication::disk_problem check_space(const replication::disk_usage& disk, bool has_engine) const;
  /// Returns what the restore claims of that budget when it has written so many bytes.
  [[nodiscard]] replication::space_claim claim(std::uint64_t written, bool has_engine) const noexcept;
  /// Includes `check_chain`. `epoch` is the latest one in the backup.
  [[nodiscard]] replication::disk_problem check_content(const replication::backup_info& backup, std::uint64_t epoch,
                                                        const status& surveyed) const;
  /// Compares a backup that ends with `last` with the copies of the running nodes.
  [[nodiscard]] replication::disk_problem check_copies(const replication::version& last, const node_id& self,
                                                       const survey_answers& answers,
                                                       const std::vector<host_status>& hosts) const;
};

}  // namespace artillery::chains
