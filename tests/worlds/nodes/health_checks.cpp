#include "worlds/nodes/health_checks.hpp"

#include <algorithm>
#include <string>

#include "artillery/detail/enum_names.hpp"
#include "worlds/nodes/node_cluster.hpp"
#include "worlds/nodes/node_operator.hpp"
#include "worlds/nodes/node_process.hpp"

namespace artillery::sim {

namespace {

/// Returns a finding of any node that should have ended, or an empty text.
std::string remaining_finding(const std::vector<machine>& machines,
                              const std::function<bool(const finding&)>& is_true) {
  for (const machine& at : machines) {
    if (at.process == nullptr) continue;
    for (const finding& each : at.process->health().findings) {
      const bool is_harmless = each.severity == finding_severity::notice || (is_true && is_true(each));
      if (!is_harmless || each.stops_calls())
        return std::string{to_string(each.code)} + " remains at " + at.config.name + ": " + each.text();
    }
  }
  return {};
}

}  // namespace

void outage_checks::on_result(const machine& at, call kind, std::error_code error) {
  const std::pair key{at.index, kind};
  if (!error || at.process == nullptr || at.process->modules().is_paused()) {
    streaks_.erase(key);
    return;
  }
  const time_point now = checks_.now();
  streak& open = streaks_.try_emplace(key, streak{now}).first->second;
  if (open.since < at.process->started_at()) open = {now};
  if (is_reported(at, kind)) {
    streaks_.erase(key);
  } else if (++open.failures >= failures_min && now >= open.since + reported_within) {
    checks_.fail("H1: no finding explains why each " + std::string{detail::enumerator_of<call>{kind}.name} +
                 " fails at " + at.config.name + ": " + error.message());
  }
}

bool outage_checks::is_reported(const machine& at, call kind) const {
  const bool is_write = kind == call::write || kind == call::entry;
  const auto concerns = [this](const finding& each) { return !each.chain || each.chain == checks_.chain(); };
  const auto explains = [&](const finding& each) {
    return concerns(each) && (each.stops_calls() || each.code == finding_code::write_unanswered);
  };
  if (std::ranges::any_of(at.process->health().findings, explains)) return true;
  // The chain refuses such writes at once. The finding is at the node that has the cause, where a survey collects it.
  const auto refuses = [&](const finding& each) { return concerns(each) && each.code == finding_code::disk_blocked; };
  return is_write && std::ranges::any_of(checks_.machines(), [&](const machine& other) {
           return other.process != nullptr && std::ranges::any_of(other.process->health().findings, refuses);
         });
}

void check_findings_end(world& where, node_cluster& cluster, const std::function<bool(const finding&)>& is_true) {
  constexpr int seconds_max = 180;  // a node counts as slow for a minute, and may then wait as long to be admitted
  constexpr int seconds_between_repairs = 10;
  std::string remaining;
  for (int second = 1; second <= seconds_max; ++second) {
    for (const machine& each : cluster.machines()) {
      if (each.process != nullptr) each.process->survey([](const detail::call_result&) {});
    }
    where.run_for(std::chrono::seconds{1});
    remaining = remaining_finding(cluster.machines(), is_true);
    if (remaining.empty()) return cluster.note("healthy_ends", cluster.machines().front());
    if (second % seconds_between_repairs == 0) node_operator{where, cluster}.follow_advice(true);
  }
  cluster.checks().fail("H2: " + remaining);
}

}  // namespace artillery::sim
