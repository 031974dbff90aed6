#pragma once

#include <functional>
#include <string>
#include <vector>

#include "artillery/clock.hpp"
#include "support/child_process.hpp"
#include "support/file_descriptor.hpp"

namespace tool::agent {

/// One run of a command of the shell. The process has a session of its own, only the three standard descriptors, and
/// no blocked or ignored signals.
class script_process {
public:
  /// At most the last so many bytes of the output are kept.
  static constexpr std::size_t output_max = 4096;

  /// Starts the command. `variables` (`NAME=value`) are added to the environment. Throws `std::system_error`.
  script_process(const std::string& line, const std::string& input, const std::vector<std::string>& variables);
  script_process(const script_process&) = delete;
  script_process& operator=(const script_process&) = delete;
  ~script_process() { static_cast<void>(finish()); }

  /// Waits for the end of the process, but not for programs that it has left in the background. Returns false when the
  /// time that `deadline` returns has passed. That time may change meanwhile.
  [[nodiscard]] bool wait(const std::function<artillery::time_point()>& deadline);
  /// Sends a signal to the process and its group.
  void signal(int number) const;
  /// Kills the process if it still runs, and reaps it. Returns how it failed; empty if it did not.
  [[nodiscard]] std::string finish();

  /// Standard output and standard error.
  [[nodiscard]] const std::string& output() const noexcept { return output_; }

private:
  [[nodiscard]] bool has_ended() const;
  void read_output();

  support::child_process process_;
  support::file_descriptor end_;  ///< readable when the process has ended; none before Linux 5.3
  support::file_descriptor pipe_;
  std::string output_;
};

}  // namespace tool::agent
