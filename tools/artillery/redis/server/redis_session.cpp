#include "redis/server/redis_session.hpp"

#include <asio/buffer.hpp>
#include <asio/post.hpp>
#include <asio/write.hpp>
#include <utility>

#include "artillery/asio_endpoint.hpp"

namespace tool::agent {
namespace {

/// A connection that once had large replies does not keep the memory.
constexpr std::size_t outgoing_kept_max = std::size_t{16} << 10U;
constexpr std::size_t read_ahead_max = std::size_t{32} << 20U;

}  // namespace

redis_session::redis_session(asio::ip::tcp::socket socket, redis_service& of,
                             const redis::request_reader::limits& allowed, warning_sink warn)
    : socket_{std::move(socket)}, service_{of}, requests_{allowed}, warn_{std::move(warn)} {}

void redis_session::start(std::uint64_t number) {
  std::error_code ignored;
  socket_.set_option(asio::ip::tcp::no_delay{true}, ignored);
  socket_.set_option(asio::socket_base::keep_alive{true}, ignored);  // notices clients whose machine has failed
  socket_.non_blocking(true, ignored);
  const artillery::endpoint local = artillery::from_asio(socket_.local_endpoint(ignored));
  std::string addresses = "addr=" + artillery::to_string(artillery::from_asio(socket_.remote_endpoint(ignored))) +
                          " laddr=" + artillery::to_string(local);
  talk_ =
      std::make_shared<redis::conversation>(service_, number, std::move(addresses), local, [weak = weak_from_this()] {
        if (const auto self = weak.lock()) self->proceed_soon();
      });
  read();
}

void redis_session::stop() {
  if (!socket_.is_open()) return;
  service_.client_ended();
  talk_->close();
  if (const std::string warning = talk_->take_warning(); !warning.empty()) warn_(warning);
  std::error_code ignored;
  socket_.close(ignored);
  kept_.reset();
}

/// The chain answers requests in groups. Their replies leave with one system call.
void redis_session::proceed_soon() {
  if (std::exchange(is_due_, true)) return;
  if (!talk_->has_unfinished() && !service_.connections().follows_other(*this)) return proceed();
  service_.connections().request_turn(shared_from_this());
}

void redis_session::take_turn() {
  proceed();
}

/// Handles what has arrived, sends what is ready, and reads on.
void redis_session::proceed() {
  if (!socket_.is_open()) return;
  if (talk_->is_overrun()) return stop();
  is_due_ = true;
  handle_requests();
  const bool has_more = talk_->is_full();
  const bool has_sent = send();
  // Sending has made room for more. Other clients come first.
  is_due_ = has_sent && (has_more || talk_->has_replies());
  if (is_due_) return asio::post(socket_.get_executor(), [self = shared_from_this()] { self->proceed(); });
  kept_ = talk_->has_unfinished() ? shared_from_this() : nullptr;
  const bool ends = talk_->is_over() || is_at_end_;
  if (ends && !talk_->has_unfinished() && !is_sending_) return stop();
  if (ends) return;
  if (!has_more) return read_in_turn();
  if (is_sending_) read_ahead();
}

/// Asio first tries to read at once, which finds nothing so soon after a reply. On a busy thread, the next request has
/// usually arrived when the other clients have had their turn.
void redis_session::read_in_turn() {
  if (is_reading_) return;
  if (!service_.connections().follows_other(*this)) return read();
  is_reading_ = true;
  asio::post(socket_.get_executor(), [self = shared_from_this()] {
    self->is_reading_ = false;
    self->read();
  });
}

/// Some clients send a whole pipeline before they read any reply. Unless the agent takes it, both wait for ever.
void redis_session::read_ahead() {
  if (is_reading_) return;
  if (requests_.size() >= read_ahead_max / 16) requests_.reserve(read_ahead_max);
  if (requests_.size() < read_ahead_max) return read();
  if (std::exchange(has_warned_, true)) return;
  warn_("a client of Redis has sent " + std::to_string(read_ahead_max >> 20U) +
        " MiB of requests without reading the replies. It has to wait until it reads them. If it hangs, use shorter "
        "pipelines");
}

void redis_session::handle_requests() {
  try {
    while (!talk_->is_full() && !talk_->is_over() && handle_next()) continue;
    talk_->end_input();
  } catch (const redis::protocol_error& why) {
    talk_->refuse(why);
  }
}

bool redis_session::handle_next() {
  switch (requests_.next()) {
    case redis::request_reader::outcome::incomplete: return false;
    case redis::request_reader::outcome::whole: talk_->handle(requests_.request(), requests_.has_more()); return true;
    case redis::request_reader::outcome::too_large: talk_->refuse_large(); return true;
  }
  return false;
}

void redis_session::read() {
  if (std::exchange(is_reading_, true)) return;
  const auto room = requests_.room();
  socket_.async_read_some(asio::buffer(room.data(), room.size()),
                          [self = shared_from_this()](std::error_code error, std::size_t size) {
                            self->is_reading_ = false;
                            self->is_at_end_ = static_cast<bool>(error);
                            self->requests_.received(size);
                            self->proceed();
                          });
}

/// Returns true if there were replies, and the system has taken all of them.
bool redis_session::send() {
  if (is_sending_) return false;
  talk_->take_replies(outgoing_);
  if (outgoing_.empty()) return false;
  std::error_code ignored;  // the next write meets it again
  return finish_sending(socket_.write_some(asio::buffer(outgoing_), ignored));
}

/// Sends the rest of `outgoing_` when the system takes it. Returns true if there is none. If the client is gone, its
/// replies are dropped. Its requests that have arrived are still carried out, until a read finds the end.
bool redis_session::finish_sending(std::size_t sent) {
  if (sent == outgoing_.size() || is_gone_) {
    forget_sent();
    return true;
  }
  is_sending_ = true;
  asio::async_write(socket_, asio::buffer(outgoing_) + sent,
                    [self = shared_from_this()](std::error_code error, std::size_t) {
                      self->is_gone_ = static_cast<bool>(error);
                      self->is_sending_ = false;
                      self->forget_sent();
                      self->proceed();
                    });
  return false;
}

void redis_session::forget_sent() {
  outgoing_.clear();
  if (outgoing_.capacity() > outgoing_kept_max) outgoing_.shrink_to_fit();
}

}  // namespace tool::agent
