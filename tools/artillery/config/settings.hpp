#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "exit_code.hpp"

/// The agent's configuration file. docs/operating/agent.md describes it.
namespace tool::config {

inline constexpr std::size_t file_size_max = std::size_t{1} << 20U;

struct setting_value {
  std::string text;
  std::size_t line = 0;
};

/// `name = value`, or a name with a list of values. A name alone has the value `true`.
struct setting {
  std::string name;
  std::size_t line = 0;
  std::vector<setting_value> values;
  bool is_alone = false;      ///< there is no `=`
  bool has_brackets = false;  ///< of a list
};

/// The failure for a mistake in a file: `path:line: problem`. Line 0 stands for the whole file.
[[nodiscard]] failure mistake(const std::string& path, std::size_t line, const std::string& problem);

/// Parses the format of CLI11's configuration files: the part of TOML and INI that has no nesting. Throws a `mistake`.
///
/// CLI11's own reader has no line numbers. It also accepts a quote or list that does not end, takes a byte order mark
/// for part of a name, and cuts a quoted value at `#`.
[[nodiscard]] std::vector<setting> parse_settings(std::string_view text, const std::string& path);

/// Reads and parses a file. Throws a `mistake`.
[[nodiscard]] std::vector<setting> read_settings(const std::string& path);

}  // namespace tool::config
