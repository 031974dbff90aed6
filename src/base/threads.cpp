#include "base/threads.hpp"

#include <pthread.h>

#include <csignal>
#include <utility>

namespace artillery::detail {
namespace {

/// Blocks signals in the calling thread for a while. A new thread then has this mask from its first instruction on.
class blocked_signals {
public:
  blocked_signals() noexcept {
    sigset_t blocked;
    sigfillset(&blocked);
    // Blocking the signal of a fault would bypass the program's crash handler.
    for (const int fault : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGSYS, SIGABRT}) sigdelset(&blocked, fault);
    ::pthread_sigmask(SIG_BLOCK, &blocked, &before_);
  }
  blocked_signals(const blocked_signals&) = delete;
  blocked_signals& operator=(const blocked_signals&) = delete;
  ~blocked_signals() { ::pthread_sigmask(SIG_SETMASK, &before_, nullptr); }

private:
  sigset_t before_{};
};

}  // namespace

void with_blocked_signals(const std::function<void()>& function) {
  const blocked_signals meanwhile;
  function();
}

std::thread start_thread(const char* name, std::function<void()> work) {
  const blocked_signals meanwhile;
  return std::thread{[name, work = std::move(work)] {
    ::pthread_setname_np(::pthread_self(), name);
    work();
  }};
}

}  // namespace artillery::detail
