// The streams of a hub that need no socket on its strand: those within this process, and those that a lane serves.

#include <asio/post.hpp>
#include <utility>

#include "net/stream/stream_hub.hpp"

namespace artillery::net {

std::shared_ptr<piped_stream> stream_hub::make_piped(std::shared_ptr<pipe> shared, pipe::side which,
                                                     const connection& identity) {
  if (mailbox_ == nullptr) mailbox_ = mailbox::open(executor_);
  listener& here = *this;  // `make_shared` has no access to the private base class
  return std::make_shared<piped_stream>(std::move(shared), which, mailbox_, identity, limits_, here, counters_);
}

void stream_hub::open_piped(std::uint64_t number, const endpoint& to, std::shared_ptr<pipe> shared) {
  const auto made = make_piped(std::move(shared), pipe::side::opener, connection::stream(number, to));
  if (streams_.contains(number)) return;
  streams_.insert({number, made});
  asio::post(executor_, [weak = weak_from_this(), made] {
    const auto self = weak.lock();
    if (self == nullptr) return;
    made->start();
    self->stream_state(*made, link_state::up);
  });
}

/// Such a stream takes no file descriptor, so it is accepted even above `connections_max`.
void stream_hub::accept_piped(std::shared_ptr<pipe> shared) {
  if (observer_ == nullptr || !acceptor_.is_open()) return piped_stream::refuse(*shared, pipe::side::acceptor);
  const auto made = make_piped(std::move(shared), pipe::side::acceptor, connection::stream(next_accepted_, bound()));
  next_accepted_ += 2;
  ++accepted_now_;
  streams_.insert({.key = made->identity().number, .end = made, .was_up = true});
  made->start();
  observer_->stream_link(made->identity(), link_state::up);
}

bool stream_hub::move(std::uint64_t number, std::shared_ptr<lane> to) {
  const entry* const at = streams_.find(number);
  auto* const socket = at == nullptr ? nullptr : dynamic_cast<framed_stream*>(at->end.get());
  if (socket == nullptr) return false;
  return socket->leave_when_idle([this, number, to = std::move(to)](framed_stream::parts what) {
    auto shared = std::make_shared<pipe>();
    const auto made = make_piped(shared, pipe::side::acceptor, what.identity);
    streams_.find(number)->end = made;
    made->start();
    to->take(std::move(what), std::move(shared));
  });
}

}  // namespace artillery::net
