#include "log/io/log_threads.hpp"

#include <atomic>
#include <chrono>
#include <optional>
#include <system_error>
#include <utility>
#include <variant>

#include "artillery/error.hpp"
#include "base/threads.hpp"
#include "log/apply/machine_worker.hpp"
#include "log/files/disk_worker.hpp"
#include "log/io/folder_files.hpp"
#include "log/io/open_database.hpp"
#include "log/log_core.hpp"
#include "net/file/durable_file.hpp"
#include "net/file/locked_directory.hpp"

namespace artillery::replication::machines {

struct log_threads::workers {
  workers(const log_places& places, const log_config& config, std::shared_ptr<log_inbox> to)
      : path{places.folder},
        snapshot_directory{places.snapshots},
        node_directory{places.node},
        on_disk{*content, config},
        results{std::move(to)} {}

  [[nodiscard]] std::unique_ptr<files> make_files() {
    if (path.empty()) return temporary_files(snapshot_directory);
    auto made = std::make_unique<linked_directory>(path);
    linked = made.get();
    return std::make_unique<files>(std::move(made));
  }

  /// Refuses a setup in which no snapshot could be written or loaded.
  void place_snapshots() const {
    std::string parent = snapshot_directory;
    if (!parent.empty()) check_snapshot_directory(parent);
    if (const owned_directory* const owned = database == nullptr ? nullptr : database->directory()) {
      owned->check_place(node_directory, parent);
      owned->leave_lower_layer();
      results->put([obstacle = owned->obstacle_to_swap()](log_core& to, const log_context& at) {
        to.set_load_obstacle(obstacle, at);
      });
      if (parent.empty() && linked != nullptr && are_on_different_mounts(owned->path(), path)) {
        parent = owned->path().parent_path();
        throw_file_error(net::make_directories(parent), "create", parent);
      }
    }
    if (linked != nullptr) linked->place_snapshots(parent);
  }

  void expect_room(std::uint64_t written) const {
    // The margins cover a snapshot that only streams or links its files. So even a full disk has a backup.
    constexpr std::uint64_t small_snapshot = std::uint64_t{1} << 20U;
    if (written < small_snapshot && expects_no_copy) return;
    if (!is_store_apart) return space->expect_room(path, written);
    if (const std::string obstacle = snapshot_obstacle(); !obstacle.empty())
      throw job_failure{std::make_error_code(std::errc::no_space_on_device), obstacle};
  }

  /// Returns a check for the files that the state machine writes from now on. Only the free space shows how they grow.
  [[nodiscard]] std::function<void()> watch_folder() const {
    const std::optional<std::uint64_t> free_before = linked == nullptr ? std::nullopt : linked->free_space();
    if (!free_before) return nullptr;
    return [this, before = *free_before, checks_at = time_point{}] mutable {
      const time_point now = clock::now();
      if (now < checks_at) return;
      checks_at = now + std::chrono::milliseconds{1};
      if (const std::uint64_t written = excess_of(before, linked->free_space().value_or(before))) expect_room(written);
    };
  }

  [[nodiscard]] std::string snapshot_obstacle() const {
    if (!snapshot_directory.empty()) return snapshot_obstacle_in(snapshot_directory);
    return is_store_apart ? snapshot_obstacle_in(linked->store().parent_path()) : "";
  }

  /// Returns why the database could not be copied into a snapshot now, or an empty text.
  [[nodiscard]] std::string copy_obstacle() const {
    const std::uint64_t needed = database == nullptr || linked == nullptr ? 0 : database->space_for_save();
    if (needed == 0) return {};
    const std::string place = is_store_apart ? linked->store().parent_path().string() : path;
    const std::optional<std::uint64_t> room = is_store_apart ? room_for_snapshots_in(place) : space->room(place);
    if (!room || needed <= *room) return {};
    // The text has no sizes, since each change of it is logged.
    return "the disk of " + place +
           " has too little space for a snapshot of the database, so this node can supply no new replica and no "
           "backup. Free space there (df), or set snapshot_directory to another disk. If save streams, or makes hard "
           "links or reflinks, override space_for_save";
  }

