#include "replication/register/quorum_texts.hpp"

namespace artillery::replication {

namespace {

std::string explanation_of(const voter_alarm& alarm) {
  const std::string voter =
      "the voter " + to_string(alarm.configured.id.node) + " at " + to_string(alarm.configured.at);
  switch (alarm.what) {
    case voter_alarm::kind::other_genesis:
      return voter +
             " holds another first view: this chain was bootstrapped twice, with different lists of replicas or "
             "voters. Its vote is not counted, and nothing was changed. If a replica of either chain serves, keep all "
             "directories, and configure the other nodes like those of that chain. Only if none serves, stop all "
             "nodes, remove the directories of all voters, and bootstrap the chain again with one list";
    case voter_alarm::kind::lost:
      return voter +
             " is not the one that the chain lists: its directory was lost or replaced, and its vote with it, or it "
             "has joined a recovered chain. The chain works as long as the other voters are a majority. Let this node "
             "or another one vote in its place before "
             "another voter is lost (artillery chain replace, or async_change_voter)";
    case voter_alarm::kind::voters_disagree:
      return voter +
             " was bootstrapped with other voters than are configured here, so its vote is not counted. Nothing was "
             "changed. This is expected while nodes join a recovered chain. If it lasts, correct the list here, or "
             "start that voter with its own directory";
    case voter_alarm::kind::wrong_node:
      return voter + " answers as node " + to_string(alarm.voter.node) +
             ", so its vote is not counted. Either two nodes have the same id, or the list of voters has a wrong "
             "address: give each process its own node id, and correct the list";
    case voter_alarm::kind::out_of_rounds:
      return voter +
             " has promised the highest possible ballot because of a damaged request, and cannot accept a new view. "
             "The chain works as long as the other voters are a majority. If they are not, the view cannot change "
             "any more: stop all nodes except one replica, and force a new register there (async_force, or artillery "
             "chain repair --force)";
    case voter_alarm::kind::half_founded:
      return voter +
             " never accepted the first view of this chain, and cannot accept it any more: it holds another one, or "
             "lost its directory. The bootstrap was never completed, so no replica has served this chain. Stop all of "
             "its nodes, remove the directories of all its voters, and bootstrap it again";
  }
  return voter;
}

quorum_alarm::reason reason_of(voter_alarm::kind what) noexcept {
  switch (what) {
    case voter_alarm::kind::half_founded:
    case voter_alarm::kind::other_genesis: return quorum_alarm::reason::other_genesis;
    case voter_alarm::kind::out_of_rounds:
    case voter_alarm::kind::lost: return quorum_alarm::reason::voter_lost;
    case voter_alarm::kind::voters_disagree: return quorum_alarm::reason::voters_disagree;
    case voter_alarm::kind::wrong_node: return quorum_alarm::reason::wrong_node;
  }
  return quorum_alarm::reason::wrong_node;
}

}  // namespace

quorum_alarm alarm_of(const voter_alarm& alarm) {
  return {reason_of(alarm.what), alarm.configured.id.node, explanation_of(alarm)};
}

std::string text_of_other_founding(std::uint64_t chain) {
  return "chain " + std::to_string(chain) +
         " was bootstrapped with another first view than the one given here; nothing was changed. Two lists of "
         "replicas, or two groups of nodes that started separately, use the same chain number: give this node the list "
         "of the existing chain, or another chain number. Only if no replica of this chain serves anywhere, stop all "
         "of its nodes, remove the directories of all its voters, and bootstrap it again";
}

}  // namespace artillery::replication
