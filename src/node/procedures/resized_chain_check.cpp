#include "node/procedures/resized_chain_check.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace artillery::detail {

namespace {

chain_conflict conflict_with_resized(const node_id& member, std::size_t size, const node_step& step) {
  const bool is_empty = step.facts.replica.last == 0;
  return {chain_conflict::reason::two_chains,
          {member},
          (is_empty ? "this node has no data and `expect` 1, but " : "this node began with `expect` 1, but ") +
              step.lives.name_of(member) +
              " belongs to a resized chain. It refuses calls, since it would answer them without the data of that "
              "chain. Restart it with " +
              (is_empty ? "" : "a new directory and ") + "`expect` " + std::to_string(std::max<std::size_t>(size, 2)) +
              " to join, or with 0 as a client (artillery agent --expect). For a chain of its own, use another cluster "
              "name"};
}

}  // namespace

bool resized_chain_check::update(node_step& step) {
  if (conflict_) return false;
  // A root is written to at once, so it does not show whether the data chains are empty.
  if (has_answer_ || (step.facts.replica.last != 0 && step.settings.chains == 0)) return true;
  const std::vector<node_id> members = step.lives.of_a_chain();
  if (members.empty())
    return !step.facts.has_seeds || !step.lives.others().empty() ||
           step.has_reached(started_at_ + step.settings.settle);
  const auto answers = census_.poll(members, {ticket::owner::resized_check}, step);
  if (!answers) return has_asked_;
  has_asked_ = true;
  has_answer_ = answers->size() > 1;  // one is this node's own
  for (const auto& [who, answer] : *answers) {
    if (answer.known.size.serial != 0) conflict_ = conflict_with_resized(who, answer.known.size.replicas, step);
  }
  return !conflict_;
}

}  // namespace artillery::detail
