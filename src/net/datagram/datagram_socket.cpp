#include "net/datagram/datagram_socket.hpp"

#include <algorithm>
#include <asio/error.hpp>
#include <cstring>
#include <utility>

#include "net/host/socket_address.hpp"
#include "net/system_error.hpp"

namespace artillery::net {
namespace {

// Larger than any UDP payload, so that nothing is cut off.
constexpr std::size_t receive_space = 65'536;
// Datagrams received in one go before other handlers on the executor run.
constexpr int batch_max = 32;
constexpr std::chrono::milliseconds pause_max{1000};

bool would_block(std::error_code error) noexcept {
  return error == std::errc::operation_would_block || error == std::errc::resource_unavailable_try_again;
}

bytes joined(bytes_view header, std::span<const bytes> body) {
  std::size_t size = header.size();
  for (const auto& part : body) size += part.size();
  bytes_buffer whole{size};
  std::size_t used = 0;
  const auto add = [&](bytes_view part) {
    if (!part.empty()) std::memcpy(whole.data() + used, part.data(), part.size());
    used += part.size();
  };
  add(header);
  for (const auto& part : body) add(part);
  return std::move(whole).freeze(size);
}

std::size_t size_of(bytes_view header, std::span<const bytes> body) noexcept {
  std::size_t size = header.size();
  for (const auto& part : body) size += part.size();
  return size;
}

}  // namespace

datagram_socket::datagram_socket(const strand& executor, const datagram_options& options)
    : socket_{executor},
      pause_{executor},
      queue_bytes_max_{options.queue_bytes_max},
      receive_buffer_{options.receive_buffer},
      takes_both_families_{takes_both_families(options.bind) && !options.v6_only} {}

std::shared_ptr<datagram_socket> datagram_socket::open(const strand& executor, const datagram_options& options,
                                                       std::error_code& error) {
  auto self = std::make_shared<datagram_socket>(executor, options);
  const auto local = to_asio<asio::ip::udp::endpoint>(options.bind);
  open_own(self->socket_, local.protocol(), error);
  if (!error) error = prepare_datagram_socket(self->socket_.native_handle(), options);
  if (!error) self->socket_.bind(local, error);
  error = standard(error);
  return error ? nullptr : self;
}

void datagram_socket::receive(handler on_message, loss_handler on_loss) {
  on_message_ = std::move(on_message);
  on_loss_ = std::move(on_loss);
  wait_readable();
}

endpoint datagram_socket::bound() const {
  std::error_code error;
  const auto local = socket_.local_endpoint(error);
  return error ? endpoint{} : from_asio(local);
}

std::error_code datagram_socket::send_multicast_by(std::uint32_t interface) {
  return set_multicast_interface(socket_.native_handle(), interface);
}

std::error_code datagram_socket::join(const endpoint& group, std::uint32_t interface) {
  return join_group(socket_.native_handle(), group, interface);
}

std::error_code datagram_socket::leave(const endpoint& group, std::uint32_t interface) {
  return leave_group(socket_.native_handle(), group, interface);
}

void datagram_socket::close() noexcept {
  if (!socket_.is_open()) return;
  std::error_code ignored;
  socket_.close(ignored);
  pause_.cancel();
  queue_.clear();
  queued_bytes_ = 0;
  if (!is_delivering_) on_message_ = nullptr;
}

void datagram_socket::wait_readable() {
  socket_.async_wait(asio::socket_base::wait_read, [self = shared_from_this()](std::error_code error) {
    if (!self->socket_.is_open() || error == asio::error::operation_aborted) return;
    if (error) return self->pause();
    self->readable();
  });
}

void datagram_socket::readable() {
  is_delivering_ = true;
  const auto error = take_batch();
  is_delivering_ = false;
  if (!socket_.is_open()) {
    on_message_ = nullptr;  // closed by the handler itself
  } else if (!error || would_block(error)) {
    wait_readable();
  } else {
    ++counters_.receive_errors;
    pause();
  }
}

std::error_code datagram_socket::take_batch() {
  for (int taken = 0; taken < batch_max && socket_.is_open(); ++taken) {
    if (const auto error = take_one()) return error;
    pause_length_ = std::chrono::milliseconds{1};
  }
  return {};
}

/// Waits before reading again, longer each time: a socket that reports an error may report it for ever.
void datagram_socket::pause() {
  pause_.expires_after(pause_length_);
  pause_length_ = std::min(2 * pause_length_, pause_max);
  pause_.async_wait([self = shared_from_this()](std::error_code error) {
    if (!error && self->socket_.is_open()) self->wait_readable();
  });
}

std::error_code datagram_socket::take_one() {
  if (!buffer_.sole_owner()) buffer_ = bytes_buffer{receive_space};
  received_datagram details;
  const auto error = receive_datagram(socket_.native_handle(), {buffer_.data(), buffer_.capacity()}, details);
  if (error) return error;
  if (details.dropped != dropped_) report_loss(details.dropped);
  if (details.truncated) {
    ++counters_.truncated;
    return {};
  }
  ++counters_.received;
  counters_.bytes_received += details.size;
  // A large message shares the buffer. A small one is copied, since it would keep the whole buffer in memory.
  on_message_(buffer_.share(0, details.size).compact(), details);
  return {};
}

void datagram_socket::report_loss(std::uint32_t dropped) {
  const std::uint32_t count = dropped - std::exchange(dropped_, dropped);  // the kernel's number wraps around
  // The administrator may have raised the limit since the socket was opened.
  const std::size_t granted = request_receive_buffer(socket_.native_handle(), receive_buffer_);
  if (on_loss_) on_loss_(count, granted);
}

void datagram_socket::send(const connection& which, bytes_view header, std::span<const bytes> body) {
  if (!socket_.is_open()) return;
  connection to = which;
  if (takes_both_families_) {
    to.peer = mapped_to_v6(to.peer);
    if (!to.local.is_any()) to.local = mapped_to_v6(to.local);
  }
  if (queue_.empty()) {
    const auto error = send_datagram(socket_.native_handle(), to.peer, to.local, header, body);
    if (!error) return sent(size_of(header, body));
    if (!would_block(error)) return refused(error);
  }
  const std::size_t size = size_of(header, body) + sizeof(waiting_datagram);  // so that empty ones count, too
  if (size > queue_bytes_max_ - std::min(queued_bytes_, queue_bytes_max_)) {
    ++counters_.dropped_full;
    return;
  }
  queue_.push_back({to, joined(header, body)});
  queued_bytes_ += size;
  ++counters_.queued;
  wait_writable();
}

void datagram_socket::sent(std::size_t size) noexcept {
  ++counters_.sent;
  counters_.bytes_sent += size;
}

void datagram_socket::refused(std::error_code error) {
  ++counters_.dropped_error;
  ++counters_.send_errors[error.value()];
}

void datagram_socket::wait_writable() {
  if (std::exchange(is_waiting_writable_, true)) return;
  socket_.async_wait(asio::socket_base::wait_write, [self = shared_from_this()](std::error_code error) {
    self->is_waiting_writable_ = false;
    if (!self->socket_.is_open() || error == asio::error::operation_aborted) return;
    self->writable();
  });
}

void datagram_socket::writable() {
  while (!queue_.empty()) {
    const auto& first = queue_.front();
    const auto error = send_datagram(socket_.native_handle(), first.to.peer, first.to.local, first.message, {});
    if (would_block(error)) return wait_writable();
    if (error)
      refused(error);
    else
      sent(first.message.size());
    queued_bytes_ -= first.message.size() + sizeof(waiting_datagram);
    queue_.pop_front();
  }
}

}  // namespace artillery::net
