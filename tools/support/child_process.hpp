#pragma once

#include <sys/types.h>

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "support/file_descriptor.hpp"

namespace support {

struct spawn_options {
  std::string program = {};  ///< empty: the first word
  int input = -1;            ///< descriptor that becomes the standard input; -1: inherited
  int output = -1;
  int errors = -1;
  std::vector<std::string> variables = {};  ///< `NAME=value`, added to the environment
  /// Gives the process its own session, only the three standard descriptors, and no blocked or ignored signals.
  bool is_isolated = false;
};

/// How a process has ended.
struct process_result {
  int code = 0;        ///< the exit code, or 128 plus `signal`, as in a shell
  int signal = 0;      ///< 0: the process has exited
  int wait_error = 0;  ///< `errno` if the result is unknown, as when SIGCHLD is ignored

  /// Decodes a status of `waitpid`.
  [[nodiscard]] static process_result of(int status) noexcept;
};

/// Owns one child process. The destructor kills and reaps it.
class child_process {
public:
  /// Starts a program, which is looked up in $PATH. Unlike `fork`, this does not copy the page tables, which would stop
  /// all threads of a large parent. Throws `std::system_error`.
  [[nodiscard]] static child_process spawn(const std::vector<std::string>& words, const spawn_options& options = {});
  /// Calls `body` in a copy of this process. The copy exits with the result, or with 1 after an exception. The kernel
  /// kills it when the calling thread ends, also after `exec`. Throws `std::system_error`.
  [[nodiscard]] static child_process fork(const std::function<int()>& body);

  child_process() noexcept = default;
  child_process(child_process&& other) noexcept : pid_{other.release()}, result_{other.result_} {}
  child_process& operator=(child_process&& other) noexcept {
    std::swap(pid_, other.pid_);
    std::swap(result_, other.result_);
    return *this;
  }
  ~child_process();

  /// Whether there is a process that has not been reaped.
  explicit operator bool() const noexcept { return pid_ > 0 && !result_; }
  [[nodiscard]] pid_t pid() const noexcept { return pid_; }
  /// Does nothing once the process is reaped.
  void signal(int number) const noexcept;
  /// Reaps the process if it has ended. Returns nothing while it runs.
  [[nodiscard]] std::optional<process_result> try_wait() noexcept;
  process_result wait() noexcept;
  /// Returns a descriptor that becomes readable when the process ends; none before Linux 5.3.
  [[nodiscard]] file_descriptor open_pidfd() const noexcept;
  /// Releases ownership.
  pid_t release() noexcept { return std::exchange(pid_, -1); }

private:
  explicit child_process(pid_t started) noexcept : pid_{started} {}

  pid_t pid_ = -1;
  std::optional<process_result> result_;
};

/// Returns the null-terminated array that `exec` takes. It points into `words`.
[[nodiscard]] std::vector<char*> argument_vector(const std::vector<std::string>& words);

struct pipe_ends {
  file_descriptor reader;
  file_descriptor writer;
};

/// Returns a blocking pipe that `exec` closes. Throws `std::system_error`.
[[nodiscard]] pipe_ends make_pipe();

}  // namespace support
