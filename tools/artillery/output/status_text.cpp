#include "output/status_text.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <vector>

#include "byte_json.hpp"
#include "output/chains_text.hpp"
#include "output/event_text.hpp"
#include "output/problem_list.hpp"
#include "output/replica_text.hpp"
#include "output/table.hpp"

namespace tool {

namespace {

using nlohmann::json;
using output::field_text;

/// The names of the nodes in a reply.
class node_names {
public:
  explicit node_names(const json& status) : peers_(status.value("peers", json::object())) {
    for (const auto& [id, each] : peers_.items()) add(id, field_text(each, "name"));
    // Agents up to 0.5 send no `peers`.
    for (const json& each : status.value("figures", json::array()))
      add(field_text(each, "id"), field_text(each, "name"));
    for (const json& each : status.value("chains", json::object()).value("nodes", json::array()))
      add(field_text(each, "id"), field_text(each, "name"));
    add(field_text(status, "id"), field_text(status, "name"));
  }

  /// Returns "b (0123abcd)", "b (0123abcd, failed)", or only the start of the id.
  [[nodiscard]] std::string name_of(const std::string& id) const {
    const auto found = names_.find(id);
    const std::string trouble = trouble_of(id);
    if (found == names_.end()) return id.substr(0, 8) + (trouble.empty() ? "" : " (" + trouble + ")");
    return found->second + " (" + id.substr(0, 8) + (trouble.empty() ? "" : ", " + trouble) + ")";
  }
  /// Returns the node's state in membership. Empty if it is alive, or if the agent does not say.
  [[nodiscard]] std::string trouble_of(const std::string& id) const {
    const std::string state = peers_.contains(id) ? field_text(peers_.at(id), "state") : peers_.empty() ? "" : "absent";
    return state == "alive" ? "" : state;
  }
  [[nodiscard]] std::string list(const json& nodes, const char* between) const {
    std::string text;
    for (const json& each : nodes) text += (text.empty() ? "" : between) + name_of(field_text(each, "id"));
    return text;
  }

private:
  void add(const std::string& id, const std::string& name) {
    if (!name.empty()) names_.emplace(id, name);
  }

