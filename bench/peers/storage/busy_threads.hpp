#pragma once

#include <cstddef>
#include <stop_token>
#include <thread>
#include <vector>

namespace peers::storage {

/// Starts threads that compete for the processors until they are destroyed.
[[nodiscard]] inline std::vector<std::jthread> busy_threads(std::size_t count) {
  std::vector<std::jthread> started;
  for (std::size_t i = 0; i < count; ++i) {
    started.emplace_back([](const std::stop_token& token) {
      while (!token.stop_requested()) {
      }
    });
  }
  return started;
}

}  // namespace peers::storage
