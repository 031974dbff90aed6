#include "worlds/log/poison_trial.hpp"

#include <algorithm>
#include <chrono>
#include <string>

#include "artillery/error.hpp"
#include "worlds/log/follower_checks.hpp"
#include "worlds/nodes/node_process.hpp"

namespace artillery::sim {

using namespace std::chrono_literals;

bool poison_trial::run_by_seed() {
  const auto fits = [](const machine* each) {
    return each->log.kind != log_kind::alone &&
           (is_follower(each) || (each->has_directory() && each->config.store_objects));
  };
  if (!std::ranges::all_of(machines_, fits) || !random_.chance(3, 4)) return false;
  poison();
  const time_point calm_at = world_.now() + (random_.chance(3, 4) ? 40s : 0s);
  for (const time_point end = calm_at + 180s; !is_over() && cluster_.checks().violations().empty();) {
    if (world_.now() > end) {
      std::string what = "stays poisoned at entry " + std::to_string(index_) + ": " + refusal_;
      for (const machine* each : machines_) what += "; " + each->config.name + ": " + log_status_at(each).problem;
      cluster_.checks_of_log().fail(*machines_.front(), what);
      break;
    }
    // A hold lasts only for milliseconds, so the faults aim at it.
    const auto is_held = [](const machine* each) { return log_at(*each) != nullptr && log_at(*each)->has_seen_hold(); };
    const bool was_held = std::ranges::any_of(machines_, is_held);
    const bool holds = world_.run_until([&] { return !was_held && std::ranges::any_of(machines_, is_held); }, 250ms);
    check_states();
    if (world_.now() >= disturbed_until_) end_disturbance();
    if (disturbed_ == nullptr && world_.now() < calm_at && random_.chance(holds ? 14 : 1, 16)) disturb();
    for (machine* each : machines_) {
      if (world_.now() >= calm_at) each->ailments.entry_takes = {};  // a restart may have to replay many entries
      supervise(*each);
    }
    operate();
  }
  world_.run_for(1s);
  check_states();
  end_disturbance();
  const bool is_skipped = cluster_.checks_of_log().is_skipped(index_);
  if (is_skipped) cluster_.note("entries_skipped", *machines_.front());
  for (machine* each : machines_) {
    // A skipped entry stays poison. But a node that is away may replay it before it learns of the skip.
    each->ailments = {.throws_at = is_skipped && !each->ailments.dies ? index_ : 0};
    const bool is_dead = log_at(*each) != nullptr && log_at(*each)->workers().has_died();
    if (std::exchange(each->log.config.pause_at, 0) != 0 || is_dead) cluster_.kill(*each, false);
    cluster_.start(*each);
  }
  return true;
}

void poison_trial::poison() {
  cluster_.note("poisoned_logs", *machines_.front());
  index_ = cluster_.checks_of_log().newest().index + 1 + random_.below(4);
  const bool dies = random_.chance(1, 2);
  for (machine* each : machines_) each->ailments = {.throws_at = index_, .dies = dies};
  const machine& writer = any_machine();
  for (int i = 0; i < 8; ++i) entries_.push_back(users_.submit(writer));
}

machine& poison_trial::any_machine() {
  return *machines_[static_cast<std::size_t>(random_.below(machines_.size()))];
}

void poison_trial::disturb() {
  machine& at = any_machine();
  if (log_at(at) == nullptr || log_at(at)->workers().has_died()) return;
  disturbed_ = &at;
  disturbed_until_ = world_.now() + std::chrono::milliseconds{random_.below(12'000)};
  if (random_.chance(1, 4)) {  // the entry was not so bad, but it takes long
    at.ailments.throws_at = 0;
    at.ailments.entry_takes = std::chrono::milliseconds{random_.below(5000)};
  }
  switch (random_.below(4)) {
    case 0: return cluster_.kill(at, random_.chance(1, 2));
    case 1: return at.process->modules().pause();
    case 2: return cluster_.partition({at.index});
    default: at.ailments.disk_takes = std::chrono::milliseconds{random_.below(2000)};
  }
}

void poison_trial::end_disturbance() {
  machine* const at = std::exchange(disturbed_, nullptr);
  if (at == nullptr) return;
  cluster_.heal();
  at->ailments.disk_takes = {};
  if (at->process != nullptr && !log_at(*at)->workers().has_died()) at->process->modules().resume();
  cluster_.start(*at);
}

/// Restarts a process that has died, and follows the advice of a state machine that cannot recover.
void poison_trial::supervise(machine& at) {
  if (&at == disturbed_ || log_at(at) == nullptr) return;
  const replication::log_status status = log_status_at(&at);
  if (status.stopped_at != 0 && status.stopped_at != index_)
    cluster_.checks_of_log().fail(at, "blames entry " + std::to_string(status.stopped_at));
  const bool is_named = refusal_.contains("log_config::pause_at set to");
  const bool is_plain = at.log.recovery == recovery_kind::none && !at.log.is_database;
  const bool pauses = is_named && is_plain && at.log.kind == log_kind::on_disk && at.log.config.pause_at == 0;
  if (pauses) at.log.config.pause_at = index_;
  const bool is_vague = is_plain && status.problem.contains("one of the entries");
  if (!pauses && !is_vague && !log_at(at)->workers().has_died()) return;
  cluster_.kill(at, false);
  cluster_.start(at);
}

void poison_trial::operate() {
  if (skip_ && !*skip_ && world_.now() < skip_ends_at_) return;  // otherwise its node has crashed
  if (skip_ && *skip_ && (*skip_)->error != errc::not_serving) refusal_ = (*skip_)->result.problem;
  forget_lost_node();
  const bool is_named = std::ranges::any_of(machines_, [this](const machine* each) {
    return log_status_at(each).problem.contains("artillery log skip " + std::to_string(index_));
  });
  const machine& at = any_machine();
  if (!is_named || log_at(at) == nullptr || !random_.chance(1, 4)) return;
  const duration timeout = std::chrono::milliseconds{2000 + random_.below(12'000)};
  skip_ = users_.skip(at, index_, timeout, forgotten_);
  skip_ends_at_ = world_.now() + timeout + 1s;
}

/// A node whose directory was lost stays a failed member for a while.
void poison_trial::forget_lost_node() {
  constexpr std::string_view advice = "artillery forget ";
  const std::size_t found = refusal_.find(advice);
  if (found == std::string::npos) return;
  const std::string_view rest = std::string_view{refusal_}.substr(found + advice.size());
  const node_id named = parse_node_id(rest.substr(0, rest.find('`'))).value();
  if (std::ranges::none_of(machines_, [&](const machine* each) { return each->directory.id == named; }))
    forgotten_.insert(named);
}

bool poison_trial::has_applied(const machine& at) const {
  const bool is_on_disk = at.log.kind == log_kind::on_disk;
  if (!is_on_disk && log_at(at) == nullptr) return false;
  const hashed_state& state = is_on_disk ? at.directory.entries.written : log_at(at)->workers().state();
  return cluster_.checks_of_log().is_skipped(index_) ? cluster_.checks_of_log().is_overruled(state)
                                                     : state.index >= index_;
}

void poison_trial::check_states() {
  if (!cluster_.checks_of_log().is_skipped(index_)) return;
  const replication::view& chain = cluster_.checks().newest_view();
  for (const machine* each : machines_) {
    const auto is_this = [each](const replication::member& one) { return one.id.node == each->directory.id; };
    if (has_applied(*each) &&
        (std::ranges::any_of(chain.voters, is_this) || std::ranges::any_of(chain.replicas, is_this)))
      cluster_.checks_of_log().fail(*each, "has applied entry " + std::to_string(index_) + ", which is skipped");
  }
}

bool poison_trial::is_over() const {
  if (skip_ && *skip_ && (!(*skip_)->error || (*skip_)->result.problem.contains("has a fault of its own"))) return true;
  const bool is_lost = cluster_.checks_of_log().newest().index < index_ &&
                       std::ranges::all_of(entries_, [](const auto& each) { return each->has_value(); });
  const auto has_passed = [this](const machine* each) { return log_status_at(each).applied >= index_; };
  return is_lost || std::ranges::all_of(machines_, has_passed);
}

}  // namespace artillery::sim
