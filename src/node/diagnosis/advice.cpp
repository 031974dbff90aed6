#include "node/diagnosis/advice.hpp"

#include <algorithm>
#include <chrono>

#include "node/chain_role.hpp"
#include "node/diagnosis/chain_health.hpp"
#include "node/diagnosis/chain_keys.hpp"
#include "node/diagnosis/log_copies.hpp"
#include "node/keys_tag.hpp"
#include "node/node_names.hpp"

namespace artillery::detail {

namespace {

bool lacks_common_key(const node_id& who, const node_step& step) {
  const auto& members = step.facts.members;
  const auto found = std::find_if(members.begin(), members.end(), [&](const auto& one) { return one.id == who; });
  const auto keys = found == members.end() ? std::nullopt : keys_of(*found);
  return keys && step.facts.keys && !have_common_key(*keys, *step.facts.keys);
}

/// Returns how much of its copy a learner has, as known by the tail that sends it.
std::string progress_of(const replication::replica_status& here, const node_id& who) {
  for (const replication::learner_status& one : here.learners) {
    if (one.id.node != who || !one.connected) continue;
    std::string outlook;
    if (one.remaining)
      outlook =
          " (about " + std::to_string(std::chrono::ceil<std::chrono::seconds>(*one.remaining).count()) + " s left)";
    if (one.slows_writes) outlook += ", and the chain slows its writers for it";
    if (!one.has_checkpoint) return " has " + std::to_string(one.copied) + " % of the data" + outlook;
    return one.lag == 0 ? " has all data" : " lacks " + std::to_string(one.lag) + " writes" + outlook;
  }
  const auto is_it = [&](const replication::replica_id& each) { return each.node == who; };
  if (here.view.storage != replication::storage_mode::memory &&
      std::any_of(here.without_storage.begin(), here.without_storage.end(), is_it))
    return " runs an older release, which cannot join a chain on disks (upgrade it)";
  const bool is_tail = here.role == replication::role::tail || here.role == replication::role::single;
  if (!is_tail && lists_node(here.view.learners, who)) return " receives a copy (the status of the tail shows how far)";
  return " has not begun to copy";
}

}  // namespace

std::string caveat_for_root(const node_settings& settings) {
  if (settings.chains == 0) return {};
  return ". But this is only about the root, and the directories also hold the shards. If these have data, " +
         std::string{rebuild_advice};
}

std::string note_on_root(const node_settings& settings) {
  return settings.chains == 0 ? "" : " (this is about the root)";
}

// --- founding, and waiting for a chain ---

std::string explain_waiting_nodes(const std::string& names, bool is_one) {
  return "no new chain is bootstrapped, since " + names + (is_one ? " waits" : " wait") +
         " for an earlier one: start the other nodes of that chain, with their directories. If they are lost, see the "
         "status at " +
         (is_one ? "that node" : "these nodes");
}

std::string explain_data_holders(const std::string& holders) {
  return "no new chain is bootstrapped, since it would lack the data of " + holders +
         ". To use that data, give this node a new directory and the same settings. Of several nodes with `expect` 1, "
         "keep one, and run `artillery resize N` there. To move the data to the settings of this node, " +
         std::string{move_data_advice} +
         ". If nobody needs the data, stop its nodes, and then restart the waiting ones";
}

std::string explain_lone_holder(const std::string& holder, const std::string& name, std::size_t expect) {
  return "no new chain is bootstrapped, since it would lack the data of " + holder +
         ". To replicate that data here, run `artillery resize " + std::to_string(expect) + "` at " + name +
         " (in a program: node::async_resize; it needs release 0.4). To use the data without a copy, set `expect` 0. "
         "If nobody needs the data, stop that node, and then restart the waiting ones";
}

std::string explain_foreign_log(const std::string& directory) {
  return "the directory " + directory +
         " holds data for a chain of several nodes, but no vote, and `expect` is 1; no data was changed. Start it with "
         "the former `expect` "
         "(artillery agent --expect). To use the data on this node only, run `artillery backup FILE --dir DIR`, and "
         "restore that into a new directory";
}

std::string explain_ignored_disk(const std::string& directory) {
  return "the directory " + directory +
         " holds data, but `store_objects` is false, so this node would serve without them; no data was changed. Set "
         "it to true (artillery agent: leave out --in-memory). If nobody needs this data, use a new directory";
}

std::string explain_other_chain(const std::string& names) {
  return "the directory of this node belongs to another chain than the one of " + names +
         ", so this node takes no part in that one; nothing was changed. To join it, stop this node, and start it with "
         "an empty directory (and an empty state machine, if any). To keep its data, first run `artillery backup FILE "
         "--dir DIRECTORY`";
}

std::string explain_left_chain(const std::string& names) {
  return "this node has left the chain of " + names +
         " for another one, whose nodes are not available: start those again. To use the earlier chain, which lacks "
         "the later writes, restart this node";
}

std::string explain_rolled_back_votes() {
  return "the chain's voters have forgotten the view of this node: a voter's directory was replaced by an older copy. "
         "To continue with what they know, stop all nodes and start them again. A node with later writes on its disk "
         "then sets them aside, and raises an alarm";
}

std::string explain_former_cluster(const std::string& name) {
  return "the directory of this node is of another cluster, '" + name +
         "'. If this node belongs there, start it with that name (artillery agent --cluster). Otherwise: ";
}

std::string describe_missing_votes(const node_step& step) {
  const std::vector<replication::voter_address> places = step.lives.voters();
  std::string text;
  for (const node_id& each : step.facts.votes.missing) {
    text += (text.empty() ? "" : ", ") + step.lives.name_of(each);
    const auto place = std::find_if(places.begin(), places.end(), [&](const auto& one) { return one.node == each; });
    if (place != places.end()) text += " at UDP " + to_string(place->at);
    if (lacks_common_key(each, step))
      text += " (has no cluster key in common with this node: install the same key at both)";
  }
  return text;
}

std::string last_resort(const node_step& step) {
  const std::string condition =
      ". Only if a majority is lost for good" + std::string{step.lives.uses_keys() ? but_not_keys : ""};
  // The directory also has the replicas of the data chains.
  if (step.settings.chains != 0) return condition + ", " + std::string{rebuild_advice};
  if (!has_copy_to_recover(step.facts.replica))
    return ". This node has no data of the chain: if the chain is lost for good, start it with an empty directory (and "
           "an empty state machine, if any; to continue with its data, call async_adopt in a new cluster)";
  return condition +
         ", run `artillery recover` here (in a program: node::async_recover): a new chain then begins "
         "with the data " +
         (step.settings.stores_objects ? "on this node's disk" : "of this node") + advise_on_log(step.facts.replica);
}

std::string explain_missing_voters(const node_step& step) {
  std::vector<node_id> missing = step.facts.votes.voters;
  const std::size_t all = missing.size();
  const std::size_t majority = all / 2 + 1;
  std::erase_if(missing, [&](const node_id& each) { return step.lives.is_present(each); });
  if (all - missing.size() >= majority) return explain_silent_voters(step);
  const std::string needs =
      "this node belongs to a chain that needs " +
      (all == 0 ? "a majority of its" : std::to_string(majority) + " of its " + std::to_string(all)) + " voters";
  const std::string absent = all == 0 ? "the voters" : step.lives.names_of(missing);
  if (const std::string refusals = explain_absence_by_keys({}, step.lives, absent); !refusals.empty())
    return needs + ". But " + refusals;
  return needs + ". Start " + (all == 0 ? "them" : absent) + " again, with the same directories" + last_resort(step);
}

std::string explain_silent_voters(const node_step& step) {
  return "waiting for a majority of the chain's voters to answer. If this lasts, the log says whether they have lost "
         "their votes" +
         last_resort(step);
}

// --- lost data, and forced chains ---

std::string explain_unused_log(const std::string& folder) {
  return "this node does not use the data in " + folder +
         ", which it stored with another `expect` or `store_objects` (artillery agent --expect, --in-memory). To use "
         "it, back that directory up: artillery backup FILE --dir DIR. If nobody needs it, remove it before the next "
         "start";
}

std::string describe_copies(const std::vector<node_id>& with_copy, const std::vector<node_id>& silent,
                            const chain_lives& lives) {
  std::string text;
  if (!with_copy.empty()) text += "; with an older copy: " + lives.names_of(with_copy);
  if (!silent.empty()) text += "; no answer yet whether they have a copy: " + lives.names_of(silent);
  return text;
}

std::string explain_lost_data(const lost_copies& lost, const std::string& copies, const node_step& step) {
  const replication::view& chain = step.newest_view();
  const chain_lives& lives = step.lives;
  const replication::replica_status& here = step.facts.replica;
  std::vector<node_id> away = lost.gone;
  away.insert(away.end(), lost.unseen.begin(), lost.unseen.end());
  const bool is_on_disk = chain.storage != replication::storage_mode::memory;
  std::string text = is_on_disk && !away.empty()
                         ? "no node that has the chain's data on its disk is available"
                         : "the chain's data is lost: no node that held a complete copy still has it";
  if (!lost.restarted.empty()) text += "; restarted: " + lives.names_of(lost.restarted);
  if (!away.empty()) text += "; not available: " + lives.names_of(away);
  const std::string refusals = explain_absence_by_keys(chain, lives, lives.names_of(away));
  if (!away.empty() && !refusals.empty()) return text + ". But " + refusals;
  if (!away.empty())
    text += is_on_disk ? " (start it again with its directory, wait while it reads that, or reconnect it)"
                       : " (reconnect any that still runs)";
  text += copies;
  // A root that began again would be an older table, and the nodes would stop their chains.
  if (step.settings.chains != 0)
    return text + ". This chain is the root, which cannot be restarted alone. If its data is lost for good, " +
           std::string{rebuild_advice};
  if (!is_on_disk) text += ". The chain begins again automatically, empty, once all its nodes run and none has a copy";
  text +=
      ". To begin again now, run `artillery recover` at one node (in a program: node::async_recover)"
      ", or start all nodes with empty directories (and empty state machines, if any; to "
      "continue with the data of one, call async_adopt there)";
  if (!step.settings.has_replica())
    text += ". This node has `expect` 0, so run the command at a node with a replica";
  else if (here.last_epoch > chain.epoch)
    text += ". The copy at this node is of a later chain, so run the command at another node";
  else if (here.role == replication::role::none && here.last > 0)
    text += ". This node kept an older copy: the command continues with that copy if it is run at this node";
  return text + advise_on_log(here);
}

std::string explain_overtaken_force(const std::string& former_vote) {
  return "the lost chain became available again while this node forced a new one, and it removed the replica here: "
         "this "
         "node's data is gone. Continue with the other nodes, and start this one again with an empty directory" +
         (former_vote.empty() ? "" : " (keep only the file " + former_vote + ")");
}

// --- leaving ---

std::string explain_wait_to_leave(const release_verdict& verdict, const node_step& step) {
  const std::string names = step.lives.names_of(verdict.successors);
  if (verdict.lacks == shortfall::vote)
    return "waiting until another node votes, since the majority needs this one; the candidates are " + names;
  if (verdict.lacks == shortfall::log)
    return "waiting until another node has a complete copy of the replicated log: see the status of the log at " +
           names;
  if (std::ranges::count(step.newest_view().kept_out, verdict.successors.front()) != 0)
    return "waiting for another node to copy the chain's data: this node has the only copy";
  const replication::replica_status& here = step.facts.replica;
  std::string text = "waiting until another node has a complete copy of the chain's data:";
  for (const node_id& each : verdict.successors)
    text += (each == verdict.successors.front() ? " " : ", ") + step.lives.name_of(each) + progress_of(here, each);
  if (here.view.leases == replication::lease_mode::timed && here.confirmed_until() <= step.now)
    text += "; copying cannot finish before a majority of the chain's voters answers again";
  return text;
}

// --- ids, addresses and keys ---

std::string explain_shared_id(const node_id& id, const endpoint& other) {
  return "another process" + (other.is_none() ? std::string{} : " at " + to_string(other)) +
         " uses the id of this node, " + to_string(id) +
         ": stop one of the two, or give it its own id. A copied directory contains the id of the original node: start "
         "with an empty directory instead";
}

std::string explain_displacement(const node_id& id) {
  return "a process that started later uses this node's id, " + to_string(id) +
         ", and took over its place in the chain, so this node stops. Give each process its own id, or a directory "
         "that "
         "is not a copy of another node's";
}

std::string explain_shared_address(const discovery::service& found, const membership::member& self) {
  // Hosts with containers often have one address in common, and others of their own.
  const auto is_own = [&self](const endpoint& each) { return each == self.at; };
  if (found.instance == self.id || !std::all_of(found.endpoints.begin(), found.endpoints.end(), is_own)) return {};
  return "the node " + found.name + " (" + to_short_string(found.instance) + ") announces the address of this node, " +
         to_string(self.at) + ", so neither reaches the other. Set `advertise` of each to an address of its own";
}

std::string explain_relayed_votes(const node_id& voter, const node_step& step) {
  const std::string name = step.lives.name_of(voter);
  if (lacks_common_key(voter, step))
    return "this node and " + name +
           " have no cluster key in common, so their votes on the chain go through other members. Install the same key "
           "at both: artillery key install FILE";
  return "UDP does not pass between this node and " + name +
         ", so their votes on the chain go through the connections of membership. Let firewalls pass UDP to the "
         "replication port of both nodes (here: " +
         std::to_string(step.facts.voter_at.port()) +
         "). If they already do, one of the two hosts stalls: check their load and memory";
}

std::string explain_unknown_key(std::uint8_t id) {
  return "other nodes use the key " + key_id_text(id) +
         ", which this node does not have. Copy its file to this host, and install it: artillery key install FILE";
}

}  // namespace artillery::detail
