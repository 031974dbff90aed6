#pragma once

#include <asio/io_context.hpp>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "artillery/discovery.hpp"
#include "exit_code.hpp"
#include "network/discovery_options.hpp"

namespace tool {

/// Runs a beacon in this process, for one command.
class discovery_run {
public:
  using event_handler = std::function<void(const artillery::discovery::event&)>;

  explicit discovery_run(const discovery_options& options);

  [[nodiscard]] asio::io_context& context() noexcept { return context_; }
  [[nodiscard]] artillery::discovery::beacon& beacon() noexcept { return beacon_; }

  [[nodiscard]] artillery::node_id id() const noexcept { return beacon_.id(); }

  /// Runs until `end` is called, and returns its argument. Passes all events to `take`, except those about links. Fails
  /// if the beacon cannot run.
  [[nodiscard]] exit_code run(event_handler take = {});
  void end(exit_code result);

  /// Problems go to `show` instead of standard error.
  void show_remarks(std::function<void(const std::string& text)> show) { show_ = std::move(show); }
  /// Returns where it looks for services: "in the cluster 'shop'".
  [[nodiscard]] std::string where() const;
  /// Names what may be the reason that a service is not found: programs of other clusters or with other keys, and what
  /// the providers have ignored. Empty if there is none.
  [[nodiscard]] std::string possible_causes() const;

private:
  [[nodiscard]] artillery::discovery::config configuration();
  void remark(const std::string& text) const;
  [[nodiscard]] std::string other_clusters() const;
  void take_log(artillery::log_level level, std::string_view message);
  void next_event();
  void report_isolation();

  const discovery_options options_;
  std::function<void(const std::string& text)> show_;
  event_handler take_;
  std::vector<std::string> notes_;  ///< the latest that providers have logged below the level of a warning
  bool is_isolated_ = false;
  std::optional<exit_code> result_;
  std::optional<failure> failure_;
  asio::io_context context_{1};
  artillery::discovery::beacon beacon_;
};

}  // namespace tool
