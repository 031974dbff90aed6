#include "node/diagnosis/diagnosis.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "node/chain_role.hpp"
#include "node/diagnosis/advice.hpp"
#include "node/diagnosis/chain_health.hpp"
#include "node/diagnosis/log_copies.hpp"
#include "node/diagnosis/node_findings.hpp"

namespace artillery::detail {

namespace {

/// A node that waits longer than this logs what it waits for.
constexpr duration wait_logged_after = std::chrono::seconds{10};

const std::optional<chain_conflict>& first_conflict(const procedure_results& found) noexcept {
  for (const std::optional<chain_conflict>* one : {&found.refused_founding, &found.lost_data, &found.shared_id}) {
    if (*one) return *one;
  }
  return found.bootstrap.conflict();
}

chain_state state_of(const procedure_results& found) noexcept {
  if (found.lost_data || (found.refused_founding && found.bootstrap.is_private())) return chain_state::conflict;
  const chain_state said = found.bootstrap.state();
  if (said == chain_state::formed && (found.is_serving || found.bootstrap.is_private())) return said;
  if (found.refused_founding || found.shared_id) return chain_state::conflict;
  return said == chain_state::formed ? chain_state::confirming : said;
}

/// Returns the newest view, with the voters on which it depends. No replica learns of a hand-over until a majority of
/// the next voters answers, so only the vote here may name them.
replication::view with_deciding_voters(const node_step& step) {
  replication::view chain = step.newest_view();
  const replication::quorum_status& vote = step.facts.votes;
  if (vote.epoch != chain.epoch + 1 || !has_majority(chain, step.lives)) return chain;
  std::erase_if(chain.voters, [&](const auto& each) { return std::ranges::count(vote.voters, each.id.node) == 0; });
  for (const node_id& each : vote.voters) {
    if (lists_node(chain.voters, each)) continue;
    const auto lost = std::ranges::find(vote.lost, each, &replication::replica_id::node);
    chain.voters.push_back({lost == vote.lost.end() ? replication::replica_id{each, 0} : *lost, {}});
  }
  return chain;
}

}  // namespace

void diagnosis::update(const procedure_results& found, node_step& step) {
  state_ = state_of(found);
  report_conflict(first_conflict(found), found, step);
  report_other_expectations(found.bootstrap, step);
  step.facts.is_private ? report_private_chain(step) : report_lost_majority(found.bootstrap, step);
  remark_ = remark_of(found, step);
  code_ = code_of(found, step);
  if (!remark_.empty() && code_ == finding_code::chain_conflict && !step.facts.is_private)
    remark_ += caveat_for_root(step.settings);
  if (found.bootstrap.waits_for_own_chain() && !found.former_cluster.empty())
    remark_ = explain_former_cluster(found.former_cluster) + remark_;
  report_waiting(found, step);
  if (step.facts.lacked_log && !std::exchange(has_logged_missing_log_, true))
    step.log(log_level::warning, std::string{missing_log_notice});
}

finding_code diagnosis::code_of(const procedure_results& found, const node_step& step) const {
  if (step.facts.replica.authority_went_back) return finding_code::votes_rolled_back;
  if (conflict_)
    return conflict_->why == chain_conflict::reason::data_lost ? finding_code::data_lost : finding_code::chain_conflict;
  if (!found.bootstrap.waits_for_own_chain())
    return lost_majority_.empty() ? finding_code::no_chain : finding_code::no_majority;
  // After a restart, only this node's vote names the voters.
  const std::vector<node_id>& voters = step.facts.votes.voters;
  const auto present = std::ranges::count_if(voters, [&](const node_id& each) { return step.lives.is_present(each); });
  return voters.empty() || std::cmp_greater(present, voters.size() / 2) ? finding_code::no_chain
                                                                        : finding_code::no_majority;
}

std::string diagnosis::remark_of(const procedure_results& found, const node_step& step) const {
  const chain_bootstrap& bootstrap = found.bootstrap;
  if (step.facts.replica.authority_went_back) return explain_rolled_back_votes();
  if (state_ == chain_state::conflict || found.shared_id) return conflict_->explanation;
  // Of two chains, each serves.
  if (bootstrap.belongs() && bootstrap.conflict()) return bootstrap.conflict()->explanation;
  if (state_ == chain_state::formed) return bootstrap.conflict() ? bootstrap.remark() : lost_majority_;
  if (state_ == chain_state::confirming && !bootstrap.founders().empty()) {
    if (const std::string missing = describe_missing_votes(step); !missing.empty())
      return "bootstrapping the chain; waiting for the votes of " + missing;
  }
  if (bootstrap.waits_for_own_chain()) return explain_missing_voters(step);
  if (bootstrap.is_unconfirmed() && !lost_majority_.empty()) return lost_majority_;
  // If no node knows a view, this one may have the copy to which the others refer a recovery.
  if (bootstrap.is_unconfirmed() && step.newest_view().epoch == 0 && step.facts.replica.has_copy && bootstrap.earlier())
    return bootstrap.remark() + last_resort(step);
  if (state_ == chain_state::waiting && step.facts.has_seeds && step.lives.others().empty())
    return bootstrap.remark() + "; none of this node's seeds is a live member: if this lasts, check their addresses";
  if (state_ != chain_state::confirming || !bootstrap.belongs()) return bootstrap.remark();
  if (found.is_returning) return "the chain begins again, empty: its data was only in memory";
  if (!lost_majority_.empty()) return lost_majority_;
  // After a restart, former voters confirm the chain to each other, but only the present ones know its view.
  if (step.facts.replica.view.epoch == 0 && step.facts.votes.has_served) return explain_missing_voters(step);
  return step.facts.replica.view.epoch == 0 ? "waiting for a majority of the chain's voters to answer"
                                            : "waiting for a replica of the chain to answer";
}

/// The end of a conflict is reported as loudly as its beginning. If the chain serves, `chain_formed` says so again.
void diagnosis::report_conflict(const std::optional<chain_conflict>& conflict, const procedure_results& found,
                                node_step& step) {
  const bool refuses = state_ == chain_state::conflict;
  // It is repeated, because `action::serve_calls` ends a refusal.
  if (std::exchange(refuses_calls_, refuses) || refuses) step.act(action::refuse_calls{refuses});
  if (conflict == conflict_) return;
  const auto before = std::exchange(conflict_, conflict);
  if (conflict) {
    const bool is_loss = conflict->why == chain_conflict::reason::data_lost;
    step.log(log_level::error,
             conflict->explanation + (is_loss || step.facts.is_private ? "" : caveat_for_root(step.settings)));
    step.out.events.emplace_back(*conflict);
    return;
  }
  step.log(log_level::warning, "the conflict " + std::string{to_string(before->why)} + " is over");
  const replication::view& chain = step.newest_view();
  if (found.is_serving) step.out.events.emplace_back(chain_formed{chain, role_in(chain, step.facts.replica.self)});
}

/// Reports this only before there is a chain. Afterwards a different `expect` does no harm.
void diagnosis::report_other_expectations(const chain_bootstrap& bootstrap, node_step& step) {
  if (!step.settings.has_replica() || bootstrap.chain()) return;
  const std::string others = bootstrap.other_expectations();
  if (std::exchange(other_expectations_, others) == others || others.empty()) return;
  step.log(log_level::warning,
           "this node expects " + std::to_string(step.settings.expect) + " nodes to form a chain, but " + others);
}

/// Logs that the majority of the voters is missing. Otherwise users would only see that their calls time out.
void diagnosis::report_lost_majority(const chain_bootstrap& bootstrap, node_step& step) {
  const replication::view chain = with_deciding_voters(step);
  // After a restart of all nodes, membership does not know the nodes that were lost before.
  if (!started_at_) started_at_ = step.now;
  const bool counts_unseen = step.has_reached(*started_at_ + wait_logged_after);
  std::string missing =
      explain_lost_majority(chain, step.lives, has_copy_to_recover(step.facts.replica), counts_unseen);
  if (!missing.empty()) missing += advise_on_log(step.facts.replica);
  if (missing == lost_majority_) return;
  // Membership forgets failed members after a while. They are missing all the same.
  if (missing.empty() && bootstrap.chain() && !has_majority(chain, step.lives)) return;
  if (missing.empty() && chain.epoch != 0)
    step.log(log_level::warning, "a majority of the chain's voters is available again");
  else if (lost_majority_.empty())  // the status shows which voters are missing later
    step.log(log_level::error, missing);
  lost_majority_ = missing;
}

void diagnosis::report_private_chain(node_step& step) {
  const auto found = conflict_ ? std::nullopt : find_private_chain(step.lives);
  if (!std::exchange(has_private_chain_, found.has_value()) && found) step.log(log_level::warning, found->text());
}

/// Logs what the node waits for, once it has waited for a while. Conflicts and a lost majority are logged at once. Also
/// logs the end of these problems, as a warning: a log without infos would otherwise end with the problem.
void diagnosis::report_waiting(const procedure_results& found, node_step& step) {
  const bool is_logged = conflict_ || !lost_majority_.empty();
  const std::string waits_for = is_logged || is_chainless(step.settings, step.lives) ? std::string{} : remark_;
  if (is_logged) has_logged_problem_ = true;
  // The voters of this node's view may be back, while a later view that it cannot learn has lost its own.
  const bool is_stopped = step.is_chain_replica() && step.facts.replica.stopped;
  if (!is_logged && waits_for.empty() && !is_stopped && std::exchange(has_logged_problem_, false))
    step.log(log_level::warning, "the chain can be used now");
  if (std::exchange(waits_for_, waits_for) != waits_for) logs_waits_at_ = step.now + wait_logged_after;
  if (waits_for.empty() || !logs_waits_at_ || !step.has_reached(*logs_waits_at_)) return;
  logs_waits_at_.reset();
  has_logged_problem_ = true;
  // A node without a replica may be in a cluster that is meant to have no chain.
  const std::string condition =
      step.settings.has_replica() ? ". If this lasts" : ". Membership and shared state need no chain. If you need one";
  const std::string advice = found.slow_machines.empty()
                                 ? condition + ", check that these nodes run and that firewalls pass their ports"
                                 : "; " + found.slow_machines.front();
  step.log(log_level::warning, "the chain cannot be used yet: " + waits_for + advice);
}

}  // namespace artillery::detail
