#pragma once

#include <asio/ip/tcp.hpp>
#include <asio/steady_timer.hpp>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "admin/http/syntax.hpp"

namespace artillery::admin::http {

/// One client. It has at most one request in progress, and never blocks. Its timer keeps it alive until it is closed.
class connection : public std::enable_shared_from_this<connection> {
public:
  /// Must lead to one call of `respond`.
  using request_sink = std::function<void(const std::shared_ptr<connection>&, const request&)>;

  /// Largest request line with headers.
  static constexpr std::size_t head_size_max = std::size_t{16} << 10U;

  connection(asio::ip::tcp::socket socket, request_sink take);

  void start();
  void respond(const response& answer);
  void close();
  [[nodiscard]] bool is_open() const noexcept { return socket_.is_open(); }
  /// Returns when the client's time is over. The earliest deadline belongs to the client that was idle for longest.
  [[nodiscard]] asio::steady_timer::time_point deadline() const { return deadline_.expiry(); }

private:
  void extend_deadline();
  void next_request();
  void refuse(int status, std::string text);
  void send(std::string bytes);
  void discard_input();

  asio::ip::tcp::socket socket_;
  asio::steady_timer deadline_;
  request_sink take_;
  std::string incoming_;
  request asked_;  ///< in progress
  std::string outgoing_;
};

}  // namespace artillery::admin::http
