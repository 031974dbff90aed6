#pragma once

#include <sys/signalfd.h>

#include <csignal>
#include <initializer_list>

#include "support/file_descriptor.hpp"

namespace tool {

/// Blocks signals, and returns a descriptor from which they can be read. SIGHUP stays ignored under `nohup`.
[[nodiscard]] inline support::file_descriptor catch_signals(std::initializer_list<int> numbers) {
  sigset_t caught;
  ::sigemptyset(&caught);
  for (const int number : numbers) {
    struct sigaction inherited{};
    ::sigaction(number, nullptr, &inherited);
    if (number != SIGHUP || inherited.sa_handler != SIG_IGN) ::sigaddset(&caught, number);
  }
  ::sigprocmask(SIG_BLOCK, &caught, nullptr);
  return support::file_descriptor{::signalfd(-1, &caught, SFD_CLOEXEC | SFD_NONBLOCK)};
}

}  // namespace tool
