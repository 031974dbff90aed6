#pragma once

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/steady_timer.hpp>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/clock.hpp"
#include "bench/peers/server_address.hpp"

namespace tool::bench {

/// A client's TCP connection, which batches its writes and has a timeout. A subclass implements the protocol.
class request_stream : public std::enable_shared_from_this<request_stream> {
public:
  request_stream(asio::io_context& io, server_address server, artillery::duration timeout);
  virtual ~request_stream() = default;

  /// Starts to connect. It blocks while it resolves a host name.
  void open();
  /// Closes the socket without failing the pending requests.
  void close();

protected:
  /// The bytes of the next write. Append to them, and call `write_soon`.
  [[nodiscard]] std::string& output() noexcept { return output_; }
  void write_soon();
  /// Restarts the timeout.
  void note_reply() noexcept { silent_ticks_ = 0; }
  /// Closes the socket. Pending and later requests fail with this cause, in a later turn of the event loop.
  void fail(std::string_view cause);
  [[nodiscard]] bool has_failed() const noexcept { return !failure_.empty(); }
  /// Whether `close` was called. A subclass must then call no more handlers.
  [[nodiscard]] bool is_closed() const noexcept { return is_closed_; }

private:
  /// Handles received bytes, and removes those that it no longer needs.
  virtual void consume(std::string_view& input) = 0;
  /// Runs before each write and after each `consume`, and may append to `output`.
  virtual void prepare_write() = 0;
  [[nodiscard]] virtual bool awaits_reply() const noexcept = 0;
  virtual void fail_requests(std::string_view reason) = 0;

  void connected(std::error_code error);
  void read();
  void received(std::size_t count);
  void write();
  void watch_timeout();

  asio::io_context& io_;
  server_address server_;
  artillery::duration timeout_;
  asio::ip::tcp::socket socket_;
  asio::steady_timer timer_;
  std::vector<char> input_;
  std::size_t input_size_ = 0;
  std::string output_;
  std::size_t written_ = 0;  ///< bytes at the start of `output_`
  std::string failure_;
  int silent_ticks_ = 0;
  bool is_writable_ = false;
  bool is_write_due_ = false;
  bool is_closed_ = false;
};

}  // namespace tool::bench
