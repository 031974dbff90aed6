#include "admin/reports/chains_report.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "admin/text/byte_json.hpp"

namespace artillery::admin {

namespace {

using nlohmann::json;

json ids_report(const std::vector<artillery::replication::member>& members) {
  json ids = json::array();
  for (const auto& each : members) ids.push_back(artillery::to_string(each.id.node));
  return ids;
}

json with_usage_report(json row, const artillery::chains::usage& used) {
  row["objects"] = used.objects;
  row["memory_bytes"] = used.memory_bytes;
  row["disk_bytes"] = used.disk_bytes;
  return row;
}

json held_copy_report(const std::optional<artillery::chains::held_copy>& copy) {
  if (!copy) return nullptr;
  return {{"id", artillery::to_string(copy->node)}, {"last", copy->last ? json(*copy->last) : json(nullptr)}};
}

json chain_report(std::size_t index, const artillery::chains::chain_status& chain) {
  json wanted = json::array();
  for (const artillery::node_id& each : chain.wanted) wanted.push_back(artillery::to_string(each));
  return with_usage_report({{"index", index},
                            {"epoch", chain.view.epoch},
                            {"replicas", ids_report(chain.view.replicas)},
                            {"learners", ids_report(chain.view.learners)},
                            {"wanted", std::move(wanted)},
                            {"moving", chain.is_moving},
                            {"copies", chain.copies},
                            {"last_here", chain.last_here},
                            {"fuller_copy", held_copy_report(chain.fuller_copy)},
                            {"durable", chain.view.storage != artillery::replication::storage_mode::memory}},
                           chain.usage);
}

json host_report(const artillery::chains::host_status& host) {
  return with_usage_report({{"id", artillery::to_string(host.id)},
                            {"name", bytes_to_json(host.name)},
                            {"zone", bytes_to_json(host.zone)},
                            {"present", host.is_present},
                            {"draining", host.is_draining},
                            {"runs", host.runs},
                            {"leaving", host.is_leaving},
                            {"replicas", host.replicas},
                            {"heads", host.heads},
                            {"answered", host.has_answered}},
                           host.usage);
}

}  // namespace

bool has_table(const artillery::node& node) {
  return artillery::chains::fewest_copies(node).has_value();
}

json chains_report(const artillery::chains::status& known) {
  json chains = json::array();
  for (std::size_t i = 0; i < known.chains.size(); ++i) chains.push_back(chain_report(i, known.chains[i]));
  json nodes = json::array();
  for (const auto& each : known.hosts) nodes.push_back(host_report(each));
  return {{"count", known.chains.size()}, {"copies", known.copies},      {"remark", known.remark},
          {"warnings", known.warnings},   {"chains", std::move(chains)}, {"nodes", std::move(nodes)}};
}

}  // namespace artillery::admin
