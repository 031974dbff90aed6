#pragma once

#include <asio/basic_datagram_socket.hpp>
#include <asio/ip/udp.hpp>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <system_error>

#include "artillery/bytes.hpp"
#include "artillery/endpoint.hpp"
#include "net/datagram/datagram_options.hpp"
#include "net/datagram/datagram_port.hpp"
#include "net/host/socket_calls.hpp"
#include "net/strand.hpp"
#include "net/stream/framed_stream.hpp"

namespace artillery::net {

struct datagram_counters {
  std::uint64_t sent = 0;
  std::uint64_t bytes_sent = 0;
  std::uint64_t received = 0;
  std::uint64_t bytes_received = 0;
  std::uint64_t queued = 0;         ///< had to wait for the kernel's send buffer
  std::uint64_t dropped_full = 0;   ///< not sent: the queue was full
  std::uint64_t dropped_error = 0;  ///< not sent: the system refused it; `send_errors` has the reasons
  std::uint64_t truncated = 0;      ///< received, but dropped because part was cut off
  std::uint64_t receive_errors = 0;
  std::map<int, std::uint64_t> send_errors;  ///< by errno
};

/// One UDP socket. Everything except its construction runs on its strand.
class datagram_socket final : public datagram_port, public std::enable_shared_from_this<datagram_socket> {
public:
  /// `message` may be kept: it shares the receive buffer, or has memory of its own if it is small. `details` has the
  /// source, the destination and the arrival interface.
  using handler = std::function<void(const bytes& message, const received_datagram& details)>;

  /// Receives the number of datagrams that the system has dropped since the last call, because this process did not
  /// read them in time, and the size of the receive buffer in bytes.
  using loss_handler = std::function<void(std::uint64_t count, std::size_t receive_buffer)>;

  /// Opens and binds a socket. Returns null and sets `error` if the system refuses.
  [[nodiscard]] static std::shared_ptr<datagram_socket> open(const strand& executor, const datagram_options& options,
                                                             std::error_code& error);

  /// Starts receiving. A socket that only sends does not need it: what arrives there waits in the kernel's buffer,
  /// which is bounded.
  void receive(handler on_message, loss_handler on_loss = {});

  void send(const connection& to, bytes_view header, std::span<const bytes> body) override;
  void send(const endpoint& to, bytes_view header, std::span<const bytes> body = {}) {
    send(connection::datagram(to), header, body);
  }
  void close() noexcept override;

  [[nodiscard]] endpoint bound() const;
  /// Selects the interface for outgoing multicast, as `datagram_options::multicast_interface` does.
  [[nodiscard]] std::error_code send_multicast_by(std::uint32_t interface);
  [[nodiscard]] std::error_code join(const endpoint& group, std::uint32_t interface);
  [[nodiscard]] std::error_code leave(const endpoint& group, std::uint32_t interface);
  [[nodiscard]] const datagram_counters& counters() const noexcept { return counters_; }
  [[nodiscard]] bool is_open() const noexcept { return socket_.is_open(); }

  datagram_socket(const strand& executor, const datagram_options& options);  // use `open` instead

private:
  struct waiting_datagram {
    connection to;
    bytes message;
  };

  void wait_readable();
  void readable();
  void pause();
  std::error_code take_batch();
  std::error_code take_one();
  void report_loss(std::uint32_t dropped);
  void sent(std::size_t size) noexcept;
  void refused(std::error_code error);
  void wait_writable();
  void writable();

  asio::basic_datagram_socket<asio::ip::udp, strand> socket_;
  strand_timer pause_;
  std::chrono::milliseconds pause_length_{1};
  std::size_t queue_bytes_max_;
  std::size_t receive_buffer_;
  bool takes_both_families_;
  std::uint32_t dropped_ = 0;  // reported so far
  handler on_message_;
  loss_handler on_loss_;
  bytes_buffer buffer_;
  std::deque<waiting_datagram> queue_;
  std::size_t queued_bytes_ = 0;
  bool is_waiting_writable_ = false;
  bool is_delivering_ = false;
  datagram_counters counters_;
};

}  // namespace artillery::net
