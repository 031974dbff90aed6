#include "net/stream/lane.hpp"

#include <asio/error.hpp>
#include <new>
#include <utility>

namespace artillery::net {

/// A socket and the pipe to its hub. Whenever one of them is congested, the other one is held.
class lane::served_stream final : public std::enable_shared_from_this<served_stream>, private stream::listener {
public:
  served_stream(std::shared_ptr<lane> owner, const strand& executor) : lane_{std::move(owner)}, life_{executor} {}
  ~served_stream() = default;
  served_stream(const served_stream&) = delete;
  served_stream& operator=(const served_stream&) = delete;

  void start(framed_stream::parts what, std::shared_ptr<pipe> to_hub) {
    listener& here = *this;  // `make_shared` has no access to the private base class
    // It counts as outgoing, since only one end of a pipe may pause while it is congested.
    hub_ = std::make_shared<piped_stream>(std::move(to_hub), pipe::side::opener, lane_->mailbox_, connection::stream(1),
                                          lane_->limits_, here, lane_->counters_);
    socket_ = std::make_shared<framed_stream>(stream_socket{life_.get_executor()}, what.identity, lane_->limits_, here,
                                              lane_->counters_);
    // The handler owns this object until `end`, or until the execution context is destroyed.
    life_.expires_at(strand_timer::time_point::max());
    life_.async_wait([self = shared_from_this()](std::error_code) {});
    hub_->start();
    socket_->go_on(std::move(what));
  }

private:
  void frames_begin() override {
    answering_ = std::unique_lock{lane_->answering_};
    if (lane_->responder_ != nullptr) lane_->responder_->frames_begin();
    is_in_read_ = true;
  }

  void stream_frame(stream& from, const bytes& frame) override {
    if (&from != hub_.get()) {
      if (lane_->responder_ == nullptr || !lane_->responder_->answer(frame, from)) hub_->send({}, {&frame, 1});
      return;
    }
    try {
      socket_->send({}, {&frame, 1});
    } catch (const std::bad_alloc&) {
      end(std::make_error_code(std::errc::not_enough_memory));
    }
  }

  void frames_end(stream& /*from*/) override {
    answering_.unlock();
    is_in_read_ = false;
    hub_->flush();
    socket_->flush();
    lane_->publish_counters();
  }

  bool will_flush(stream& /*which*/) override { return is_in_read_; }

  void stream_state(stream& which, link_state state) override {
    stream& other = &which == hub_.get() ? static_cast<stream&>(*socket_) : *hub_;
    other.hold(state == link_state::congested);
  }

  /// Both kinds of progress show the hub that the peer is alive.
  void stream_progress(stream& /*which*/, transfer /*what*/) override { hub_->report_arriving(); }

  void stream_refused(stream& /*which*/, std::error_code why) override { hub_->fail(why, true); }

  /// If the hub has closed the stream, the socket first sends what is queued.
  void stream_ended(stream& which, std::error_code why) override {
    if (&which == hub_.get() && why == asio::error::eof) return socket_->close();
    end(why);
  }

  void end(std::error_code why) {
    socket_->abort();
    hub_->fail(why ? why : asio::error::eof);
    hub_->abort();
    life_.cancel();
    lane_->publish_counters();
  }

  std::shared_ptr<lane> lane_;
  strand_timer life_;
  std::shared_ptr<piped_stream> hub_;
  std::shared_ptr<framed_stream> socket_;
  std::unique_lock<std::mutex> answering_;
  bool is_in_read_ = false;
};

lane::lane(const asio::any_io_executor& executor, const stream_limits& limits, std::unique_ptr<responder> answers)
    : mailbox_{mailbox::open(strand{executor})}, limits_{limits}, responder_{std::move(answers)} {
  // A queue here also takes what was on its way when it became congested.
  limits_.queue_bytes_max *= 2;
}

void lane::take(framed_stream::parts what, std::shared_ptr<pipe> to_hub) {
  time_point none = time_point::max();
  waits_since_.compare_exchange_strong(none, clock::now());
  mailbox_->post([self = shared_from_this(), parts = std::make_shared<framed_stream::parts>(std::move(what)),
                  to_hub = std::move(to_hub)] {
    self->waits_since_ = time_point::max();
    try {
      std::make_shared<served_stream>(self, self->mailbox_->executor())->start(std::move(*parts), to_hub);
    } catch (const std::bad_alloc&) {
      piped_stream::refuse(*to_hub, pipe::side::opener);  // the peer connects again
    }
  });
}

void lane::stop_answering() noexcept {
  const std::lock_guard guard{answering_};
  responder_.reset();
}

void lane::publish_counters() {
  const std::lock_guard guard{counting_};
  counted_ = counters_;
}

stream_counters lane::counters() const {
  const std::lock_guard guard{counting_};
  return counted_;
}

}  // namespace artillery::net
