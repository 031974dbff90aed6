#pragma once

#include <CLI/App.hpp>

#include "config/agent_options.hpp"

namespace tool {

/// Adds the agent's options for shards and their placement table.
void add_sharding_options(CLI::App& app, agent_options& options);
/// Adds the agent's options for the storage engine.
void add_engine_options(CLI::App& app, agent_options& options);
/// Throws `CLI::ValidationError` if these options contradict each other, or the agent's other options.
void check_data_options(agent_options& options);

}  // namespace tool
