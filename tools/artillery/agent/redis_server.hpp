#pragma once

#include <asio/ip/tcp.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "agent/connection_acceptor.hpp"
#include "agent/redis_service.hpp"
#include "agent/redis_session.hpp"
#include "artillery/clock.hpp"
#include "artillery/endpoint.hpp"

namespace tool::agent {

/// Lets clients of Redis use the chain through this agent.
class redis_server {
public:
  /// Listens at `at`. If another program uses the port, waits for at most `patience`, and then throws `failure`.
  redis_server(const asio::any_io_executor& executor, const artillery::endpoint& at, artillery::duration patience,
               artillery::node& node, std::size_t value_size_max, line_writer& log);
  redis_server(const redis_server&) = delete;
  redis_server& operator=(const redis_server&) = delete;
  /// Closes all connections.
  ~redis_server();

  void start() { acceptor_.start(); }
  [[nodiscard]] const artillery::endpoint& bound() const noexcept { return bound_; }

private:
  void welcome(asio::ip::tcp::socket socket);

  redis_service service_;
  redis::request_reader::limits allowed_;
  std::size_t clients_max_;
  artillery::endpoint bound_;
  connection_acceptor<asio::ip::tcp> acceptor_;
  std::vector<std::weak_ptr<redis_session>> sessions_;
  std::uint64_t last_number_ = 0;
  bool is_full_ = false;  ///< logged once for as long as it lasts
};

}  // namespace tool::agent
