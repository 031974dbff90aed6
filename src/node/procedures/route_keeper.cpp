#include "node/procedures/route_keeper.hpp"

#include <chrono>

#include "node/diagnosis/advice.hpp"

namespace artillery::detail {

namespace {

/// A node whose votes avoid UDP for this long is reported. A process that was paused may need that for a moment.
constexpr duration blocked_report_after = std::chrono::seconds{10};
constexpr duration blocked_again_after = std::chrono::seconds{5};
constexpr std::size_t blocked_voters_max = 64;

}  // namespace

std::optional<endpoint> route_keeper::update(node_step& step) {
  const endpoint published = step.published(step.facts.replica_at);
  const endpoint at = step.facts.is_private ? reached_from_here(published) : published;  // it needs no network
  const bool has_replica = step.settings.has_replica() && !step.facts.replica.disk_failed;
  const bool has_moved = has_replica && !at.is_any() && std::exchange(replica_at_, at) != at;
  if (has_moved) step.act(action::move_replica{at});
  follow_detours(step);
  if (step.settings.has_replica()) locate_voters(step);
  for (const node_id& each : std::exchange(to_report_, {}))
    step.log(log_level::warning, explain_relayed_votes(each, step));
  return has_moved ? std::optional{at} : std::nullopt;
}

/// Where membership reaches a member at another address than the advertised one, so do the replica and the client.
/// Replicas that restarted may listen at other ports than the view lists. After a power cut, they have to find each
/// other there before there can be another view.
void route_keeper::follow_detours(node_step& step) {
  std::vector<std::pair<endpoint, endpoint>> detours;
  for (const membership::member& each : step.facts.members) {
    if (!each.reached_at.is_none()) detours.emplace_back(each.at.with_port(0), each.reached_at.with_port(0));
  }
  if (step.settings.has_replica()) {
    for (const replication::member& each : step.facts.replica.view.replicas) {
      const auto at = step.lives.replica_at(each.id.node);
      if (at && *at != each.at) detours.emplace_back(each.at, *at);
    }
  }
  if (std::exchange(detours_, detours) != detours) step.act(action::set_detours{std::move(detours)});
}

void route_keeper::locate_voters(node_step& step) {
  std::vector<replication::voter_address> places = step.lives.voters();
  std::erase_if(places, [&](const replication::voter_address& each) { return each.node == step.settings.id; });
  places.push_back({step.settings.id, reached_from_here(step.facts.voter_at)});
  if (std::exchange(voters_at_, places) != places) step.act(action::locate_voters{std::move(places)});
}

bool route_keeper::on_relayed_vote(const node_id& voter, time_point now) {
  if (blocked_.size() == blocked_voters_max && !blocked_.contains(voter)) blocked_.clear();
  blocked_voter& known = blocked_.try_emplace(voter, blocked_voter{now, now}).first->second;
  if (now - known.last > blocked_again_after) known.since = now;
  known.last = now;
  if (now - known.since < blocked_report_after || std::exchange(known.is_reported, true)) return false;
  to_report_.push_back(voter);
  return true;
}

}  // namespace artillery::detail
