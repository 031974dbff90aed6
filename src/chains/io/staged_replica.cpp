#include "chains/io/staged_replica.hpp"

#include <filesystem>

#include "net/file/durable_file.hpp"
#include "node/io/node_directory.hpp"
#include "node/io/part_configs.hpp"
#include "replication/machines/io/stored_files.hpp"
#include "replication/storage/io/backup_restore.hpp"

namespace artillery::chains {

using replication::disk_problem;

disk_problem staged_replica::prepare_folder() {
  const std::filesystem::path work = folder_.restoring_of(checks_.chain);
  std::error_code error;
  if (!checks_.how.is_dry_run) {
    error = lock_.open(work);
    if (error == std::errc::device_or_resource_busy)
      return {errc::already_running, "this node already restores this chain: wait for the end"};
    is_locked_ = !error;
    if (!error) std::filesystem::remove_all(path(), error);
    if (error) return {error, "the folder " + work.string() + " cannot be used: " + detail::explain_disk_error(error)};
  }
  const std::filesystem::space_info space = std::filesystem::space(work.parent_path(), error);
  return error ? disk_problem{} : checks_.check_space(space.available, has_engine_);
}

disk_problem staged_replica::write(replication::backup_reader& from) {
  disk_problem problem = from.open();
  if (!problem) problem = checks_.check_header(from.info());
  if (from.size() != 0) checks_.how.size = from.size();
  if (!problem) problem = prepare_folder();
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
  const std::error_code error = folder_.replace(checks_.chain, path(), result_.former_folder);
  if (!error) return {};
  return {error,
          "the folder " + folder_.path_of(checks_.chain) + " cannot be replaced: " + detail::explain_disk_error(error)};
}

void staged_replica::clean_up() {
  std::error_code ignored;  // the next start of the node tries again
  if (std::exchange(is_locked_, false)) std::filesystem::remove_all(folder_.restoring_of(checks_.chain), ignored);
  lock_ = {};
}

}  // namespace artillery::chains
