#include "agent/event_loops.hpp"

#include <pthread.h>

#include <asio/executor_work_guard.hpp>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>
#include <exception>
#include <string>
#include <system_error>
#include <thread>

#include "exit_code.hpp"

namespace tool::agent {

event_loops::event_loops(std::size_t threads, artillery::duration polling) : polling_{polling} {
  // A loop opens its files with its first timer or socket. Later, clients may have taken all of them.
  for (std::size_t i = 1; i < threads; ++i) const asio::steady_timer first{others_.emplace_back(1)};
}

std::vector<asio::any_io_executor> event_loops::executors() {
  std::vector<asio::any_io_executor> all{main_.get_executor()};
  for (asio::io_context& each : others_) all.emplace_back(each.get_executor());
  return all;
}

void event_loops::run() {
  const auto serve = [this](const std::stop_token& end, asio::io_context& loop) {
    ::pthread_setname_np(::pthread_self(), "clients");
    const std::stop_callback stops{end, [&loop] { loop.stop(); }};
    const auto work = asio::make_work_guard(loop);
    try {
      run_loop(loop);
    } catch (...) {
      asio::post(main_, [thrown = std::current_exception()] { std::rethrow_exception(thrown); });
    }
  };
  std::vector<std::jthread> threads;
  try {
    for (asio::io_context& each : others_) threads.emplace_back(serve, std::ref(each));
  } catch (const std::system_error& refused) {
    throw failure{exit_code::failed, "cannot start " + std::to_string(others_.size() + 1) +
                                         " threads: " + refused.code().message() + ". Choose fewer with --threads"};
  }
  run_loop(main_);
}

/// Waking a thread costs the sender of a request several microseconds, and more in a virtual machine.
void event_loops::run_loop(asio::io_context& loop) const {
  if (polling_ == artillery::duration{0}) return static_cast<void>(loop.run());
  while (loop.run_one() != 0) {
    for (auto until = artillery::clock::now() + polling_; !loop.stopped();) {
      if (loop.poll() != 0) {
        until = artillery::clock::now() + polling_;
      } else if (artillery::clock::now() < until) {
        std::this_thread::yield();
      } else {
        break;
      }
    }
  }
}

}  // namespace tool::agent
