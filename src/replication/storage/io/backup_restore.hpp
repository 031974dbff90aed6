#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "artillery/replication/backup.hpp"
#include "replication/storage/io/chain_disk.hpp"

namespace artillery::replication {

class backup_reader;
class log_group_sink;

/// Writes the content of a backup as the log of a replica that has not run yet, to the directory at `path`. No chain
/// exists yet: the replica's status says so (`replica_status::restored`). Returns when the log is on disk. The log is
/// useless if there is an error. The replica gets a later incarnation than `incarnation` if the time in that is behind
/// the epochs of the backup (`incarnation_of_restored`). `narrow` may remove objects from each item.
/// `groups` must write the replicated log to the same directory.
[[nodiscard]] disk_problem restore_log(backup_reader& from, const std::string& path, const chain_disk::meaning& meant,
                                       std::uint64_t incarnation, log_group_sink& groups,
                                       const std::function<void(kept_item&)>& narrow = {});

/// Like `restore_log`, for a chain that exists. The log is that of a replica which the chain dropped at the end of the
/// backup, so `view_change::restart` can continue the chain with it.
[[nodiscard]] disk_problem restore_older_copy(backup_reader& from, const std::string& path,
                                              const chain_disk::meaning& meant, std::uint64_t incarnation,
                                              log_group_sink& groups);

}  // namespace artillery::replication
