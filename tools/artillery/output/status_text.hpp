#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

namespace tool {

/// Returns what `artillery status` prints for an agent's reply: what works, then the problems, then the details.
[[nodiscard]] std::string status_text(const nlohmann::json& status);

}  // namespace tool
