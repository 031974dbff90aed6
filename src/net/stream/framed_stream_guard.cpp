// The parts of a stream that only exist with keys.

#include <algorithm>
#include <array>
#include <asio/buffer.hpp>
#include <utility>

#include "artillery/error.hpp"
#include "net/stream/framed_stream.hpp"

namespace artillery::net {
namespace {

// Number of bytes that are encrypted for one write.
constexpr std::size_t encrypted_at_once_max = std::size_t{64} << 10U;
constexpr std::size_t read_size = std::size_t{64} << 10U;
constexpr std::size_t read_size_idle = std::size_t{2} << 10U;

}  // namespace

std::size_t framed_stream::write_encrypted(std::error_code& error) {
  if (guard_->outgoing().empty()) {
    std::array<bytes_view, write_queue::pieces_max> pieces;
    std::size_t count = queue_.gather(pieces);
    std::size_t size = 0;
    for (std::size_t i = 0; i < count; ++i) {
      pieces[i] = pieces[i].first(std::min(pieces[i].size(), encrypted_at_once_max - size));
      size += pieces[i].size();
    }
    error = guard_->write({pieces.data(), count});
    if (error) return 0;
    queue_.consume(size);
  }
  const bytes_view ready = guard_->outgoing();
  const std::size_t written = socket_.write_some(asio::const_buffer{ready.data(), ready.size()}, error);
  if (!error) guard_->sent(written);
  return written;
}

/// Call this when the guard has decrypted everything that arrived.
void framed_stream::read_encrypted() {
  encrypted_.resize(is_busy_ ? read_size : read_size_idle);
  socket_.async_read_some(asio::mutable_buffer{encrypted_.data(), encrypted_.size()},
                          [self = shared_from_this()](std::error_code error, std::size_t count) {
                            if (self->phase_ == phase::ended) return;
                            if (error) return self->read_ended(error);
                            ++self->counters_->reads;
                            self->counters_->bytes_received += count;
                            if (self->phase_ == phase::proving) return self->prove(count);
                            self->is_busy_ |= count == self->encrypted_.size();
                            const auto refused = self->guard_->receive(bytes_view{self->encrypted_}.first(count));
                            if (refused) return self->fail(refused);
                            self->take_turn(true);
                          });
}

void framed_stream::prove(std::size_t arrived) {
  unproven_bytes_ += arrived;
  if (unproven_bytes_ > limits_.handshake_bytes_max) return refuse(errc::unproven_peer, {});
  const auto refused = guard_->receive(bytes_view{encrypted_}.first(arrived));
  if (refused) return refuse(refused, guard_->outgoing());
  if (!guard_->is_proven()) {
    flush();
    if (phase_ == phase::proving) read_encrypted();
    return;
  }
  timer_.cancel();
  is_flush_due_ = true;  // the end of the handshake shares a write with the first frames
  identity_.certified = guard_->peer();
  now_up();
  if (phase_ != phase::ended) take_turn(false);
}

/// Returns whether more of the current frame was there.
bool framed_stream::decrypt() {
  std::error_code error;
  const std::size_t count = guard_->read(decoder_.prepare(), error);
  if (error) refuse(error, {});  // a server rejects the certificate of a client only after the client is up
  decoder_.commit(count);
  return count != 0;
}

/// Ends a stream to a peer that has no key in common with this node. The answer tells the peer why.
void framed_stream::refuse(std::error_code why, bytes_view answer) {
  std::error_code ignored;  // the peer may be gone, or not read
  socket_.write_some(asio::const_buffer{answer.data(), answer.size()}, ignored);
  told_->stream_refused(*this, why);
  fail(why);
}

}  // namespace artillery::net
