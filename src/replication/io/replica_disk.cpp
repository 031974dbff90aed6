// A replica and its directory: reading it at the start, and what happens when the disk is damaged, full or broken.
#include <algorithm>
#include <asio/post.hpp>
#include <chrono>
#include <iterator>
#include <string>
#include <utility>

#include "base/entropy.hpp"
#include "net/detached_calls.hpp"
#include "net/file/durable_file.hpp"
#include "replication/io/replica_driver.hpp"
#include "replication/storage/io/saved_data.hpp"

namespace artillery::replication {
namespace {

/// A new copy begins when the log since the last one exceeds a quarter of that copy and this many bytes. While it is
/// written, the directory has two copies and that log.
constexpr std::uint64_t log_bytes_min = std::uint64_t{64} << 20U;

constexpr std::uint32_t percent_max = 100;
/// The part of the start in which files are read. Then the records of the log take effect.
constexpr std::uint32_t percent_of_files = 50;
/// Number of records that take effect at once. Other work of this thread goes on in between.
constexpr std::size_t records_at_once = 1000;
/// A start that takes long is logged this often.
constexpr std::chrono::seconds logged_every{10};

std::string seconds_of(duration time) {
  return std::to_string(std::chrono::duration_cast<std::chrono::seconds>(time).count()) + " s";
}

}  // namespace

/// Posts `function(replica_driver&)` to the strand, from any thread. It is not called if the replica ends before.
template <class Function>
void replica_driver::post_while_in_use(const std::weak_ptr<driver_base>& to, Function function) {
  const auto alive = std::static_pointer_cast<replica_driver>(to.lock());
  if (alive == nullptr) return;
  asio::post(alive->executor(), [alive, function = std::move(function)]() mutable {
    if (alive->is_in_use()) function(*alive);
  });
}

/// The driver still runs for a moment after its handle was destroyed.
bool replica_driver::is_in_use() const {
  const std::lock_guard guard{mutex_};
  return running() && user_objects_ != nullptr;
}

chain_disk::events replica_driver::disk_events() {
  const auto post = [weak = weak_from_this()](auto function) { post_while_in_use(weak, std::move(function)); };
  chain_disk::events on;
  on.synced = [post](std::uint64_t items) { post([items](replica_driver& self) { self.disk_synced(items); }); };
  on.failed = [post](const disk_problem& problem) {
    post([problem](replica_driver& self) { self.disk_failed(problem); });
  };
  on.full = [post](const disk_problem& problem) {
    post([problem](replica_driver& self) { self.disk_troubled(event::kind::disk_full, problem.explanation); });
  };
  on.free_again = [post] { post([](replica_driver& self) { self.disk_troubled(event::kind::disk_free, {}); }); };
  on.saved_log = [post](const std::string& name) {
    post([name](replica_driver& self) { self.raise_alarm(full_path(self.options_.directory, name)); });
  };
  on.saved_records = [post](const std::string& name) {
    post([name](replica_driver& self) {
      self.log(log_level::warning, unconfirmed_warning(full_path(self.options_.directory, name)));
    });
  };
  return on;
}

/// Reads on another thread, since a large directory takes long. The replica listens when it has its data.
void replica_driver::read_disk() {
  const std::lock_guard guard{mutex_};  // `let_go` either finds the disk and the thread, or prevents them
  if (user_objects_ == nullptr || is_over_) return;
  disk_ = std::make_shared<chain_disk>(disk_events(), options_.disk_on);
  is_reading_ = true;
  percent_read_ = 0;
  copier_.run([this, objects = user_objects_, disk = disk_] {
    const disk_problem problem = open_disk(*disk, *objects);
    asio::post(executor(), [self = std::static_pointer_cast<replica_driver>(shared_from_this()), problem] {
      {
        const std::lock_guard ended{self->mutex_};
        self->is_reading_ = false;
        self->release_store();
      }
      if (self->is_in_use()) self->disk_read(problem);
    });
  });
}

/// Runs on the thread that reads.
disk_problem replica_driver::open_disk(chain_disk& disk, store& objects) {
  const auto report = [this, logged_at = clock::now()](std::uint64_t bytes_read, std::uint64_t bytes_in_all) mutable {
    if (bytes_in_all != 0) percent_read_ = static_cast<std::uint32_t>(bytes_read * percent_of_files / bytes_in_all);
    if (clock::now() < logged_at + logged_every) return;
    logged_at = clock::now();
    post_while_in_use(weak_from_this(),
                      [](replica_driver& self) { self.log(log_level::info, self.status().disk_remark); });
  };
  memory_store of_engine;
  return disk.open(options_.directory, {config_.chain, config_.self.node}, engine_ == nullptr ? objects : of_engine,
                   report, [&] {
                     disk_problem problem = report_saved_data();
                     return problem ? problem : join_engine(disk, of_engine);
                   });
}

/// Reports what earlier processes have saved. Runs on the thread that reads.
disk_problem replica_driver::report_saved_data() {
  const saved_paths saved = saved_in(options_.directory);
  if (saved.error)
    return {saved.error, "the replica's directory " + options_.directory +
                             " cannot be listed: " + saved.error.message() + ". Check its disk"};
  post_while_in_use(weak_from_this(), [saved](replica_driver& self) {
    for (const std::string& folder : saved.logs) self.raise_alarm(folder);
    for (const std::string& file : saved.unconfirmed) self.log(log_level::warning, unconfirmed_warning(file));
  });
  return {};
}

/// Ends the reading, or writes what waits. Afterwards the directory is unlocked, and the store is not filled any more.
void replica_driver::close_disk() {
  if (disk_ == nullptr) return;
  const bool has_closed = disk_->close();
  {
    const std::lock_guard guard{mutex_};
    disk_.reset();
    if (has_closed) is_reading_ = false;
    release_store();
  }
  if (has_closed) return;
  log(log_level::warning, "the disk hangs: this replica has ended without waiting for it. Its directory " +
                              options_.directory + " is in use until the disk works again, or the process ends");
}

void replica_driver::disk_read(const disk_problem& problem) {
  percent_read_ = problem ? percent_max : percent_of_files;
  if (problem.code == errc::damaged_data && has_authority_) return set_damaged_aside(problem);
  if (problem) {
    log(log_level::error, problem.explanation);
    return stop(problem.code);
  }
  if (net::is_in_memory(options_.directory)) {
    log(log_level::warning, "the directory " + options_.directory +
                                " is in memory, not on a disk: a restart of the machine removes the data in it. Use a "
                                "directory on a disk");
  }
  if (disk_->found().torn_bytes != 0) {
    log(log_level::warning,
        "the log in " + options_.directory +
            " ends within a write, which is ignored. After a crash, that is normal. If the file was "
            "cut short later, this replica lacks acknowledged writes: start the other replicas, too");
  }
  if (!is_in_use()) return;  // the log's sink may have ended this replica
  if (engine_ != nullptr) begin_engine();
  chain_disk::contents& found = disk_->found();
  if (found.was_used && found.incarnation != 0) {
    replica_config config = config_;
    config.self.incarnation = found.incarnation;
    {
      const std::lock_guard guard{mutex_};
      core_ = core{config, detail::random{detail::entropy()}, kept_in()};
    }
    std::vector<record> records = std::exchange(found.data.records, {});
    const bool goes_on = step([&](core& c, const step_context& at) {
      objects_.list_keys();
      c.restore(std::move(found.data), at);
    });
    if (goes_on) restore_records(std::move(records), 0);
    return;
  }
  disk_->keep(kept_name{config_.self.incarnation});
  kept_before_ = 1;
  has_data();
}

/// Lets the records of the log take effect, from this one on.
void replica_driver::restore_records(std::vector<record> all, std::size_t next) {
  const std::size_t end = std::min(all.size(), next + records_at_once);
  const auto at_index = [&all](std::size_t i) {
    return std::make_move_iterator(all.begin() + static_cast<std::ptrdiff_t>(i));
  };
  std::vector<record> part(at_index(next), at_index(end));
  if (!step([&](core& c, const step_context& at) { c.restore_records(std::move(part), at); })) return;
  if (end == all.size()) {
    step([](core& c, const step_context& at) { c.end_restore(at); });
    return has_data();
  }
  percent_read_ = percent_of_files + static_cast<std::uint32_t>(end * (percent_max - percent_of_files) / all.size());
  post_while_in_use(weak_from_this(), [all = std::move(all), end](replica_driver& self) mutable {
    self.restore_records(std::move(all), end);
  });
}

void replica_driver::has_data() {
  percent_read_ = percent_max;
  if (!is_in_use()) return;
  if (only_in_engine_.seq != 0) step([this](core& c, const step_context&) { c.found_in_engine(only_in_engine_); });
  if (const auto error = listen()) stop(error);
}

/// Begins with an empty log. The replica gets a copy of the data when another one serves.
void replica_driver::set_damaged_aside(const disk_problem& problem) {
  was_set_aside_ = true;
  std::string where;
  if (const disk_problem failed = chain_disk::set_aside(options_.directory, where)) {
    log(log_level::error, problem.explanation);
    log(log_level::error, failed.explanation);
    return stop(failed.code);
  }
  log(log_level::error, (problem.cause.empty() ? problem.explanation : problem.cause) + ". The files were moved to " +
                            where +
                            ", and this replica gets a copy from the chain. If no other replica has the data, stop the "
                            "nodes, and put back the files from a replica whose disk is intact");
  events_.push({event::kind::data_set_aside, 0, {}, 0});
  read_disk();
}

void replica_driver::disk_synced(std::uint64_t items) {
  if (const auto hung = disk_watch_.finishes(disk_->bytes_waiting() != 0, clock::now())) {
    {
      const std::lock_guard guard{mutex_};
      disk_remark_.clear();
    }
    log(log_level::warning, "the disk works again: it has finished a write after " + seconds_of(*hung));
  }
  const bool flushes_here = !std::exchange(is_flush_due_, true);  // the successor waits for this news
  step([&](core& c, const step_context& at) {
    if (items > kept_before_) c.synced(items - kept_before_, at);
    const std::uint64_t copy = disk_->copy_bytes();
    if (disk_->bytes_since_copy() > copy + copy / 4 + log_bytes_min) static_cast<void>(c.copy_to_disk(at));
  });
  if (flushes_here) flush();
}

void replica_driver::raise_alarm(const std::string& folder) {
  bool is_new = false;
  step([&](core& /*c*/, const step_context& at) { is_new = alarms_.raise(folder, at.now); });
  if (is_new) log(log_level::error, aside_alarm(folder));
}

/// Looks for the folders on another thread, since the disk may hang.
void replica_driver::check_alarms(time_point now) {
  const std::lock_guard guard{mutex_};
  const auto folders = std::make_shared<std::vector<std::string>>(alarms_.begin_check(now));
  if (folders->empty()) return;
  const auto gone = std::make_shared<std::vector<std::string>>();
  const auto end_check = [gone](replica_driver& self) {
    std::vector<std::string> ended;
    self.step([&](core& /*c*/, const step_context& at) { ended = self.alarms_.end_check(*gone, at.now); });
    for (const std::string& each : ended)
      self.log(log_level::info, "the alarm about " + each + " has ended: it is gone");
  };
  const auto error = net::detached_calls::run(
      executor(), [folders, gone] { *gone = missing_paths(*folders); },
      [weak = weak_from_this(), end_check] { post_while_in_use(weak, end_check); });
  if (error) static_cast<void>(alarms_.end_check({}, now));
}

/// A disk that hangs keeps all writes of the chain waiting, and reports no error.
void replica_driver::tend_disk(time_point now) {
  if (!disk_watch_.begins_to_hang(now)) return;
  {
    const std::lock_guard guard{mutex_};
    if (!disk_remark_.empty()) {  // it is full
      static_cast<void>(disk_watch_.finishes(true, now));
      return;
    }
    disk_remark_ = "the disk hangs: for " + seconds_of(disk_watch_.patience()) + " it has not finished a write to " +
                   options_.directory +
                   ". Check the disk. The other replicas go on without this one until it works again";
  }
  log(log_level::warning, disk_remark_);
  with_core(now, [](core& c, const step_context& /*at*/) { c.disk_hangs(); });
}

/// Nothing is tried again on files that could not be synced: a later sync could succeed without the data.
void replica_driver::disk_failed(const disk_problem& problem) {
  {
    const std::lock_guard guard{mutex_};
    has_disk_failed_ = true;
  }
  disk_troubled(event::kind::disk_failed, problem.explanation +
                                              ". This replica has ended, and the others of the chain go on. Restart "
                                              "this process when the disk works");
  stop(problem.code);
}

void replica_driver::disk_troubled(event::kind what, const std::string& explanation) {
  {
    const std::lock_guard guard{mutex_};
    disk_remark_ = explanation;
  }
  log(what == event::kind::disk_failed ? log_level::error : log_level::warning,
      explanation.empty() ? "the disk has space again" : explanation);
  events_.push({what, core_.in_force().epoch, {}, 0});
}

}  // namespace artillery::replication
