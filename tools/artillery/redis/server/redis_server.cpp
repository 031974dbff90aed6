#include "redis/server/redis_server.hpp"

#include <algorithm>
#include <asio/dispatch.hpp>
#include <string>
#include <utility>

#include "admin/tcp_listener.hpp"
#include "agent/client_limits.hpp"
#include "artillery/asio_endpoint.hpp"
#include "artillery/chains.hpp"

namespace tool::agent {

using asio::ip::tcp;

redis_server::redis_server(const std::vector<asio::any_io_executor>& threads, const agent_options& options,
                           artillery::node& node, std::size_t clients_max, agent_log& log,
                           artillery::admin::http::latencies& timed)
    : allowed_{.argument_size_max = std::max(options.value_size_max, artillery::replication::key_size_max),
               .request_size_max = options.value_size_max + (std::size_t{16} << 20U)},
      clients_max_{clients_max},
      acceptor_{artillery::admin::listen_at(threads.front(), options.redis.value(), options.start_timeout,
                                            "clients of Redis", "--redis"),
                "clients of Redis",
                [&log](artillery::log_level level, std::string_view, std::string_view text) {
                  log.announce(level, "agent", text);
                },
                [this](tcp::socket socket) { welcome(std::move(socket)); }},
      bound_{artillery::from_asio(acceptor_.bound())} {
  shared_.chains = artillery::chains::each_chain(node).size();
  shared_.node_id = artillery::to_string(node.self().id);
  const redis_service::agent_facts facts{.port = bound_.port(),
                                         .clients_max = clients_max,
                                         .memory_max = options.memory_max,
                                         .started = artillery::clock::now(),
                                         .latencies = &timed};
  for (const asio::any_io_executor& each : threads) threads_.emplace_back(node, each, facts, clients_, shared_);
}

redis_server::~redis_server() {
  for (const thread& each : threads_) artillery::admin::stop_sessions(each.sessions);
}

void redis_server::welcome(tcp::socket socket) {
  const bool is_full = clients_ >= clients_max_;
  if (is_full && !is_full_)
    acceptor_.warn(
        std::to_string(clients_max_) +
        " clients of Redis are connected; further ones are refused until some of them end" +
        (clients_max_ < client_limits::wanted ? ". For more, raise the limit on open files (ulimit -Hn)" : ""));
  is_full_ = is_full;
  if (is_full) return artillery::admin::send_without_waiting(socket, "-ERR max number of clients reached\r\n");
  std::error_code error;
  support::file_descriptor opened{socket.release(error)};
  if (error) return;
  ++clients_;
  thread& next = threads_[last_number_ % threads_.size()];
  asio::dispatch(next.service.executor(), [this, &next, opened = std::move(opened), number = ++last_number_]() mutable {
    serve(next, std::move(opened), number);
  });
}

/// Runs on that thread.
void redis_server::serve(thread& here, support::file_descriptor opened, std::uint64_t number) {
  tcp::socket socket{here.service.executor()};
  std::error_code error;
  socket.assign(bound_.is_v6() ? tcp::v6() : tcp::v4(), opened.number(), error);
  if (error) {
    --clients_;
    return acceptor_.warn("cannot serve a client of Redis: " + error.message());
  }
  static_cast<void>(opened.release());
  if (here.sessions.size() >= 2 * clients_) std::erase_if(here.sessions, [](const auto& one) { return one.expired(); });
  auto made = std::make_shared<redis_session>(std::move(socket), here.service, allowed_,
                                              [this](const std::string& text) { acceptor_.warn(text); });
  here.sessions.push_back(made);
  made->start(number);
}

}  // namespace tool::agent
