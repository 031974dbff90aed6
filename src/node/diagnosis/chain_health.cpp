#include "node/diagnosis/chain_health.hpp"

#include <algorithm>
#include <vector>

#include "artillery/replication/slots.hpp"
#include "node/diagnosis/advice.hpp"
#include "node/diagnosis/chain_keys.hpp"
#include "node/diagnosis/findings.hpp"

namespace artillery::detail {

namespace {

/// What to do if the nodes of a chain have no directories.
constexpr std::string_view directories_remedy =
    "To get all votes onto disks, restart one node after another with a directory (artillery agent --dir). Before you "
    "stop the next one, wait until its vote has moved, or run: artillery chain replace NAME NAME";

/// Returns the form of the verb for this number of nodes.
std::string verb(const std::vector<node_id>& who, const char* of_one, const char* of_several) {
  return who.size() == 1 ? of_one : of_several;
}

/// Returns the voters that are away: those that keep their votes in a directory, or those that do not.
/// Those that only refuse this node's messages are not among them.
std::vector<node_id> voters_away(const replication::view& chain, const chain_lives& lives, bool keep_votes) {
  std::vector<node_id> away;
  for (const replication::member& each : chain.voters) {
    const node_id& who = each.id.node;
    if (!lives.is_present(who) && lives.keeps_vote(who) == keep_votes && !is_refused(each, lives)) away.push_back(who);
  }
  return away;
}

/// Covers the absent voters that `voters_away` leaves out.
std::string explain_refused_voters(const replication::view& chain, const chain_lives& lives) {
  std::vector<node_id> refused;
  for (const replication::member& each : chain.voters) {
    if (!lives.is_present(each.id.node) && is_refused(each, lives)) refused.push_back(each.id.node);
  }
  return explain_absence_by_keys(chain, lives, lives.names_of(refused));
}

std::vector<node_id> gone_of(const std::vector<replication::member>& all, const chain_lives& lives,
                             bool counts_unseen) {
  std::vector<node_id> gone;
  for (const replication::member& each : all) {
    const bool is_away = counts_unseen ? !lives.is_present(each.id.node) : lives.is_gone(each.id.node);
    if (is_away || lives.has_lost_vote(each)) gone.push_back(each.id.node);
  }
  return gone;
}

/// Returns whether this node reaches no other node of the chain, and at least one of them did not leave. Then it cannot
/// know whether the others or its own network have failed.
bool is_cut_off(const replication::view& chain, const chain_lives& lives) {
  std::vector<replication::member> all = chain.replicas;
  all.insert(all.end(), chain.voters.begin(), chain.voters.end());
  const auto reached = [&](const auto& each) { return !lives.is_own(each.id.node) && lives.is_alive(each.id.node); };
  return std::none_of(all.begin(), all.end(), reached) &&
         std::any_of(all.begin(), all.end(), [&](const auto& each) { return lives.has_failed(each.id.node); });
}

/// Names the voters that have stopped, as far as is known, and says what to do.
std::string describe_failed_voters(const replication::view& chain, const chain_lives& lives) {
  const std::vector<node_id> away = voters_away(chain, lives, true);
  const std::vector<node_id> lost = voters_away(chain, lives, false);
  std::string text;
  if (!away.empty())
    text += "; " + lives.names_of(away) + verb(away, " has", " have") +
            " left or failed: restart with the same data directory";
  if (!lost.empty())
    text += "; " + lives.names_of(lost) +
            verb(lost, " has stopped without a directory, so its vote is",
                 " have stopped without a directory, so their votes are") +
            " lost";
  for (const replication::member& each : chain.voters) {
    if (lives.is_present(each.id.node) && lives.has_lost_vote(each))
      text += "; " + lives.name_of(each.id.node) + " has lost its vote with its directory";
  }
  return text;
}

/// Returns what the chain does not answer without a majority. Writes need no voters while every replica is there.
std::string unanswered_without_majority(const replication::view& chain, const chain_lives& lives) {
  const bool is_complete = std::all_of(chain.replicas.begin(), chain.replicas.end(),
                                       [&](const auto& each) { return lives.fate_of(each.id) == replica_fate::here; });
  return is_complete ? "strong reads are not answered" : "writes and strong reads are not answered";
}

}  // namespace

std::string describe_lost_votes(const replication::view& chain, const chain_lives& lives) {
  const bool is_complete = std::all_of(chain.voters.begin(), chain.voters.end(),
                                       [&](const auto& each) { return lives.is_present(each.id.node); });
  const std::string refusals = is_complete ? std::string{} : explain_refused_voters(chain, lives);
  return (refusals.empty() ? "" : "; " + refusals) + describe_failed_voters(chain, lives);
}

std::string explain_votes_without_directory(const replication::view& chain, const chain_lives& lives) {
  std::vector<node_id> all;
  for (const replication::member& each : chain.voters) {
    if (lives.is_present(each.id.node) && !lives.keeps_vote(each.id.node)) all.push_back(each.id.node);
  }
  if (all.empty()) return {};
  return lives.names_of(all) + verb(all, " has no directory, so its vote", " have no directory, so the vote of each") +
         " on the chain is lost when it stops. The chain needs " + std::to_string(chain.voters.size() / 2 + 1) +
         " of its " + std::to_string(chain.voters.size()) + " voters. " + std::string{directories_remedy};
}

std::string explain_lost_majority(const replication::view& chain, const chain_lives& lives, bool has_copy,
                                  bool counts_unseen) {
  const std::vector<node_id> gone = gone_of(needed_nodes(chain), lives, counts_unseen);
  if (gone.empty() || needed_nodes(chain).size() - gone.size() > needed_nodes(chain).size() / 2) return {};
  const std::string unanswered = unanswered_without_majority(chain, lives);
  // A spare of a shrunk chain needs the advice below, in case that node is lost.
  if (!lives.has_own_replica() && has_one_node(chain) && !lives.is_present(gone.front()) &&
      explain_refusals(chain, lives).empty())
    return "the only node with the data, " + lives.names_of(gone) +
           ", is not available: start it again, or check the network";
  if (const std::string refusals = explain_refused_voters(chain, lives); !refusals.empty())
    return "this node reaches no majority of the chain's voters, so " + unanswered + " here: " + refusals +
           describe_failed_voters(chain, lives);
  if (chain.chain == replication::root_chain)
    return "no majority of the root's voters is available" + describe_lost_votes(chain, lives) +
           (is_cut_off(chain, lives) ? ". Check the network of this host" : "") + ". Only if they are lost for good" +
           std::string{lives.uses_keys() ? but_not_keys : ""} + ", " + std::string{rebuild_advice};
  if (is_cut_off(chain, lives)) {
    std::string text = "this node reaches no other node of its chain, so " + unanswered +
                       " here: check the network of this host. If that works, start " + lives.names_of(gone) +
                       " again, with the same " + verb(gone, "directory", "directories");
    if (has_copy)
      text += ". Only if they are lost for good" + std::string{lives.uses_keys() ? but_not_keys : ""} +
              ", run `artillery recover` here (in a program: node::async_recover)";
    else
      text +=
          ". Only if they are lost for good, and no node has a copy of the data, stop these nodes and start them "
          "again with empty directories (and empty state machines, if any; to continue with the data of one, call "
          "async_adopt there)";
    return text;
  }
  return "no majority of the chain's voters is available, so " + unanswered + describe_lost_votes(chain, lives) +
         ". If the lost voters cannot come back" + std::string{lives.uses_keys() ? but_not_keys : ""} +
         ", run `artillery recover` at one node (in a program: node::async_recover)" +
         (has_copy
              ? ""
              : ". If no node has a copy of the data, stop these nodes and start them again with empty directories "
                "(and empty state machines, if any; to continue with the data of one, call async_adopt there)");
}

std::optional<finding> find_private_chain(const chain_lives& lives) {
  constexpr std::size_t named_max = 3;
  std::vector<node_id> hosts = lives.other_hosts();
  if (hosts.empty()) return std::nullopt;
  // Only a node that expects others publishes the port of a voter.
  const auto expecting =
      std::ranges::count_if(lives.voters(), [&](const auto& one) { return !lives.is_own(one.node); });
  const bool all_wait = std::cmp_equal(expecting, hosts.size()) && lives.of_a_chain().empty();
  const std::size_t more = hosts.size() - std::min(hosts.size(), named_max);
  hosts.resize(hosts.size() - more);
  const std::string names = lives.names_of(hosts) + (more == 0 ? "" : ", and " + std::to_string(more) + " more");
  if (all_wait) {
    return make_finding(finding_code::private_chain, lives.own(),
                        "this node is a single-node cluster, which " + names + " cannot join yet",
                        "To replicate it, run `artillery resize N` here (in a program: node::async_resize)");
  }
  return make_finding(
      finding_code::private_chain, lives.own(),
      "this node has a private chain (it began with `expect` 1, the default). It shares no keys or locks with " +
          names + ", so two nodes can hold the same lock at once",
      "Choose the node whose data you keep. Start the others with new directories and `expect` N of 2 or more "
      "(artillery agent --expect), and run `artillery resize N` at that node. Or set `expect` 0 at all but one. "
      "Chains are never merged: save other data with `artillery backup FILE` first. If "
      "you use only membership and shared state, set `expect` to 0 and `needs_chain` to false (--no-chain)");
}

std::string why_not_to_stop(const replication::view& chain, std::size_t wanted, const chain_lives& lives) {
  const bool is_short = chain.replicas.size() + chain.learners.size() < wanted;
  if (has_nodes_apart(chain, lives) || (is_short && !unfit_for_chain(chain, lives).empty()))
    return explain_missing_key(chain, lives);
  if (std::string text = explain_lost_at_restart(chain, lives); !text.empty()) return text;
  std::vector<node_id> complete;
  std::vector<node_id> missing;
  for (const replication::member& each : chain.replicas) {
    const bool is_here = lives.fate_of(each.id) == replica_fate::here && lives.is_alive(each.id.node);
    (is_here ? complete : missing).push_back(each.id.node);
  }
  std::vector<node_id> incomplete;
  for (const replication::member& each : chain.learners) incomplete.push_back(each.id.node);
  if (is_short) {
    for (const node_id& each : lives.of_a_chain()) {
      const bool is_kept_out = std::find(chain.kept_out.begin(), chain.kept_out.end(), each) != chain.kept_out.end();
      if (!is_kept_out && !lists_node(chain.replicas, each) && !lists_node(chain.learners, each))
        incomplete.push_back(each);
    }
  }
  const std::string wanting = lives.names_of(incomplete) + verb(incomplete, " needs", " need") + " a complete copy";
  const std::string tail = chain.replicas.empty() ? std::string{} : lives.name_of(chain.replicas.back().id.node);
  const std::string admission = " (it comes from the tail, " + tail + ", whose status names any problem" +
                                (chain.learners.empty() ? "; a node with a full disk waits for space; "
                                                          "a node that failed repeatedly is admitted after a pause "
                                                          "of up to a minute, or by `artillery chain repair`)"
                                                        : ")");
  const std::string refusals = missing.empty() ? std::string{} : explain_refusals(chain, lives);
  const std::string also = (incomplete.empty() ? "" : "; " + wanting) + (refusals.empty() ? "" : "; " + refusals);
  if (complete.empty()) return "no available node has a complete copy of the data" + also;
  if (complete.size() == 1)
    return "only " + lives.name_of(complete.front()) + " has a complete copy of the data" + also;
  if (!incomplete.empty()) return wanting + " of the data first" + admission;
  if (!missing.empty()) {
    return lives.names_of(missing) +
           verb(missing, " is a replica of the chain and is not available",
                " are replicas of the chain and are not available") +
           also;
  }
  const auto voting =
      static_cast<std::size_t>(std::count_if(chain.voters.begin(), chain.voters.end(), [&](const auto& each) {
        return lives.is_alive(each.id.node) && !lives.has_lost_vote(each);
      }));
  const std::size_t majority = chain.voters.size() / 2 + 1;
  if (chain.voters.empty() || voting > majority) return {};
  return "the chain needs " + std::to_string(majority) + " of its " + std::to_string(chain.voters.size()) +
         " voters, and no more than " + std::to_string(voting) + (voting == 1 ? " is" : " are") + " available" +
         describe_lost_votes(chain, lives) +
         (voters_away(chain, lives, true).empty() ? ""
                                                  : ". If it will not return, start another node. If the vote does not "
                                                    "move there, run artillery drain NODE") +
         (voters_away(chain, lives, false).empty() ? "" : ". " + std::string{directories_remedy});
}

}  // namespace artillery::detail
