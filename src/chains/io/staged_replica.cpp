#include "chains/io/staged_replica.hpp"

#include <algorithm>
#include <filesystem>

#include "log/io/stored_files.hpp"
#include "net/file/durable_file.hpp"
#include "node/io/node_directory.hpp"
#include "node/io/part_configs.hpp"
#include "replication/storage/io/backup_restore.hpp"

namespace artillery::chains {

using replication::disk_problem;

disk_problem staged_replica::prepare_folder() {
  const std::filesystem::path work = folder_.restoring_of(checks_.chain);
  std::error_code error;
  if (!checks_.how.is_dry_run) {
    error = lock_.open(work);
    if (error == std::errc::device_or_resource_busy)
      return {errc::already_running, "this node already restores this shard: wait for the end"};
    is_locked_ = !error;
    if (!error) std::filesystem::remove_all(path(), error);
    if (error)
      return {error, "the directory " + work.string() + " cannot be used: " + detail::explain_disk_error(error)};
  }
  space_.open(work.parent_path());
  return claim_space(0);
}

/// Checks the space at the start, and whenever the backup exceeds its expected size, as one from a pipe does.
disk_problem staged_replica::claim_space(std::uint64_t bytes_read) {
  const std::uint64_t written = checks_.how.is_dry_run ? 0 : bytes_read;
  if (bytes_read == 0 || bytes_read > checks_.how.size) {
    checks_.how.size = std::max(checks_.how.size, bytes_read);
    std::error_code error;
    const std::filesystem::path replica = folder_.path_of(checks_.chain);
    const std::filesystem::space_info found = std::filesystem::space(replica.parent_path(), error);
    if (!error && found.capacity != 0) free_ = std::min<std::uint64_t>(free_, found.available + written);
    const replication::disk_usage disk{.free = free_, .others = space_.usage().others};
    if (disk_problem problem = checks_.check_space(disk, has_engine_)) return problem;
  }
  if (!checks_.how.is_dry_run) space_.claim(checks_.claim(written, has_engine_));
  return {};
}

disk_problem staged_replica::write(replication::backup_reader& from) {
  disk_problem problem = from.open();
  if (!problem) problem = checks_.check_header(from.info());
  if (from.size() != 0) checks_.how.size = from.size();
  if (!problem) problem = prepare_folder();
  from.before_each_group([this, &from] { return claim_space(from.info().bytes); });
  replication::machines::backup_importer unused_log;
  if (!problem && checks_.how.is_dry_run) {
    problem = from.read([](const std::vector<replication::kept_item>&) { return disk_problem{}; }, unused_log);
  } else if (!problem) {
    problem = replication::restore_older_copy(from, path(), {from.info().chain, node_}, detail::draw_incarnation(),
                                              unused_log);
  }
  result_.info = from.info();
  epoch_ = from.epoch();
  if (!net::is_disk_full(problem.code)) return problem;
  return {errc::disk_full,
          "this node has too little disk space for the backup; nothing was changed. Free space, or restore at another "
          "node"};
}

disk_problem staged_replica::install() {
  space_.close();  // the replica opens its own account
  const std::error_code error = folder_.replace(checks_.chain, path(), result_.former_folder);
  if (!error) return {};
  return {error, "the directory " + folder_.path_of(checks_.chain) +
                     " cannot be replaced: " + detail::explain_disk_error(error)};
}

void staged_replica::clean_up() {
  std::error_code ignored;  // the next start of the node tries again
  if (std::exchange(is_locked_, false)) std::filesystem::remove_all(folder_.restoring_of(checks_.chain), ignored);
  lock_ = {};
  space_.close();
}

}  // namespace artillery::chains
