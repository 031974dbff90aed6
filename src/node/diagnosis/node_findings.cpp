#include "node/diagnosis/node_findings.hpp"

#include <algorithm>
#include <iterator>
#include <set>
#include <string>
#include <utility>

#include "node/chain_role.hpp"
#include "node/diagnosis/advice.hpp"
#include "node/diagnosis/chain_health.hpp"
#include "node/diagnosis/chain_keys.hpp"
#include "node/diagnosis/replica_findings.hpp"
#include "node/diagnosis/slow_machines.hpp"
#include "node/diagnosis/write_remark.hpp"
#include "node/mutant.hpp"
#include "node/node_names.hpp"
#include "node/procedures/size_keeper.hpp"
#include "node/voter_roll.hpp"

namespace artillery::detail {

namespace {

bool has_finding(const finding_sink& found, finding_code code) {
  return std::ranges::count(found.all, code, &finding::code) != 0;
}

/// Adds what the core has found. A chain may serve in spite of it, as each of two chains does.
void examine_formation(const examined_node& node, const finding_sink& found) {
  const bool is_missing = node.settings.has_own_chain && !node.has_chain();
  if (node.report.remark.empty() && !is_missing) return;
  found.add(node.report.code,
            node.report.remark.empty() ? "waiting for a replica of the chain to answer" : node.report.remark);
  finding& added = found.all.back();
  if (added.code == finding_code::not_running) return;
  const bool is_expected = (added.code == finding_code::no_chain && is_chainless(node.settings, node.lives)) ||
                           mutant(node_mutation::health_ignores_outage);
  if (is_expected) added.severity = finding_severity::notice;
  added.stops_writes = added.forbids_stop = is_missing && !is_expected;
  added.stops_reads = added.stops_writes || added.code == finding_code::no_majority;
}

void examine_directory(const examined_node& node, const finding_sink& found) {
  const node_facts& facts = node.facts;
  if (facts.votes.voted_genesis != 0 && !facts.votes.votes && !node.report.is_going)
    found.add(finding_code::vote_unwritable, "this node cannot vote, since it cannot write to its directory",
              "free space there, or see the log");
  for (const std::string& each : facts.unused_logs) found.add(finding_code::data_unused, explain_unused_log(each));
  if (facts.lacked_log) found.add(finding_code::data_missing, std::string{missing_log_notice});
}

void examine_expect(const examined_node& node, const finding_sink& found) {
  const std::size_t expect = node.settings.expect;
  if (!node.settings.has_own_chain || expect == 0 || expect >= node.size || (expect > 1 && node.status.is_resized))
    return;
  const std::string remedy =
      "Set it to " + std::to_string(node.size) + " for the next start (artillery agent --expect)";
  if (expect == 1) {
    found.add(finding_code::settings_differ,
              "`expect` is 1, so this node would not rejoin its chain after a start without its directory", remedy);
  } else {
    found.add(finding_code::settings_differ,
              "`expect` is " + std::to_string(expect) + ", but the size of the chain is " + std::to_string(node.size),
              remedy + ". To shrink the chain, run `artillery resize " + std::to_string(expect) + '`');
  }
  found.all.back().severity = finding_severity::notice;
}

/// Several clusters may share a link. So nodes of another cluster that only discovery found are mentioned only while
/// this node waits for others.
void examine_other_clusters(const examined_node& node, const finding_sink& found) {
  std::set<std::string> hosts;
  for (const endpoint& at : node.facts.foreign_members) hosts.insert(host_of(at));
  if (node.report.chain == chain_state::waiting && !is_chainless(node.settings, node.lives)) {
    for (const endpoint& at : node.facts.foreign_on_links) hosts.insert(host_of(at));
  }
  if (hosts.empty()) return;
  std::string cause = "nodes of another cluster were found at ";
  for (const std::string& each : hosts) cause += (each == *hosts.begin() ? "" : ", ") + each;
  found.add(finding_code::other_cluster, std::move(cause), "if they belong here, give all nodes the same cluster name");
}

void examine_membership(const examined_node& node, const finding_sink& found) {
  found.add(finding_code::key_file_unusable, node.facts.key_file_problem);
  const std::string missing_key = explain_missing_key(node.chain, node.lives);
  found.add(finding_code::key_mismatch, missing_key.empty() ? explain_refusals(node.chain, node.lives) : missing_key);
  examine_other_clusters(node, found);
  if (node.facts.is_private && node.report.chain != chain_state::conflict) {
    if (auto separate = find_private_chain(node.lives)) found.all.push_back(*std::move(separate));
  }
  found.add(finding_code::address_doubtful, node.facts.address_remark);
  found.add(finding_code::messages_blocked, node.facts.link_problem, node.facts.link_remedy);
  found.add(finding_code::leaving, node.report.leave_remark);
  if (node.facts.incomplete_maps != 0)
    found.add(
        finding_code::maps_incomplete,
        "incomplete maps of other members: " + std::to_string(node.facts.incomplete_maps),
        "`artillery state maps` names them. Raise artillery agent --state-memory-max (in a program: maps_bytes_max)");
}

/// `examine_replica` has judged this node's disk, but only the others see that the node lags.
void examine_figures(const examined_node& node, const finding_sink& found) {
  const bool knows_own_cause =
      has_finding(found, finding_code::replica_slow) || has_finding(found, finding_code::disk_blocked);
  for (replica_figures each : node.report.replicas) {
    if (node.lives.is_own(each.id)) {
      if (knows_own_cause) continue;
      each.disk = node.facts.replica.disk;
      each.is_disk_blocked = false;
    }
    found.about(each.id).add(finding_code::replica_slow, explain_slow_machine(each, node.lives.name_of(each.id)));
  }
}

void examine_own_place(const examined_node& node, const finding_sink& found) {
  const replication::replica_status& here = node.facts.replica;
  const std::vector<replication::member>& replicas = node.chain.replicas;
  // While its lease lasts, it may be about to learn of the view. A spare or a learner has no lease.
  const bool is_outdated = lists_node(here.view.replicas, node.settings.id) && here.view.epoch < node.chain.epoch &&
                           here.confirmed_until() <= node.facts.now;
  if (is_outdated && !has_finding(found, finding_code::replica_slow) &&
      !has_finding(found, finding_code::disk_blocked)) {
    found.add(finding_code::replica_outdated,
              "the chain's voters do not answer this node, so its replica is out of date, and other replicas answer "
              "its reads",
              "let firewalls pass UDP and TCP between the nodes of the chain");
  }
  // A view may still list the former process of this node.
  const replication::role role = node.status.replica.role;
  const auto present =
      std::ranges::count_if(replicas, [&](const auto& each) { return node.lives.is_present(each.id.node); });
  const bool is_spare = !lists_node(replicas, node.settings.id) && std::cmp_greater_equal(present, node.size) &&
                        role != replication::role::learner;
  const bool is_replica =
      role != replication::role::none && std::ranges::count(replicas, here.self, &replication::member::id) != 0;
  if (node.settings.has_replica() && !is_spare && !is_replica)
    found.add(finding_code::replica_joining, std::string{"this node is not a replica of the "} +
                                                 (node.settings.chains == 0 ? "chain" : "root") + " yet");
}

std::string note_on_replacement(const node_settings& settings) {
  return settings.replace_voters ? ". Otherwise a replica gets the vote automatically" : "";
}

/// Names a voter that is gone, or says that one is missing, and a spare node that could vote in its place.
void examine_spare_voters(const examined_node& node, const finding_sink& found) {
  const replication::view& chain = node.chain;
  const chain_lives& lives = node.lives;
  const auto spares = lives.possible_voters(chain);
  const auto spare = std::ranges::find_if(spares, [&](const auto& one) {
    return lives.is_alive(one.node) && lives.keeps_vote(one.node) && !lists_node(chain.voters, one.node) &&
           !voter_roll{chain, node.facts, lives}.is_dismissed(one.node);
  });
  if (spare == spares.end()) return;
  const std::string by = to_short_string(spare->node);
  for (const replication::member& each : chain.voters) {
    const node_id& voter = each.id.node;
    if (lives.is_present(voter) || lives.is_own(voter)) continue;
    // The command finds a member by the start of its id, and other nodes only by their complete one.
    const std::string gone = lives.is_gone(voter) ? to_short_string(voter) : to_string(voter);
    return found.about(voter).add(finding_code::voter_missing, "the voter " + lives.name_of(voter) + " is gone",
                                  "If it will not return, let " + lives.name_of(spare->node) +
                                      " vote in its place: `artillery chain replace " + gone + " " + by + '`' +
                                      note_on_replacement(node.settings));
  }
  if (chain.voters.empty() || chain.voters.size() >= node.size) return;
  found.about({}).add(
      finding_code::voter_missing,
      "the chain has " + std::to_string(chain.voters.size()) + " of " + std::to_string(node.size) + " voters",
      chain.replicas.size() < node.size ? "Start the missing nodes: the votes follow their replicas"
                                        : "If this lasts, let " + lives.name_of(spare->node) +
                                              " vote, too: `artillery chain replace " + by + " " + by + '`');
}

/// A complete chain gives a returning voter no replica, so another replica is the better voter.
std::string advise_on_lost_vote(const node_id& voter, const examined_node& node) {
  const replication::view& chain = node.chain;
  const std::string command = ": `artillery chain replace " + to_short_string(voter) + ' ';
  std::optional<node_id> heir;
  for (const replication::member& each : chain.replicas) {
    if (!lists_node(chain.voters, each.id.node) && (!heir || node.lives.keeps_vote(each.id.node))) heir = each.id.node;
  }
  const bool is_complete = chain.replicas.size() >= std::max(node.size, chain.voters.size());
  if (!heir || !is_complete || lists_node(chain.replicas, voter))
    return "Let it vote again" + command + to_short_string(voter) + '`';
  return "Let " + node.lives.name_of(*heir) + " vote in its place" + command + to_short_string(*heir) + '`';
}

/// A cluster within one zone does not expect to survive its failure.
void examine_voter_zones(const examined_node& node, const finding_sink& found) {
  const voter_roll roll{node.chain, node.facts, node.lives};
  const std::string_view zone = roll.dominant_zone();
  const auto is_elsewhere = [&](const membership::member& each) {
    return !roll.zone_of(each.id).empty() && roll.zone_of(each.id) != zone;
  };
  if (zone.empty() || std::ranges::none_of(node.facts.members, is_elsewhere)) return;
  found.add(finding_code::zone_holds_majority,
            "the zone " + std::string{zone} + " has " + std::to_string(roll.count_in(zone, node.chain.voters)) +
                " of the " + std::to_string(node.chain.voters.size()) + " voters, so its failure would stop " +
                (node.settings.chains == 0 ? "the chain" : "all shards"),
            "Use three or five voters, and start nodes in at least three zones. The votes then move automatically, "
            "unless `replace_voters` is off (--no-replace-voters) or the last resize has named their nodes to keep");
}

/// Unlike the other reasons not to stop a node, this one does not end by itself. So it is a warning.
void examine_voter_links(const examined_node& node, const finding_sink& found) {
  const auto votes = [&node](const node_id& who) {
    return node.lives.is_present(who) && lists_node(node.chain.voters, who);
  };
  const auto cut = std::ranges::find_if(node.report.cut_links,
                                        [&votes](const auto& each) { return votes(each.first) && votes(each.second); });
  if (cut == node.report.cut_links.end()) return;
  found.add(finding_code::stop_unsafe,
            "the voters " + node.lives.names_of({cut->first, cut->second}) +
                " run, but do not reach each other, so the loss of another voter could stop " +
                (node.settings.chains == 0 ? "the chain" : "all shards"),
            "Repair the network between the two");
  found.all.back().severity = finding_severity::warning;
}

void examine_voters(const examined_node& node, const finding_sink& found) {
  const chain_lives& lives = node.lives;
  found.about({}).add(finding_code::vote_in_memory, explain_votes_without_directory(node.chain, lives));
  if (!has_majority(node.chain, lives)) {
    if (!has_one_node(node.chain) && !has_finding(found, finding_code::no_majority))
      found.add(finding_code::voters_unseen, "no majority of the chain's voters is available");
    return;
  }
  examine_voter_links(node, found.about({}));
  examine_spare_voters(node, found);
  examine_voter_zones(node, found.about({}));
  for (const replication::member& each : node.chain.voters) {
    const node_id& voter = each.id.node;
    if (!lives.is_present(voter) || !lives.has_lost_vote(each) || lives.is_of_other_chain(voter)) continue;
    found.about(voter).add(finding_code::vote_lost,
                           "the voter " + lives.name_of(voter) + " has lost its vote with its directory",
                           advise_on_lost_vote(voter, node) + note_on_replacement(node.settings));
  }
}

/// A node that has left is missed only if it still votes. A drained one would get no copy.
std::string advise_on_copies(const examined_node& node) {
  if (!node.chain.learners.empty()) return "Wait for the copy to " + node.lives.names_of(node_ids(node.chain.learners));
  std::vector<node_id> absent = node_ids(node.chain.voters);
  for (const node_id& each : node.lives.possible_copies()) {
    if (!lists_node(node.chain.voters, each) && absent.size() < 2 * node_config::expect_max) absent.push_back(each);
  }
  std::erase_if(absent, [&](const node_id& each) { return node.lives.is_own(each) || node.lives.is_present(each); });
  if (absent.empty()) return {};
  const voter_roll roll{node.chain, node.facts, node.lives};
  std::erase_if(absent, [&roll](const node_id& each) { return roll.is_dismissed(each); });
  return absent.empty() ? "Start a new node" : "Start " + node.lives.names_of(absent) + " again, or start a new node";
}

void examine_copies(const examined_node& node, const finding_sink& found) {
  const node_settings& settings = node.settings;
  const std::size_t copies = node.chain.replicas.size();
  std::size_t wanted = node.size != 0 ? node.size : node.chain.voters.size();
  if (mutant(node_mutation::health_counts_spares)) wanted = node.lives.other_hosts().size() + 1;
  const auto code = judge_copies(copies, wanted, settings.replicas_min);
  const bool is_root = settings.chains != 0;
  const std::string subject = is_root ? "the root" : "the chain";
  if (code == finding_code::too_few_replicas) {
    found.add(*code,
              "writes are refused, since the chain has " + std::to_string(copies) + " of the " +
                  std::to_string(settings.replicas_min) + " replicas that `replicas_min` requires",
              "start another node, or lower it (artillery agent --replicas-min)");
  } else if (code == finding_code::single_copy) {
    found.add(*code,
              subject + " has only one copy, at " + node.lives.name_of(node.chain.replicas.front().id.node) +
                  ", so new writes are lost with that node",
              std::string{"start the other nodes"} +
                  (is_root ? "" : ". To refuse such writes, set `replicas_min` to 2 (artillery agent --replicas-min)"));
  } else if (code == finding_code::copies_missing) {
    found.add(*code, subject + " has " + std::to_string(copies) + " of " + std::to_string(wanted) + " replicas",
              advise_on_copies(node));
  }
}

/// One node that leaves is routine. If all do, no replica remains unless another node takes the data. Only replicas
/// learn who leaves, so the finding is this node's own, which surveys pass on.
void examine_departures(const examined_node& node, const finding_sink& found) {
  const std::vector<node_id> replicas = node_ids(node.chain.replicas);
  const auto leaves = [&](const node_id& each) { return node.report.leaving.contains(each); };
  if (node.size < 2 || !std::ranges::all_of(replicas, leaves)) return;
  found.add(finding_code::leaving,
            std::string{"all replicas of the "} + (node.settings.chains == 0 ? "chain" : "root") +
                " are leaving: " + node.lives.names_of(replicas),
            "Unless the whole cluster is meant to stop, let them run until other nodes have taken their copies");
  found.all.back().severity = finding_severity::warning;
}

/// A resize writes the size of the root first, and then the number of copies. Its caller can fail between the two.
void examine_root_size(const examined_node& node, const finding_sink& found) {
  const std::size_t copies = node.facts.chains.copies;
  if (!node.facts.chains.pending_changes.empty() || newest_size(node.report.size, node.facts).serial == 0) return;
  if (copies == 1 && node.size > 1) {  // only a notice, since `--root` can ask for it
    found.add(finding_code::settings_differ,
              "the root was resized to " + std::to_string(node.size) + ", but each shard has only one copy",
              "If a resize has failed, repeat it");
    found.all.back().severity = finding_severity::notice;
  }
  if (node.size >= std::min<std::size_t>(copies, 3)) return;
  found.add(finding_code::settings_differ,
            "the root was resized to " + std::to_string(node.size) + ", but the shards have " + std::to_string(copies) +
                " copies, so one failure can stop them all",
            "To undo that, run `artillery resize " + std::to_string(copies) + "`. If a resize has failed, repeat it");
}

void examine_drained(const examined_node& node, const finding_sink& found) {
  std::vector<node_id> present = node.lives.others();
  present.push_back(node.settings.id);
  for (const node_id& each : present) {
    const voter_roll roll{node.chain, node.facts, node.lives};
    if (!roll.is_dismissed(each)) continue;
    const char* const cause = node.settings.chains != 0 && !roll.is_drained(each)
                                  ? " was removed from the root, so it gets no vote, and only replicas of shards"
                                  : " is drained or was removed, so it gets no replica and no vote";
    found.about(each).add(finding_code::node_drained, node.lives.name_of(each) + cause,
                          "To admit it again, run `artillery drain " + to_short_string(each) + " --undo`");
  }
}

/// From its first term on, a log accepts only the entries of a leader.
void examine_leader(const examined_node& node, const finding_sink& found) {
  const auto& log = node.facts.log;
  if (!log || log->state != replication::machine_state::complete || log->term == 0 || log->leader) return;
  found.add(
      finding_code::no_leader,
      "the replicated log has had no leader since term " + std::to_string(log->term) + ", so it accepts no entries",
      "If this lasts, let a replica call `async_lead`. A spare cannot lead: give it a replica with `artillery "
      "drain` of another node");
}

void examine_stop(const examined_node& node, const finding_sink& found) {
  const replication::view& chain = node.chain;
  std::string why = why_not_to_stop(chain, node.size, node.lives);
  if (why.empty() && chain.replicas.size() <= node.settings.replicas_min)
    why = "writes would stop: `replicas_min` is " + std::to_string(node.settings.replicas_min) +
          ", and the chain has " + std::to_string(chain.replicas.size()) + " replicas";
  std::vector<std::string> blocked;
  for (const replica_figures& each : node.report.replicas) {
    if (each.is_disk_blocked && lists_node(chain.replicas, each.id)) blocked.push_back(node.lives.name_of(each.id));
  }
  if (why.empty()) why = explain_blocked_replicas(blocked, chain.replicas.size());
  if (why.empty()) return;
  // Waiting does not help a node that cannot join.
  const auto older = std::ranges::find(found.all, finding_code::older_release, &finding::code);
  if (older != found.all.end() && chain.storage != replication::storage_mode::memory &&
      chain.replicas.size() + chain.learners.size() < node.size)
    why = "a copy of the chain's data is missing: " + older->text();
  // A missing replica is the cause of an incomplete log.
  found.all.insert(std::ranges::find_if(found.all, &finding::forbids_stop),
                   make_finding(finding_code::stop_unsafe, {}, std::move(why)));
}

/// The cause may be among the findings already.
void examine_own_writes(const examined_node& node, const finding_sink& found) {
  auto why = why_no_writes({node.status, node.chain, node.facts.client, node.facts.now}, node.lives);
  if (!why || (why->code == finding_code::write_unanswered && node.facts.replica.short_of_replicas)) return;
  const auto known = std::ranges::find(found.all, why->code, &finding::code);
  if (known == found.all.end()) return found.all.push_back(*std::move(why));
  known->severity = why->severity;
  known->stops_writes = true;
}

}  // namespace

bool is_chainless(const node_settings& settings, const chain_lives& lives) {
  return !settings.needs_chain && lives.possible_copies().empty();
}

std::vector<finding> examine_node(const examined_node& node) {
  std::vector<finding> all;
  const finding_sink found{all, node.settings.id};
  examine_formation(node, found);
  if (node.report.is_going && node.report.code == finding_code::not_running)
    return all;  // the other facts are outdated
  const examined_replica own{.status = node.facts.replica,
                             .node = node.settings.id,
                             .now = node.facts.now,
                             .copies = node.size,
                             .store_bytes_max = node.settings.store_bytes_max,
                             .log = node.facts.log ? &*node.facts.log : nullptr,
                             .had_damaged_log = node.facts.had_damaged_log};
  std::ranges::move(examine_replica(own, lookup_in(node.lives)), std::back_inserter(all));
  examine_figures(node, found);
  examine_directory(node, found);
  examine_expect(node, found);
  examine_membership(node, found);
  if (node.has_chain()) {
    examine_own_writes(node, found);
    examine_stop(node, found);
    examine_leader(node, found);
  }
  if (node.chain.epoch != 0) {
    examine_own_place(node, found);
    examine_voters(node, found);
    examine_copies(node, found.about({}));
    examine_departures(node, found);
    examine_root_size(node, found.about({}));
    examine_drained(node, found);
  }
  return all;
}

}  // namespace artillery::detail
