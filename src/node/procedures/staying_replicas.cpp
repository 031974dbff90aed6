#include "node/procedures/staying_replicas.hpp"

#include <algorithm>
#include <string_view>
#include <tuple>

#include "node/life_cycle/copy_policy.hpp"
#include "node/mutant.hpp"
#include "node/voter_roll.hpp"

namespace artillery::detail {

/// Voters win ties, so the choice stays the same after the hand-over. Then the replicas nearest to the head win.
std::vector<node_id> choose_staying(const peer_reports& answers, const node_step& step) {
  const replication::view& chain = step.newest_view();
  const voter_roll roll{chain, step.facts, step.lives};
  std::vector<node_id> staying;
  const auto rank = [&](const replication::member& one) {
    const node_id& who = one.id.node;
    const peer_report& answer = answers.at(who);
    const auto in_zone =
        std::ranges::count(staying, roll.zone_of(who), [&](const node_id& other) { return roll.zone_of(other); });
    const bool is_kept =
        std::ranges::count(step.known_size.keep, who) != 0 && !mutant(node_mutation::shrink_ignores_keep);
    return std::tuple{std::ranges::count(staying, who) == 0,
                      is_kept,
                      answer.can_host,
                      answer.has_log(),
                      answer.is_durable,
                      answer.is_sound,
                      std::ranges::count(step.facts.drained, who) == 0,
                      step.lives.keeps_vote(who),
                      -in_zone,
                      lists_node(chain.voters, who)};
  };
  while (staying.size() < std::min(step.size(), chain.replicas.size()))
    staying.push_back(std::ranges::max_element(chain.replicas, {}, rank)->id.node);
  return staying;
}

std::string objection_to_staying(const std::vector<node_id>& staying, const peer_reports& answers,
                                 const node_step& step) {
  if (mutant(node_mutation::shrink_drops_last_copy)) return {};
  const std::vector<replication::member>& replicas = step.newest_view().replicas;
  for (const node_id& each : staying) {
    if (!answers.at(each).can_host && !answers.at(each).is_older())
      return "waiting until " + step.lives.name_of(each) + " has left";
  }
  if (staying.size() == replicas.size()) return {};
  survey_result kept;
  for (const node_id& each : staying) kept.answered.emplace(each, answers.at(each));
  for (const replication::member& each : replicas) {
    const node_id& who = each.id.node;
    if (!kept.answered.emplace(who, answers.at(who)).second) continue;
    const shortfall lacks = may_release({who}, step.newest_view(), kept).lacks;
    kept.answered.erase(who);
    if (lacks == shortfall::none) continue;
    const std::string what = lacks == shortfall::disk     ? "the data on a disk"
                             : lacks == shortfall::health ? "a working disk and store"
                             : lacks == shortfall::log    ? "a complete copy of the replicated log"
                                                          : "a complete copy";
    return "no replica that would stay has " + what + ": see the status of " + step.lives.names_of(staying) +
           ", or resize again and keep other nodes";
  }
  return {};
}

}  // namespace artillery::detail
