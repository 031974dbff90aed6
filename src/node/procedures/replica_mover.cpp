#include "node/procedures/replica_mover.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "node/life_cycle/copy_policy.hpp"
#include "node/procedures/tail_request.hpp"

namespace artillery::detail {

namespace {

constexpr duration move_interval = std::chrono::seconds{1};
/// An operator may have added one replica beyond the size. A move needs another one.
constexpr std::size_t surplus_replicas_max = 2;

bool is_at_tail(const node_step& step) {
  return step.lives.is_own(step.newest_view().replicas.back().id.node);
}

/// Returns the members whose admission would let a vote or a replica move. Those in emptier zones come first.
std::vector<node_id> useful_spares(const std::vector<outgoing_voter>& outgoing, const voter_roll& roll,
                                   const node_step& step) {
  const replication::view& chain = step.newest_view();
  const bool has_drained =
      chain.replicas.size() == step.size() &&
      std::ranges::any_of(chain.replicas, [&](const auto& each) { return roll.is_drained(each.id.node); });
  if (outgoing.empty() && !has_drained) return {};
  std::vector<node_id> spares = step.lives.others();
  std::erase_if(spares, [&](const node_id& who) {
    if (lists_node(chain.replicas, who) || roll.is_dismissed(who) || !step.lives.is_alive(who)) return true;
    if (has_drained) return false;
    return std::ranges::none_of(outgoing, [&](const outgoing_voter& each) {
      if (each.why == outgoing_voter::ground::guards_zone) return each.node == who;
      if (each.why == outgoing_voter::ground::leaves) return false;  // it has its successor admitted
      if (each.why == outgoing_voter::ground::no_replica || lists_node(chain.voters, who)) return false;
      return each.why != outgoing_voter::ground::zone || roll.spreads(each.node, who);
    });
  });
  std::vector<replication::member> staying = chain.voters;
  std::erase_if(staying, [&](const auto& each) { return !outgoing.empty() && each.id.node == outgoing.front().node; });
  std::ranges::sort(spares, {},
                    [&](const node_id& who) { return std::pair{roll.count_in(roll.zone_of(who), staying), who}; });
  return spares;
}

}  // namespace

void replica_mover::update(const std::vector<outgoing_voter>& outgoing, bool is_hand_over_due, node_step& step) {
  const replication::view& chain = step.newest_view();
  if (step.facts.replica.view.epoch != chain.epoch) return;
  const voter_roll roll{chain, step.facts, step.lives};
  note_own_place(roll, step);
  if (!step.is_chain_replica() || step.is_shrinking() || is_hand_over_due || !chain.learners.empty()) return;
  if (yields_ && chain.replicas.size() > step.size()) return withdraw(step);
  // A replica that has just joined may be the successor. It has yet to publish where it votes.
  const bool are_all_known = std::ranges::all_of(
      chain.replicas, [&](const auto& each) { return roll.as_new_voter(each.id.node).has_value(); });
  const bool has_room =
      chain.replicas.size() >= step.size() && chain.replicas.size() < step.size() + surplus_replicas_max;
  // The tail does not know that this node cannot write its vote.
  const bool needs_successor = std::ranges::any_of(outgoing, [&](const outgoing_voter& each) {
    return step.lives.is_own(each.node) && each.why == outgoing_voter::ground::lost;
  });
  if (are_all_known && has_room && (is_at_tail(step) || needs_successor)) admit(outgoing, roll, step);
}

/// A replica that an operator has added stays, unless it gives up a vote, or has stood in for a voter.
void replica_mover::note_own_place(const voter_roll& roll, const node_step& step) {
  const replication::view& chain = step.newest_view();
  const node_id& own = step.settings.id;
  const auto lacks_replica = [&](const replication::member& each) { return !lists_node(chain.replicas, each.id.node); };
  const bool had_vote = std::exchange(has_voted_, lists_node(chain.voters, own));
  const std::ptrdiff_t bare_voters = std::ranges::count_if(chain.voters, lacks_replica);
  const bool is_displaced = std::exchange(bare_voters_, bare_voters) > bare_voters || had_vote;
  const bool has_surplus = chain.replicas.size() + chain.learners.size() > step.size();
  const bool may_yield = step.is_chain_replica() && !lists_node(chain.voters, own) && !step.is_shrinking();
  yields_ = may_yield && (roll.is_drained(own) || (has_surplus && (yields_ || is_displaced)));
}

/// No event reports that a node asks to join, so the tail keeps looking while a useful member is present.
void replica_mover::admit(const std::vector<outgoing_voter>& outgoing, const voter_roll& roll, node_step& step) {
  std::vector<node_id> spares = useful_spares(outgoing, roll, step);
  if (spares.empty()) return;
  step.wake_at(step.now + move_interval);
  const replication::replica_status& here = step.facts.replica;
  std::erase_if(spares, [&](const node_id& who) {
    const auto is_paused = [&](const replication::readmission& each) { return each.node == who && each.at > step.now; };
    return (is_at_tail(step) && !lists_node(here.candidates, who)) || std::ranges::any_of(here.readmissions, is_paused);
  });
  if (spares.empty() || !step.has_reached(admits_at_)) return;
  const auto answers = spares_.poll(spares, step);
  if (!answers) return;
  admits_at_ = step.now + move_interval;
  const bool needs_disk = here.view.storage != replication::storage_mode::memory;
  const auto chosen = std::ranges::find_if(spares, [&](const node_id& who) {
    const auto found = answers->answered.find(who);
    if (found == answers->answered.end()) return false;
    const peer_report& spare = found->second;
    const bool may_join = is_at_tail(step) || spare.known.genesis == step.genesis;
    return may_join && spare.can_host && spare.is_sound && (spare.is_durable || !needs_disk);
  });
  if (chosen == spares.end()) return;
  step.log(log_level::info, step.lives.name_of(*chosen) + " is admitted, to take the place of another node");
  request_change(replication::view_change::add(*chosen), step);
}

void replica_mover::withdraw(node_step& step) {
  const replication::view& chain = step.newest_view();
  step.pending.push_back(step.lives.name_of(step.settings.id) + " keeps its replica until the others are complete");
  if (!step.has_reached(withdraws_at_)) return;
  const auto answers = replicas_.poll(nodes_in_view(chain), step);
  if (!answers || chain.storage == replication::storage_mode::syncing) return;
  if (!may_release({step.settings.id, step.size()}, chain, *answers).is_safe()) return;
  withdraws_at_ = step.now + move_interval;
  step.wake_at(withdraws_at_);
  step.log(log_level::info, "another node has taken the place of this one, which becomes a spare");
  step.act(action::change_view{replication::view_change::withdraw(chain.epoch), move_interval});
}

}  // namespace artillery::detail
