#include "output/chains_text.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <tuple>
#include <utility>
#include <vector>

#include "notation.hpp"
#include "output/event_text.hpp"
#include "output/format.hpp"  // before `using nlohmann::json`, or g++ 12 warns of its enumerator in a unity build
#include "output/table.hpp"

namespace tool {

namespace {

using nlohmann::json;
using output::field_text;
using host_names = std::map<std::string, std::string>;

constexpr std::size_t short_table_rows_max = 16;

std::uint64_t figure_of(const json& row, const char* name) {
  return row.value(name, std::uint64_t{0});
}

bool was_surveyed(const json& chains) {
  return std::ranges::any_of(chains.at("nodes"), [](const json& node) { return node.value("answered", false); });
}

bool lacks_copies(const json& chain, const json& chains) {
  return figure_of(chain, "copies") < figure_of(chains, "copies");
}

host_names names_of_hosts(const json& chains) {
  host_names names;
  for (const json& node : chains.at("nodes")) {
    const std::string name = field_text(node, "name");
    names[field_text(node, "id")] = name.empty() ? field_text(node, "id").substr(0, 8) : name;
  }
  return names;
}

std::string host_list_text(const json& ids, const host_names& names, const char* between) {
  std::string text;
  for (const json& each : ids) {
    const auto id = each.get<std::string>();
    const auto found = names.find(id);
    text += (text.empty() ? "" : between) + (found == names.end() ? id.substr(0, 8) : found->second);
  }
  return text;
}

void add_usage_cells(std::vector<std::string>& cells, const json& row, bool is_known) {
  cells.push_back(is_known ? field_text(row, "objects") : "-");
  for (const char* name : {"memory_bytes", "disk_bytes"})
    cells.push_back(is_known ? to_size_text(figure_of(row, name)) : "-");
}

/// Returns the ids of `all` that are not in `others`.
json ids_beyond(const json& all, const json& others) {
  json rest = json::array();
  for (const json& each : all) {
    if (std::find(others.begin(), others.end(), each) == others.end()) rest.push_back(each);
  }
  return rest;
}

/// A shard that lacks a replica moves only while a node receives its copy. Otherwise it waits.
bool is_moving(const json& chain) {
  return chain.value("moving", false) &&
         (!chain.at("learners").empty() || ids_beyond(chain.at("wanted"), chain.at("replicas")).empty());
}

std::string chain_state_text(const json& chain, const json& chains, const host_names& names) {
  if (figure_of(chain, "epoch") == 0) return "no view known";
  std::string text = figure_of(chain, "copies") == 0 ? "does not serve"
                     : lacks_copies(chain, chains)   ? "lacks copies"
                                                     : "ok";
  const json from = ids_beyond(chain.at("replicas"), chain.at("wanted"));
  const json to = ids_beyond(chain.at("wanted"), chain.at("replicas"));
  if (!from.empty())
    text += (is_moving(chain) ? ", moves from " : ", waits to move from ") + host_list_text(from, names, " and ");
  if (!to.empty()) text += (from.empty() ? ", waits for " : " to ") + host_list_text(to, names, " and ");
  if (!chain.at("learners").empty()) text += " (copying)";
  return text;
}

std::string table_of_chains(const std::vector<const json*>& rows, const json& chains) {
  const host_names names = names_of_hosts(chains);
  const bool has_figures = was_surveyed(chains);
  output::table table{{"SHARD", "REPLICAS", "COPIES", "KEYS", "MEMORY", "DISK", "STATE"}};
  for (const json* chain : rows) {
    std::vector<std::string> cells{field_text(*chain, "index"), host_list_text(chain->at("replicas"), names, " → "),
                                   field_text(*chain, "copies") + '/' + field_text(chains, "copies")};
    add_usage_cells(cells, *chain, has_figures && figure_of(*chain, "copies") != 0);
    cells.push_back(chain_state_text(*chain, chains, names));
    table.add(std::move(cells));
  }
  return table.text();
}

/// Membership needs some seconds to declare a node failed. A survey shows it at once.
std::string presence_text(const json& node, const json& chains) {
  if (node.value("present", false))
    return node.value("answered", false) || !was_surveyed(chains) ? "present" : "no answer";
  if (node.value("leaving", false)) return "leaving";
  return node.value("runs", false) ? "cannot hold replicas" : "absent";
}

std::string host_state_text(const json& node, const json& chains) {
  const std::string presence = presence_text(node, chains);
  if (!node.value("draining", false)) return presence;
  return presence + (figure_of(node, "replicas") == 0 ? ", drained" : ", draining");
}

}  // namespace

bool knows_any_view(const json& chains) {
  return std::ranges::any_of(chains.at("chains"), [](const json& chain) { return figure_of(chain, "epoch") != 0; });
}

std::vector<json> silent_hosts(const json& chains) {
  std::vector<json> silent;
  if (!was_surveyed(chains)) return silent;
  for (const json& each : chains.at("nodes")) {
    if (each.value("present", false) && !each.value("answered", false) && figure_of(each, "replicas") != 0)
      silent.push_back(each);
  }
  return silent;
}

std::string chains_summary(const json& chains) {
  if (!knows_any_view(chains)) return field_text(chains, "count") + "; this agent knows none of their views yet";
  std::uint64_t objects = 0;
  std::size_t moving = 0;
  std::size_t lacking = 0;
  for (const json& chain : chains.at("chains")) {
    objects += figure_of(chain, "objects");
    if (is_moving(chain)) ++moving;
    if (lacks_copies(chain, chains)) ++lacking;
  }
  return field_text(chains, "count") + " with " + field_text(chains, "copies") +
         (figure_of(chains, "copies") == 1 ? " copy; " : " copies; ") + std::to_string(moving) + " moving, " +
         std::to_string(lacking) + " short of copies" +
         (was_surveyed(chains) ? "; " + std::to_string(objects) + " keys" : "");
}

std::string hosts_table(const json& chains) {
  std::vector<json> nodes{chains.at("nodes").begin(), chains.at("nodes").end()};
  // The length comes first, so that db-10 follows db-9.
  std::ranges::sort(nodes, {}, [](const json& node) {
    return std::tuple{field_text(node, "name").size(), field_text(node, "name"), field_text(node, "id")};
  });
  output::table table{{"NODE", "ID", "ZONE", "REPLICAS", "HEADS", "KEYS", "MEMORY", "DISK", "STATE"}};
  for (const json& node : nodes) {
    const std::string name = field_text(node, "name");
    std::vector<std::string> cells{name.empty() ? "(unknown)" : name, field_text(node, "id").substr(0, 8),
                                   field_text(node, "zone"), field_text(node, "replicas"), field_text(node, "heads")};
    add_usage_cells(cells, node, node.value("answered", false));
    cells.push_back(host_state_text(node, chains));
    table.add(std::move(cells));
  }
  return table.text();
}

std::string chains_table(const json& chains) {
  std::vector<const json*> rows;
  for (const json& chain : chains.at("chains")) rows.push_back(&chain);
  return table_of_chains(rows, chains);
}

std::string short_chains_table(const json& chains) {
  const json& all = chains.at("chains");
  if (all.size() <= short_table_rows_max) return chains_table(chains);
  std::vector<const json*> rows;
  for (const json& chain : all) {
    if (chain.value("moving", false) || lacks_copies(chain, chains)) rows.push_back(&chain);
  }
  std::ranges::sort(
      rows, {}, [](const json* chain) { return std::pair{figure_of(*chain, "copies"), figure_of(*chain, "index")}; });
  rows.resize(std::min(rows.size(), short_table_rows_max));
  return (rows.empty() ? "" : table_of_chains(rows, chains)) + "`artillery chain status` lists all " +
         std::to_string(all.size()) + " shards.\n";
}

}  // namespace tool
