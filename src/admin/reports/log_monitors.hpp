#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string_view>
#include <vector>
#include "admin/reports/feed.hpp"
#include "artillery/logging.hpp"

namespace artillery::admin {

/// Passes log messages to each `artillery monitor`. Thread-safe; never waits for a reader.
class log_monitors {
public:
  void offer(log_level level, std::string_view component, std::string_view message);
  /// Queues the messages from now on, until the result is released. Calls `wake` on any thread.
  [[nodiscard]] std::shared_ptr<subscription> subscribe(log_level least, std::function<void()> wake);
  /// After this call, no `wake` of an earlier monitor runs.
  void clear();

private:
  struct reader {
    log_level least;
    std::weak_ptr<subscription> queue;
  };

  std::mutex mutex_;
  std::vector<reader> readers_;
};

}  // namespace artillery::admin
