#include "log/io/stored_files.hpp"

#include <filesystem>
#include <utility>

#include "log/apply/machine_worker.hpp"
#include "log/io/folder_files.hpp"
#include "log/snapshot/snapshot_file.hpp"
#include "replication/model/log_window.hpp"

namespace artillery::replication::machines {

namespace {

/// The files of a replicated log stay in place when the replica's log is set aside.
std::string machine_folder_of_log(const std::string& path) {
  const std::filesystem::path folder = (std::filesystem::path{path} / "").parent_path();
  return machine_folder_in(folder.filename().string().starts_with("aside-") ? path + "/.." : path);
}

disk_problem mark_as_restored(files& folder) try {
  folder.append(snapshot_names::restored, {});
  folder.sync(snapshot_names::restored);
  return {};
} catch (const std::system_error& error) {
  return {error.code(), error.what()};
}

/// A temporary snapshot of a state machine whose log does not run.
class offline_snapshot {
public:
  explicit offline_snapshot(const std::string& scratch) : folder_{temporary_files(scratch)} {}

  disk_result take(state_machine& machine, const backup_window& window) {
    if (disk_result opened = run(disk::open{}); opened.error) return opened;
    machine_worker calls{machine, *folder_};
    machine_result done = calls.run({machine_job::kind::sync});
    if (done.error) return {done.error, done.problem};
    const std::uint64_t index = done.last_applied;
    const position claimed = done.history.value_or(history_id{}).position_at(index);
    if (index == 0 || !is_on_log(claimed, window.bounds.last, window.epoch_starts))
      return {errc::foreign_data,
              "no backup was made, since the state machine is empty, of another history, or ahead of the log in this "
              "directory. Use the directory and the state machine of one replica"};
    done = calls.run({.what = machine_job::kind::write_snapshot,
                      .at = {window.bounds.last.log, epoch_of_entry(index, window.epoch_starts), index}});
    return done.error ? disk_result{done.error, done.problem} : run(disk::accept_written{});
  }
  disk_result run(const disk_job& job) { return worker_.run(job); }

private:
  std::unique_ptr<files> folder_;
  disk_worker worker_{*folder_, {}};
};

backup_group export_stored_files(state_machine* machine, const std::string& scratch, const std::string& path,
                                 const backup_window& window, const std::function<bool(const bytes&)>& take) {
  const std::string folder = machine_folder_of_log(path);
  const auto content = folder_files(folder);
  content->set_read_only();
  disk_worker worker{*content, {}};
  disk_result opened;
  if (!window.is_whole()) {
    std::error_code ignored;
    if (!std::filesystem::exists(folder, ignored)) return refuse_backup("there is no directory " + folder);
    opened = worker.run(disk::open{});
    if (opened.error) return {opened.error, opened.problem};
    if (opened.stored.outvoted_at != 0) return refuse_backup("its state differs from that of most replicas");
    if (opened.stored.first == 1 && opened.stored.last.index + 1 >= window.bounds.first) opened.stored.snapshot.reset();
  }
  std::optional<offline_snapshot> fresh;
  if (window.bounds.has_machines && opened.stored.first > 1 && !opened.stored.snapshot) {
    if (machine == nullptr)
      return refuse_backup(
          folder +
          " has no snapshot, as is usual for a state machine on disk. Your program can pass that to back_up_directory");
    const disk_result taken = fresh.emplace(scratch).take(*machine, window);
    if (taken.error) return {taken.error, taken.problem};
    if (!taken.stored.snapshot) return refuse_backup(taken.problem);
    opened.stored.snapshot = taken.stored.snapshot;
  }
  const auto read = [&](const disk_job& job) {
    return fresh && std::holds_alternative<disk::read_piece>(job) ? fresh->run(job) : worker.run(job);
  };
  for (log_export groups{opened.stored, window};;) {
    const auto job = groups.next_job();
    backup_group next = groups.next_group(job ? read(*job) : disk_result{});
    if (next.error || !take(next.content) || next.is_last) return next;
  }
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
    if (!std::holds_alternative<disk::accept_received>(each)) continue;
    if (disk_problem problem = mark_as_restored(*folder_)) return problem;
  }
  return {};
}

log_group_source stored_files_source(state_machine* machine, std::string scratch) {
  return std::bind_front(export_stored_files, machine, std::move(scratch));
}

}  // namespace artillery::replication::machines
