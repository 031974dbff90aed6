#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

// Selects what `artillery status` says about the problems in an agent's reply.

namespace tool {

/// One cause, with what to do about it.
struct problem {
  std::string label;                   ///< its severity, or "alarm"
  std::vector<std::string> sentences;  ///< the first one names the cause
};

/// Returns the findings of the agent, and those that only its survey of the shards has.
/// For an agent up to 0.3, it derives them from the remarks. They have no code then.
[[nodiscard]] std::vector<nlohmann::json> findings_of(const nlohmann::json& status);

/// Returns each cause once, the most urgent first. It leaves out routine notices, and symptoms of a listed cause.
[[nodiscard]] std::vector<problem> problems_of(std::vector<nlohmann::json> findings);

/// Returns "shard 3", or "shards 0, 1, 2". Above eight, it counts the rest.
[[nodiscard]] std::string shards_text(const std::vector<std::size_t>& indexes);

}  // namespace tool
