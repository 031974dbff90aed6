#pragma once

#include <sys/types.h>

#include <csignal>
#include <optional>
#include <string>
#include <vector>

#include "artillery/clock.hpp"

namespace tool {

/// A program that may run only while a lock is held. The kernel kills it if this process dies.
class locked_program {
public:
  /// Starts the program, which is looked up in $PATH, with `mask` as its blocked signals. A program that cannot be
  /// started prints the reason, and ends with 127 or 126, as in a shell.
  locked_program(const std::vector<std::string>& words, const sigset_t& mask);
  locked_program(const locked_program&) = delete;
  locked_program& operator=(const locked_program&) = delete;
  ~locked_program();

  /// Returns the exit code, or 128 plus the number of the signal that ended the program. Nothing while it runs.
  /// A shell that a signal ends leaves its work running. So in that case, its orphans get SIGTERM, and must end, too.
  [[nodiscard]] std::optional<int> result();
  void signal(int number) const;
  /// Sends SIGTERM, and waits for at most `patience`. Then kills the program and all its descendants. SIGCHLD must be
  /// blocked.
  void end(artillery::duration patience);

private:
  [[nodiscard]] std::vector<pid_t> children() const;
  void kill_descendants();

  std::vector<pid_t> inherited_;   ///< children of the program that this process has replaced
  std::vector<pid_t> terminated_;  ///< orphans that got SIGTERM, and still run
  pid_t pid_ = -1;
  bool was_signalled_ = false;
  std::optional<int> result_;
};

}  // namespace tool