  json peers_;
  std::map<std::string, std::string> names_;
};

bool has_chain_in_force(const json& status) {
  return field_text(status.value("chain", json::object()), "state") == "formed";
}

bool needs_no_chain(const json& status) {
  return !has_chain_in_force(status) && status.value("ready", false);
}

bool reports(const std::vector<json>& findings, const char* code) {
  return std::ranges::any_of(findings, [code](const json& each) { return field_text(each, "code") == code; });
}

/// `flag` marks the findings that stop these calls. Returns an empty text if there is none.
std::string outage_text(const json& status, const std::vector<json>& findings, const char* flag) {
  if (!has_chain_in_force(status)) return "not served";
  std::set<std::size_t> shards;
  for (const json& each : findings) {
    if (!each.value(flag, false)) continue;
    if (!each.value("chain", json{}).is_number()) return "not served";
    shards.insert(each.at("chain").get<std::size_t>());
  }
  return shards.empty() ? "" : "not served in " + shards_text({shards.begin(), shards.end()});
}

/// A full disk limits the writes only while its replica is in the chain.
bool is_limited_by_disk(const json& status, const std::vector<json>& findings) {
  const auto blocks_shard = [&status](const json& each) {
    if (field_text(each, "code") != "disk_blocked" || !each.at("chain").is_number()) return false;
    const json& shards = status.at("chains").at("chains");
    const auto index = each.at("chain").get<std::size_t>();
    return index < shards.size() && std::ranges::count(shards.at(index).at("replicas"), each.at("node")) != 0;
  };
  const auto blocks_chain = [](const json& row) {
    return row.value("disk_blocked", false) && field_text(row, "role") != "none" &&
           field_text(row, "role") != "learner";
  };
  return status.contains("chains") ? std::ranges::any_of(findings, blocks_shard)
                                   : std::ranges::any_of(status.value("figures", json::array()), blocks_chain);
}

/// Names the replicas that have not answered the survey. Their failure may be too recent for any finding.
std::string silent_replicas(const json& status) {
  std::string names;
  const auto add = [&names](const json& node) { names += (names.empty() ? "" : ", ") + field_text(node, "name"); };
  if (status.contains("chains")) {
    for (const json& each : silent_hosts(status.at("chains"))) add(each);
  } else {
    for (const json& each : status.value("figures", json::array())) {
      if (!each.contains("lag") && field_text(each, "role") != "none" && field_text(each, "role") != "learner")
        add(each);
    }
  }
  return names;
}

std::string served_unless_silent(const json& status) {
  const std::string silent = silent_replicas(status);
  return silent.empty() ? "served" : "unconfirmed: no answer from " + silent;
}

/// While a chain has stopped, a read waits if its key has an uncommitted write, or if it needs a lease.
std::string read_service(const json& status, const std::vector<json>& findings) {
  if (std::string outage = outage_text(status, findings, "stops_reads"); !outage.empty()) return outage;
  const bool is_stopped = std::ranges::any_of(findings, [](const json& each) {
    const std::string code = field_text(each, "code");
    return code == "chain_stopped" || code == "write_unanswered" ||
           (code == "head_unreachable" && !each.value("remote", false));
  });
  return is_stopped ? "may time out" : served_unless_silent(status);
}

std::string write_service(const json& status, const std::vector<json>& findings) {
  if (std::string outage = outage_text(status, findings, "stops_writes"); !outage.empty()) return outage;
  if (is_limited_by_disk(status, findings)) return "limited: a disk is full or hangs, so no data can be added";
  if (reports(findings, "write_unanswered")) return "delayed";
  return reports(findings, "memory_full") ? "limited: a replica accepts no more data when its memory is full"
                                          : served_unless_silent(status);
}

/// Returns the highest severity, with the codes for the troubleshooting page.
std::string health_line(const json& status, const std::vector<json>& findings) {
  std::set<std::string> seen;
  std::string codes;
  bool is_critical = false;
  for (const json& each : findings) {
    const std::string severity = field_text(each, "severity");
    const std::string code = field_text(each, "code");
    is_critical = is_critical || severity == "critical";
    if (severity != "notice" && seen.insert(code).second) codes += (codes.empty() ? "" : ", ") + code;
  }
  if (!codes.empty()) return (is_critical ? "critical: " : "degraded: ") + codes;
  if (!silent_replicas(status).empty()) return "unconfirmed";
  return field_text(status, "pending_changes").empty() ? "ok" : "changing";
}

void list_service(output::listing& listing, const json& status, const std::vector<json>& findings) {
  if (!needs_no_chain(status)) {
    listing.add("writes", write_service(status, findings));
    listing.add("strong reads", read_service(status, findings));
  }
  if (!needs_no_chain(status) && status.contains("failures_tolerated")) {
    const auto count = status.at("failures_tolerated").get<std::size_t>();
    listing.add("tolerates", count == 0   ? "no failure"
                             : count == 1 ? "the failure of 1 node"
                                          : "the failure of " + std::to_string(count) + " nodes");
  }
  if (status.contains("findings")) listing.add("health", health_line(status, findings));
}

/// Leaves out the pending changes that a problem has named. During an outage, all of them wait for its end.
void list_problems(output::listing& listing, const json& status, const std::vector<json>& findings) {
  for (const problem& each : problems_of(findings)) {
    for (const std::string& sentence : each.sentences)
      listing.add(&sentence == &each.sentences.front() ? each.label : "", sentence);
  }
  if (!has_chain_in_force(status) || !status.value("ready", true)) return;
  const bool lacks_copies = reports(findings, "copies_missing") || reports(findings, "single_copy");
  const bool lacks_voter = reports(findings, "voter_missing") || reports(findings, "vote_lost");
  const std::string pending = field_text(status, "pending_changes");
  std::string shown;
  for (std::size_t start = 0, end = 0; start < pending.size(); start = end + 2) {
    end = std::min(pending.find("; ", start), pending.size());
    const std::string part = pending.substr(start, end - start);
    if (lacks_copies && (part.ends_with(" replicas") || part.starts_with("waiting for "))) continue;
    if (lacks_voter && (part.ends_with(" voters") || part.starts_with("the voter "))) continue;
    shown += (shown.empty() ? "" : "; ") + part;
  }
  if (!shown.empty()) listing.add("pending", shown);
}

void list_node(output::listing& listing, const json& status) {
  listing.add("node", field_text(status, "name") + " (" + field_text(status, "id") + ")");
  listing.add("cluster", field_text(status, "cluster"));
  listing.add("version", field_text(status, "version") + ", pid " + field_text(status, "pid"));
  listing.add("membership", field_text(status, "membership"));
  const std::string advertised = field_text(status, "advertised");
  if (!advertised.empty() && advertised != field_text(status, "membership")) listing.add("advertised", advertised);
  if (const std::string port = field_text(status, "replication"); !port.empty()) listing.add("replication", port);
}

/// Returns the size of the only chain, or of the root. Agents up to 0.3 report only `expect`.
std::size_t own_chain_size(const json& status) {
  return status.value(status.contains("chains") ? "root_size" : "size", status.value("expect", std::size_t{0}));
}

void list_view(output::listing& listing, const json& status, const node_names& names, const char* label) {
  const json replicas = status.at("chain").value("replicas", json::array());
  const std::size_t size = own_chain_size(status);
  std::string text = names.list(replicas, " → ");
  if (replicas.size() < size)
    text += " (" + std::to_string(size - replicas.size()) + " of " + std::to_string(size) + " copies missing)";
  listing.add(label, text);
  const std::string voters = names.list(status.at("chain").value("voters", json::array()), ", ");
  listing.add("voters", voters.empty() ? "none" : voters);
}

std::string chain_state_line(const json& status) {
  return needs_no_chain(status) ? "none, and none is needed"
                                : field_text(status.value("chain", json::object()), "state");
}

void list_log(output::listing& listing, const json& log, const node_names& names) {
  // A node that has not reached its chain does not know where the log ends.
  const bool knows_end = log.value("committed", std::uint64_t{0}) >= log.value("applied", std::uint64_t{0});
  listing.add("log", field_text(log, "state") + ", " + field_text(log, "applied") +
                         (knows_end ? " of " + field_text(log, "committed") : "") + " entries applied" +
                         (log.value("follower", false) ? ", as a follower" : ""));
  if (log.value("term", std::uint64_t{0}) == 0) return;
  const bool has_leader = log.value("leader", json{}).is_string();
  listing.add("leader", (has_leader ? names.name_of(field_text(log, "leader")) + " in term " : "none since term ") +
                            field_text(log, "term"));
}

void list_only_chain(output::listing& listing, const json& status, const node_names& names) {
  const json chain = status.value("chain", json::object());
  const json replica = status.value("replica", json::object());
  listing.add("members", field_text(status, "members") + " present, " + std::to_string(own_chain_size(status)) +
                             " expected in the chain");
  listing.add("chain", chain_state_line(status));
  if (has_chain_in_force(status)) {
    list_view(listing, status, names, "replicas");
    listing.add("role", field_text(chain, "role") + copy_progress(replica));
    listing.add("epoch", field_text(chain, "epoch"));
  }
  if (replica.value("epoch", std::uint64_t{0}) > 0) {
    listing.add("last", field_text(replica, "last"));
    listing.add("commit", field_text(replica, "commit"));
    listing.add("dirty", field_text(replica, "dirty_objects") + " keys");
  }
  if (const json log = status.value("log", json{}); log.is_object()) list_log(listing, log, names);
  for (const json& one : status.value("figures", json::array())) {
    if (one.contains("lag") || names.trouble_of(field_text(one, "id")).empty())
      listing.add("replica", figures_text(one));
  }
}

void list_many_chains(output::listing& listing, const json& status, const node_names& names) {
  listing.add("members", field_text(status, "members") + " present");
  listing.add("state", chain_state_line(status));
  listing.add("shards", chains_summary(status.at("chains")));
  if (status.at("chain").contains("epoch")) list_view(listing, status, names, "root");
}

}  // namespace

std::string status_text(const json& status) {
  const std::vector<json> findings = findings_of(status);
  const node_names names{status};
  output::listing listing;
  list_service(listing, status, findings);
  list_problems(listing, status, findings);
  listing.add("", "");
  list_node(listing, status);
  status.contains("chains") ? list_many_chains(listing, status, names) : list_only_chain(listing, status, names);
  const json counters = status.value("counters", json::object());  // a name: items() refers to it
  for (const auto& [name, value] : counters.items()) listing.add(name, to_line(value));
  if (!status.contains("chains") || !knows_any_view(status.at("chains"))) return listing.text();
  return listing.text() + '\n' + hosts_table(status.at("chains")) + '\n' + short_chains_table(status.at("chains"));
}

}  // namespace tool
