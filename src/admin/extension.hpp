#pragma once

#include <functional>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <system_error>
#include "admin/http/latency.hpp"
#include "admin/reports/log_monitors.hpp"
#include "admin/reports/report.hpp"

namespace artillery::admin {

/// Where `artillery tags` reads and writes the node's tags.
struct tag_store {
  /// Receives an empty text, or one that explains why the tags are in force but not stored.
  using stored = std::function<void(const std::string& problem)>;

  std::function<membership::tag_map()> current{};
  /// Returns the error of `node::set_tags`. Otherwise calls `done`, on any thread.
  std::function<std::error_code(membership::tag_map tags, stored done)> set{};
};

/// What `artillery agent` adds to a server. The defaults are those of an embedded node. The functions run on the
/// server's executor, and may be empty.
struct extension {
  /// Return the replies to the requests of the same names. Default: the error `agent_only`.
  std::function<nlohmann::json()> reload{};
  std::function<nlohmann::json()> authority{};
  /// Leaves the cluster, and then exits. Default: only the node ends.
  std::function<void(std::string reason, const leave_options& how)> leave{};
  /// Default: changes last until the node ends.
  tag_store tags{};

  /// Receives each event that `artillery watch` can show.
  std::function<void(const report&)> on_report{};
  /// Then receives those that come from the node. For `node_started`, it runs before the requests that have waited.
  std::function<void(const served_node&, const node_event&, const report&)> on_event{};

  /// The agent adds its own log messages, and the requests of Redis clients.
  std::shared_ptr<log_monitors> monitors = std::make_shared<log_monitors>();
  std::shared_ptr<http::latencies> latencies = std::make_shared<http::latencies>();

  /// Time to wait for a path or port that a former process still uses.
  duration open_timeout{};
  /// What error texts advise.
  std::string socket_setting = "`admin::config::socket`";
  std::string http_setting = "`admin::config::http`";
  std::string insecure_setting = "`admin::config::insecure`";
  std::string commands_remedy = "raise the limit (`admin::config::commands_max`)";
};

}  // namespace artillery::admin