  /// The paths in an error lead through the log's folder, so they do not show the disk.
  template <class Result>
  [[nodiscard]] Result naming_store(Result of_snapshot) const {
    if (of_snapshot.error && is_store_apart)
      of_snapshot.problem +=
          ". The snapshots of this node are on the disk of " + linked->store().parent_path().string();
    return of_snapshot;
  }

  [[nodiscard]] disk_result open() try {
    place_snapshots();
    is_store_apart = linked != nullptr && !linked->store().empty() && are_on_different_mounts(linked->store(), path);
    space->open(path);
    return on_disk.run_short(disk::open{});
  } catch (const std::exception&) {
    const job_failure failed = current_file_failure();
    return {failed.code(), failed.what()};
  }

  /// At a follower, no replica has created the parent.
  [[nodiscard]] std::error_code open_folder() {
    std::error_code error = lock.open(path);
    if (error != std::errc::no_such_file_or_directory) return error;
    error = net::locked_directory{}.open(path.substr(0, path.rfind('/')));
    return error ? error : lock.open(path);
  }

  /// The folder has a lock of its own, since a job may outlast the replica and its lock.
  [[nodiscard]] disk_result run(const disk_job& job) {
    const std::error_code error = path.empty() || lock.is_open() ? std::error_code{} : open_folder();
    if (!error) return std::holds_alternative<disk::open>(job) ? open() : on_disk.run_short(job);
    if (error == std::errc::device_or_resource_busy)
      return {errc::directory_in_use,
              "another replicated_log still uses the directory " + path + ": destroy that one first"};
    return {error,
            "the directory " + path + " cannot be opened: " + error.message() + ". Check its disk and its rights"};
  }

  /// Ends the work of `pieces_` and `removals_` at a shutdown.
  [[nodiscard]] progress_hook cancellation() const {
    return [this] {
      if (is_stopped) throw job_failure{std::make_error_code(std::errc::operation_canceled), "the log has ended"};
    };
  }
  void remove(const std::vector<std::string>& roots) const {
    const std::string problem = remove_obsolete(*content, roots, cancellation());
    if (problem.empty() || is_stopped) return;
    results->put([problem](log_core& /*to*/, const log_context& at) { at.out.report(log_level::warning, problem); });
  }

  void deliver(ticket which, disk_result result) const {
    results->put(
        [which, kept = std::move(result)](log_core& to, const log_context& at) { to.finished(which, kept, at); });
  }
  void deliver(machine_result result) const {
    results->put(
        [kept = std::move(result)](log_core& to, const log_context& at) mutable { to.finished(std::move(kept), at); });
  }
  void run(const machine_job& job) {
    const auto resume = [this, of = job.what] {
      if (of == machine_job::kind::digest) has_digest_resumed = true;
      results->put([of](log_core& to, const log_context& /*at*/) { to.resume_applying(of); });
    };
    time_point reports_at{};
    const auto progress = [&] {
      const time_point now = clock::now();
      if (now < reports_at) return;
      reports_at = now + std::chrono::milliseconds{50};
      results->put([of = job.what](log_core& to, const log_context& at) { to.machine_progressed(of, at.now); });
    };
    if (job.what == machine_job::kind::write_snapshot)
      expects_no_copy = database != nullptr && database->space_for_save() == 0;
    machine_result result = on_machine->run(job, std::cref(resume), std::cref(progress));
    deliver(job.what == machine_job::kind::write_snapshot ? naming_store(std::move(result)) : std::move(result));
  }

