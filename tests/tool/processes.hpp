#pragma once

#include <memory>
#include <string>
#include <vector>

#include "child.hpp"
#include "support/scratch_directory.hpp"

namespace tests {

/// Exit code and output of a program that has ended.
struct finished {
  int code = -1;
  std::string out;
  std::string err;
};

[[nodiscard]] std::string content_of(const std::string& file);

/// Runs the artillery command with these arguments until it ends. `input` is its standard input.
[[nodiscard]] finished run_command(const support::scratch_directory& scratch, const std::vector<std::string>& words,
                                   const std::string& input = {});

/// Returns the next output line of a process. Fails the test if the process ends or prints nothing for ten seconds.
[[nodiscard]] std::string next_line(demo::child& process);

/// An agent process whose socket has a directory of its own. The constructor waits until the agent is ready.
class running_agent {
public:
  /// `words` are further arguments. Those always given disable discovery, so that the agent stays alone.
  explicit running_agent(const std::vector<std::string>& words = {});

  /// `artillery <words> --socket <its socket>`
  [[nodiscard]] finished command(std::vector<std::string> words, const std::string& input = {}) const;
  [[nodiscard]] const std::string& socket() const noexcept { return socket_; }
  [[nodiscard]] const support::scratch_directory& scratch() const noexcept { return scratch_; }
  [[nodiscard]] demo::child& process() noexcept { return *process_; }
  /// The first output line of the agent.
  [[nodiscard]] const std::string& ready() const noexcept { return ready_; }
  /// Starts a new agent process on the same socket. The previous one must have ended.
  void start_again();

private:
  support::scratch_directory scratch_;
  std::string socket_ = scratch_.file("a.sock");
  std::vector<std::string> words_;
  std::unique_ptr<demo::child> process_;
  std::string ready_;
};

}  // namespace tests
