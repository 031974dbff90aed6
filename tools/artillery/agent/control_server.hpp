#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/local/stream_protocol.hpp>
#include <cstddef>
#include <memory>
#include <vector>

#include "agent/agent_log.hpp"
#include "agent/connection_acceptor.hpp"
#include "agent/session.hpp"

namespace tool::agent {

/// Accepts connections at the agent's socket, only from processes of the same user or of root.
class control_server {
public:
  static constexpr std::size_t sessions_max = 256;

  /// `listening` is the descriptor of a listening Unix socket. The server takes ownership. `log` receives warnings.
  control_server(const asio::any_io_executor& executor, int listening, request_handler& handler, feed& events,
                 std::size_t value_size_max, agent_log& log);

  control_server(const control_server&) = delete;
  control_server& operator=(const control_server&) = delete;
  /// Closes all connections.
  ~control_server();

  void start() { acceptor_.start(); }

private:
  void welcome(session::socket_type socket);

  connection_acceptor<asio::local::stream_protocol> acceptor_;
  request_handler& handler_;
  feed& events_;
  std::size_t value_size_max_;
  std::vector<std::weak_ptr<session>> sessions_;
  bool is_full_ = false;  ///< logged once for as long as it lasts
};

}  // namespace tool::agent