  const std::string path;
  net::locked_directory lock;
  const std::string snapshot_directory;
  const std::string node_directory;
  open_database* database = nullptr;
  linked_directory* linked = nullptr;       // in `content`; null if that is temporary
  std::atomic<bool> is_store_apart{false};  // from the disk of the space budget
  const std::unique_ptr<files> content = make_files();
  disk_worker on_disk;
  std::optional<machine_worker> on_machine;
  bool expects_no_copy = false;  // in the running snapshot
  std::atomic<bool> has_digest_resumed{false};
  std::atomic<bool> is_stopped{false};
  std::atomic<bool> is_checking_room{false};
  const std::shared_ptr<log_inbox> results;
  std::shared_ptr<machine_space> space;
};

log_threads::log_threads(state_machine* machine, open_database* database, const log_places& places,
                         const log_config& config, std::shared_ptr<log_inbox> results,
                         const std::shared_ptr<machine_space>& space)
    : database_{database}, workers_{std::make_shared<workers>(places, config, std::move(results))} {
  workers_->space = space;
  if (machine == nullptr) return;
  workers_->database = database;
  workers_->on_machine.emplace(*machine, *workers_->content, database);
  workers_->on_machine->limit_snapshots([own = workers_.get()](std::uint64_t written) { own->expect_room(written); });
  workers_->on_machine->watch_folders([own = workers_.get()] { return own->watch_folder(); });
}

log_threads::~log_threads() {
  stop();
  // Its job may still add one to `pieces_` or `removals_`, which are destroyed first.
  static_cast<void>(disk_.wait(std::chrono::years{100}));
  if (snapshot_.joinable()) snapshot_.join();
  if (database_ != nullptr) database_->streams().end_all();  // the engine may be destroyed next
}

void log_threads::start() {
  disk_.start();
  pieces_.start();
  removals_.start();
  if (workers_->on_machine) machine_.front().start();
}

void log_threads::run(ticket which, disk_job job) {
  if (piece_worker::takes(job)) return run_piece(which, std::move(job));
  disk_.add([this, with = workers_, which, next = std::move(job)] {
    with->deliver(which, with->run(next));
    std::vector<std::string> obsolete = with->on_disk.take_obsolete();
    if (obsolete.empty()) return;
    pieces_.add([with] { with->on_disk.pieces().close_source(); });
    removals_.add([with, roots = std::move(obsolete)] { with->remove(roots); });
  });
}

/// The disk's thread begins and finishes the job. So each result has a newer `stored_state` than the one before.
void log_threads::run_piece(ticket which, disk_job job) {
  disk_.add([this, with = workers_, which, next = std::move(job)] {
    pieces_.add([this, with, which, task = with->on_disk.begin(next)]() mutable {
      with->on_disk.pieces().run(task, with->cancellation());
      disk_.add([with, which, done = std::move(task)] {
        with->deliver(which, with->naming_store(with->on_disk.finish(done)));
      });
    });
  });
}

void log_threads::run(machine_job job) {
  const machine_job::kind what = job.what;
  std::function<void()> work = [with = workers_, next = std::move(job)] { with->run(next); };
  if (what != machine_job::kind::write_snapshot) return machine_thread().add(std::move(work));
  if (snapshot_.joinable()) snapshot_.join();  // it has delivered its result
  try {
    snapshot_ = detail::start_thread("artillery-snap", std::move(work));
  } catch (const std::system_error& failed) {
    workers_->deliver({what, failed.code(), "no thread can be started for it: raise the limit on threads (ulimit -u)"});
  }
}

net::serial_worker& log_threads::machine_thread() {
  if (!workers_->has_digest_resumed || !workers_->has_digest_resumed.exchange(false)) return machine_[current_];
  try {
    machine_[1 - current_].start();
  } catch (const std::system_error& /*no_thread*/) {
    return machine_[current_];  // the job waits for the digest
  }
  current_ = 1 - current_;
  return machine_[current_];
}

void log_threads::check_snapshot_room(bool needs_copy) {
  if (workers_->is_checking_room.exchange(true)) return;
  removals_.add([with = workers_, needs_copy] {
    std::string obstacle = with->snapshot_obstacle();
    if (obstacle.empty() && needs_copy) obstacle = with->copy_obstacle();
    with->results->put(
        [text = std::move(obstacle)](log_core& to, const log_context& /*at*/) { to.set_snapshot_obstacle(text); });
    with->is_checking_room = false;
  });
}

void log_threads::cancel_digest() noexcept {
  workers_->on_machine->cancel_digest();
}

void log_threads::stop() noexcept {
  if (workers_ != nullptr) workers_->space->account().close();
  if (workers_ != nullptr && workers_->on_machine) workers_->on_machine->stop();
  if (workers_ != nullptr) workers_->is_stopped = true;
  disk_.stop();
  pieces_.stop();
  removals_.stop();
  for (net::serial_worker& each : machine_) each.stop();
  workers_.reset();
}

}  // namespace artillery::replication::machines
