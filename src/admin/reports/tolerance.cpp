#include "admin/reports/tolerance.hpp"

#include <algorithm>
#include <initializer_list>
#include <limits>

namespace artillery::admin {

namespace {

/// `shard` is not set for the only chain, or the root.
bool is_blamed(const cluster_state& state, const node_id& node, std::optional<std::size_t> shard,
               std::initializer_list<finding_code> codes) {
  return std::ranges::any_of(state.health.findings, [&](const finding& each) {
    return each.node == node && each.chain == shard && std::ranges::count(codes, each.code) != 0;
  });
}

bool is_alive(const cluster_state& state, const node_id& node) {
  const auto member = std::ranges::find(state.members, node, &membership::member::id);
  const auto row = std::ranges::find(state.figures, node, &replica_figures::id);
  return member != state.members.end() && member->state == membership::member_state::alive &&
         (row == state.figures.end() || row->has_answered);
}

/// All replicas of a node share its disk, but only those that get writes notice that it is full.
bool has_blocked_disk(const cluster_state& state, const node_id& node) {
  return std::ranges::any_of(state.health.findings, [&node](const finding& each) {
    return each.node == node && each.code == finding_code::disk_blocked;
  });
}

/// A chain drops a replica with a full disk only if two others remain. Until then, it refuses writes.
std::size_t replicas_needed(const cluster_state& state, const replication::view& chain) {
  const auto is_blocked = [&state](const replication::member& each) { return has_blocked_disk(state, each.id.node); };
  return std::max<std::size_t>(state.replicas_min, std::ranges::any_of(chain.replicas, is_blocked) ? 2 : 1);
}

std::size_t sound_replicas(const cluster_state& state, const replication::view& chain,
                           std::optional<std::size_t> shard) {
  using enum finding_code;
  return static_cast<std::size_t>(std::ranges::count_if(chain.replicas, [&](const replication::member& each) {
    return is_alive(state, each.id.node) && !has_blocked_disk(state, each.id.node) &&
           !is_blamed(state, each.id.node, shard,
                      {replica_failed, state_machine_failed, state_machine_stalled, log_incomplete});
  }));
}

std::size_t sound_voters(const cluster_state& state, const replication::view& chain) {
  return static_cast<std::size_t>(std::ranges::count_if(chain.voters, [&](const replication::member& each) {
    return is_alive(state, each.id.node) &&
           !is_blamed(state, each.id.node, {}, {finding_code::vote_lost, finding_code::vote_unwritable});
  }));
}

/// Voters that do not reach each other depend on a third one. Other reasons not to stop a node are only notices.
bool has_voters_apart(const cluster_state& state) {
  return std::ranges::any_of(state.health.findings, [](const finding& each) {
    return each.code == finding_code::stop_unsafe && each.severity != finding_severity::notice;
  });
}

}  // namespace

std::size_t failures_tolerated(const cluster_state& state) {
  const std::vector<chains::chain_status>& shards = state.shards.chains;
  if (!state.health.is_ready() || has_voters_apart(state) || (!state.chain && shards.empty())) return 0;
  std::size_t fewest = std::numeric_limits<std::size_t>::max();
  const auto limit = [&fewest](std::size_t sound, std::size_t needed) {
    fewest = std::min(fewest, sound - std::min(sound, needed));
  };
  if (state.chain) {
    limit(sound_voters(state, *state.chain), state.chain->voters.size() / 2 + 1);
    limit(sound_replicas(state, *state.chain, {}), shards.empty() ? replicas_needed(state, *state.chain) : 1);
  }
  for (std::size_t i = 0; i < shards.size(); ++i)
    limit(std::min(shards[i].copies, sound_replicas(state, shards[i].view, i)), replicas_needed(state, shards[i].view));
  return fewest;
}

}  // namespace artillery::admin
