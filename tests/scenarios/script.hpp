#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/clock.hpp"

// A scenario file (tests/scenarios/README.md) has a comment that says what it shows, commands, a line `----`, and the
// trace.

namespace artillery::scenarios {

/// An error in a scenario file, with its line number.
class script_error : public std::runtime_error {
public:
  script_error(std::size_t line, const std::string& what);
};

/// Parses `250ms`, `2s` or `1m`. Returns nothing for any other text.
[[nodiscard]] std::optional<duration> parse_duration(std::string_view text);

/// One line of the script, such as `put k v1 if=absent &`. Words and options that no function reads are errors, so that
/// typing errors are detected. `require_all_used` reports them.
class command {
public:
  command(std::string_view text, std::size_t line);

  [[nodiscard]] const std::string& name() const noexcept { return words_.front(); }
  [[nodiscard]] std::size_t line() const noexcept { return line_; }
  /// The command as written, without its comment.
  [[nodiscard]] const std::string& text() const noexcept { return text_; }
  /// Whether it begins with `quietly`, so that the trace does not show its effects.
  [[nodiscard]] bool quiet() const noexcept { return quiet_; }
  /// Whether it ends with `&`, so that the next command follows at the same instant.
  [[nodiscard]] bool at_once() const noexcept { return at_once_; }

  /// The word at `place` after the command's name, counted from 1.
  [[nodiscard]] const std::string& word(std::size_t place) const;
  [[nodiscard]] std::optional<std::string> optional_word(std::size_t place) const;
  /// All words from `place` on.
  [[nodiscard]] std::vector<std::string> words_from(std::size_t place) const;
  [[nodiscard]] std::optional<std::string> option(const std::string& name) const;
  [[nodiscard]] std::string option(const std::string& name, const std::string& otherwise) const;
  [[nodiscard]] std::optional<duration> duration_option(const std::string& name) const;
  [[nodiscard]] std::optional<std::uint64_t> number_option(const std::string& name) const;
  /// The word at `place` as a duration.
  [[nodiscard]] duration duration_word(std::size_t place) const;

  void require_all_used() const;
  [[noreturn]] void fail(const std::string& what) const;

private:
  std::string text_;
  std::size_t line_;
  std::vector<std::string> words_;  // begins with the command's name
  std::map<std::string, std::string> options_;
  bool quiet_ = false;
  bool at_once_ = false;
  mutable std::size_t words_used_ = 1;
  mutable std::set<std::string> options_used_;
};

struct script {
  std::string above;  ///< the text above the line `----`, unchanged
  std::vector<command> commands;
  std::string trace;  ///< the text below that line
};

/// Throws `script_error` if the comment at the start, the commands or the line `----` are missing.
[[nodiscard]] script parse_script(std::string_view text);

/// The text of the file with another trace.
[[nodiscard]] std::string with_trace(const script& what, std::string_view trace);

}  // namespace artillery::scenarios
