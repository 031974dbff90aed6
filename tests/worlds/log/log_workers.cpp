#include "worlds/log/log_workers.hpp"

#include <chrono>

#include "worlds/nodes/simulated_modules.hpp"

namespace artillery::sim {

using namespace std::chrono_literals;

log_workers::log_workers(const world& where, simulated_modules& modules, machine& on, log_checks& checks,
                         detail::random random, std::function<void(const log_input&)> deliver)
    : world_{where},
      modules_{modules},
      on_{on},
      checks_{checks},
      random_{random},
      deliver_{std::move(deliver)},
      state_machine_{on},
      database_{on.log.is_database ? std::make_unique<logs::open_database>(engine_) : nullptr},
      disk_{on.directory.entries.files, on.log.config},
      calls_{database_ ? static_cast<replication::state_machine&>(*database_) : state_machine_,
             on.directory.entries.files, database_.get()} {}

time_point log_workers::after(duration least, duration more_max) {
  const std::uint64_t more = random_.below(static_cast<std::uint64_t>(more_max.count()));
  return world_.now() + least + duration{static_cast<duration::rep>(more)};
}

void log_workers::run(logs::ticket which, logs::disk_job job) {
  disk_jobs_.emplace_back(which, std::move(job));
  if (disk_jobs_.size() == 1) begin_disk_job();
}

void log_workers::begin_disk_job() {
  modules_.schedule(after(on_.ailments.disk_takes, random_.chance(1, 20) ? 50ms : 3ms), [this] {
    const logs::ticket which = disk_jobs_.front().first;
    const logs::disk_result result = perform(disk_jobs_.front().second);
    disk_jobs_.pop_front();
    if (!disk_jobs_.empty()) begin_disk_job();
    deliver_([&](logs::log_core& core, const logs::log_context& at) { core.finished(which, result, at); });
  });
}

logs::disk_result log_workers::perform(const logs::disk_job& job) {
  using namespace logs::disk;
  const bool may_delete = std::holds_alternative<trim>(job) || std::holds_alternative<reset>(job) ||
                          std::holds_alternative<patch>(job) || std::holds_alternative<accept_received>(job);
  const auto before = may_delete ? intact_entries(on_.directory.entries.files) : std::set<std::uint64_t>{};
  logs::disk_result result = disk_.run(job);
  if (may_delete) checks_.copies().check_deletion(on_, before);
  const auto* const verdict = std::get_if<set_verdict>(&job);
  if (verdict != nullptr && verdict->outvoted_at != 0 && !result.error) {
    on_.directory.entries.is_outvoted = true;
    checks_.on_verdict(on_);
  }
  return result;
}

void log_workers::run(logs::machine_job job) {
  digests_.on_job(job.what);
  if (job.what == logs::machine_job::kind::load_snapshot) loading_ = job;
  if (loading_ && !database_ && on_.directory.entries.is_irreplaceable)
    checks_.fail(on_, "overwrites a database from elsewhere");
  if (!loading_ && job.what != logs::machine_job::kind::sync) checks_.on_use(on_);
  const duration for_entries = on_.ailments.entry_takes * static_cast<duration::rep>(job.entries.size());
  const time_point ends_at = after(for_entries, job.at.index != 0 ? 100ms : 2ms);
  modules_.schedule(ends_at, [this, kept = std::move(job)] { perform(kept); });
}

void log_workers::perform(const logs::machine_job& job) {
  if (on_.ailments.hangs) return modules_.schedule(world_.now() + 100ms, [this, job] { perform(job); });
  const logs::machine_result result = calls_.run(
      job, [&] { deliver_([&](logs::log_core& core, const logs::log_context&) { core.resume_applying(job.what); }); });
  if (const auto& kept = state_machine_.files_at_death()) {
    on_.directory.entries.files = *kept;
    return modules_.pause();
  }
  const bool is_done = result.of == job.what && !result.error;
  if (job.what == logs::machine_job::kind::load_snapshot && is_done) on_.directory.entries.is_outvoted = false;
  loading_.reset();
  if (is_done && (job.at.index != 0 || !job.entries.empty())) checks_.on_state(on_, state());
  if (job.what == logs::machine_job::kind::digest) return digests_.finish(result);
  const log_input finish = [result](logs::log_core& core, const logs::log_context& at) { core.finished(result, at); };
  if (job.what != logs::machine_job::kind::write_snapshot) return deliver_(finish);
  for (duration spent = 1s; on_.ailments.snapshot_progresses && spent < on_.ailments.snapshot_takes; spent += 1s) {
    modules_.schedule(world_.now() + spent, [this, of = job.what] {
      deliver_([of](logs::log_core& core, const logs::log_context& at) { core.machine_progressed(of, at.now); });
    });
  }
  modules_.schedule(after(on_.ailments.snapshot_takes, 100ms), [this, finish] { deliver_(finish); });
}

void log_workers::end(bool loses_power) {
  log_directory& kept = on_.directory.entries;
  if (loading_) state_machine_.load_half(loading_->at.index);
  if (loading_ && database_ && random_.chance(1, 2)) static_cast<void>(calls_.run(*loading_));
  kept.files.crash_after(random_.below(12));
  if (!disk_jobs_.empty()) static_cast<void>(disk_.run(disk_jobs_.front().second));
  kept.files.set_streams(nullptr);
  if (!loses_power) return kept.files.restart();
  kept.files.power_cut();
  if (random_.chance(1, 3)) kept.synced = kept.written;
  kept.written = kept.synced;
}

}  // namespace artillery::sim
