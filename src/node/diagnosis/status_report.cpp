#include "node/diagnosis/status_report.hpp"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "node/chain_role.hpp"
#include "node/diagnosis/advice.hpp"
#include "node/diagnosis/chain_health.hpp"
#include "node/diagnosis/chain_keys.hpp"
#include "node/diagnosis/log_copies.hpp"
#include "node/diagnosis/slow_machines.hpp"
#include "node/diagnosis/write_remark.hpp"
#include "node/node_names.hpp"
#include "node/node_step.hpp"

namespace artillery::detail {

namespace {

std::string explain_foreign(const std::set<std::string>& hosts) {
  if (hosts.empty()) return {};
  std::string text = "nodes of another cluster were found at ";
  for (const std::string& each : hosts) text += (each == *hosts.begin() ? "" : ", ") + each;
  return text + ": if they belong here, give all nodes the same cluster name";
}

/// Corrects a status if the replica here does not know the newest view, since the voters do not answer it.
void show_newest_view(const replication::view& newest, node_status& status, bool is_cause_known, time_point now) {
  const replication::replica_status& here = status.replica;
  if (here.view.epoch == 0 || here.view.epoch >= newest.epoch) return;
  status.replica.role = role_in(newest, here.self);
  if (here.confirmed_until() > now) return;  // it may be about to learn of the view
  if (is_cause_known) return;
  status.warnings.push_back(
      "the chain's voters do not answer this node, so its replica is out of date, and other replicas answer its reads: "
      "let firewalls pass UDP and TCP between the nodes of the chain");
}

/// Names the learners that cannot become replicas, since this node does not reach them.
void add_unreachable_learners(node_status& status, const chain_lives& lives) {
  for (const replication::learner_status& each : status.replica.learners) {
    if (each.reachable) continue;
    const auto& all = status.replica.view.learners;
    const auto listed = std::find_if(all.begin(), all.end(), [&](const auto& one) { return one.id == each.id; });
    status.warnings.push_back(lives.name_of(each.id.node) +
                              " cannot become a replica of the chain, since this node "
                              "does not reach it" +
                              (listed == all.end() ? "" : " at TCP " + to_string(listed->at)) +
                              ": let firewalls pass this port, or correct the address that the node advertises");
  }
}

/// Names the agents of the first release, if they keep a chain from storing its data, or cannot join one that does.
/// The latter replaces `stop_remark`, since waiting does not help.
void add_nodes_without_storage(node_status& status, const chain_lives& lives) {
  std::vector<node_id> replicas;
  std::vector<node_id> others;
  const replication::view& chain = status.replica.view;
  for (const replication::replica_id& each : status.replica.without_storage) {
    if (!lives.is_present(each.node)) continue;
    const replication::role role = role_in(chain, each);
    const bool is_replica = role != replication::role::none && role != replication::role::learner;
    (is_replica ? replicas : others).push_back(each.node);
  }
  const bool is_in_memory = chain.storage == replication::storage_mode::memory;
  if (is_in_memory && !replicas.empty())
    status.warnings.push_back(
        "the chain keeps its objects in memory only, since an older release without storage "
        "runs at " +
        lives.names_of(replicas) + ". Upgrade it: then the chain stores them by itself");
  if (is_in_memory || others.empty()) return;
  status.warnings.push_back("an older release without storage runs at " + lives.names_of(others) +
                            ", so it cannot become a replica of this chain, which stores its objects: upgrade it. To "
                            "return to that release afterwards, first restart all nodes, one after the other, with "
                            "`store_objects` false (artillery agent --in-memory)");
  if (!status.stop_remark.empty() && chain.replicas.size() + chain.learners.size() < status.expect)
    status.stop_remark = "a copy of the chain's data is missing: " + status.warnings.back();
}

/// Says when a node that failed repeatedly is admitted again, while the chain lacks a copy.
void add_readmissions(node_status& status, const chain_lives& lives, time_point now) {
  const replication::view& chain = status.replica.view;
  if (chain.replicas.empty() || chain.replicas.size() + chain.learners.size() >= status.expect) return;
  for (const replication::readmission& each : status.replica.readmissions) {
    if (each.at <= now || !lives.is_present(each.node)) continue;
    const auto wait = std::chrono::ceil<std::chrono::seconds>(each.at - now).count();
    status.warnings.push_back("a copy of the chain's data is missing: " + lives.name_of(each.node) +
                              " failed repeatedly, and is admitted again in " + std::to_string(wait) +
                              " s. To admit it now, run `artillery chain repair` at " +
                              lives.name_of(chain.replicas.back().id.node));
  }
}

/// Names the voters that run without their votes.
void add_lost_votes(const replication::view& chain, const chain_lives& lives, node_status& status) {
  if (!has_majority(chain, lives)) return;
  for (const replication::member& each : chain.voters) {
    if (!lives.is_present(each.id.node) || !lives.has_lost_vote(each) || lives.is_of_other_chain(each.id.node))
      continue;
    const std::string id = to_short_string(each.id.node);
    status.warnings.push_back(
        "the voter " + lives.name_of(each.id.node) +
        " has lost its vote with its directory. Once it has a replica, let it vote again: artillery chain replace " +
        id + " " + id);
  }
}

/// Names a voter that is gone, or says that one is missing, and a spare node that could vote in its place.
void add_lost_voters(const replication::view& chain, const chain_lives& lives, node_status& status) {
  const auto spares = lives.possible_voters(chain);
  const auto spare = std::find_if(spares.begin(), spares.end(), [&](const auto& one) {
    return lives.is_alive(one.node) && lives.keeps_vote(one.node) && !lists_node(chain.voters, one.node);
  });
  if (spare == spares.end() || !has_majority(chain, lives)) return;
  for (const replication::member& each : chain.voters) {
    if (lives.is_present(each.id.node) || lives.is_own(each.id.node)) continue;
    // The command finds a member by the start of its id, and other nodes only by their complete one.
    const node_id& voter = each.id.node;
    const std::string gone = lives.is_gone(voter) ? to_short_string(voter) : to_string(voter);
    status.warnings.push_back("the voter " + lives.name_of(voter) + " is gone. If it will not return, let " +
                              lives.name_of(spare->node) + " vote in its place: artillery chain replace " + gone + " " +
                              to_short_string(spare->node));
    return;
  }
  if (chain.voters.empty() || chain.voters.size() >= status.expect) return;
  const std::string by = to_short_string(spare->node);
  status.warnings.push_back("the chain has " + std::to_string(chain.voters.size()) + " of " +
                            std::to_string(status.expect) + " voters. Let " + lives.name_of(spare->node) +
                            " vote, too: artillery chain replace " + by + " " + by);
}

/// Warns before the head refuses writes, since their clients only learn that they timed out.
void warn_of_full_memory(node_status& status, std::size_t most) {
  if (most == 0 || status.replica.memory_bytes < most - most / 10) return;
  status.warnings.push_back("the replica here holds " + std::to_string(status.replica.memory_bytes) +
                            " bytes of keys and values. Writes are refused above " + std::to_string(most) +
                            " bytes: erase objects, or raise `store_bytes_max` (artillery agent --memory-max)");
}

/// Adds a possible reason why the node waits, or else a warning.
void add_hint(node_status& status, std::string text) {
  if (text.empty() || status.chain_remark.find(text) != std::string::npos) return;
  if (status.chain == chain_state::waiting)
    status.chain_remark += "; " + text;
  else
    status.warnings.push_back(std::move(text));
}

/// Several clusters may share a link. So nodes of another cluster that only discovery found are mentioned only while
/// this node waits for others.
void add_other_clusters(node_status& status, const node_facts& facts) {
  std::set<std::string> hosts;
  for (const endpoint& at : facts.foreign_members) hosts.insert(host_of(at));
  if (status.chain == chain_state::waiting) {
    for (const endpoint& at : facts.foreign_on_links) hosts.insert(host_of(at));
  }
  add_hint(status, explain_foreign(hosts));
}

void add_warnings(node_status& status, const node_settings& settings, const node_facts& facts,
                  const replication::view& chain, const chain_lives& lives) {
  const auto warn = [&status](std::string text) {
    if (!text.empty()) status.warnings.push_back(std::move(text));
  };
  warn(facts.key_file_problem);
  const std::string missing_key = explain_missing_key(chain, lives);
  add_hint(status, missing_key.empty() ? explain_refusals(chain, lives) : missing_key);
  warn_of_full_memory(status, settings.store_bytes_max);
  warn(status.replica.disk_remark);
  const std::vector<std::string> slow = explain_slow_machines(status.replicas, status.replica, lives);
  for (const std::string& each : slow) warn(each);
  warn(explain_awaited_learner(status.replica, lives));
  if (facts.votes.voted_genesis != 0 && !facts.votes.votes)
    add_hint(status, "this node cannot vote, since it cannot write to its directory: free space there, or see the log");
  for (const std::string& each : facts.unused_logs) warn(explain_unused_log(each));
  if (facts.had_damaged_log && !status.replica.has_copy) warn(std::string{damaged_log_notice});
  if (facts.lacked_log) warn(std::string{missing_log_notice});
  add_other_clusters(status, facts);
  if (settings.expect == 1) warn(explain_separate_data(lives));
  add_unreachable_learners(status, lives);
  add_readmissions(status, lives, facts.now);
  if (chain.epoch == 0) return;
  if (!status.replica.disk_failed)
    show_newest_view(chain, status, !slow.empty() || !status.replica.disk_remark.empty(), facts.now);
  add_lost_voters(chain, lives, status);
  add_lost_votes(chain, lives, status);
  warn(explain_few_copies(chain, settings, lives));
}

}  // namespace

std::optional<replication::view> served_view(const node_report& report, const node_facts& facts) {
  const replication::view& own = facts.replica.view;
  const replication::view& known = own.epoch > facts.client_view.epoch ? own : facts.client_view;
  return report.is_serving && known.epoch != 0 ? std::optional{known} : std::nullopt;
}

node_status status_of(const node_settings& settings, const node_report& report, const node_facts& facts) {
  node_status status;
  status.id = settings.id;
  status.name = settings.name;
  status.cluster = settings.cluster;
  status.expect = settings.expect;
  status.chain = report.chain;
  status.chain_remark = report.remark;
  status.leave_remark = report.leave_remark;
  status.replica = facts.replica;
  status.replicas = report.replicas;
  const replication::view chain = served_view(report, facts).value_or(replication::view{});
  // Other clusters on the same links matter only if this node misses nodes of its own.
  chain_lives lives{
      facts.members, {settings.id, facts.replica.self.incarnation}, facts.key_mismatches, facts.votes.lost};
  if (status.chain == chain_state::waiting || (chain.epoch != 0 && !has_majority(chain, lives)))
    lives = lives_of(settings, facts);
  add_warnings(status, settings, facts, chain, lives);
  if (chain.epoch == 0 || status.chain != chain_state::formed)
    status.stop_remark = "no chain is in force" + (status.chain_remark.empty() ? "" : ": " + status.chain_remark);
  else
    status.stop_remark = why_not_to_stop(chain, settings.expect, lives);
  if (status.stop_remark.empty() && chain.replicas.size() <= settings.replicas_min)
    status.stop_remark = "writes would stop: `replicas_min` is " + std::to_string(settings.replicas_min) +
                         ", and the chain has " + std::to_string(chain.replicas.size()) + " replicas";
  add_nodes_without_storage(status, lives);
  for (std::string& each : explain_incomplete_machines(status, lives)) {
    if (status.stop_remark.empty()) status.stop_remark = each;
    status.warnings.push_back(std::move(each));
  }
  status.vote_remark = explain_votes_without_directory(chain, lives);
  const auto client = report.is_serving ? std::optional{facts.client} : std::nullopt;
  status.write_remark = why_no_writes({status, chain, client, facts.now}, lives);
  if (status.write_remark.empty() && chain.replicas.size() < settings.replicas_min)
    status.write_remark = explain_few_copies(chain, settings, lives);
  const auto is_present = [](const membership::member& one) {
    return one.state == membership::member_state::alive || one.state == membership::member_state::suspect;
  };
  status.members = static_cast<std::size_t>(std::count_if(facts.members.begin(), facts.members.end(), is_present));
  return status;
}

}  // namespace artillery::detail
