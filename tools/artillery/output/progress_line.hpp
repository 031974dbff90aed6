#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "artillery/clock.hpp"

namespace tool {

/// A line on the terminal for work that takes longer than a second. Nothing is shown if standard error is no terminal.
class progress_line {
public:
  progress_line();
  progress_line(const progress_line&) = delete;
  progress_line& operator=(const progress_line&) = delete;
  /// Clears the line.
  ~progress_line();

  /// Replaces the text, a few times in a second at most.
  void show(const std::string& text);
  /// Shows how much of a transfer is done, such as `sent 1.0 MiB of 4.0 MiB (25 %)`.
  void show(const char* verb, std::uint64_t bytes_done, std::optional<std::uint64_t> bytes_in_all);

private:
  bool is_shown_ = false;
  bool is_terminal_;
  artillery::time_point next_;
};

}  // namespace tool
