#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/local/stream_protocol.hpp>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "admin/connection_acceptor.hpp"
#include "admin/control/session.hpp"
#include "artillery/logging.hpp"

namespace artillery::admin {

/// Accepts connections at the agent's socket, only from processes of the same user or of root.
///
/// Connections beyond the limit go into a small reserve. There they can request only `status` and `leave`.
class control_server {
public:
  /// Size of the reserve. If it is full, a new connection replaces the oldest one.
  static constexpr std::size_t reserve_max = 64;

  using session_factory = std::function<std::shared_ptr<session>(session::socket_type)>;

  struct limits {
    std::size_t sessions_max = 0;
    std::string remedy;  ///< how to raise `sessions_max`
  };

  /// `listening` is the descriptor of a listening Unix socket. The server takes ownership. `log` receives warnings.
  control_server(const asio::any_io_executor& executor, int listening, session_factory make_session,
                 const limits& allowed, log_sink log);

  control_server(const control_server&) = delete;
  control_server& operator=(const control_server&) = delete;
  /// Closes all connections.
  ~control_server();

  void start() { acceptor_.start(); }

private:
  void welcome(session::socket_type socket);
  [[nodiscard]] bool has_room();
  [[nodiscard]] std::string admit(const std::shared_ptr<session>& waiting);

  connection_acceptor<asio::local::stream_protocol> acceptor_;
  session_factory make_session_;
  limits allowed_;
  std::string refusal_;
  std::vector<std::weak_ptr<session>> sessions_;
  std::vector<std::weak_ptr<session>> reserve_;  ///< oldest first
  bool is_full_ = false;                         ///< logged once for as long as it lasts
};

}  // namespace artillery::admin
