#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

namespace tool {

/// Whether writes at this agent are answered, or why not and what to do, from the agent's status.
[[nodiscard]] std::string writes_text(const nlohmann::json& status);

/// One element of `figures` in the agent's status, as a line.
[[nodiscard]] std::string figures_text(const nlohmann::json& figures);

/// What follows the role of a replica that receives or sends a copy of the chain's objects; else empty.
[[nodiscard]] std::string copy_progress(const nlohmann::json& replica);

}  // namespace tool
