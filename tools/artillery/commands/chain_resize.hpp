#pragma once

#include <optional>

#include "command_line/program.hpp"

namespace tool {

/// Adds `resize` and `wait` to the command `chain`.
void add_chain_resize_commands(CLI::App& chain, std::optional<command>& chosen);

}  // namespace tool
