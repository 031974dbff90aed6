#include "node/procedures/staying_replicas.hpp"

#include <algorithm>
#include <string_view>
#include <tuple>

#include "node/mutant.hpp"

namespace artillery::detail {

namespace {

std::string_view zone_of_replica(const node_id& who, const node_facts& facts) {
  const auto member = std::ranges::find(facts.members, who, &membership::member::id);
  if (member == facts.members.end()) return {};
  const auto zone = member->tags.find("zone");
  return zone == member->tags.end() ? std::string_view{} : std::string_view{zone->second};
}

}  // namespace

/// Voters win ties, so the choice stays the same after the hand-over. Then the replicas nearest to the head win.
std::vector<node_id> choose_staying(const size_answers& answers, const node_step& step) {
  const replication::view& chain = step.newest_view();
  std::vector<node_id> staying;
  const auto rank = [&](const replication::member& one) {
    const node_id& who = one.id.node;
    const size_answer& answer = answers.at(who);
    const auto in_zone = std::ranges::count(staying, zone_of_replica(who, step.facts),
                                            [&](const node_id& other) { return zone_of_replica(other, step.facts); });
    const bool is_kept =
        std::ranges::count(step.known_size.keep, who) != 0 && !mutant(node_mutation::shrink_ignores_keep);
    return std::tuple{std::ranges::count(staying, who) == 0,
                      is_kept,
                      answer.can_host,
                      answer.has_log,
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

std::string objection_to_staying(const std::vector<node_id>& staying, const size_answers& answers,
                                 const node_step& step) {
  if (mutant(node_mutation::shrink_drops_last_copy)) return {};
  const std::vector<replication::member>& replicas = step.newest_view().replicas;
  for (const node_id& each : staying) {
    if (!answers.at(each).can_host && !answers.at(each).is_older)
      return "waiting until " + step.lives.name_of(each) + " has left";
  }
  if (staying.size() == replicas.size()) return {};
  const auto stays = [&](bool size_answer::* quality) {
    return std::ranges::any_of(staying, [&](const node_id& who) { return answers.at(who).*quality; });
  };
  const auto is_lost = [&](bool size_answer::* quality) {
    return !stays(quality) &&
           std::ranges::any_of(replicas, [&](const auto& one) { return answers.at(one.id.node).*quality; });
  };
  const auto lack_of = [&](const std::string& what) {
    return "no replica that would stay has " + what + ": see the status of " + step.lives.names_of(staying) +
           ", or resize again and keep other nodes";
  };
  // The only copy of a log is not complete during a long call of its state machine.
  if (step.facts.replica.machine && !stays(&size_answer::has_log))
    return lack_of("a complete copy of the replicated log");
  if (is_lost(&size_answer::is_durable)) return lack_of("the data on a disk");
  return is_lost(&size_answer::is_sound) ? lack_of("a working disk and store") : std::string{};
}

}  // namespace artillery::detail
