#pragma once

#include <optional>

#include "command_line/program.hpp"

namespace tool {

/// Adds `rebuild` to the command `chain`.
void add_chain_rebuild_command(CLI::App& chain, std::optional<command>& chosen);

}  // namespace tool
