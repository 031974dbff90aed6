#include "bench/peers/request_stream.hpp"

#include <asio/connect.hpp>
#include <asio/post.hpp>
#include <cstring>
#include <utility>

#include "notation.hpp"

namespace tool::bench {

using asio::ip::tcp;

request_stream::request_stream(asio::io_context& io, server_address server, artillery::duration timeout)
    : io_{io}, server_{std::move(server)}, timeout_{timeout}, socket_{io}, timer_{io}, input_(std::size_t{16} << 10U) {}

void request_stream::open() {
  std::error_code unresolved;
  const auto addresses = tcp::resolver{io_}.resolve(server_.host, std::to_string(server_.port), unresolved);
  if (unresolved) return fail("cannot resolve the name: " + unresolved.message());
  asio::async_connect(socket_, addresses, [self = shared_from_this()](std::error_code error, const tcp::endpoint&) {
    self->connected(error);
  });
  watch_timeout();
}

void request_stream::close() {
  is_closed_ = true;
  fail("closed");
}

void request_stream::fail(std::string_view cause) {
  if (!failure_.empty()) return;
  failure_ = server_.text().append(": ").append(cause);
  std::error_code ignored;
  socket_.close(ignored);
  timer_.cancel();
  write_soon();
}

void request_stream::connected(std::error_code error) {
  // Asio reports a socket that it could not open in this way.
  if (error == asio::error::operation_aborted)
    return fail("cannot open a socket: raise `ulimit -n`, or lower --clients");
  if (!error) socket_.set_option(tcp::no_delay{true}, error);
  if (!error) socket_.non_blocking(true, error);
  if (error) return fail("cannot connect: " + error.message());
  is_writable_ = true;
  read();
  write_soon();
}

void request_stream::read() {
  socket_.async_read_some(asio::buffer(input_) + input_size_,
                          [self = shared_from_this()](std::error_code error, std::size_t count) {
                            if (error == asio::error::eof) return self->fail("the server closed the connection");
                            if (error) return self->fail(error.message());
                            if (self->failure_.empty()) self->received(count);
                          });
}

void request_stream::received(std::size_t count) {
  constexpr std::size_t read_ahead_max = std::size_t{1} << 20U;
  std::string_view rest{input_.data(), input_size_ + count};
  const bool was_filled = rest.size() == input_.size();
  is_write_due_ = true;  // the requests that handlers make leave together, below
  consume(rest);
  if (rest.data() != input_.data()) std::memmove(input_.data(), rest.data(), rest.size());
  input_size_ = rest.size();
  if (input_size_ == input_.size() || (was_filled && input_.size() < read_ahead_max)) input_.resize(2 * input_.size());
  write();
  if (failure_.empty()) read();
}

void request_stream::write_soon() {
  if (is_closed_ || std::exchange(is_write_due_, true)) return;
  asio::post(io_, [self = shared_from_this()] { self->write(); });
}

void request_stream::write() {
  if (is_closed_) return;
  prepare_write();
  is_write_due_ = false;
  if (!failure_.empty()) {
    output_.clear();
    return fail_requests(failure_);
  }
  if (!is_writable_ || output_.empty()) return;
  std::error_code error;
  written_ += socket_.write_some(asio::buffer(output_) + written_, error);
  if (error && error != asio::error::would_block) return fail(error.message());
  // Moving the rest after every partial write would take quadratic time.
  if (2 * written_ >= output_.size()) output_.erase(0, std::exchange(written_, 0));
  if (output_.empty()) return;
  is_writable_ = false;
  socket_.async_wait(tcp::socket::wait_write, [self = shared_from_this()](std::error_code failed) {
    if (failed) return self->fail(failed.message());
    self->is_writable_ = true;
    self->write_soon();
  });
}

/// Counts ticks, so that a request neither reads the clock nor sets a timer.
void request_stream::watch_timeout() {
  static constexpr int ticks_per_timeout = 8;
  timer_.expires_after(timeout_ / ticks_per_timeout);
  timer_.async_wait([this, self = shared_from_this()](std::error_code error) {
    if (error || !failure_.empty()) return;
    silent_ticks_ = awaits_reply() ? silent_ticks_ + 1 : 0;
    if (silent_ticks_ > ticks_per_timeout) return fail("no reply within " + to_text(timeout_));
    watch_timeout();
  });
}

}  // namespace tool::bench
