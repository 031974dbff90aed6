#pragma once

#include <asio/ip/tcp.hpp>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include "admin/connection_acceptor.hpp"
#include "agent/events/agent_log.hpp"
#include "artillery/endpoint.hpp"
#include "config/agent_options.hpp"
#include "redis/server/redis_service.hpp"
#include "redis/server/redis_session.hpp"
#include "support/file_descriptor.hpp"

namespace tool::agent {

/// Lets clients of Redis use the chain through this agent.
class redis_server {
public:
  /// Listens at `options.redis`. If another program uses the port, waits for at most `options.start_timeout`, and then
  /// throws `open_error`. `threads` serve the connections in turn. The first one accepts them.
  redis_server(const std::vector<asio::any_io_executor>& threads, const agent_options& options, artillery::node& node,
               std::size_t clients_max, agent_log& log, artillery::admin::http::latencies& timed);
  redis_server(const redis_server&) = delete;
  redis_server& operator=(const redis_server&) = delete;
  /// Closes all connections. The threads must have ended.
  ~redis_server();

  void start() { acceptor_.start(); }
  [[nodiscard]] const artillery::endpoint& bound() const noexcept { return bound_; }

private:
  /// What only one thread uses.
  struct thread {
    thread(artillery::node& node, const asio::any_io_executor& executor, const redis_service::agent_facts& facts,
           std::atomic<std::size_t>& clients, redis::shared_state& shared)
        : service{node, executor, facts, clients, shared} {}

    redis_service service;
    std::vector<std::weak_ptr<redis_session>> sessions;
  };

  void welcome(asio::ip::tcp::socket socket);
  void serve(thread& here, support::file_descriptor opened, std::uint64_t number);

  redis::request_reader::limits allowed_;
  std::size_t clients_max_;
  std::atomic<std::size_t> clients_{0};
  redis::shared_state shared_;
  artillery::admin::connection_acceptor<asio::ip::tcp> acceptor_;
  artillery::endpoint bound_;
  std::deque<thread> threads_;
  std::uint64_t last_number_ = 0;
  bool is_full_ = false;  ///< logged once for as long as it lasts
};

}  // namespace tool::agent
