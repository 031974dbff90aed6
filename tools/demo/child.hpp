#pragma once

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "support/child_process.hpp"
#include "support/file_descriptor.hpp"

namespace demo {

/// A child process. Its standard output is read through a pipe, its standard error goes to a file. The destructor kills
/// it, and so does the kernel when this process ends.
class child {
public:
  /// Content of its standard input.
  enum class input : std::uint8_t {
    nothing,
    lines  ///< the lines passed to `tell`
  };

  child(const std::vector<std::string>& words, const std::string& remarks_file, input reads = input::nothing);

  [[nodiscard]] pid_t pid() const noexcept { return process_.pid(); }
  [[nodiscard]] bool running() { return !process_.try_wait(); }
  void signal(int number) const { process_.signal(number); }
  /// Waits until the process ends. Returns its exit code, or 128 plus the number of the signal that ended it.
  int wait() { return process_.wait().code; }

  /// Writes a line to its standard input, which must be `input::lines`. Fails if the pipe is full.
  void tell(const std::string& line) const;
  /// Closes its standard input.
  void end_input() noexcept { input_.reset(); }
  /// Descriptor that is readable when there is output; -1 after the end of the output.
  [[nodiscard]] int output() const noexcept { return output_.number(); }
  /// Descriptor that becomes readable when the process ends, and stays so.
  [[nodiscard]] int end() const noexcept { return end_.number(); }
  /// Takes the next complete line of its output. Does not wait; returns nothing if there is none.
  [[nodiscard]] std::optional<std::string> take_line();

private:
  /// Returns the child's end of its standard input, and keeps the other end.
  [[nodiscard]] support::file_descriptor input_of(input reads);

  support::file_descriptor input_;
  support::file_descriptor output_;
  support::file_descriptor end_;
  std::string partial_;
  support::child_process process_;  ///< last, so that it is killed before its pipes close
};

}  // namespace demo
