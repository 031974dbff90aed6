#include "system/announced_program.hpp"

#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <system_error>
#include <utility>

#include "exit_code.hpp"

namespace tool {

announced_program::announced_program(asio::io_context& context, const std::vector<std::string>& words,
                                     std::function<void(int)> ended)
    : ends_{context, SIGCHLD}, ended_{std::move(ended)} {
  constexpr int not_found = 127;  // as in a shell
  constexpr int not_started = 126;
  try {
    process_ = support::child_process::spawn(words);
  } catch (const std::system_error& error) {
    throw failure{static_cast<exit_code>(error.code().value() == ENOENT ? not_found : not_started),
                  "cannot run '" + words.front() + "': " + error.code().message()};
  }
  wait();
}

announced_program::~announced_program() {
  process_.signal(SIGTERM);
  process_.release();
}

void announced_program::wait() {
  ends_.async_wait([this](std::error_code error, int) {
    if (error) return;
    const auto result = process_.try_wait();
    if (!result) return wait();
    ended_(result->code);
  });
}

void announced_program::pass_on(int signal) const {
  const bool is_from_terminal = signal == SIGINT && ::tcgetpgrp(STDIN_FILENO) == ::getpgrp();
  if (!is_from_terminal) process_.signal(signal);
}

void announced_program::kill() const {
  process_.signal(SIGKILL);
}

}  // namespace tool
