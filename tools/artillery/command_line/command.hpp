#pragma once

#include <any>
#include <string>
#include <vector>

#include "exit_code.hpp"

namespace tool {

/// A parsed command.
struct command {
  std::any options;
  /// Runs the command with `options`. Null if it needs the agent's code, which only the program links: see `main`.
  exit_code (*run)(const std::any&) = nullptr;
};

/// Returns the command that calls `Run(options)`.
template <auto Run, class Options>
[[nodiscard]] command make_command(const Options& options) {
  return {options, [](const std::any& stored) { return Run(std::any_cast<const Options&>(stored)); }};
}

/// Parses the words after the program's name, and the agent's configuration file. Throws `help_requested`, or `failure`
/// with exit_code::wrong_use, whose text names the option, the wrong value and what is expected.
[[nodiscard]] command parse_command_line(std::vector<std::string> words);

}  // namespace tool
