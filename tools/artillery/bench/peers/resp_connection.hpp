#pragma once

#include <functional>
#include <initializer_list>
#include <memory>
#include <span>
#include <string_view>
#include <utility>

#include "artillery/clock.hpp"
#include "bench/peers/resp_parser.hpp"
#include "bench/peers/server_address.hpp"

namespace asio {
class io_context;
}

namespace tool::bench {

/// A pipelined connection to Valkey or Redis, for one thread. It connects in the background and never reconnects.
///
/// The commands of one turn of the event loop are sent in one write. Each handler is called once, in the order of the
/// commands, and never from `send`. No handler is called after destruction. A handler's exception leaves `io.run()`.
class resp_connection {
public:
  using handler = std::function<void(const resp_reply&)>;

  /// The connection fails if commands are pending, and no reply arrives for `timeout`.
  resp_connection(asio::io_context& io, const server_address& server, artillery::duration timeout);
  resp_connection(const resp_connection&) = delete;
  resp_connection& operator=(const resp_connection&) = delete;
  ~resp_connection();

  void send(std::span<const std::string_view> command, handler done);
  void send(std::initializer_list<std::string_view> command, handler done) {
    send(std::span{command.begin(), command.size()}, std::move(done));
  }
  /// Sends a command such as SUBSCRIBE, as the connection's last one. `each` receives every later reply, and a failure.
  void subscribe(std::initializer_list<std::string_view> command, handler each);
  /// Sends PING after each interval without a command, so that the server does not close the connection as idle.
  void keep_alive(artillery::duration interval);
  /// Sets a function that runs before each write. The commands that it sends end the batch.
  void before_write(std::function<void()> end_batch);

private:
  class stream;
  std::shared_ptr<stream> stream_;
};

}  // namespace tool::bench
