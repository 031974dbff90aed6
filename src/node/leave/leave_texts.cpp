#include "node/leave/leave_texts.hpp"

#include <algorithm>
#include <vector>

#include "node/diagnosis/advice.hpp"
#include "node/diagnosis/log_copies.hpp"

namespace artillery::detail {

std::string explain_wait(const leave_findings& found, const node_step& step) {
  std::vector<node_id> silent = found.verdict.successors;
  std::erase_if(silent, [&](const node_id& who) { return found.peers.answered.contains(who); });
  std::string text = explain_wait_to_leave(found.verdict, step);
  if (!silent.empty()) text += "; no answer from " + step.lives.names_of(silent);
  for (const node_id& who : found.verdict.successors) {
    const auto answer = found.peers.answered.find(who);
    if (answer != found.peers.answered.end() && !answer->second.is_sound && !answer->second.is_older())
      text += "; " + step.lives.name_of(who) + " reports a full or failing disk";
  }
  return text + note_on_root(step.settings);
}

std::string how_to_end_wait(const node_settings& settings) {
  if (!settings.stores_objects) return ". `artillery leave --force` ends the wait, which may lose data";
  return ". If this node returns with its directory, `artillery leave --restart` ends the wait, and the cluster may "
         "stop until then. Otherwise `--force` does, which may lose data";
}

std::string explain_stay(const std::string& remark) {
  return "this node does not leave: it has the only complete copy of some data, or a vote that the majority needs. "
         "Leave later, or by force, which may lose the data. It was " +
         remark;
}

std::string describe_lack(const release_verdict& verdict, bool was_dropped, const node_step& step) {
  const std::string chain = step.settings.chains == 0 ? "the chain" : "the root";
  const auto too_few = [&](std::size_t copies) {
    return chain + " has too few healthy copies: " + std::to_string(copies) + " of " + std::to_string(step.size());
  };
  const std::size_t replicas = step.newest_view().replicas.size();
  std::string text;
  if (verdict.is_last_copy) {
    text = "no other running node has a complete copy of " + chain;
  } else if (verdict.lacks == shortfall::disk) {
    text = "no other replica of " + chain + " has a disk";
  } else if (!verdict.is_safe() && verdict.lacks != shortfall::vote) {
    text = too_few(verdict.holders.size());
  } else if (was_dropped && replicas < copies_floor(step.size(), step.settings.replicas_min)) {
    text = too_few(replicas);
  }
  if (!verdict.is_vote_needed) return text;
  return text + (text.empty() ? "" : "; ") + chain + " lacks a majority of its voters, and stops until one returns";
}

void warn_of_last_copy(const release_verdict& verdict, node_step& step) {
  if (!verdict.is_last_copy) return;
  if (verdict.lacks == shortfall::copy && step.is_chain_replica() && step.facts.replica.last > 0)
    step.log(log_level::warning, std::string{last_copy_leaves_notice} + note_on_root(step.settings));
  if (own_report(step).holds_log) step.log(log_level::warning, std::string{last_log_leaves_notice});
}

}  // namespace artillery::detail
