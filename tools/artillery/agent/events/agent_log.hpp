#pragma once

#include <atomic>
#include <memory>
#include <string_view>

#include "admin/reports/log_monitors.hpp"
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
  /// For the messages of the node and its admin server. That server passes them to the monitors.
  void write_for_node(artillery::log_level level, std::string_view component, std::string_view message);
  void set_level(artillery::log_level least) noexcept { least_ = least; }

  [[nodiscard]] const std::shared_ptr<artillery::admin::log_monitors>& monitors() const noexcept { return monitors_; }
  /// For lines that are no log messages.
  [[nodiscard]] line_writer& standard_error() noexcept { return out_; }

private:
  void print(artillery::log_level level, std::string_view component, std::string_view message);

  line_writer out_;
  std::atomic<artillery::log_level> least_;
  std::shared_ptr<artillery::admin::log_monitors> monitors_ = std::make_shared<artillery::admin::log_monitors>();
};

}  // namespace tool::agent
