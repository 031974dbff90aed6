#pragma once

#include <asio/io_context.hpp>
#include <asio/signal_set.hpp>
#include <functional>
#include <string>
#include <vector>

#include "support/child_process.hpp"

namespace tool {

/// A program that runs while its service is announced.
class announced_program {
public:
  /// Starts the program, which is looked up in $PATH. `ended` receives its exit code, or 128 plus the number of the
  /// signal that ended it. Throws `failure` if the program cannot be started.
  announced_program(asio::io_context& context, const std::vector<std::string>& words, std::function<void(int)> ended);

  announced_program(const announced_program&) = delete;
  announced_program& operator=(const announced_program&) = delete;
  /// Asks the program to end if it still runs, since its service is not announced any more.
  ~announced_program();

  /// Passes on a signal that this process has received. Does nothing if the terminal has sent it to both.
  void pass_on(int signal) const;
  void kill() const;

private:
  void wait();

  asio::signal_set ends_;
  std::function<void(int)> ended_;
  support::child_process process_;
};

}  // namespace tool
