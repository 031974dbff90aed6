#include "node/procedures/shrink_procedure.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "node/knobs.hpp"
#include "node/mutant.hpp"
#include "node/procedures/staying_replicas.hpp"
#include "node/survey/report_checks.hpp"

namespace artillery::detail {

namespace {

constexpr duration shrink_step_timeout = std::chrono::seconds{1};
/// Time without a new view before a resize ends. The tail may have proposed a learner for the former size.
constexpr duration trim_delay = std::chrono::milliseconds{150};

std::string shrink_terms(const replication::replica_status& here) {
  return std::to_string(here.view.epoch) + ' ' + std::to_string(here.size.serial);
}

void withdraw_as_surplus(node_step& step) {
  step.log(log_level::info, "the chain shrinks to " + std::to_string(step.size()) + ": this node becomes a spare");
  step.act(action::change_view{replication::view_change::withdraw(step.facts.replica.view.epoch), shrink_step_timeout});
}

}  // namespace

void shrink_procedure::update(node_step& step) {
  const replication::replica_status& here = step.facts.replica;
  const std::string request = std::exchange(request_, {});
  const bool is_current = step.is_chain_replica() && !here.has_uncommitted_size && here.size == step.known_size &&
                          here.view.epoch == step.newest_view().epoch;
  if (!is_current || !step.is_shrinking()) {
    attempt_ = {};
    return;
  }
  const std::string terms = shrink_terms(here);
  if (request == terms) withdraw_as_surplus(step);
  if (here.view.replicas.front().id != here.self || here.view.replicas.size() < step.size()) return;
  if (attempt_.terms != terms) attempt_ = {terms, step.now};
  if (const auto peers = survey_.poll(nodes_in_view(here.view), step)) decide(peers->answered, step);
  if (!attempt_.obstacle.empty()) step.pending.push_back(attempt_.obstacle);
  if (step.now < attempt_.confirmed_until) step.confirmed_staying = attempt_.staying;
}

void shrink_procedure::decide(const peer_reports& answers, node_step& step) {
  attempt_.staying.clear();
  attempt_.obstacle = find_obstacle(answers, step);
  if (!attempt_.obstacle.empty()) return;
  const std::vector<node_id> staying = choose_staying(answers, step);
  attempt_.obstacle = objection_to_staying(staying, answers, step);
  if (!attempt_.obstacle.empty()) return;
  attempt_.staying = staying;
  attempt_.confirmed_until = step.now + shrink_step_timeout;
  const replication::view& chain = step.facts.replica.view;
  const auto stays = [&](const replication::member& one) { return std::ranges::count(staying, one.id.node) != 0; };
  if (!std::ranges::all_of(chain.voters, stays) && !mutant(node_mutation::withdraws_before_votes)) return;
  chain.replicas.size() > staying.size() ? drop_surplus(answers, step) : finish(step);
}

std::string shrink_procedure::find_obstacle(const peer_reports& answers, const node_step& step) const {
  const replication::view& chain = step.facts.replica.view;
  if (std::string text = explain_unconfirmed(answers, step); !text.empty()) return text;
  // If the chain began again with an older copy, only its voters may know of a later size.
  const auto voters =
      std::ranges::count_if(chain.voters, [&](const auto& one) { return answers.contains(one.id.node); });
  if (std::cmp_less_equal(2 * voters, chain.voters.size())) return "waiting for a majority of the voters";
  for (const node_id& each : step.known_size.keep) {
    if (lists_node(chain.replicas, each) || std::ranges::count(chain.kept_out, each) != 0) continue;
    const bool is_overdue = step.now >= attempt_.since + knobs::kept_absence_max.value();
    if (step.lives.is_present(each) || !knobs::kept_absence_max.reached_if(is_overdue))
      return "waiting until " + step.lives.name_of(each) + ", which must stay, is a replica";
  }
  return {};
}

/// The head goes last, so writers change their head at most once.
void shrink_procedure::drop_surplus(const peer_reports& answers, node_step& step) const {
  node_id surplus;
  for (const replication::member& each : step.facts.replica.view.replicas) {
    if (std::ranges::count(attempt_.staying, each.id.node) == 0) surplus = each.id.node;
  }
  if (step.lives.is_own(surplus)) return withdraw_as_surplus(step);
  // An older release that has joined since the resize ignores the request.
  if (answers.at(surplus).is_older()) return step.act(action::hint{surplus, replication::peer_hint::left});
  step.act(action::send_message{surplus, std::string{topic}, bytes{attempt_.terms}, shrink_step_timeout});
}

void shrink_procedure::finish(node_step& step) const {
  const replication::view& chain = step.facts.replica.view;
  const bool lists_dropped =
      chain.storage == replication::storage_mode::memory && chain.readers.size() > chain.replicas.size();
  if (!chain.learners.empty() || lists_dropped || step.now < attempt_.since + trim_delay) return;
  replication::chain_size trimmed = step.known_size;
  trimmed.is_trimmed = true;
  step.act(action::write_size{std::move(trimmed), shrink_step_timeout});
}

}  // namespace artillery::detail
