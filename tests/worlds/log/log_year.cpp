#include "worlds/log/log_year.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <string>
#include <utility>

#include "artillery/error.hpp"
#include "worlds/log/follower_checks.hpp"
#include "worlds/log/log_operator.hpp"
#include "worlds/log/poison_trial.hpp"
#include "worlds/log/transfer_trial.hpp"
#include "worlds/nodes/node_operator.hpp"

namespace artillery::sim {

using namespace std::chrono_literals;
using replication::log_status;
using replication::machine_state;

namespace {

void cure(machine& at) {
  at.ailments = {};
  at.directory.entries.files.set_capacity(std::nullopt);
  at.directory.entries.files.restart();
}

}  // namespace

log_year::log_year(world& where, node_cluster& cluster, const run_options& options, bool has_damage)
    : world_{where},
      cluster_{cluster},
      options_{options},
      has_damage_{has_damage},
      random_{where.seed_for("log")},
      of_pipelines_{where.seed_for("pipelines")},
      users_{cluster.checks_of_log()} {}

void log_year::begin() {
  for (machine& each : cluster_.machines()) {
    if (each.log.kind != log_kind::none) machines_.push_back(&each);
  }
  if (machines_.empty()) return;
  digests_.draw_settings();
  if (detail::random of_folders{world_.seed_for("folders")}; of_folders.chance(1, 2)) {
    for (machine* each : machines_) each->log.uses_folder = of_folders.chance(3, 4);
  }
  detail::random of_recovery{world_.seed_for("recovery")};
  for (machine* each : machines_) each->log.recovery = static_cast<recovery_kind>(of_recovery.below(3));
  leaders_.begin(machines_);
  next_burst();
  if (of_waits_.chance(1, 2)) next_wait();
  if (of_pipelines_.chance(1, 2)) next_pipeline();
  if (random_.chance(3, 4)) within(10s, [this] { next_fault(); });
  if (random_.chance(1, 2) && options_.has(fault_family::crash)) interrupt_loads();
}

void log_year::within(duration longest, std::function<void()> what) {
  const std::uint64_t pause = random_.below(static_cast<std::uint64_t>(longest.count()));
  world_.schedule(world_.now() + duration{static_cast<duration::rep>(pause)}, std::move(what));
}

machine& log_year::any_machine() {
  return *machines_[static_cast<std::size_t>(random_.below(machines_.size()))];
}

// --- load ---

/// Calls overlap in bursts, and the pauses keep a run cheap.
void log_year::next_burst() {
  if (!has_load_) return;
  within(1s, [this] { next_burst(); });
  for (std::uint64_t left = random_.below(16); left > 0; --left) within(20ms, [this] { call(any_machine()); });
  const machine& at = any_machine();
  const log_status status = log_status_at(&at);
  if (status.diverged_at != 0 && !has_flaws_) cluster_.checks_of_log().fail(at, "reports a divergence");
  if (status.state != machine_state::complete) return;
  cluster_.checks_of_log().copies().check_recovery(at, log_at(at)->core().stored_position().value().index,
                                                   status.first);
}

/// Waits for an entry near the end of the log, which may not exist yet.
void log_year::next_wait() {
  if (!has_load_) return;
  world_.schedule(world_.now() + std::chrono::milliseconds{of_waits_.below(2000)}, [this] { next_wait(); });
  const machine& at = *machines_[static_cast<std::size_t>(of_waits_.below(machines_.size()))];
  if (log_at(at) != nullptr) users_.wait_applied(at, cluster_.checks_of_log().newest().index + of_waits_.below(4));
}

/// Submits enough for several appends at once, and cancels some of the entries while they are in flight.
void log_year::next_pipeline() {
  if (!has_load_) return;
  world_.schedule(world_.now() + std::chrono::milliseconds{of_pipelines_.below(4000)}, [this] { next_pipeline(); });
  const machine& at = *machines_[static_cast<std::size_t>(of_pipelines_.below(machines_.size()))];
  if (log_at(at) == nullptr) return;
  for (std::uint64_t left = of_pipelines_.below(24); left > 0; --left) {
    const logs::ticket request =
        users_.begin_submit(at, static_cast<std::size_t>(of_pipelines_.below(at.log.config.memory_bytes / 8)));
    if (!of_pipelines_.chance(1, 8)) continue;
    world_.schedule(world_.now() + 1ms, [&at, request, submitter = log_at(at)->submitter()] {
      if (log_at(at) != nullptr && log_at(at)->submitter() == submitter) log_at(at)->cancel(request);
    });
  }
}

void log_year::call(const machine& at) {
  if (log_at(at) == nullptr) return;
  const std::uint64_t kind = random_.below(20);
  const std::uint64_t newest = cluster_.checks_of_log().newest().index;
  const std::uint64_t recent = newest + 1 - std::min(newest + 1, random_.below(150));
  const std::uint64_t entries = kind < 7 ? 1 : kind < 11 ? 4 : 0;
  for (std::uint64_t left = entries; left > 0; --left)
    users_.submit(at, static_cast<std::size_t>(random_.below(kind == 0 ? 400 : 50)));
  if (kind >= 11 && kind < 15) users_.barrier(at);
  if (kind >= 15 && kind < 19) users_.try_barrier(at);
  if (kind == 19)
    at.log.kind == log_kind::alone&& random_.chance(1, 4) ? users_.trim(at, recent) : users_.read(at, recent);
}

// --- faults ---

void log_year::next_fault() {
  if (!has_faults_) return;
  within(8s, [this] { next_fault(); });
  machine& at = any_machine();
  simulated_files& files = at.directory.entries.files;
  const std::uint64_t kind = random_.below(14);
  if (!options_.has(kind < 5 ? fault_family::pause : fault_family::disk)) return;
  cluster_.note("log_faults", at);
  world_.note("kind of fault", kind);
  if (kind == 0) at.ailments.entry_takes = std::chrono::milliseconds{random_.below(300)};
  if (kind == 1) at.ailments.snapshot_takes = std::chrono::seconds{random_.below(8)};
  if (kind == 1 && log_at(at) != nullptr) users_.snapshot(at);
  if (kind == 2) at.ailments.hangs = true;
  if (kind == 3) at.ailments.throws = true;
  if (kind == 4) at.ailments.throws_at = log_status_at(&at).applied + 3;
  if ((kind == 3 || kind == 4) && random_.chance(1, 2)) within(2s, [&at] { cure(at); });  // before a snapshot arrives
  if (kind == 5) at.ailments.disk_takes = std::chrono::milliseconds{random_.below(3000)};
  if (kind == 6) files.set_capacity(files.used() + random_.below(500));
  if (kind == 7) files.fail_after(random_.below(30), std::errc::io_error);
  if (kind == 8 && has_damage_) damage(at);
  if (kind == 9 && has_damage_) std::ranges::for_each(machines_, [this](machine* each) { damage(*each); });
  if (kind == 10 && has_damage_) has_flaws_ = at.ailments.diverges = true;
  if (kind == 11 && has_damage_) swap_database(at);
  if (kind == 12) upgrade(at);
  if (kind == 13) {  // a long entry at all nodes but one
    for (machine* each : machines_) {
      each->ailments.hangs = each != &at;
      within(12s, [each] { cure(*each); });
    }
  }
  if (kind == 6 && at.index % 2 == 0) {  // the databases of all nodes are full, too
    for (machine* each : machines_) each->ailments.lacks_space = true;
    world_.schedule(world_.now() + 4s, [this] {
      for (machine* each : machines_) each->ailments.lacks_space = false;
    });
  }
  within(12s, [&at] { cure(at); });
}

void log_year::damage(machine& at) {
  log_directory& kept = at.directory.entries;
  cure(at);
  kept.is_damaged = true;
  for (const std::string& name : kept.files.names()) {
    const std::uint64_t size = kept.files.size(name);
    const bool is_state = at.log.uses_folder ? name.ends_with("/current") : name.starts_with("snapshot");
    if (size > 0 && random_.chance(1, is_state ? 1 : 8)) kept.files.damage(name, random_.below(size));
  }
}

/// The new version of the program has another digest, and stores the history id.
void log_year::upgrade(machine& at) {
  if (at.process == nullptr) return;
  cluster_.kill(at, false);
  at.log.digest_version = 1;
  at.log.stores_history = true;
  cluster_.start(at);
}

bool log_year::swap_database(machine& at) {
  log_directory& kept = at.directory.entries;
  if (at.process == nullptr || kept.written.index == 0 || kept.written.history.empty()) return false;
  // A backup of this directory may be restored at any node.
  if (!std::ranges::all_of(machines_, [](const machine* each) {
        return each->log.stores_history || each->log.kind != log_kind::on_disk;
      }))
    return false;
  const logs::history_id other{logs::history_id::from_text(kept.written.history).log, foreign_epoch, 1};
  cluster_.kill(at, false);
  cluster_.note("databases_swapped", at);
  kept.written = kept.synced = {kept.written.index, random_.next(), 0, other.text()};
  cluster_.start(at);
  return true;
}

void log_year::interrupt_loads() {
  if (!has_faults_) return;
  within(300ms, [this] { interrupt_loads(); });
  for (machine* each : machines_) {
    if (each->log.kind != log_kind::on_disk || log_at(*each) == nullptr || !log_at(*each)->workers().is_loading())
      continue;
    cluster_.note("loads_interrupted", *each);
    if (each->log.is_database && has_damage_ && of_loads_.chance(1, 3) && swap_database(*each)) continue;
    cluster_.kill(*each, random_.chance(1, 2));
    within(1s, [this, each] { cluster_.start(*each); });
  }
}

void log_year::end_faults() {
  has_faults_ = false;
  for (machine* each : machines_) cure(*each);
}

// --- the end ---

void log_year::settle(const std::function<void()>& await_chain) {
  constexpr int rounds_max = 25;  // a machine that has thrown may pause for a minute
  if (machines_.empty()) return;
  has_load_ = false;
  leaders_.end_load();
  const auto renew_snapshot = [this](const machine& at) {
    const log_users::outcome call = users_.snapshot(at);
    world_.run_until([&] { return call->has_value(); }, 60s);
  };
  bool has_converged = false;
  bool stages_transfer = options_.has(fault_family::crash);
  bool stages_poison = stages_transfer;
  for (int round = 0; round < rounds_max; ++round) {
    if (converges()) {
      if (!std::exchange(has_converged, true) && check_followers(world_, cluster_, users_, machines_)) continue;
      if (leaders_.check_leader(options_.has(fault_family::pause))) continue;
      if (std::exchange(stages_transfer, false) && transfer_trial{world_, cluster_, users_, machines_}.run_by_seed()) {
        await_chain();
        continue;
      }
      if (std::exchange(stages_poison, false) && poison_trial{world_, cluster_, users_, machines_}.run_by_seed()) {
        await_chain();
        continue;
      }
      check_rest();
      if (digests_.applies()) return digests_.run();
      return has_damage_ && random_.chance(1, 4) ? lose_all_states() : check_first_comparison();
    }
    node_operator person{world_, cluster_};
    if (person.keep_one_chain() || person.choose_side() || follow_advice_of_logs(cluster_, machines_, renew_snapshot))
      await_chain();
    if (!cluster_.checks().violations().empty()) return;
    if (round > 2 && has_lost_all_copies()) {
      cluster_.note("logs_lost", *machines_.front());
      return check_refusal();
    }
  }
  std::string what = "the logs do not converge";
  for (const machine* each : machines_) {
    const log_status status = log_status_at(each);
    what += "; " + each->config.name + ": " + std::string{to_string(status.state)} + " at " +
            std::to_string(status.applied) + " " + status.problem;
  }
  cluster_.checks().fail(what);
}

/// Whether each node takes an entry, and is then complete with all entries.
bool log_year::converges() {
  std::vector<log_users::outcome> calls;
  for (machine* each : machines_) {
    cluster_.start(*each);
    calls.push_back(users_.submit(*each));
  }
  world_.run_for(4s);
  const auto is_current = [newest = log_status_at(machines_.front()).committed](const log_status& each) {
    return each.state == machine_state::complete && each.applied == newest && each.problem.empty();
  };
  return std::ranges::all_of(calls, [](const auto& each) { return *each && !(*each)->error; }) &&
         std::ranges::all_of(machines_, is_current, log_status_at);
}

/// That needs damage, or nodes without a disk. All nodes must say so.
bool log_year::has_lost_all_copies() const {
  const auto is_durable = [](const machine* each) {
    return is_follower(each) || (each->has_directory() && each->config.store_objects);
  };
  const auto says_so = [](const machine* each) {
    return is_follower(each) || log_status_at(each).problem.find("restore a backup") != std::string::npos;
  };
  return (has_damage_ || !std::ranges::all_of(machines_, is_durable)) && std::ranges::all_of(machines_, says_so);
}

void log_year::lose_all_states() {
  for (machine* each : machines_) {
    cluster_.kill(*each, false);
    log_directory& kept = each->directory.entries;
    kept.is_damaged = true;
    kept.written = kept.synced = {};
    kept.files.remove("snapshot");
  }
  for (machine* each : machines_) cluster_.start(*each);
  check_refusal();
}

void log_year::check_refusal() {
  const machine& at = *machines_.front();
  if (at.log.kind == log_kind::alone) return;
  const log_users::outcome call = users_.submit(at);
  world_.run_for(log_users::timeout + 1s);
  if (*call && !(*call)->error && has_lost_all_copies())
    cluster_.checks_of_log().fail(at, "acknowledges an entry that no machine can apply");
}

/// Somebody has changed the database of a stopped node, while the others serve.
void log_year::check_first_comparison() {
  machine& at = any_machine();
  const auto is_alike = [&](const machine* each) { return each->log.digest_version == at.log.digest_version; };
  if (at.log.kind != log_kind::on_disk || !at.log.has_digest || !at.has_directory() ||
      log_status_at(&at).others.size() < 2 || !std::ranges::all_of(machines_, is_alike))
    return;
  cluster_.kill(at, false);
  at.directory.entries.written.flaw = UINT32_MAX;
  cluster_.start(at);
  const log_users::outcome call = users_.barrier(at);
  world_.run_for(log_users::timeout);
  if (*call && !(*call)->error) cluster_.checks_of_log().fail(at, "serves a database that differs from all others");
}

void log_year::check_rest() {
  const auto is_small = [](const machine* each) {
    return each->log.kind == log_kind::alone ||
           log_status_at(each).disk_bytes <=
               2 * (each->log.config.kept_bytes + each->log.config.memory_bytes) + 2048 +
                   (each->log.kind == log_kind::in_memory ? 2 * each->log.snapshot_padding : 0);
  };
  // A donor waits 30 s for a receiver that has vanished.
  for (int left = 4; left > 0 && !std::ranges::all_of(machines_, is_small); --left) world_.run_for(10s);
  for (const machine* each : machines_) {
    if (!is_small(each))
      cluster_.checks_of_log().fail(*each, "keeps " + std::to_string(log_status_at(each).disk_bytes) + " bytes");
    if (log_at(*each)->workers().state() != log_at(*machines_.front())->workers().state())
      cluster_.checks_of_log().fail(*each, "ends in another state");
  }
}

}  // namespace artillery::sim
