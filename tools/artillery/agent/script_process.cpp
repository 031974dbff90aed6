#include "agent/script_process.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <string_view>
#include <system_error>
#include <utility>

namespace tool::agent {

namespace {

constexpr int pipe_size = 64 * 1024;

/// A file in memory. Unlike with a pipe, a process that does not read its input cannot block the writer.
support::file_descriptor file_with(std::string_view text) {
  support::file_descriptor file{::memfd_create("event", MFD_CLOEXEC)};
  if (!file) throw std::system_error{errno, std::generic_category(), "memfd_create"};
  for (std::size_t at = 0; at < text.size();) {
    const ssize_t written = ::pwrite(file.number(), text.data() + at, text.size() - at, static_cast<off_t>(at));
    if (written < 0 && errno != EINTR) throw std::system_error{errno, std::generic_category(), "pwrite"};
    if (written > 0) at += static_cast<std::size_t>(written);
  }
  return file;
}

}  // namespace

script_process::script_process(const std::string& line, const std::string& input,
                               const std::vector<std::string>& variables) {
  const support::file_descriptor event = file_with(input);
  support::pipe_ends ends = support::make_pipe();
  pipe_ = std::move(ends.reader);
  ::fcntl(pipe_.number(), F_SETFL, O_NONBLOCK);
  ::fcntl(pipe_.number(), F_SETPIPE_SZ, pipe_size);  // the default is 16 pages, which can be 1 MiB
  const support::spawn_options options{.program = "/bin/sh",
                                       .input = event.number(),
                                       .output = ends.writer.number(),
                                       .errors = ends.writer.number(),
                                       .variables = variables,
                                       .is_isolated = true};
  process_ = support::child_process::spawn({"sh", "-c", line}, options);
  end_ = process_.open_pidfd();
}

/// Does not reap the process, so that its id, which is that of its group, stays reserved.
bool script_process::has_ended() const {
  siginfo_t about{};
  return ::waitid(P_PID, static_cast<id_t>(process_.pid()), &about, WEXITED | WNOHANG | WNOWAIT) != 0 ||
         about.si_pid != 0;
}

/// Reads once, since the process may write without end. One read empties the pipe.
void script_process::read_output() {
  if (!pipe_) return;
  std::array<char, pipe_size> piece;
  const ssize_t size = ::read(pipe_.number(), piece.data(), piece.size());
  if (size == 0) pipe_.reset();
  if (size > 0) output_.append(piece.data(), static_cast<std::size_t>(size));
  if (output_.size() > output_max) output_.erase(0, output_.size() - output_max);
}

bool script_process::wait(const std::function<artillery::time_point()>& deadline) {
  using std::chrono::milliseconds;
  const milliseconds look_interval{end_ ? 100 : 5};
  while (true) {
    const bool is_over = has_ended();
    read_output();
    const auto left = std::chrono::ceil<milliseconds>(deadline() - artillery::clock::now());
    if (is_over || left.count() <= 0) return is_over;
    std::array<pollfd, 2> both{{{end_.number(), POLLIN, 0}, {pipe_.number(), POLLIN, 0}}};
    ::poll(both.data(), both.size(), static_cast<int>(std::min(left, look_interval).count()));
  }
}

void script_process::signal(int number) const {
  if (process_) ::kill(-process_.pid(), number);
}

std::string script_process::finish() {
  if (!process_) return {};
  if (!has_ended()) signal(SIGKILL);
  const support::process_result result = process_.wait();
  if (result.wait_error != 0) return "has an unknown result: " + std::generic_category().message(result.wait_error);
  if (result.signal != 0) return "was ended by signal " + std::to_string(result.signal);
  return result.code == 0 ? std::string{} : "failed with exit code " + std::to_string(result.code);
}

}  // namespace tool::agent
