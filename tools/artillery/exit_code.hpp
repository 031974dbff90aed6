#pragma once

#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

namespace tool {

/// Exit codes of the command. Documented in docs/reference/commands.md and in `artillery --help`; scripts rely on the
/// numbers.
enum class exit_code : int {
  done = 0,
  failed = 1,             ///< refused or failed; the text says why, and nothing changed unless it says so
  wrong_use = 2,          ///< the command line or the configuration file is wrong
  unreachable = 3,        ///< no agent listens there, it ended, or it belongs to another user
  timed_out = 4,          ///< no answer in time, or a write that was refused until then; nothing changed
  outcome_unknown = 5,    ///< a write or message may or may not have taken effect
  absent = 6,             ///< `get`: there is no such object; `state get`: no such key
  condition_not_met = 7,  ///< `cas`, `txn`: a condition did not hold
  not_confirmed = 8,      ///< a command that needs --yes, without it: nothing was done
  compacted = 9,          ///< `changes`: the next changes are no longer kept
  lock_lost = 10,         ///< `lock`: the lock was lost while it was held
};

/// Ends the command with an error text and an exit code.
class failure : public std::runtime_error {
public:
  failure(exit_code code, const std::string& text) : std::runtime_error{text}, code_{code} {}
  [[nodiscard]] exit_code code() const noexcept { return code_; }

private:
  exit_code code_;
};

/// A wrong value of an option. It lets the agent name the line of its configuration file.
class wrong_option : public failure {
public:
  /// `options`: those involved, such as "--dir", with the most likely cause first.
  wrong_option(std::vector<std::string> options, const std::string& text)
      : failure{exit_code::wrong_use, text}, options_{std::move(options)} {}
  [[nodiscard]] const std::vector<std::string>& options() const noexcept { return options_; }

private:
  std::vector<std::string> options_;
};

/// Thrown for --help and --version: carries the text to print.
struct help_requested {
  std::string text;
};

}  // namespace tool
