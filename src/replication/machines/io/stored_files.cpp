#include "replication/machines/io/stored_files.hpp"

#include <filesystem>
#include <utility>

#include "replication/machines/io/folder_files.hpp"

namespace artillery::replication::machines {

namespace {

/// The files of a replicated log stay in place when the replica's log is set aside.
std::string machine_folder_of_log(const std::string& path) {
  const std::filesystem::path folder = (std::filesystem::path{path} / "").parent_path();
  return machine_folder_in(folder.filename().string().starts_with("aside-") ? path + "/.." : path);
}

}  // namespace

backup_importer::backup_importer(const std::string& directory)
    : folder_{folder_files(machine_folder_in(directory))},
      worker_{std::make_unique<disk_worker>(*folder_, log_config{})} {}

void backup_importer::begin(backup_window window) {
  checked_.emplace(std::move(window));
}

bool backup_importer::take(const bytes& group) {
  auto jobs = checked_ ? checked_->take(group) : std::nullopt;
  if (!jobs) return false;
  if (worker_ != nullptr) jobs_ = *std::move(jobs);
  return true;
}

disk_problem backup_importer::flush() {
  for (const disk_job& each : std::exchange(jobs_, {})) {
    disk_result result;
    if (!std::exchange(is_open_, true)) result = worker_->run(disk::open{});
    if (!result.error) result = worker_->run(each);
    if (result.error) return {result.error, result.problem};
  }
  return {};
}

backup_group export_stored_files(const std::string& path, const backup_window& window,
                                 const std::function<bool(const bytes&)>& take) {
  const std::string folder = machine_folder_of_log(path);
  const auto content = folder_files(folder);
  content->set_read_only();
  disk_worker worker{*content, {}};
  disk_result opened;
  if (!window.is_whole()) {
    std::error_code ignored;
    if (!std::filesystem::exists(folder, ignored)) return refuse_backup("there is no folder " + folder);
    opened = worker.run(disk::open{});
    if (opened.error) return {opened.error, opened.problem};
    if (opened.stored.outvoted_at != 0) return refuse_backup("its state differs from that of most replicas");
    if (opened.stored.first == 1 && opened.stored.last.index + 1 >= window.bounds.first) opened.stored.snapshot.reset();
    if (window.bounds.has_machines && opened.stored.first > 1 && !opened.stored.snapshot)
      return refuse_backup(folder + " has no snapshot, as is usual for a machine on disk");
  }
  for (log_export groups{opened.stored, window};;) {
    const auto job = groups.next_job();
    backup_group next = groups.next_group(job ? worker.run(*job) : disk_result{});
    if (next.error || !take(next.content) || next.is_last) return next;
  }
}

}  // namespace artillery::replication::machines
