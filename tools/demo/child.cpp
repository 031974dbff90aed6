#include "child.hpp"

#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include <array>
#include <utility>

#include "system_failure.hpp"

namespace demo {

namespace {

/// Runs in the child after the fork. Uses only async-signal-safe functions.
int become(char* const* words, int input, int output, int remarks) {
  constexpr int cannot_start = 127;
  ::setpgid(0, 0);  // the terminal sends interrupts to the parent only
  sigset_t none;
  ::sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  ::dup2(input, STDIN_FILENO);
  ::dup2(output, STDOUT_FILENO);
  ::dup2(remarks, STDERR_FILENO);
  ::execv(words[0], words);
  return cannot_start;
}

}  // namespace

child::child(const std::vector<std::string>& words, const std::string& remarks_file, input reads) {
  const auto their_input = input_of(reads);
  support::pipe_ends ends = support::make_pipe();
  output_ = std::move(ends.reader);
  ::fcntl(output_.number(), F_SETFL, O_NONBLOCK);
  const support::file_descriptor remarks{::open(remarks_file.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600)};
  if (!remarks) throw_system_error("cannot open " + remarks_file);
  const std::vector<char*> arguments = support::argument_vector(words);
  process_ = support::child_process::fork(
      [&] { return become(arguments.data(), their_input.number(), ends.writer.number(), remarks.number()); });
  end_ = process_.open_pidfd();
}

support::file_descriptor child::input_of(input reads) {
  if (reads == input::nothing) return support::file_descriptor{::open("/dev/null", O_RDONLY | O_CLOEXEC)};
  support::pipe_ends ends = support::make_pipe();
  input_ = std::move(ends.writer);
  ::fcntl(input_.number(), F_SETFL, O_NONBLOCK);
  return std::move(ends.reader);
}

void child::tell(const std::string& line) const {
  const std::string whole = line + '\n';
  if (::write(input_.number(), whole.data(), whole.size()) != static_cast<ssize_t>(whole.size()))
    throw_system_error("cannot write '" + line + "' to a process");
}

std::optional<std::string> child::take_line() {
  std::array<char, 16'384> piece;
  while (true) {
    if (const std::size_t end = partial_.find('\n'); end != std::string::npos) {
      std::string line = partial_.substr(0, end);
      partial_.erase(0, end + 1);
      return line;
    }
    const ssize_t size = ::read(output_.number(), piece.data(), piece.size());
    if (size == 0) output_.reset();
    if (size <= 0) return std::nullopt;
    partial_.append(piece.data(), static_cast<std::size_t>(size));
  }
}

}  // namespace demo
