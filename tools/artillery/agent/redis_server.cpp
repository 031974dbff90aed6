#include "agent/redis_server.hpp"

#include <sys/resource.h>

#include <algorithm>
#include <asio/buffer.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <string>
#include <string_view>
#include <utility>

#include "artillery/asio_endpoint.hpp"
#include "exit_code.hpp"

namespace tool::agent {
namespace {

using asio::ip::tcp;

constexpr rlim_t clients_wanted = 16'384;
/// Clients leave this many open files to the node, or half of all, if that is less.
constexpr rlim_t files_of_node = 2048;

/// Raises the limit on open files, as far as the system allows it. Returns for how many clients it suffices.
std::size_t make_room_for_clients() {
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) != 0) return clients_wanted;
  const rlimit raised{std::clamp(clients_wanted + files_of_node, files.rlim_cur, files.rlim_max), files.rlim_max};
  if (::setrlimit(RLIMIT_NOFILE, &raised) == 0) files = raised;
  return std::min(clients_wanted, files.rlim_cur - std::min(files_of_node, files.rlim_cur / 2));
}

tcp::acceptor try_listen(const asio::any_io_executor& executor, const artillery::endpoint& at, std::error_code& error) {
  const auto local = artillery::to_asio<tcp::endpoint>(at);
  control::file_descriptor opened{
      ::socket(local.protocol().family(), SOCK_STREAM | SOCK_CLOEXEC, local.protocol().protocol())};
  tcp::acceptor made{executor};
  if (!opened) {
    error = {errno, std::system_category()};
    return made;
  }
  made.assign(local.protocol(), opened.number(), error);
  if (error) return made;
  static_cast<void>(opened.release());
  made.set_option(asio::socket_base::reuse_address{true}, error);
  if (!error) made.bind(local, error);
  if (!error) made.listen(asio::socket_base::max_listen_connections, error);
  if (!error) made.non_blocking(true, error);
  return made;
}

tcp::acceptor listen(const asio::any_io_executor& executor, const artillery::endpoint& at,
                     artillery::duration patience) {
  const auto until = std::chrono::steady_clock::now() + patience;
  asio::steady_timer next_attempt{executor};
  for (;;) {
    std::error_code error;
    tcp::acceptor made = try_listen(executor, at, error);
    if (!error) return made;
    const bool may_pass = error == std::errc::address_in_use || error == std::errc::address_not_available;
    if (!may_pass || std::chrono::steady_clock::now() >= until)
      throw failure{exit_code::failed, "cannot listen for clients of Redis at " + artillery::to_string(at) + ": " +
                                           error.message() + ". Choose another address with --redis"};
    next_attempt.expires_after(std::chrono::milliseconds{100});
    next_attempt.wait();
  }
}

}  // namespace

redis_server::redis_server(const asio::any_io_executor& executor, const artillery::endpoint& at,
                           artillery::duration patience, artillery::node& node, std::size_t value_size_max,
                           line_writer& log)
    : service_{node},
      allowed_{.argument_size_max = std::max(value_size_max, artillery::replication::key_size_max),
               .request_size_max = value_size_max + (std::size_t{16} << 20U)},
      clients_max_{make_room_for_clients()},
      acceptor_{listen(executor, at, patience), "clients of Redis", log,
                [this](tcp::socket socket) { welcome(std::move(socket)); }} {
  bound_ = artillery::from_asio(acceptor_.bound());
  service_.listens_at(bound_.port());
}

redis_server::~redis_server() {
  for (const auto& one : sessions_) {
    if (const auto alive = one.lock()) alive->stop();
  }
}

void redis_server::welcome(tcp::socket socket) {
  if (sessions_.size() >= 2 * static_cast<std::size_t>(service_.clients()))
    std::erase_if(sessions_, [](const auto& one) { return one.expired(); });
  const bool is_full = static_cast<std::size_t>(service_.clients()) >= clients_max_;
  if (is_full && !is_full_)
    acceptor_.warn(std::to_string(clients_max_) +
                   " clients of Redis are connected; further ones are refused until some of them end" +
                   (clients_max_ < clients_wanted ? ". For more, raise the limit on open files (ulimit -Hn)" : ""));
  is_full_ = is_full;
  if (is_full) {
    constexpr std::string_view refusal = "-ERR max number of clients reached\r\n";
    std::error_code ignored;
    socket.non_blocking(true, ignored);
    socket.write_some(asio::buffer(refusal), ignored);
    return;
  }
  auto made = std::make_shared<redis_session>(std::move(socket), service_, allowed_,
                                              [this](const std::string& text) { acceptor_.warn(text); });
  sessions_.push_back(made);
  made->start(++last_number_);
}

}  // namespace tool::agent
