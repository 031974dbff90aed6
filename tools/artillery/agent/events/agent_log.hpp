#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <string_view>
#include <vector>

#include "agent/events/feed.hpp"
#include "agent/events/line_writer.hpp"
#include "artillery/logging.hpp"

namespace tool::agent {

/// Passes log messages to standard error and to each `artillery monitor`. Thread-safe; never waits for a reader.
class agent_log {
public:
  /// `least`: the least severe messages for standard error.
  explicit agent_log(artillery::log_level least);

  void write(artillery::log_level level, std::string_view component, std::string_view message);
  /// Likewise, but standard error receives the message whatever its level is.
  void announce(artillery::log_level level, std::string_view component, std::string_view message);
  /// Whether a message of this level may have a reader.
  [[nodiscard]] bool wants(artillery::log_level level) const noexcept { return level >= least_of_all_.load(); }
  void set_level(artillery::log_level least);

  /// Queues the messages from now on, until the result is released. Calls `wake` on any thread.
  [[nodiscard]] std::shared_ptr<subscription> monitor(artillery::log_level least, std::function<void()> wake);
  /// After this call, no `wake` of an earlier monitor runs.
  void end_monitors();

  /// For lines that are no log messages.
  [[nodiscard]] line_writer& standard_error() noexcept { return out_; }

private:
  struct reader {
    artillery::log_level least;
    std::weak_ptr<subscription> queue;
  };

  void pass_on(artillery::log_level level, std::string_view component, std::string_view message, bool is_forced);
  void update_readers();

  line_writer out_;
  std::mutex mutex_;
  artillery::log_level least_;
  std::vector<reader> monitors_;
  std::atomic<artillery::log_level> least_of_all_;
};

}  // namespace tool::agent
