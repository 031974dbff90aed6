#pragma once

#include <CLI/App.hpp>
#include <string>

namespace tool {

/// Returns the text of an error of CLI11, with the remedy that CLI11 leaves out.
[[nodiscard]] std::string text_with_remedy(const CLI::ParseError& error);

/// Whether the parsed line has another word in the place of a command.
[[nodiscard]] bool has_unknown_command(const CLI::App& program);

/// Explains why `program` refused a command line, and where to find help. Suggests the nearest name for an unknown
/// command or option.
[[nodiscard]] std::string explain_usage_error(const CLI::App& program, const CLI::ParseError& error);

}  // namespace tool
