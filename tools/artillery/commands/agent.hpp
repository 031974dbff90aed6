#pragma once

#include <CLI/App.hpp>
#include <optional>

#include "command_line/command.hpp"

namespace tool {

/// With --config, the options are checked against each other only if `has_read_file`: the file may have the others.
void define_agent(CLI::App& app, std::optional<command>& chosen, bool has_read_file);

}  // namespace tool
