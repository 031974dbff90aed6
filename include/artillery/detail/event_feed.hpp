#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/bind_cancellation_slot.hpp>
#include <asio/cancellation_signal.hpp>
#include <asio/dispatch.hpp>
#include <asio/error.hpp>
#include <asio/strand.hpp>
#include <memory>
#include <system_error>
#include <utility>

#include "artillery/detail/async.hpp"

namespace artillery::detail {

/// Passes every event of one object to a function, until the feed is cancelled or the object has ended. The pending
/// operation keeps the feed alive. `Take` returns false if the receiver is gone.
template <class Event, class Read, class Take>
class event_feed : public std::enable_shared_from_this<event_feed<Event, Read, Take>> {
public:
  using strand = asio::strand<asio::any_io_executor>;

  event_feed(const asio::any_io_executor& executor, Read read, Take take, completion<void(std::error_code)> done)
      : strand_{executor}, read_{std::move(read)}, take_{std::move(take)}, done_{std::move(done)} {}

  [[nodiscard]] const strand& executor() const noexcept { return strand_; }

  void start() {
    on_cancel(done_.slot(), this->shared_from_this(), [](event_feed& self) {
      self.cancelled_ = true;
      self.cancellation_.emit(asio::cancellation_type::all);
    });
    // A strand that is created while its context ends would never destroy its queue, which owns this object.
    dispatch_task(strand_.get_inner_executor(), task::of([self = this->shared_from_this()] {
                    asio::dispatch(self->strand_, [self] { self->next(); });
                  }));
  }

private:
  void next() {
    if (cancelled_) return done_(asio::error::operation_aborted);
    const auto take = [self = this->shared_from_this()](std::error_code error, const Event& what) {
      if (error) return self->done_(error);
      if (!self->take_(what)) return abort_call(self->done_);
      self->next();
    };
    const asio::any_io_executor on{strand_};
    read_(completion<void(std::error_code, Event)>{asio::bind_cancellation_slot(cancellation_.slot(), take), on});
  }

  strand strand_;
  Read read_;
  Take take_;
  completion<void(std::error_code)> done_;
  asio::cancellation_signal cancellation_;
  bool cancelled_ = false;
};

/// Connects two modules by the states behind their handles. So each handle may be moved or destroyed at any time.
struct forwarding {
  /// Passes the events of a beacon or cluster to `take`.
  template <class Event, class Source, class Take, class Token>
  static auto start(Source& from, Take take, Token&& token) {
    const auto read = [weak = std::weak_ptr{from.state_}](completion<void(std::error_code, Event)> done) {
      const auto state = weak.lock();
      state == nullptr ? abort_call(done) : Source::start_next_event(state, std::move(done));
    };
    const asio::any_io_executor executor = from.get_executor();
    return initiate<void(std::error_code)>(
        std::forward<Token>(token), executor, [executor, read, take](completion<void(std::error_code)> done) {
          std::make_shared<event_feed<Event, decltype(read), Take>>(executor, read, take, std::move(done))->start();
        });
  }

  /// Returns a function that passes the endpoints of `seeds_in(event)` to a cluster.
  template <class Cluster, class Find>
  static auto to_cluster(Cluster& to, Find seeds_in) {
    return [weak = std::weak_ptr{to.state_}, seeds_in](const auto& what) {
      const auto state = weak.lock();
      if (state == nullptr) return false;
      for (const auto& at : seeds_in(what)) static_cast<void>(Cluster::give_advisory_seed(state, at));
      return true;
    };
  }
  /// Returns a function that passes `hint_in(event)` to a replica.
  template <class Replica, class Find>
  static auto to_replica(Replica& to, Find hint_in) {
    return [weak = std::weak_ptr{to.binding_}, hint_in](const auto& what) {
      const auto state = weak.lock();
      if (state == nullptr) return false;
      if (const auto hint = hint_in(what)) Replica::give_hint(*state, hint->about, hint->what);
      return true;
    };
  }
};

}  // namespace artillery::detail
