#include "replication/io/disk_session.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "net/detached_calls.hpp"
#include "net/file/durable_file.hpp"
#include "replication/storage/io/saved_data.hpp"

namespace artillery::replication {
namespace {

/// The part of the start in which files are read. Then the records of the log take effect.
constexpr std::uint32_t percent_of_files = 50;
/// A start that takes long is logged this often.
constexpr std::chrono::seconds logged_every{10};

std::string seconds_of(duration time) {
  return std::to_string(std::chrono::duration_cast<std::chrono::seconds>(time).count()) + " s";
}

}  // namespace

disk_session::disk_session(std::string directory, duration hangs_after, logger report)
    : directory_{std::move(directory)}, log_{std::move(report)}, hangs_after_{hangs_after} {}

std::shared_ptr<chain_disk> disk_session::begin_reading(chain_disk::events on, asio::any_io_executor writes_on) {
  const std::lock_guard guard{mutex_};
  disk_ = std::make_shared<chain_disk>(std::move(on), std::move(writes_on));
  percent_read_ = 0;
  return disk_;
}

chain_disk::progress disk_session::track_reading(std::function<void()> takes_long) {
  return [this, takes_long = std::move(takes_long), logged_at = clock::now()](std::uint64_t bytes_read,
                                                                              std::uint64_t bytes_in_all) mutable {
    if (bytes_in_all != 0) percent_read_ = static_cast<std::uint32_t>(bytes_read * percent_of_files / bytes_in_all);
    if (clock::now() < logged_at + logged_every) return;
    logged_at = clock::now();
    takes_long();
  };
}

void disk_session::end_reading(const disk_problem& problem) {
  percent_read_ = problem ? percent_max : percent_of_files;
  if (problem) return;
  if (const std::string_view danger = net::danger_of_file_system(directory_); !danger.empty())
    log_(log_level::warning, "the directory " + directory_ + ' ' + std::string{danger});
  if (disk_->found().torn_bytes != 0) {
    log_(log_level::warning,
         "the log in " + directory_ +
             " ends within a write, which is ignored. After a crash, that is normal. If the file was "
             "cut short later, this replica lacks acknowledged writes: start the other replicas, too");
  }
}

void disk_session::track_restore(std::size_t done, std::size_t all) noexcept {
  percent_read_ = percent_of_files + static_cast<std::uint32_t>(done * (percent_max - percent_of_files) / all);
}

std::error_code disk_session::set_aside(const disk_problem& problem) {
  was_set_aside_ = true;
  std::string where;
  if (const disk_problem failed = chain_disk::set_aside(directory_, where)) {
    log_(log_level::error, problem.explanation);
    log_(log_level::error, failed.explanation);
    return failed.code;
  }
  log_(log_level::error,
       (problem.cause.empty() ? problem.explanation : problem.cause) + ". The files were moved to " + where +
           ", and this replica gets a copy from the chain. If no other replica has the data, stop the "
           "nodes, and put back the files from a replica whose disk is intact");
  return {};
}

void disk_session::begin_log(std::uint64_t incarnation) {
  disk_->keep(kept_name{incarnation});
  kept_before_ = 1;
}

void disk_session::persist(const kept_item& what) {
  if (disk_ == nullptr) return;
  disk_->keep(what);
  if (!meter_.is_busy() && remark_.empty()) meter_.begin(clock::now());  // a full disk is not timed
}

std::uint64_t disk_session::synced(std::uint64_t items) {
  const time_point now = clock::now();
  if (const auto hung = meter_.finish(disk_->bytes_waiting() != 0, now)) {
    set_remark({});
    log_(log_level::warning, "the disk works again: it has finished a write after " + seconds_of(*hung));
  }
  publish_figures();
  return items - std::min(items, kept_before_);
}

bool disk_session::expire(time_point now) {
  if (measures_at_ && *measures_at_ <= now) {
    measures_at_.reset();
    measure();
  }
  meter_.expire(disk_ == nullptr ? 0 : disk_->bytes_waiting(), now);
  publish_figures();
  if (!remark_.empty() || !meter_.begins_to_hang(hangs_after_)) return false;
  set_remark("the disk hangs: for " + seconds_of(hangs_after_) + " it has not finished a write to " + directory_ +
             ". Check the disk. The other replicas continue without this one until it works again");
  log_(log_level::warning, remark_);
  return true;
}

void disk_session::publish_figures() {
  const std::lock_guard guard{mutex_};
  figures_ = meter_.figures();
}

void disk_session::set_remark(std::string text) {
  const std::lock_guard guard{mutex_};
  remark_ = std::move(text);
}

void disk_session::note_trouble(event::kind what, const std::string& explanation) {
  meter_.cancel();
  if (what == event::kind::disk_free && disk_ != nullptr && disk_->bytes_waiting() != 0) meter_.begin(clock::now());
  {
    const std::lock_guard guard{mutex_};
    if (what == event::kind::disk_failed) has_failed_ = true;
    remark_ = explanation;
  }
  log_(what == event::kind::disk_failed ? log_level::error : log_level::warning,
       explanation.empty() ? "the disk has space again" : explanation);
}

std::optional<event::kind> disk_session::note_space(bool is_lacking, const std::string& engine_error) {
  if (is_lacking != space_remark_.empty() || disk_ == nullptr) return std::nullopt;
  std::string text;
  if (is_lacking && !engine_error.empty()) {
    text = "the disk of the storage engine is full: " + engine_error +
           ". Free space there (df). Until then, the chain continues without this replica if it can, or refuses writes "
           "that add data";
  } else if (is_lacking && usage().is_blocked) {
    text = "the disk of " + directory_ +
           " is full, and the log's reserve is used up. Free space there (df), or inodes (df -i), or raise this user's "
           "quota. Until then, the chain continues without this replica if it can. Otherwise deletes wait, too";
  } else if (is_lacking) {
    text = "the disk of " + directory_ + " is full: " + std::to_string(usage().free >> 20U) +
           " MiB were left, and a node keeps room to compact its largest log, engine or state machine. Delete keys or "
           "add space. Until then, the chain continues without this replica if it can, or refuses writes that add "
           "data. A replica that joins also needs room for the writes during its copy";
  }
  {
    const std::lock_guard guard{mutex_};
    space_remark_ = text;
  }
  log_(log_level::warning, is_lacking ? text : "the disk has space for more data again");
  return is_lacking ? event::kind::disk_full : event::kind::disk_free;
}

bool disk_session::raise_alarm(const std::string& folder, time_point now) {
  const std::lock_guard guard{mutex_};
  return alarms_.raise(folder, now);
}

void disk_session::check_alarms(time_point now, const net::strand& on, std::function<void(const folders&)> done) {
  const std::lock_guard guard{mutex_};
  const folders due = alarms_.begin_check(now);
  if (due.empty()) return;
  const auto gone = std::make_shared<folders>();
  const auto error = net::detached_calls::run(
      on, [due, gone] { *gone = missing_paths(due); }, [gone, done = std::move(done)] { done(*gone); });
  if (error) static_cast<void>(alarms_.end_check({}, now));
}

disk_session::folders disk_session::end_alarms(const folders& gone, time_point now) {
  const std::lock_guard guard{mutex_};
  return alarms_.end_check(gone, now);
}

void disk_session::add_to(replica_status& status) const {
  const std::lock_guard guard{mutex_};
  // The node takes a remark of a restarted replica for a disk that cannot be used yet.
  status.disk_remark = remark_.empty() && !status.is_passive ? space_remark_ : remark_;
  status.disk_failed = has_failed_;
  status.disk = figures_;
  if (disk_ != nullptr) status.disk.log_bytes = disk_->bytes_since_copy();
  for (std::string& each : alarms_.texts()) status.alarms.push_back(std::move(each));
  if (const std::uint32_t percent = percent_read_.load(std::memory_order_relaxed); percent < percent_max)
    status.disk_remark = "reading the data from disk: " + std::to_string(percent) + " %";
}

bool disk_session::close() {
  std::unique_lock guard{mutex_};
  const std::shared_ptr<chain_disk> disk = disk_;
  guard.unlock();
  return disk == nullptr || disk->close();
}

bool disk_session::close_detached(const net::strand& on, std::function<void(bool)> done) {
  if (disk_ == nullptr) return false;
  const auto has_closed = std::make_shared<bool>(false);
  return !net::detached_calls::run_alone(
      on, [disk = disk_, has_closed] { *has_closed = disk->close(); },
      [has_closed, done = std::move(done)] { done(*has_closed); });
}

void disk_session::reset() {
  const std::lock_guard guard{mutex_};
  disk_.reset();
}

}  // namespace artillery::replication
