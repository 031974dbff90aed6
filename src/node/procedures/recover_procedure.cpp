#include "node/procedures/recover_procedure.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "base/deadline.hpp"
#include "node/chain_role.hpp"
#include "node/chain_tags.hpp"
#include "node/life_cycle/copy_policy.hpp"
#include "node/mutant.hpp"

namespace artillery::detail {

namespace {

/// A node that has just started does not know all running nodes yet.
constexpr duration running_nodes_known_after = std::chrono::seconds{3};
/// Longer than a replica waits for the former ones.
constexpr duration recovery_restart_max = std::chrono::seconds{20};
/// Nodes that start together find each other within this time.
constexpr duration root_returns_within = std::chrono::seconds{10};
constexpr duration root_restart_timeout = std::chrono::seconds{10};

constexpr std::string_view stays_stopped =
    " A node with a replicated log or without a disk cannot do that: start it with an empty directory.";

bool has_restored_backup(const node_id& who, const node_step& step) {
  const auto found = std::ranges::find(step.facts.members, who, &membership::member::id);
  if (found == step.facts.members.end()) return false;
  const auto tag = parse_replica_tag(tag_of(*found, node_config::replica_tag));
  return tag && tag->restored != 0;
}

/// Leaves out the nodes of other chains, such as that of an earlier recovery, or the one that a backup is to begin.
peer_reports reports_of_own_chain(peer_reports reports, const node_step& step) {
  std::erase_if(reports, [&](const auto& each) {
    const bool is_current = each.second.runs == peer_report::release::current;
    const std::uint64_t genesis = is_current ? each.second.lineage.genesis : each.second.known.genesis;
    if (genesis == 0) return !step.lives.is_own(each.first) && has_restored_backup(each.first, step);
    return step.lineage.genesis != 0 && genesis != step.lineage.genesis;
  });
  return reports;
}

recovery_report compare_copies(recovery_kind kind, peer_reports reports, const node_step& step) {
  // A node without objects cannot force a chain, even if its state machine is complete.
  std::erase_if(reports, [&](const auto& each) {
    return kind == recovery_kind::force && each.second.last.seq == 0 && !step.lives.is_own(each.first);
  });
  const peer_report& own = reports.at(step.settings.id);
  recovery_report report;
  report.kind = kind;
  report.copies = own.last.seq == 0 ? "This node holds no data."
                                    : "This node holds a copy up to record " + std::to_string(own.last.seq) + '.';
  bool has_other = false;
  for (const auto& [who, other] : reports) {
    if (step.lives.is_own(who) || other.last.seq == 0) continue;
    has_other = true;
    report.copies +=
        ' ' + step.lives.name_of(who) + " holds a copy up to record " + std::to_string(other.last.seq) + '.';
  }
  if (!has_other) report.copies += " No other node that answered holds data.";
  if (own.log != log_copy::none && !own.has_log())
    report.copies +=
        " The chain has a replicated log. Its older entries are lost, unless you continue at a node whose state "
        "machine is complete.";
  const node_id best = best_copy(step.settings.id, reports);
  if (step.lives.is_own(best)) return report;
  report.fuller_copy = best;
  report.explanation = step.lives.name_of(best) +
                       (reports.at(best).has_log() && !own.has_log()
                            ? " has a complete copy of the replicated log, and this node has none"
                            : " has a more complete copy") +
                       ": run the recovery at that node, or stop it first";
  if (own.lineage.is_stopped && reports.at(best).epoch != 0)
    report.explanation +=
        ". If that node keeps serving, it runs release 0.4 or older: follow its status instead, and start this node "
        "with an empty directory";
  return report;
}

recovery_kind needed_step(const peer_reports& reports, const node_step& step, const recovery_parts& parts) {
  if (parts.successor.is_stopped()) return recovery_kind::force;
  if (parts.has_lost_data) return recovery_kind::restart;
  if (parts.lacks_majority) return recovery_kind::force;
  const replication::view& chain = step.newest_view();
  // Membership may not have noticed a loss yet. The force asks the voters themselves.
  const auto answers = [&](const replication::member& each) {
    return reports.contains(each.id.node) && !step.lives.has_lost_vote(each);
  };
  if (2 * std::ranges::count_if(chain.voters, answers) <= std::ssize(chain.voters)) return recovery_kind::force;
  // The votes may have moved on since this view. No node can read a later one if their new majority is lost.
  const auto has_answered = [&](const node_id& who) { return reports.contains(who); };
  for (const auto& [who, other] : reports) {
    const std::vector<node_id>& later = other.newest_voters;
    if (other.voters_epoch > chain.epoch && !later.empty() &&
        2 * std::ranges::count_if(later, has_answered) <= std::ssize(later))
      return recovery_kind::force;
  }
  return parts.successor.stopped_nodes().empty() ? recovery_kind::none : recovery_kind::keep;
}

constexpr std::string_view other_keys_caveat =
    " But nodes with other keys are running, so this would be refused. If they are another cluster, add "
    "--other-clusters (in a program: ignores_other_keys).";

std::string describe_step(recovery_kind kind, const node_step& step, const recovery_parts& parts) {
  if (kind == recovery_kind::keep)
    return "The chain of this node stays. " + step.lives.names_of(parts.successor.stopped_nodes()) +
           " will set aside the writes that it lacks, and join it." + std::string{stays_stopped};
  if (parts.successor.is_stopped())
    return "A new chain begins with the data of this node, and overrules the earlier recovery. The nodes of that one "
           "set aside what they have written since, and join." +
           std::string{stays_stopped};
  const std::string loss =
      " Acknowledged writes that only absent nodes have are lost to the chain, so start all nodes that you can first. "
      "The other nodes join automatically, and set such writes aside.";
  if (kind == recovery_kind::restart) return "No replica is left, so the chain continues with this node's copy." + loss;
  return "No majority of the voters answers, so a new chain begins with this node's copy. If this node was a replica "
         "in the last view that the voters chose, no acknowledged write is lost." +
         loss + " Nodes behind a network partition serve the old chain until they reach this one.";
}

/// Returns the silent nodes that may have a copy. Plain members never answer.
std::vector<node_id> silent_hosts(const survey_result& peers, const node_step& step) {
  std::vector<node_id> all = peers.silent;
  std::erase_if(all, [&](const node_id& who) {
    const auto said = peers.earlier.find(who);
    const bool may_have_copy = said == peers.earlier.end() ? step.lives.is_host(who) : said->second.last.seq != 0;
    return !may_have_copy || mutant(node_mutation::recovers_past_silence);
  });
  return all;
}

call_result timeout_of_recovery(const std::vector<node_id>& awaited, const node_step& step) {
  const std::string text = awaited.empty() ? explain_failed_recovery(errc::timed_out)
                                           : "no answer from " + step.lives.names_of(awaited) +
                                                 ", where a more complete copy may be; nothing was changed. Repair the "
                                                 "network or stop that node, and retry";
  return {.error = errc::timed_out, .recovery = {recovery_kind::none, text}};
}

call_result result_of_recovery(std::error_code error, recovery_report report) {
  if (error) report.explanation = explain_failed_recovery(error);
  return {.error = error, .recovery = std::move(report)};
}

}  // namespace

std::string explain_failed_recovery(std::error_code error) {
  if (error == errc::has_quorum)
    return "a majority of the voters answers, so the chain needs no recovery; nothing was changed. See the status. If "
           "no "
           "state machine has its data any more, restore a backup";
  if (error == errc::chain_in_use)
    return "a replica of the chain answers, so its data is not lost; nothing was changed";
  if (error == errc::unknown_key)
    return "nodes with other keys run, and could be the missing ones; nothing was changed. Install the same key at "
           "all. "
           "If they belong to other clusters, set `ignores_other_keys` (artillery recover --other-clusters)";
  if (error == errc::not_serving)
    return "this node has no copy of a shared chain; nothing was changed. Run the recovery at a node with a copy, or "
           "restore a backup";
  if (error == errc::already_running)
    return "another recovery runs, or has already replaced the chain of this node; nothing was changed. See the "
           "status";
  return "the recovery has failed (" + error.message() + "): see the status and the log of this node, and retry";
}

void recover_procedure::begin(const recover_call& call, time_point now) {
  recoveries_.push_back({call, deadline_after(now, call.how.timeout).value_or(time_point::max())});
}

void recover_procedure::cancel(call_id call) {
  std::erase_if(recoveries_, [call](const recovery& each) { return each.asked.call == call; });
}

void recover_procedure::on_reply(const node_reply& reply) {
  for (recovery& each : recoveries_) {
    if (each.asked.call == reply.of.number) each.outcome = reply.error;
  }
}

void recover_procedure::update(node_step& step, const recovery_parts& parts) {
  for (recovery& each : std::exchange(recoveries_, {})) {
    auto result = advance(each, step, parts);
    if (!result) {
      recoveries_.push_back(std::move(each));
      continue;
    }
    result->call = each.asked.call;
    step.out.results.push_back(*std::move(result));
  }
  for (const recovery& each : recoveries_) {
    if (each.asked.how.is_confirmed)
      step.recovery = std::max(step.recovery, each.report ? recovery_stage::acts : recovery_stage::compares);
  }
}

void recover_procedure::complete_forces(node_step& step) {
  for (call_result& result : step.out.results) {
    const auto one = std::ranges::find(recoveries_, result.call, [](const recovery& each) { return each.asked.call; });
    if (one == recoveries_.end()) continue;
    result.recovery = result_of_recovery(result.error, one->report.value_or(recovery_report{})).recovery;
    recoveries_.erase(one);
  }
}

root_state recover_procedure::update_root(node_step& step, const recovery_parts& parts, const chain_bootstrap& chain) {
  if (std::exchange(revives_root_, false) && !parts.successor.is_detached()) {
    parts.has_lost_data
        ? step.act(action::change_view{replication::view_change::restart(), root_restart_timeout})
        : parts.force.begin({.accepts_older_copy = true, .disregards_keys = true, .needs_no_copy = true});
  }
  const bool lacks_majority = !has_majority(step.newest_view(), step.lives);
  return {.is_lost = parts.has_lost_data || (lacks_majority && step.now >= started_at_ + root_returns_within),
          .is_divided = chain.conflict() && chain.conflict()->why == chain_conflict::reason::two_chains,
          .may_lack_key = lacks_majority && !step.lives.key_mismatches().empty(),
          .voters = lacks_majority ? step.facts.votes.voters : std::vector<node_id>{}};
}

std::optional<call_result> recover_procedure::advance(recovery& one, node_step& step,
                                                      const recovery_parts& parts) const {
  if (one.report && one.report->kind == recovery_kind::keep) {
    if (parts.successor.store(step)) one.outcome.emplace();
    if (!one.outcome && parts.successor.store_error()) one.outcome = errc::outcome_unknown;
  }
  if (one.report) return one.outcome ? std::optional{result_of_recovery(*one.outcome, *one.report)} : std::nullopt;
  const bool only_restarts = one.asked.restart.has_value();
  if (step.has_reached(one.until)) return timeout_of_recovery(one.awaited, step);
  if (!only_restarts && (!step.settings.has_replica() || step.facts.is_private))
    return result_of_recovery(step.facts.is_private && step.is_chain_replica() ? errc::has_quorum : errc::not_serving,
                              {});
  if (!only_restarts && !step.has_reached(started_at_ + running_nodes_known_after)) return std::nullopt;
  const auto peers = one.survey.update(step.lives.others(), step);
  if (!peers) return std::nullopt;
  const peer_reports& all = peers->answered;
  const auto has_recovered = [&](const auto& each) { return each.second.lineage.supersedes(step.lineage); };
  if (parts.successor.is_joining() || (!parts.successor.is_stopped() && std::ranges::any_of(all, has_recovered)))
    return result_of_recovery(only_restarts ? errc::chain_in_use : errc::already_running, {});
  // Each node reports its recovery before it asks. So of two at once, one sees the other, and the lower id goes first.
  for (const auto& [who, other] : all) {
    if (other.recovery == recovery_stage::none || step.lives.is_own(who) || !one.asked.how.is_confirmed) continue;
    if (other.recovery == recovery_stage::compares && step.settings.id < who) return std::nullopt;
    return result_of_recovery(only_restarts ? errc::chain_in_use : errc::already_running, {});
  }
  const peer_reports reports = reports_of_own_chain(all, step);
  recovery_report report =
      compare_copies(only_restarts ? recovery_kind::restart : needed_step(reports, step, parts), reports, step);
  if (!only_restarts && !parts.has_chain) return result_of_recovery(errc::not_serving, std::move(report));
  if (report.kind == recovery_kind::none) return result_of_recovery(errc::has_quorum, std::move(report));
  // While a replica serves, the restart is refused for that reason.
  const bool is_in_use =
      only_restarts && std::ranges::any_of(reports, [](const auto& each) { return each.second.epoch != 0; });
  if (!report.fuller_copy.is_none() && report.kind != recovery_kind::keep && !is_in_use)
    return call_result{.error = errc::stale_epoch, .recovery = std::move(report)};
  if (report.kind == recovery_kind::force && !has_copy_to_recover(step.facts.replica)) {
    call_result refusal = result_of_recovery(errc::not_serving, std::move(report));
    if (parts.successor.is_stopped())
      refusal.recovery.explanation +=
          ". This node has lost the copy for which it has stopped, so move its directory away";
    return refusal;
  }
  // The refusals above need no further answer. A step does, since it sets aside what a silent node may have.
  one.awaited = silent_hosts(*peers, step);
  if (!one.awaited.empty() && report.kind != recovery_kind::keep && !is_in_use) return std::nullopt;
  report.explanation = describe_step(report.kind, step, parts);
  if (one.asked.how.is_confirmed) return take_step(one, std::move(report), step, parts);
  if (report.kind != recovery_kind::keep && !one.asked.how.ignores_other_keys && !step.lives.key_mismatches().empty())
    report.explanation += other_keys_caveat;
  return call_result{.recovery = std::move(report)};
}

std::optional<call_result> recover_procedure::take_step(recovery& one, recovery_report report, node_step& step,
                                                        const recovery_parts& parts) {
  const recover_call& asked = one.asked;
  if (report.kind == recovery_kind::keep) {
    parts.successor.overrule();
    step.wake_at(step.now + duration{1});
  } else if (report.kind == recovery_kind::force) {
    parts.force.begin({.call = asked.call,
                       .accepts_older_copy = true,
                       .disregards_keys = asked.how.ignores_other_keys,
                       .above = parts.successor.successor_epoch()});
  } else if (!asked.how.ignores_other_keys && !step.lives.key_mismatches().empty()) {
    return result_of_recovery(errc::unknown_key, std::move(report));
  } else {
    const duration left = one.until == time_point::max() ? duration::max() : one.until - step.now;
    step.act(action::change_view{asked.restart.value_or(replication::view_change::restart()),
                                 asked.restart ? left : std::min(left, recovery_restart_max),
                                 ticket{ticket::owner::recover, asked.call}});
  }
  one.report = std::move(report);
  return std::nullopt;
}

}  // namespace artillery::detail
