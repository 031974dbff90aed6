#include "node/procedures/voter_plan.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include "node/mutant.hpp"

namespace artillery::detail {

namespace {

const char* reason_to_leave(outgoing_voter::ground why) noexcept {
  switch (why) {
    case outgoing_voter::ground::lost: return " is gone, or cannot vote";
    case outgoing_voter::ground::dismissed: return " was drained or removed";
    case outgoing_voter::ground::leaves: return " leaves";
    case outgoing_voter::ground::zone: return " shares its zone with too many voters";
    case outgoing_voter::ground::no_replica:
    case outgoing_voter::ground::guards_zone: return " has no replica";
  }
  return "";
}

}  // namespace

voter_plan::voter_plan(const node_step& step, const std::vector<node_id>& lost, const std::vector<node_id>& failed)
    : step_{step}, chain_{step.newest_view()}, roll_{chain_, step.facts, step.lives}, failed_{failed} {
  for (const node_id& each : lost) outgoing_.push_back({each, outgoing_voter::ground::lost});
  for (const replication::member& each : chain_.voters) {
    if (!roll_.is_dismissed(each.id.node)) continue;
    outgoing_.insert(roll_.works(each) ? outgoing_.end() : outgoing_.begin(),
                     {each.id.node, outgoing_voter::ground::dismissed});
  }
  const bool is_whole = outgoing_.empty() && roll_.count_working(chain_.voters) == chain_.voters.size() &&
                        chain_.voters.size() >= step.size() && !step.is_shrinking();
  if (is_whole && step.settings.replace_voters && !mutant(node_mutation::voters_ignore_zones))
    add_voters_of_dominant_zone();
  const bool follows = step.settings.replace_voters || mutant(node_mutation::ignores_replace_voters);
  if (follows && !step.is_shrinking() && !mutant(node_mutation::votes_stay_behind) &&
      !mutant(node_mutation::never_replaces_voter))
    add_voters_without_replica();
  if (step.settings.replace_voters) add_leaving_voters();
}

/// Also during a shrink, which may wait for this very leave.
void voter_plan::add_leaving_voters() {
  for (const replication::member& each : chain_.voters) {
    const node_id& who = each.id.node;
    const bool leaves = step_.lives.is_own(who) ? step_.waits_to_leave : step_.others_leaving.contains(who);
    if (leaves && std::ranges::count(outgoing_, who, &outgoing_voter::node) == 0)
      outgoing_.push_back({who, outgoing_voter::ground::leaves});
  }
}

bool voter_plan::takes_stand_in(const outgoing_voter& voter) const {
  if (!step_.settings.replace_voters || mutant(node_mutation::votes_wait_for_copy)) return false;
  return voter.why == outgoing_voter::ground::leaves || step_.others_leaving.contains(voter.node) ||
         !step_.lives.is_present(voter.node);
}

bool voter_plan::needs_stand_in() const {
  return step_.staying().empty() &&
         std::ranges::any_of(outgoing_, [&](const auto& each) { return takes_stand_in(each); });
}

/// A node whose hand-over has failed comes last, or it would be tried for ever. A blocked disk may not even take a
/// vote. A learner is better than a spare, since it will keep the vote.
std::optional<planned_voters> voter_plan::next_with(std::vector<stand_in> offers) const {
  std::ranges::sort(offers, {}, [this](const stand_in& each) {
    const node_id& who = each.voter.id.node;
    const auto recency = failed_.rend() - std::find(failed_.rbegin(), failed_.rend(), who);
    return std::tuple{recency,
                      !each.is_sound,
                      !each.keeps_vote,
                      !lists_node(chain_.learners, who),
                      roll_.count_in(roll_.zone_of(who), chain_.voters),
                      who};
  });
  for (const outgoing_voter& each : outgoing_) {
    for (const stand_in& offer : offers) {
      // A vote in memory would not survive the shutdown of which this leave may be the beginning.
      if (!takes_stand_in(each) || (!offer.keeps_vote && step_.lives.keeps_vote(each.node))) continue;
      if (auto next = swap(each, chain_.voters, {offer.voter}))
        return describe(*std::move(next), step_.lives.name_of(each.node) + reason_to_leave(each.why));
    }
  }
  return std::nullopt;
}

bool voter_plan::stays(const node_id& voter) const {
  const auto vote = std::ranges::find(chain_.voters, voter, [](const auto& one) { return one.id.node; });
  const bool leaves = step_.lives.is_own(voter) ? step_.is_leaving : step_.others_leaving.contains(voter);
  return vote != chain_.voters.end() && roll_.works(*vote) && step_.lives.is_alive(voter) && !leaves;
}

/// Whether the swap would give a zone half of the votes or more, and more than the zone that loses one has now.
bool voter_plan::crowds_zone(const node_id& from, const node_id& to) const {
  const std::string_view zone = roll_.zone_of(to);
  if (zone.empty() || zone == roll_.zone_of(from) || chain_.voters.size() < 3) return false;
  const std::size_t votes = roll_.count_in(zone, chain_.voters) + 1;
  return 2 * votes >= chain_.voters.size() && votes > roll_.count_in(roll_.zone_of(from), chain_.voters) &&
         !mutant(node_mutation::voters_ignore_zones);
}

/// An absent voter protects no zone, and goes first.
void voter_plan::add_voters_without_replica() {
  const voters successors = roll_.successors();
  for (const replication::member& each : chain_.voters) {
    const node_id& who = each.id.node;
    if (lists_node(chain_.replicas, who) || lists_node(chain_.learners, who)) continue;
    const auto crowds = [&](const replication::member& other) { return crowds_zone(who, other.id.node); };
    const bool guards = stays(who) && !successors.empty() && std::ranges::all_of(successors, crowds);
    outgoing_.insert(stays(who) ? outgoing_.end() : outgoing_.begin(),
                     {who, guards ? outgoing_voter::ground::guards_zone : outgoing_voter::ground::no_replica});
  }
}

/// An operator who names the nodes to keep may be about to stop all others.
void voter_plan::add_voters_of_dominant_zone() {
  const std::string_view zone = roll_.dominant_zone();
  if (zone.empty()) return;
  for (const replication::member& each : chain_.voters) {
    const node_id& who = each.id.node;
    if (roll_.zone_of(who) != zone || std::ranges::count(step_.known_size.keep, who) != 0) continue;
    const bool is_head = who == chain_.replicas.front().id.node;
    outgoing_.insert(is_head ? outgoing_.end() : outgoing_.begin(), {who, outgoing_voter::ground::zone});
  }
}

std::optional<planned_voters> voter_plan::next() const {
  if (!step_.staying().empty()) return shrink();
  for (const outgoing_voter& each : outgoing_) {
    auto next = swap(each, chain_.voters, roll_.successors());
    if (!next) continue;
    if (mutant(node_mutation::swaps_two_voters))
      next = swap(outgoing_.back(), *next, roll_.successors()).value_or(*next);
    planned_voters plan = describe(*std::move(next), step_.lives.name_of(each.node) + reason_to_leave(each.why));
    plan.follows_replica =
        each.why == outgoing_voter::ground::no_replica || each.why == outgoing_voter::ground::guards_zone;
    return plan;
  }
  return grow();
}

std::optional<planned_voters> voter_plan::shrink() const {
  voters next;
  for (const node_id& each : step_.staying()) {
    const auto vote = std::ranges::find(chain_.voters, each, [](const auto& one) { return one.id.node; });
    const auto voter = vote != chain_.voters.end() && roll_.works(*vote) ? *vote : roll_.as_new_voter(each);
    if (!voter) return std::nullopt;
    next.push_back(*voter);
  }
  if (std::ranges::is_permutation(next, chain_.voters)) return std::nullopt;
  return describe(std::move(next), "the size of the chain is " + std::to_string(step_.size()));
}

/// Below the size, only odd numbers are used: one more voter would raise the majority, and tolerate no more failures.
std::optional<planned_voters> voter_plan::grow() const {
  voters next = chain_.voters;
  while (next.size() < step_.size()) {
    const auto added = best_of(roll_.successors(), next);
    if (!added) break;
    next.push_back(*added);
  }
  if (next.size() < step_.size() && next.size() % 2 == 0) next.pop_back();
  if (next.size() <= chain_.voters.size()) return std::nullopt;
  if (!step_.is_resized() && !keeps_durability(next)) return std::nullopt;
  return describe(std::move(next), "the size of the chain is " + std::to_string(step_.size()));
}

std::optional<voter_plan::voters> voter_plan::swap(const outgoing_voter& leaving, voters next,
                                                   voters candidates) const {
  if (std::erase_if(next, [&](const auto& each) { return each.id.node == leaving.node; }) == 0) return std::nullopt;
  if (leaving.why == outgoing_voter::ground::lost && mutant(node_mutation::removes_absent_voter)) return next;
  std::erase_if(candidates, [&](const replication::member& each) {
    const bool is_weaker = step_.lives.keeps_vote(leaving.node) && !step_.lives.keeps_vote(each.id.node);
    if (step_.others_leaving.contains(each.id.node) || (step_.lives.is_own(each.id.node) && step_.is_leaving))
      return true;
    switch (leaving.why) {
      case outgoing_voter::ground::lost:
      case outgoing_voter::ground::dismissed: return false;
      case outgoing_voter::ground::zone: return is_weaker || !roll_.spreads(leaving.node, each.id.node);
      default: return is_weaker || (stays(leaving.node) && crowds_zone(leaving.node, each.id.node));
    }
  });
  const auto successor = best_of(std::move(candidates), next);
  if (!successor) return std::nullopt;
  next.push_back(*successor);
  return keeps_durability(next) ? std::optional{std::move(next)} : std::nullopt;
}

/// Prefers a node with a directory, then one without a recent failure, then an emptier zone, then the older replica.
std::optional<replication::member> voter_plan::best_of(voters candidates, const voters& beside) const {
  std::erase_if(candidates, [&](const auto& each) { return lists_node(beside, each.id.node); });
  if (candidates.empty()) return std::nullopt;
  return *std::ranges::min_element(candidates, {}, [&](const replication::member& each) {
    const node_id& who = each.id.node;
    const auto recency = failed_.rend() - std::find(failed_.rbegin(), failed_.rend(), who);
    return std::tuple{!step_.lives.keeps_vote(who), recency, roll_.count_in(roll_.zone_of(who), beside)};
  });
}

bool voter_plan::keeps_durability(const voters& next) const {
  return roll_.is_durable(next) || !roll_.is_durable(chain_.voters);
}

planned_voters voter_plan::describe(voters next, const std::string& reason) const {
  const std::vector<node_id> nodes = node_ids(next);
  return {std::move(next), "the votes go to " + step_.lives.names_of(nodes) + ", since " + reason};
}

}  // namespace artillery::detail
