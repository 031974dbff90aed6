#pragma once

#include <nlohmann/json.hpp>

#include "artillery/discovery/types.hpp"

/// Services and events of discovery as JSON. docs/reference/control-protocol.md lists the members.
namespace artillery::admin {

/// `node` is the node that announced the service; not set if it is unknown.
[[nodiscard]] nlohmann::json service_json(const artillery::discovery::service& what, const artillery::node_id& node);

/// An event with the member `event`, without the time.
[[nodiscard]] nlohmann::json discovery_json(const artillery::discovery::event& happened);

}  // namespace artillery::admin
