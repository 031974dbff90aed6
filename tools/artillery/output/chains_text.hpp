#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

// Text for the member `chains` of a status.
namespace tool {

/// False until the chains are founded, and until the agent has read its table.
[[nodiscard]] bool knows_any_view(const nlohmann::json& chains);
/// One line: the numbers of chains, copies, moves and objects.
[[nodiscard]] std::string chains_summary(const nlohmann::json& chains);
/// A row for each node.
[[nodiscard]] std::string hosts_table(const nlohmann::json& chains);
/// A row for each chain.
[[nodiscard]] std::string chains_table(const nlohmann::json& chains);
/// Likewise, but of many chains only the first that move or lack copies.
[[nodiscard]] std::string short_chains_table(const nlohmann::json& chains);

/// Returns the present nodes with replicas that have not answered the survey.
[[nodiscard]] std::vector<nlohmann::json> silent_hosts(const nlohmann::json& chains);

}  // namespace tool
