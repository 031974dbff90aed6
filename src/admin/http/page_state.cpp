#include "admin/http/page_state.hpp"

#include <algorithm>
#include <chrono>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "admin/http/latency.hpp"
#include "admin/http/server.hpp"
#include "admin/reports/chains_report.hpp"
#include "admin/text/byte_json.hpp"
#include "admin/text/printable.hpp"
#include "artillery/membership/shared_state.hpp"
#include "artillery/version.hpp"

namespace artillery::admin::http {

namespace {

using nlohmann::json;

constexpr std::size_t shown_members_max = 200;
constexpr std::size_t shown_keys_max = 400;
constexpr std::size_t shown_keys_per_map_max = 20;
/// Listing a map copies all its keys, so the page shows only the size of a larger one.
constexpr std::size_t listed_map_keys_max = 1000;

std::string start_of_text(std::string_view text) {
  constexpr std::size_t most = recent_events::payload_size_max;
  return printable(text.substr(0, 4 * most + 4), most);
}

/// Returns the start of a value of `bytes_to_json`, without copying all of it.
std::string start_of(const json& value) {
  constexpr std::size_t most = recent_events::payload_size_max;
  if (value.is_string()) return start_of_text(value.get_ref<const std::string&>());
  const std::string_view encoded = value.at("base64").get_ref<const std::string&>();
  return printable(from_base64(encoded.substr(0, 4 * most)).value_or(""), most);
}

/// Of many members, the page shows this node and those of the chain first, then those that are not alive.
json members_shown(const node_facts& facts, bool shows_contents) {
  using artillery::membership::member;
  const auto rank = [&facts](const member* one) {
    const auto is_in = [one](const auto& nodes) {
      return std::ranges::any_of(nodes, [one](const auto& each) { return each.id.node == one->id; });
    };
    const auto& chain = facts.chain;
    if (one->id == facts.status.id || is_in(chain.replicas) || is_in(chain.learners) || is_in(chain.voters)) return 0;
    return one->state == artillery::membership::member_state::alive ? 2 : 1;
  };
  std::vector<const member*> chosen;
  for (const member& one : facts.members) chosen.push_back(&one);
  if (chosen.size() > shown_members_max) {
    std::ranges::sort(chosen, {}, [&rank](const member* one) { return std::pair{rank(one), one->id}; });
    chosen.resize(shown_members_max);
  }
  json members = json::array();
  for (const member* one : chosen) {
    json row = member_report(*one, facts.status.id);
    for (const std::string_view reserved : artillery::node_config::reserved_tags(true))
      row["tags"].erase(std::string{reserved});
    if (!facts.table.chains.empty()) {
      for (const char* of_agent : {"chains", "root", "root-list", page_tag}) row["tags"].erase(of_agent);
    }
    if (!shows_contents) row["tags"].clear();
    members.push_back(std::move(row));
  }
  return members;
}

json entries_shown(const artillery::membership::member_map& map, std::size_t count_max) {
  json entries = json::array();
  if (count_max == 0 || map.keys() > listed_map_keys_max) return entries;
  for (const auto& [key, value] : map.entries()) {
    entries.push_back({{"key", start_of_text(key)}, {"value", start_of_text(value.text())}});
    if (entries.size() == count_max) break;
  }
  return entries;
}

/// Lists the maps by name, those of present members first.
json maps_shown(const served_node& node, bool shows_contents) {
  using artillery::membership::member_map;
  using artillery::membership::member_state;
  std::vector<member_map> maps = node.shared_state().maps();
  std::ranges::sort(maps, {}, [](const member_map& map) {
    const bool is_gone = map.state == member_state::failed || map.state == member_state::left;
    return std::tuple{is_gone, std::string_view{map.name}, map.owner};
  });
  json rows = json::array();
  std::size_t keys_left = shows_contents ? shown_keys_max : 0;
  for (const member_map& map : maps) {
    if (rows.size() == shown_members_max) break;
    json entries = entries_shown(map, std::min(keys_left, shown_keys_per_map_max));
    keys_left -= entries.size();
    rows.push_back({{"id", artillery::to_string(map.owner)},
                    {"name", bytes_to_json(map.name)},
                    {"state", to_string(map.state)},
                    {"status", to_string(map.status)},
                    {"keys", map.keys()},
                    {"size", map.size_bytes()},
                    {"entries", std::move(entries)}});
  }
  return {{"known", maps.size()}, {"has_contents", shows_contents}, {"maps", std::move(rows)}};
}

/// A node with a replica counts what the replica does, since clients also use it directly.
json operations_so_far(const served_node& node, const node_facts& facts) {
  const bool has_replica = facts.status.replica.role != artillery::replication::role::none;
  std::uint64_t reads = 0;
  std::uint64_t writes = facts.status.replica.commit;
  node.visit_metrics([&](const artillery::metric& one) {
    if (has_replica) {
      if (one.name == "replication.local_reads" || one.name == "replication.dirty_reads" ||
          one.name == "replication.stale_reads" || one.name == "replication.queries")
        reads += one.value;
    } else if (one.name == "replication.client.reads") {
      reads = one.value;
    } else if (one.name == "replication.client.writes") {
      writes = one.value;
    }
  });
  return {{"counted_at", has_replica ? "replica" : "client"}, {"reads", reads}, {"writes", writes}};
}

/// With many chains: what this node's replicas do. Each write counts at its head.
json operations_of_replicas(const served_node& node) {
  std::uint64_t reads = 0;
  std::uint64_t writes = 0;
  node.visit_metrics([&](const artillery::metric& one) {
    if (one.name == "chains.replica.local_reads" || one.name == "chains.replica.dirty_reads" ||
        one.name == "chains.replica.stale_reads" || one.name == "chains.replica.queries")
      reads += one.value;
    if (one.name == "chains.replica.writes") writes += one.value;
  });
  return {{"counted_at", "replicas"}, {"reads", reads}, {"writes", writes}};
}

/// Returns the URL of a member's page, or null. Only a numeric address of its tag becomes part of it.
json page_url_of(const artillery::membership::member& who) {
  const auto tag = who.tags.find(page_tag);
  auto at = tag == who.tags.end() ? std::nullopt : artillery::parse_endpoint(tag->second);
  if (!at || at->port() == 0) return nullptr;
  if (at->is_any()) at = who.at.with_port(at->port());
  if (at->is_loopback() && !who.at.is_loopback()) return nullptr;  // it may be on another machine
  return "http://" + artillery::to_string(*at) + '/';
}

json chains_shown(const node_facts& facts, const artillery::chains::status& surveyed) {
  artillery::chains::status known = facts.table;
  for (std::size_t i = 0; i < surveyed.chains.size(); ++i) known.chains.at(i).usage = surveyed.chains[i].usage;
  for (artillery::chains::host_status& host : known.hosts) {
    const auto found = std::ranges::lower_bound(surveyed.hosts, host.id, {}, &artillery::chains::host_status::id);
    if (found == surveyed.hosts.end() || found->id != host.id) continue;
    host.usage = found->usage;
    host.has_answered = found->has_answered;
  }
  json shown = chains_report(known);
  for (std::size_t i = 0; i < known.hosts.size(); ++i) {
    const artillery::chains::host_status& host = known.hosts[i];
    const auto found = std::ranges::lower_bound(facts.members, host.id, {}, &artillery::membership::member::id);
    if (host.is_present && found != facts.members.end() && found->id == host.id)
      shown["nodes"][i]["page"] = page_url_of(*found);
  }
  return shown;
}

}  // namespace

void recent_events::add(const report& happened) {
  const auto& name = happened.event.at("event").get_ref<const std::string&>();
  // These come with each change of the chain, and say no more than its own event.
  const bool is_routine = name == "updated" || name == "replica_listening" || name == "replica_serving";
  if (is_routine || happened.kind == "discovery") return;
  json kept = json::object();
  for (const auto& item : happened.event.items()) {
    if (item.key() != "payload" && item.key() != "topic") {
      kept[item.key()] = item.value();
    } else if (shows_contents_) {
      kept[item.key()] = start_of(item.value());
    }
  }
  for (const char* member : {"member", "with"}) {
    if (kept.contains(member)) kept[member] = {{"name", kept[member]["name"]}, {"id", kept[member]["id"]}};
  }
  const bool is_of_user = happened.kind == "user";
  const std::lock_guard lock{mutex_};
  std::deque<json>& events = is_of_user ? of_users_ : of_cluster_;
  kept["serial"] = ++serial_;
  events.push_back(std::move(kept));
  if (events.size() > (is_of_user ? of_users_max : of_cluster_max)) events.pop_front();
}

json recent_events::all() const {
  const std::lock_guard lock{mutex_};
  json events = of_cluster_;
  for (const json& one : of_users_) events.push_back(one);
  return events;
}

json page_state(const served_node& node, const node_facts& facts, const artillery::chains::status& surveyed,
                bool shows_contents) {
  using std::chrono::milliseconds;
  json state = status_report(node, node.status());
  state["version"] = artillery::version_text;
  state["not_ready"] = facts.why_not_ready();
  state["clock_ms"] = std::chrono::duration_cast<milliseconds>(artillery::clock::now().time_since_epoch()).count();
  state["members_known"] = facts.members.size();
  state["member_list"] = members_shown(facts, shows_contents);
  state["shared_state"] = maps_shown(node, shows_contents);
  state["operations"] = facts.table.chains.empty() ? operations_so_far(node, facts) : operations_of_replicas(node);
  if (!facts.table.chains.empty()) state["chains"] = chains_shown(facts, surveyed);
  state["latency"] = {{"bounds_us", latency_histogram::bounds_us},
                      {"read", node.latencies().of(operation_kind::read).read().up_to},
                      {"write", node.latencies().of(operation_kind::write).read().up_to}};
  return state;
}

}  // namespace artillery::admin::http
