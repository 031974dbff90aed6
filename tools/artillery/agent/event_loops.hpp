#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/io_context.hpp>
#include <cstddef>
#include <deque>
#include <vector>

#include "artillery/clock.hpp"

namespace tool::agent {

/// The threads of an agent, each with an event loop of its own. The main one runs the node. All of them serve clients.
class event_loops {
public:
  /// `polling`: how long a thread keeps looking for work before it sleeps.
  event_loops(std::size_t threads, artillery::duration polling);

  [[nodiscard]] asio::io_context& main() noexcept { return main_; }
  /// Returns an executor for each thread, the main one first.
  [[nodiscard]] std::vector<asio::any_io_executor> executors();
  /// Runs all loops until the main one stops. No handler runs after that. Throws what a handler has thrown.
  void run();

private:
  void run_loop(asio::io_context& loop) const;

  artillery::duration polling_;
  std::deque<asio::io_context> others_;  // destroyed last: the node's operations hold work of them
  asio::io_context main_{1};
};

}  // namespace tool::agent
