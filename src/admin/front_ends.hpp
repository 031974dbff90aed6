#pragma once

#include <asio/steady_timer.hpp>
#include <functional>
#include <optional>
#include <string>
#include <vector>
#include "admin/control/control_server.hpp"
#include "admin/control/listener.hpp"
#include "admin/extension.hpp"
#include "admin/http/server.hpp"
#include "admin/reports/state_times.hpp"
#include "artillery/admin.hpp"

namespace artillery::admin {

/// The control socket and the HTTP server of one node, for as long as they are open. Use the object only on the
/// `guarded_executor`, and close that executor before destroying it.
class front_ends {
public:
  /// Opens the sockets, or throws `open_error`.
  front_ends(const artillery::node& of, const asio::any_io_executor& guarded, const config& settings, extension host,
             log_sink log);
  front_ends(const front_ends&) = delete;
  front_ends& operator=(const front_ends&) = delete;
  ~front_ends() { host_.monitors->clear(); }

  /// Begins to serve. Throws `open_error`.
  void start();
  void note(const node_event& event);
  void note_leaving(bool is_leaving);
  void note_going(const std::string& lack);
  [[nodiscard]] endpoint http_endpoint() const { return http_ ? http_->bound() : endpoint{}; }

private:
  void open_control(const config& settings);
  void open_http(const endpoint& at, bool is_insecure);
  void add_handlers(const std::string& socket);
  void leave(std::string reason, const leave_options& how);
  void await_going(std::function<void(const std::string&)> done);

  const extension host_;
  const log_sink log_;
  served_node node_;
  http::latency_sampler sampler_{node_.latencies()};
  state_times times_;
  feed feed_;
  dispatcher dispatcher_;
  std::optional<control_server> control_;
  std::optional<control::listener> listener_;  ///< the path is free when a client sees its connection close
  std::optional<http::server> http_;
  asio::steady_timer accept_timer_;  ///< commands are accepted when it expires or is cancelled
  bool is_leaving_ = false;
  std::optional<std::string> lack_;  ///< set once the node goes
  std::vector<std::function<void(const std::string&)>> awaiting_going_;
};

}  // namespace artillery::admin
