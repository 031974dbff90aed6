#include "worlds/nodes/size_checks.hpp"

#include <algorithm>
#include <chrono>

#include "replication/interface/epochs.hpp"
#include "worlds/nodes/node_operator.hpp"
#include "worlds/nodes/node_process.hpp"

namespace artillery::sim {

using namespace std::chrono_literals;

bool size_checks::is_durable() const {
  return std::ranges::all_of(cluster_.machines(), [](const machine& each) { return each.config.store_objects; });
}

void size_checks::check_reported_end(std::size_t size, std::uint64_t since_epoch) {
  const auto& views = cluster_.checks().views();
  const auto matches = [size](const auto& one) { return has_size(one.second, size); };
  if (std::none_of(views.lower_bound(since_epoch), views.end(), matches))
    cluster_.checks().fail("G4: the end of a resize is reported, but " + flaw_of_chain(size));
}

std::string size_checks::flaw_of_chain(std::size_t size) const {
  const replication::view chain = cluster_.checks().newest_view();
  if (!has_size(chain, size)) {
    return "the chain has " + std::to_string(chain.replicas.size()) + " replicas and " +
           std::to_string(chain.voters.size()) + " voters instead of " + std::to_string(size);
  }
  for (const machine& each : cluster_.machines()) {
    if (each.process != nullptr) continue;
    if (detail::lists_node(chain.replicas, each.directory.id)) return each.config.name + " is down, but a replica";
    if (detail::lists_node(chain.voters, each.directory.id)) return each.config.name + " is down, but a voter";
  }
  return chain.learners.empty() ? flaw_of_zones() : "the chain has a learner";
}

std::string size_checks::flaw_of_zones() const {
  const std::vector<replication::member> voters = cluster_.checks().newest_view().voters;
  if (!cluster_.machines().front().config.replace_voters || voters.size() < 3 || !is_durable()) return {};
  for (const machine& crowded : cluster_.machines()) {
    const std::size_t votes = voters_.votes_in(zone_of(crowded), voters);
    for (const machine& other : cluster_.machines()) {
      if (other.process == nullptr || other.config.expect == 0 || detail::lists_node(voters, other.directory.id))
        continue;
      if (2 * votes > voters.size() && voters_.votes_in(zone_of(other), voters) + 2 <= votes)
        return "the zone " + zone_of(crowded) + " holds a majority, though " + other.config.name + " could vote";
    }
  }
  return {};
}

std::string size_checks::flaw_of_nodes(std::size_t size, time_point since) const {
  for (const machine& each : cluster_.machines()) {
    if (each.process == nullptr) continue;
    const node_status status = each.process->status();
    if (load_.read_since(each.index) < since) return each.config.name + " does not serve";
    if (status.size != size && (status.is_resized || each.config.expect != 0))
      return each.config.name + " reports the size " + std::to_string(status.size);
    if (!status.pending_changes.empty()) return each.config.name + " reports pending changes";
  }
  const auto has_written = [&](const machine& each) { return load_.served_since(each.index) >= since; };
  return std::ranges::any_of(cluster_.machines(), has_written) ? "" : "no write succeeds";
}

void size_checks::await_size(std::size_t size) {
  constexpr int seconds_max = 200;  // a node counts as slow for a minute, and may then wait as long to be admitted
  constexpr int seconds_between_repairs = 30;
  const time_point since = world_.now();
  std::string flaw;
  for (int second = 1; second <= seconds_max; ++second) {
    if (!cluster_.checks().violations().empty()) return;
    world_.run_for(1s);
    flaw = flaw_of_chain(size);
    if (flaw.empty()) flaw = flaw_of_nodes(size, since);
    if (flaw.empty()) return;
    if (!is_durable() && second % seconds_between_repairs == 0) node_operator{world_, cluster_}.follow_advice(true);
  }
  for (const machine& each : cluster_.machines()) {
    if (each.process == nullptr) continue;
    const node_status status = each.process->status();
    flaw += "; " + each.config.name + ": " + status.chain_remark + " " + status.pending_changes;
  }
  cluster_.checks().fail("G5: " + flaw);
}

void size_checks::check_data() {
  node_checks& checks = cluster_.checks();
  if (!is_durable() || !checks.violations().empty()) return;
  const replication::view chain = checks.newest_view();
  // Until it has grown, a lone node begins a history at each start.
  const auto shared =
      std::ranges::find_if(checks.views(), [](const auto& one) { return one.second.replicas.size() > 1; });
  if (shared != checks.views().end() && !checks.is_one_history(shared->first, chain.epoch))
    return checks.fail("G6: the history of the chain has ended");
  key_set acknowledged;
  for (const auto& [key, calls] : checks.calls()) {
    if (std::ranges::any_of(calls, &answered_call::is_write)) acknowledged.insert(key);
  }
  for (const machine& each : cluster_.machines()) {
    if (each.process == nullptr || each.config.expect == 0) continue;
    const std::uint64_t epoch = each.process->status().replica.view.epoch;
    if (epoch != 0 && !checks.is_one_history(epoch, chain.epoch))
      checks.fail("G6: " + each.config.name + " is in another chain");
    if (!detail::lists_node(chain.replicas, each.directory.id)) continue;
    key_set missing = acknowledged;
    remove_durable_keys(each, {}, missing);
    if (!missing.empty()) checks.fail("G6: the replica " + each.config.name + " lacks " + *missing.begin());
  }
}

void size_checks::check_rest() {
  // Lost messages may cause an eviction, and a damaged cluster may have left a chain with higher epochs behind.
  world_.set_faults({});
  const node_process& node = *cluster_.machines().front().process;
  if (!replication::are_of_one_chain(node.newest_view().epoch, cluster_.checks().newest_view().epoch)) return;
  await_size(node.status().size);
  const std::uint64_t epoch = cluster_.checks().newest_view().epoch;
  world_.run_for(cluster_.machines().front().config.replace_after + 1s);
  if (cluster_.checks().newest_view().epoch != epoch) cluster_.checks().fail("G7: the view of a settled chain changes");
}

}  // namespace artillery::sim
