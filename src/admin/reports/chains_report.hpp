#pragma once

#include <nlohmann/json.hpp>

#include "artillery/chains.hpp"

namespace artillery::admin {

/// Whether the views of the node's chains are in a table: in a root chain, or in etcd.
[[nodiscard]] bool has_table(const artillery::node& node);

/// The member `chains` of a status. docs/reference/control-protocol.md describes it.
[[nodiscard]] nlohmann::json chains_report(const artillery::chains::status& known);

}  // namespace artillery::admin
