#include "worlds/operations/disaster_recovery.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>

namespace artillery::sim::operations {

using namespace std::chrono_literals;

namespace {

bool has_copy(const host_record& at) {
  return at.at.directory.log != nullptr && at.at.directory.log->last().seq != 0;
}

/// The stall is so short that no host is reported as failed.
void stall_other_host(const site& where, faults& injected, const host_record& caller, std::vector<host_record*> others,
                      detail::random& random) {
  std::erase(others, &caller);
  if (others.empty()) return;
  random.shuffle(others);
  if (random.chance(2, 3)) move_to_front(others, [](const host_record* each) { return has_copy(*each); });
  const step_kind kind = draw_from(random, where.plan.faults_in_recovery);
  injected.begin({.kind = kind, .length = draw_scale(random, 750ms, 3s)}, {others.front()});
}

/// Returns whether the node has taken a step.
bool call_recover(site& where, const host_record& at) {
  const auto result = std::make_shared<std::optional<detail::call_result>>();
  const std::weak_ptr<node_process> process = at.at.process;
  at.at.process->recover([result](const detail::call_result& ended) { *result = ended; });
  where.advance_until([&] { return result->has_value() || process.expired(); }, recover_options{}.timeout);
  const detail::call_result ended = result->value_or(detail::call_result{.error = errc::timed_out});
  where.world.note("the recovery ends: " + ended.recovery.copies + ' ' + ended.recovery.explanation, at.at.index);
  return !ended.error && ended.recovery.kind != artillery::recovery_kind::none;
}

void check_recovered_keys(site& where, key_clients& keys, host_record& at) {
  keys.on_recovered(at);
  const time_point until = where.now() + 5min;
  while (at.is_awake() && keys.read_back(at) && where.advance(1s)) {
    if (where.now() >= until)
      return where.verdicts.fatal_breach(promise::fullest_copy, at.name() + " serves no reads after its recovery");
  }
}

}  // namespace

void recover_cluster(site& where, clients& users, faults& injected) {
  detail::random random = where.random_for("recovery");
  key_clients& keys = users.keys.front();
  const auto can_recover = [](const host_record& each) { return each.is_awake() && !each.is_leaving(); };
  if (users.log) users.log->on_recovery();
  // Hosts stall only in the first round.
  for (const bool has_faults : {!where.plan.faults_in_recovery.empty(), false}) {
    std::vector<host_record*> order = where.hosts_where(can_recover);
    random.shuffle(order);
    for (host_record* at : order) {
      if (!can_recover(*at)) continue;
      const std::vector<host_record*> running = where.hosts_where(can_recover);
      for (key_clients& each : users.keys) each.on_recovery(running);
      if (has_faults) stall_other_host(where, injected, *at, running, random);
      if (!call_recover(where, *at)) {
        if (!where.advance(15s)) return;
        continue;
      }
      where.cluster.note("recoveries", at->at);
      where.note_fault();  // the loss has lasted until now
      // With a log, a complete state machine counts for more than later keys.
      if (!users.log) check_recovered_keys(where, keys, *at);
      return;
    }
  }
  // A shard without any copy must first be drained from its lost nodes.
  if (users.log || where.plan.shards != 0 || !keys.has_keys() ||
      std::ranges::any_of(where.hosts, &host_record::is_leaving))
    return;
  where.verdicts.breach(promise::fullest_copy, "all nodes refuse the recovery, although one has a copy");
}

}  // namespace artillery::sim::operations
