#pragma once

#include <asio/awaitable.hpp>
#include <asio/co_spawn.hpp>
#include <asio/detached.hpp>
#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <asio/strand.hpp>
#include <asio/use_awaitable.hpp>
#include <asio/use_future.hpp>
#include <chrono>
#include <functional>
#include <future>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "artillery/node.hpp"
#include "catch.hpp"
#include "net/own_port.hpp"

namespace embedding_test {

using namespace artillery;
using namespace std::chrono_literals;
using asio::use_awaitable;
using asio::use_future;
using task = asio::awaitable<void>;

inline constexpr std::chrono::seconds patience{30};

/// Catch2's assertions work only on the test's own thread.
inline void expect(bool holds, const std::string& what) {
  if (!holds) throw std::runtime_error{"expected that " + what};
}

template <class Value>
Value awaited(std::future<Value> result) {
  REQUIRE(result.wait_for(3 * patience) == std::future_status::ready);
  return result.get();
}

/// Checks `holds` every millisecond.
inline task eventually(const std::function<bool()>& holds, std::string what) {
  asio::steady_timer timer{co_await asio::this_coro::executor};
  for (const time_point end = clock::now() + patience; !holds(); co_await timer.async_wait(use_awaitable)) {
    expect(clock::now() < end, what);
    timer.expires_after(1ms);
  }
}

/// A context and its threads. Declare the objects that use it after it.
class host_program {
public:
  explicit host_program(int threads = 1) : executor_{context.get_executor()} {
    if (threads > 1) executor_ = asio::make_strand(context);
    for (int i = 0; i < threads; ++i) threads_.push_back(std::async(std::launch::async, [this] { context.run(); }));
  }
  host_program(const host_program&) = delete;
  host_program& operator=(const host_program&) = delete;
  ~host_program() { stop(); }

  /// Returns the settings of a node that finds the others of this program.
  [[nodiscard]] node_config config(std::size_t replicas) const {
    node_config made;
    made.cluster = "test-" + std::to_string(port_);
    made.discovery_port = port_;
    made.expect = replicas;
    return made;
  }

  /// Runs a coroutine to its end. With several threads, it runs on a strand.
  void run(task what) { awaited(asio::co_spawn(executor_, std::move(what), use_future)); }
  void await(const std::function<bool()>& holds, const std::string& what) { run(eventually(holds, what)); }
  /// Runs the nodes until they know each other.
  void connect(const std::vector<node*>& nodes) {
    for (node* each : nodes) each->async_run(asio::detached);
    for (const node* each : nodes) await([&] { return each->members().size() == nodes.size(); }, "the nodes meet");
  }
  void stop() {
    context.stop();
    threads_.clear();
  }

  asio::io_context context;

private:
  std::uint16_t port_ = tests::own_port();
  asio::any_io_executor executor_;
  asio::executor_work_guard<asio::io_context::executor_type> work_{context.get_executor()};
  std::vector<std::future<void>> threads_;
};

}  // namespace embedding_test
