#pragma once

#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "admin/served_node.hpp"

/// The state and events of the node, as JSON. docs/reference/control-protocol.md lists the members.
namespace artillery::admin {

/// An event and its kind, which a `watch` request can select: "member", "user", "discovery", "chain" or "agent".
struct report {
  std::string_view kind;
  nlohmann::json event;
};

/// `host:port`, or null for none.
[[nodiscard]] nlohmann::json address_report(const artillery::endpoint& at);
[[nodiscard]] std::string_view role_report(artillery::replication::role here);
[[nodiscard]] nlohmann::json replicas_report(const std::vector<artillery::replication::member>& all);
/// The ids of the member's keys, first the one in use; null if it publishes none.
[[nodiscard]] nlohmann::json keys_report(const artillery::membership::member& member);
[[nodiscard]] nlohmann::json member_report(const artillery::membership::member& member, const artillery::node_id& self);
/// Returns the members `healthy`, `ready` and `findings` of a status.
[[nodiscard]] nlohmann::json findings_report(const health_report& health);
[[nodiscard]] nlohmann::json status_report(const served_node& node, const node_status& status);
/// All metrics, each with its kind and meaning.
[[nodiscard]] nlohmann::json metrics_report(const served_node& node);
/// The values of all metrics by name.
[[nodiscard]] nlohmann::json counters_report(const served_node& node);

[[nodiscard]] report event_report(const artillery::node_event& event, const artillery::node_id& self);

}  // namespace artillery::admin
