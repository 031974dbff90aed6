#include "node/diagnosis/pending_changes.hpp"

#include <cstddef>

namespace artillery::detail {

std::string describe_failed_voter(const replication::member& voter, const node_settings& settings,
                                  const chain_lives& lives) {
  return "the voter " + lives.name_of(voter.id.node) +
         (lives.has_lost_vote(voter) ? " has lost its vote: " : " does not answer: ") +
         (settings.replace_voters ? "start it or another node, or " : "") +
         "run `artillery chain replace OLD NEW` (a vote moves only while a majority of the voters runs)";
}

std::string describe_pending(const node_settings& settings, const replication::chain_size& size,
                             const replication::view& chain, const chain_lives& lives,
                             const std::vector<std::string>& remarks) {
  if (chain.epoch == 0) return settings.has_own_chain && settings.needs_chain ? "waiting for a chain" : "";
  const bool is_resized = size.serial != 0;
  const std::size_t wanted = is_resized ? size.replicas : unresized_size(settings, chain, lives);
  const bool is_resizing = is_resized && (!size.is_trimmed || chain.voters.size() > wanted);
  const std::string subject = settings.chains == 0 ? "the chain" : "the root";
  std::string text;
  const auto add = [&text](const std::string& part) { text += (text.empty() ? "" : "; ") + part; };
  const auto compare = [&](std::size_t count, const std::string& what) {
    const std::string has = subject + " has " + std::to_string(count);
    if (count < wanted) add(has + " of " + std::to_string(wanted) + ' ' + what);
    if (count > wanted && is_resizing) add(has + ' ' + what + ", and shrinks to " + std::to_string(wanted));
  };
  compare(chain.replicas.size(), "replicas");
  for (const replication::member& each : chain.learners) add(lives.name_of(each.id.node) + " receives a copy");
  if (!chain.voters.empty()) compare(chain.voters.size(), "voters");
  for (const std::string& each : remarks) add(each);
  if (text.empty() && is_resizing) add("the head of " + subject + " finishes the resize");
  for (const replication::member& each : chain.voters) {
    const bool is_absent = !lives.is_own(each.id.node) && !lives.is_present(each.id.node);
    if (!text.empty() || (!is_absent && !lives.has_lost_vote(each))) continue;
    add(has_majority(chain, lives) ? describe_failed_voter(each, settings, lives)
                                   : "waiting for a majority of the voters");
  }
  return text;
}

std::string describe_pending(const node_step& step) {
  return describe_pending(step.settings, step.known_size, step.newest_view(), step.lives, step.pending);
}

}  // namespace artillery::detail
