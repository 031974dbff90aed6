#include "node/leave/leave_evidence.hpp"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "node/knobs.hpp"
#include "node/mutant.hpp"

namespace artillery::detail {

namespace {

/// No other node relies on a client, or on a private chain.
bool needs_survey(const node_step& step) noexcept {
  return step.settings.data != data_place::nowhere && !step.facts.is_private;
}

/// Returns the voters that have their votes, if votes can move. Otherwise waiting would not keep the majority.
std::vector<node_id> movable_voters(const peer_reports& reports, const node_step& step) {
  const replication::view& chain = step.newest_view();
  const auto is_older = [&](const replication::member& each) {
    return reports.contains(each.id.node) && reports.at(each.id.node).runs != peer_report::release::current;
  };
  std::vector<node_id> voters;
  if (!step.settings.replace_voters || std::ranges::any_of(chain.replicas, is_older)) return voters;
  for (const replication::member& each : chain.voters) {
    const node_id& who = each.id.node;
    const bool can_vote = !step.lives.is_own(who) || step.facts.votes.votes;
    if (can_vote && !step.lives.has_lost_vote(each) && !step.lives.is_of_other_chain(who)) voters.push_back(who);
  }
  return voters;
}

/// The head names a new voter before it asks that node. So either it sees this leave, or this node sees its name.
bool is_named_voter(const survey_result& peers, const node_step& step) {
  const replication::view& chain = step.newest_view();
  if (lists_node(chain.voters, step.settings.id) || mutant(node_mutation::ignores_nomination)) return false;
  const auto names_it = [&](const auto& each) {
    const peer_report& other = each.second;
    return step.lives.is_present(each.first) && other.known.genesis == step.genesis &&
           other.view_epoch >= chain.epoch && std::ranges::count(other.named_voters, step.settings.id) != 0;
  };
  return std::ranges::any_of(peers.answered, names_it) || std::ranges::any_of(peers.earlier, names_it);
}

}  // namespace

leave_evidence::leave_evidence(time_point since, peer_reports offers)
    : since_{since}, scope_{offers.empty() ? scope::view : scope::all_members} {
  survey_.remember(std::move(offers));
}

std::optional<leave_findings> leave_evidence::update(node_step& step) {
  if (!needs_survey(step)) return leave_findings{{{{step.settings.id, own_report(step)}}}};
  if (step.settings.chains != 0) scope_ = scope::all_members;  // any member may hold a shard
  auto peers = survey_.update(nodes_to_ask(step), step);
  if (!peers || (scope_ == scope::widening && !survey_.is_current())) return std::nullopt;
  if (scope_ == scope::widening) scope_ = scope::all_members;
  release_verdict verdict = judge(*peers, step);
  if (scope_ == scope::view && !verdict.is_safe()) {
    const auto was_asked = [&](const node_id& who) {
      return peers->answered.contains(who) || std::ranges::count(peers->silent, who) != 0;
    };
    const bool has_asked_all = std::ranges::all_of(step.lives.others(), was_asked);
    scope_ = has_asked_all ? scope::all_members : scope::widening;
  }
  if (scope_ == scope::widening) {
    survey_.ask_again(nodes_to_ask(step), step);
    return std::nullopt;
  }
  return leave_findings{*peers, std::move(verdict), outlook_of(*peers, step), is_named_voter(*peers, step)};
}

/// A view that was chosen after the question may have dropped a copy or a vote that the answers show.
bool leave_evidence::confirm(node_step& step) {
  const std::uint64_t epoch = step.newest_view().epoch;
  if (!needs_survey(step)) return true;
  if (std::exchange(asked_in_, epoch) != epoch) survey_.ask_again(nodes_to_ask(step), step);
  return survey_.is_current();
}

std::vector<node_id> leave_evidence::nodes_to_ask(const node_step& step) const {
  return scope_ == scope::view ? nodes_in_view(step.newest_view()) : step.lives.others();
}

release_verdict leave_evidence::judge(const survey_result& peers, node_step& step) const {
  const peer_report& here = peers.answered.at(step.settings.id);
  replication::view chain = step.newest_view();
  const bool has_part = step.is_chain_replica() || here.voters != 0 || (here.holds_log && chain.epoch != 0);
  if (step.facts.is_private || !has_part || mutant(node_mutation::leaves_with_last_copy)) return {};
  // The view may still list the former process of this node.
  if (!step.is_chain_replica())
    std::erase_if(chain.replicas, [&](const auto& each) { return step.lives.is_own(each.id.node); });
  const bool passes_only_log = !step.is_chain_replica() && here.voters == 0;
  const release_request asked{
      step.settings.id, passes_only_log ? 1 : copies_floor(step.size(), step.settings.replicas_min),
      movable_voters(peers.answered, step), newcomers_of(peers, since_, step), step.facts.drained};
  release_verdict verdict = may_release(asked, chain, peers);
  // An operator may be about to admit a node again that the chain keeps out.
  const bool is_early = step.now < since_ + knobs::newcomers_wait.value();
  if (is_early && verdict.lacks == shortfall::copy && verdict.is_last_copy && verdict.successors.empty()) {
    std::ranges::copy_if(chain.kept_out, std::back_inserter(verdict.successors), [&](const node_id& who) {
      return step.lives.is_present(who) && (!peers.answered.contains(who) || peers.answered.at(who).can_host);
    });
  }
  return verdict;
}

chain_outlook leave_evidence::outlook_of(const survey_result& peers, node_step& step) {
  const replication::view& chain = step.newest_view();
  const auto is_there = [&](const node_id& who) { return step.lives.is_present(who) || peers.earlier.contains(who); };
  const auto may_vote = [&](const auto& each) { return is_there(each.id.node) && !step.lives.has_lost_vote(each); };
  const auto may_serve = [&](const auto& each) { return is_there(each.id.node) && !step.has_lost_data; };
  const std::vector<replication::member>& voters = needed_nodes(chain);
  if (2 * std::ranges::count_if(voters, may_vote) > std::ssize(voters) &&
      std::ranges::any_of(chain.replicas, may_serve)) {
    stuck_since_.reset();
    return chain_outlook::can_change;
  }
  const time_point since = stuck_since_.value_or(step.now);
  stuck_since_ = since;
  if (!knobs::outdated_view_wait.reached_if(step.has_reached(since + knobs::outdated_view_wait.value())))
    return chain_outlook::is_in_doubt;
  const bool has_waited = step.has_reached(since + knobs::stuck_chain_wait.value());
  return knobs::stuck_chain_wait.reached_if(has_waited) ? chain_outlook::is_stuck : chain_outlook::may_return;
}

}  // namespace artillery::detail
