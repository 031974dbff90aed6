#include "admin/http/connection.hpp"

#include <asio/buffer.hpp>
#include <asio/write.hpp>
#include <chrono>
#include <utility>
#include "admin/http/page.hpp"

namespace artillery::admin::http {

namespace {

constexpr std::size_t read_size = 4096;

/// Returns the size of the first head in `input`, or 0 if it is incomplete. What cannot become a head, such as the
/// start of TLS, is complete at once.
std::size_t head_size(const std::string& input) {
  if (const std::size_t end = input.find("\r\n\r\n"); end != std::string::npos) return end + 4;
  if (input.empty()) return 0;
  const bool is_hopeless = input.front() < 'A' || input.front() > 'Z' || input.find("\n\n") != std::string::npos;
  return is_hopeless ? input.size() : 0;
}

}  // namespace

connection::connection(asio::ip::tcp::socket socket, request_sink take)
    : socket_{std::move(socket)}, deadline_{socket_.get_executor()}, take_{std::move(take)} {}

void connection::start() {
  std::error_code ignored;
  socket_.set_option(asio::ip::tcp::no_delay{true}, ignored);
  // Limits the memory that the system spends on a client that does not read.
  socket_.set_option(asio::socket_base::send_buffer_size{64 << 10}, ignored);
  extend_deadline();
  next_request();
}

void connection::close() {
  std::error_code ignored;
  socket_.close(ignored);
  deadline_.cancel();
}

void connection::extend_deadline() {
  deadline_.expires_after(std::chrono::seconds{client_timeout_seconds});
  deadline_.async_wait([self = shared_from_this()](std::error_code error) {
    if (!error) self->close();
  });
}

void connection::next_request() {
  if (!is_open()) return;
  const std::size_t size = head_size(incoming_);
  if ((size == 0 ? incoming_.size() : size) > head_size_max)
    return refuse(431, "the request is too large: at most " + std::to_string(head_size_max) + " bytes are allowed");
  if (size == 0) {
    const std::size_t kept = incoming_.size();
    incoming_.resize(kept + read_size);
    return socket_.async_read_some(asio::buffer(incoming_) + kept,
                                   [self = shared_from_this(), kept](std::error_code error, std::size_t received) {
                                     if (error) return self->close();
                                     self->incoming_.resize(kept + received);
                                     self->next_request();
                                   });
  }
  const auto asked = parse_request(std::string_view{incoming_}.substr(0, size));
  incoming_.erase(0, size);
  if (!asked) return refuse(400, "invalid request: expected HTTP/1.1 without TLS");
  asked_ = *asked;
  extend_deadline();
  take_(shared_from_this(), *asked);
}

void connection::refuse(int status, std::string text) {
  asked_ = {.is_last = true};
  respond({.status = status, .body = std::move(text) + '\n'});
}

void connection::respond(const response& answer) {
  if (is_open()) send(encode_response(asked_, answer, page_policy()));
}

void connection::send(std::string bytes) {
  outgoing_ = std::move(bytes);
  asio::async_write(socket_, asio::buffer(outgoing_), [self = shared_from_this()](std::error_code error, std::size_t) {
    if (error) return self->close();
    std::string{}.swap(self->outgoing_);
    if (!self->asked_.is_last) return self->next_request();
    self->socket_.shutdown(asio::socket_base::shutdown_send, error);
    self->discard_input();
  });
}

/// Closing a socket with unread input resets the connection, and the client could lose the response.
void connection::discard_input() {
  incoming_.resize(read_size);
  socket_.async_read_some(asio::buffer(incoming_), [self = shared_from_this()](std::error_code error, std::size_t) {
    error ? self->close() : self->discard_input();
  });
}

}  // namespace artillery::admin::http
