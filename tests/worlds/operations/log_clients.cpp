#include "worlds/operations/log_clients.hpp"

#include <algorithm>
#include <chrono>

#include "worlds/log/adoption_story.hpp"

namespace artillery::sim::operations {

using namespace std::chrono_literals;

log_clients::log_clients(site& where)
    : site_{where}, random_{where.random_for("log")}, awaits_adoption_{where.plan.adopts_database} {
  log_settings settings;
  settings.kind = random_.chance(1, 2) || site_.plan.commits_groups ? log_kind::on_disk : log_kind::in_memory;
  settings.config = {};
  settings.config.memory_bytes = static_cast<std::size_t>(draw_scale(random_, 1024, 65'536));
  settings.config.kept_bytes = draw_scale(random_, 2048, 65'536);
  settings.snapshot_padding = static_cast<std::size_t>(std::min<std::uint64_t>(site_.plan.data_bytes, 200'000));
  settings.commits_groups = site_.plan.commits_groups;
  settings.stores_history = settings.reports_data = true;
  if (settings.kind == log_kind::on_disk) settings.make_database();
  settings.recovery = settings.kind == log_kind::on_disk ? recovery_kind::last_entry : recovery_kind::none;
  for (host_record& each : site_.hosts) each.at.log = settings;
  if (awaits_adoption_) {
    machine& adopter = site_.hosts.front().at;
    import_database(adopter, {0, random_.next()}, site_.cluster.checks_of_log());
    adopter.ailments.disk_takes = draw_scale(random_, 1ms, 1s);
  }
  site_.repeat(site_.plan.call_pause, [this] {
    tick();
    return true;
  });
}

void log_clients::tick() {
  if (current_ == nullptr || current_->at.process == nullptr) turn_ = 0;
  if (turn_ % 2 == 0) current_ = site_.next_running(current_);
  if (current_ == nullptr) return;
  host_record& at = *current_;
  // The program exits when its log has ended, and the supervisor starts it again.
  if (at.at.process->log()->core().ending()) return site_.cluster.kill(at.at, false);
  if (site_.plan.elects_leader && candidates_[at.at.index].started_at != at.at.process->started_at()) campaign(at);
  // The adopter may not be a replica yet. So the manual admits writers only after a barrier has passed there.
  if (turn_++ % 2 == 0 || awaits_adoption_) return barrier(at);
  host_record* const writer = site_.plan.elects_leader ? leader() : &at;
  if (writer == nullptr) return;
  for (std::uint64_t left = random_.chance(1, 4) ? random_.between(2, 8) : 1; left > 0; --left) submit(*writer);
}

void log_clients::campaign(host_record& at) {
  candidates_[at.at.index] = {at.at.process->started_at()};
  log_process& log = *at.at.process->log();
  const auto on_elected = [this, &at, &log](const log_answer& answer) {
    const std::uint64_t term = answer.error ? 0 : answer.result.index;
    const auto on_deposed = [this, &at](const log_answer&) { candidates_[at.at.index] = {}; };
    if (term == 0) return on_deposed(answer);
    candidates_[at.at.index].term = term;
    log.begin([term](logs::log_core& core, auto request, const auto& step) { core.wait_deposed(request, term, step); },
              on_deposed);
  };
  log.begin([](logs::log_core& core, auto request, const auto& step) { core.lead(request, step); }, on_elected);
}

host_record* log_clients::leader() {
  const auto leaders = site_.hosts_where([this](const host_record& each) {
    const candidacy& own = candidates_[each.at.index];
    return each.is_awake() && own.term != 0 && own.started_at == each.at.process->started_at();
  });
  const auto term_of = [this](const host_record* each) { return candidates_[each->at.index].term; };
  return leaders.empty() ? nullptr : *std::ranges::max_element(leaders, {}, term_of);
}

void log_clients::submit(host_record& at) {
  const bytes entry{std::to_string(++last_entry_) + std::string(30, ' ') +
                    (random_.chance(1, 200) ? schema_change : ' ')};
  at.at.process->log()->begin(
      [entry, term = candidates_[at.at.index].term](logs::log_core& core, auto request, const auto& step) {
        core.submit(request, entry, step.now + call_options::default_timeout, step, {.term = term});
      },
      [this, &at, least = newest_, began_at = site_.now()](const log_answer& answer) {
        if (answer.error) return;
        ++answered_;
        submitted_[writer_of(at)] = began_at;
        if (answer.result.index <= least)
          return on_wrong_result("an entry at " + at.name() + " gets an index that was in use");
        newest_ = std::max(newest_, answer.result.index);
        if (answer.result.value) on_state(at, answer.result.index, std::string{answer.result.value->text()});
      });
}

void log_clients::barrier(host_record& at) {
  at.at.process->log()->begin(
      [](logs::log_core& core, auto request, const auto& step) {
        core.barrier(request, step.now + call_options::default_timeout, step);
      },
      [this, &at, least = newest_, began_at = site_.now(), view = epoch_with_adopter(at)](const log_answer& answer) {
        if (answer.error) return;
        ++answered_;
        passed_[at.at.index] = began_at;
        const hashed_state& state = at.at.process->log()->workers().state();
        if (awaits_adoption_ && state.index == 0) {
          if (view == 0 || view != epoch_with_adopter(at)) return;
          return on_wrong_result("a barrier passes at " + at.name() + ", which lacks the adopted database");
        }
        if (at.at.log.adopts) {
          awaits_adoption_ = at.at.log.adopts = at.at.directory.entries.is_irreplaceable = false;
          at.at.ailments.disk_takes = {};
        }
        if (state.index < least)
          return on_wrong_result("a barrier passes at " + at.name() + ", which lacks an earlier entry");
        on_state(at, state.index, std::to_string(state.hash));
      });
}

std::uint64_t log_clients::epoch_with_adopter(const host_record& at) const {
  const machine& adopter = site_.hosts.front().at;
  if (!awaits_adoption_ || !adopter.log.adopts || adopter.process == nullptr || adopter.process->log()->core().ending())
    return 0;
  const replica_program* const own = at.at.process->modules().replica();
  const replica_program* const other = adopter.process->modules().replica();
  if (own == nullptr || other == nullptr) return 0;
  const replication::view& known = own->core().in_force();
  return std::ranges::count(known.replicas, other->core().self(), &replication::member::id) != 0 ? known.epoch : 0;
}

void log_clients::on_state(const host_record& at, std::uint64_t index, const std::string& hash) {
  newest_ = std::max(newest_, index);
  if (hashes_.try_emplace(index, hash).first->second != hash)
    on_wrong_result(at.name() + " has another state after entry " + std::to_string(index));
}

void log_clients::on_wrong_result(const std::string& what) {
  if (!is_first_history_) return site_.verdicts.excuse(exemption::recovered_history);
  if (!site_.rollbacks.empty()) return site_.verdicts.excuse(exemption::rolled_back);
  if (site_.clock_stopped_until + 10s > site_.now() && site_.plan.has_leases)
    return site_.verdicts.excuse(exemption::paused_machine);
  site_.verdicts.fatal_breach(promise::linearizability, what);
}

void log_clients::on_destroyed(const destruction& why) {
  const auto has_caught_up = [this](const host_record& each) {
    return each.at.process != nullptr && each.at.process->log()->workers().state().index >= newest_;
  };
  if (!why.allowed_by && site_.hosts_where(has_caught_up).empty()) has_lost_last_machine_ = true;
}

bool log_clients::serves(const host_record& at, time_point since) const {
  const auto has_call = [since](const auto& calls, std::size_t index) {
    return calls.contains(index) && calls.at(index) >= since;
  };
  return has_call(submitted_, writer_of(at)) && has_call(passed_, at.at.index);
}

}  // namespace artillery::sim::operations
