#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <system_error>
#include <utility>

#include "artillery/detail/async.hpp"

namespace artillery::net {

/// A bounded queue of events, in order, from which `async_next_event` reads. If the consumer is too slow, the newest
/// events are dropped, and an event made by `overflow(lost)` takes their place in the queue.
///
/// Thread safety: call `reserve` from any thread, everything else on the owner's strand.
template <class Event>
class event_queue {
public:
  using waiting = detail::completion<void(std::error_code, Event)>;
  using overflow_event = std::function<Event(std::uint64_t lost)>;
  using payload_size = std::size_t (*)(const Event&);

  /// For events whose size has a small upper bound, so that their number limits their bytes.
  event_queue(std::size_t events_max, overflow_event overflow)
      : event_queue{events_max, std::move(overflow), 0, [](const Event&) { return std::size_t{0}; }} {}
  /// For events with payloads. These have at most `bytes_max` bytes together, but a single one may be larger.
  event_queue(std::size_t events_max, overflow_event overflow, std::size_t bytes_max, payload_size size_of)
      : events_max_{events_max}, bytes_max_{bytes_max}, overflow_{std::move(overflow)}, size_of_{size_of} {}

  [[nodiscard]] std::uint64_t reserve() noexcept { return waiting_.reserve(); }

  void push(Event event) {
    if (events_.empty() && lost_ == 0 && !waiting_.empty()) {
      waiting_.complete_first({}, std::move(event));
      return;
    }
    const std::size_t added = size_of_(event);
    const bool fits = added == 0 || bytes_ == 0 || bytes_ + added <= bytes_max_;
    if (fits && lost_ != 0 && events_.size() < events_max_) events_.push_back(overflow_(std::exchange(lost_, 0)));
    if (fits && events_.size() < events_max_) {
      events_.push_back(std::move(event));
      bytes_ += added;
    } else {
      ++lost_;
    }
  }

  /// Completes `what` with the next event, as soon as there is one. After `close`, queued events are still returned.
  void next(std::uint64_t number, waiting what) {
    if (!events_.empty()) {
      Event event{std::move(events_.front())};
      events_.pop_front();
      bytes_ -= size_of_(event);
      what({}, std::move(event));
    } else if (lost_ != 0) {
      what({}, overflow_(std::exchange(lost_, 0)));
    } else {
      waiting_.add(number, std::move(what));
    }
  }

  bool cancel(std::uint64_t number) { return waiting_.cancel(number); }
  void close(std::error_code error) { waiting_.close(error); }
  [[nodiscard]] std::size_t size() const noexcept { return events_.size(); }

private:
  std::size_t events_max_;
  std::size_t bytes_max_;
  overflow_event overflow_;
  payload_size size_of_;
  std::deque<Event> events_;
  std::size_t bytes_ = 0;
  std::uint64_t lost_ = 0;
  detail::waiting_list<void(std::error_code, Event)> waiting_;
};

}  // namespace artillery::net
