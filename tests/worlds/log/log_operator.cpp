#include "worlds/log/log_operator.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "worlds/log/follower_checks.hpp"
#include "worlds/log/log_users.hpp"

namespace artillery::sim {

namespace {

bool log_advises(const machine* at, std::string_view text) {
  return log_status_at(at).problem.find(text) != std::string::npos;
}

/// Where no majority decides, the operator looks at the data, and keeps the best state.
std::uint64_t least_flaw(const std::vector<machine*>& machines, bool has_copy) {
  std::uint64_t least = UINT64_MAX;
  for (const machine* each : machines) {
    const bool counts = !has_copy || log_status_at(each).state == replication::machine_state::complete;
    if (counts && log_advises(each, "the wrong node")) least = std::min(least, log_at(*each)->workers().state().flaw);
  }
  return least;
}

/// Nodes with another digest version report no difference. The operator counts them, too.
std::optional<std::uint64_t> flaw_of_majority(const std::vector<machine*>& machines) {
  std::multiset<std::uint64_t> flaws;
  for (const machine* each : machines) {
    if (log_status_at(each).state == replication::machine_state::complete)
      flaws.insert(log_at(*each)->workers().state().flaw);
  }
  const auto found = std::ranges::find_if(flaws, [&](auto flaw) { return 2 * flaws.count(flaw) > flaws.size(); });
  return found == flaws.end() ? std::nullopt : std::optional{*found};
}

}  // namespace

bool follow_advice_of_logs(node_cluster& cluster, const std::vector<machine*>& machines,
                           const std::function<void(const machine&)>& renew_snapshot) {
  std::vector<machine*> copies = machines;
  std::erase_if(copies, is_follower);
  const bool has_copy = std::ranges::any_of(
      copies, [](const machine* each) { return log_status_at(each).state == replication::machine_state::complete; });
  const std::uint64_t kept_flaw = flaw_of_majority(copies).value_or(least_flaw(copies, has_copy));
  const bool has_lone_doubter = std::ranges::count_if(copies, [](const machine* each) {
                                  return log_advises(each, "restart the right one");
                                }) == 1;
  // Two spares do not exchange reports, so one may not learn that the other was repaired.
  const bool are_all_repaired = std::ranges::all_of(copies, [&](const machine* each) {
    return log_status_at(each).state == replication::machine_state::complete &&
           log_at(*each)->workers().state().flaw == kept_flaw;
  });
  std::set<std::uint64_t> differing_versions;
  for (const machine* each : copies) {
    if (log_advises(each, "the wrong node") || log_advises(each, "check the sender"))
      differing_versions.insert(each->log.digest_version);
  }
  bool has_acted = false;
  for (machine* each : machines) {
    const bool has_ended = log_at(*each) == nullptr || log_at(*each)->core().ending();
    const bool moves_away = log_advises(each, "subdirectory 'chain/machine' away");
    const bool is_outvoted = log_advises(each, "machine/diverged");
    const bool is_unidentified = log_advises(each, "move the database away, and start");
    const bool is_refused = has_copy && log_status_at(each).state == replication::machine_state::failed;
    // A wrong donor with another digest version reports nothing, but its receivers are refused or outvoted.
    const bool is_suspect = kept_flaw != UINT64_MAX && !differing_versions.empty() &&
                            !differing_versions.contains(each->log.digest_version) &&
                            log_status_at(each).state == replication::machine_state::complete;
    const bool is_named = log_advises(each, "the wrong node");
    const bool is_wrong = (is_named && (is_refused || is_follower(each))) ||
                          ((is_named || is_suspect) && log_at(*each)->workers().state().flaw != kept_flaw);
    const bool restarts = (!has_copy && log_advises(each, "restart the nodes")) ||
                          ((has_lone_doubter || are_all_repaired) && log_advises(each, "restart the right one"));
    if (!has_ended && !is_outvoted && !is_wrong && !restarts) continue;
    const bool is_right_follower =
        renew_snapshot && is_wrong && is_follower(each) && log_at(*each)->workers().state().flaw == 0;
    cluster.kill(*each, false);
    // The replicas' state is kept, but their snapshots may be from before their divergence.
    for (const machine* copy : copies) {
      if (is_right_follower && log_status_at(copy).state == replication::machine_state::complete) renew_snapshot(*copy);
    }
    log_directory& kept = each->directory.entries;
    if (moves_away) {
      cluster.note("logs_moved_away", *each);
      kept = {};
    } else if (is_outvoted && !has_copy) {
      kept.files.remove("diverged");
      kept.is_outvoted = false;
    } else if (is_outvoted || is_wrong || is_unidentified) {
      cluster.note("machines_emptied", *each);
      kept.written = kept.synced = {};
      if (is_wrong) kept.files.remove("snapshot");
    }
    cluster.start(*each);
    has_acted = true;
  }
  return has_acted;
}

}  // namespace artillery::sim
