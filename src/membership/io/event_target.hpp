#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <variant>

#include "membership/messaging/event_size.hpp"
#include "net/event_queue.hpp"

namespace artillery::membership {

/// A queue from which the application reads the events of membership. Any thread may call all functions.
class event_target {
public:
  event_target() = default;
  event_target(const event_target&) = delete;
  event_target& operator=(const event_target&) = delete;
  virtual ~event_target() = default;

  /// Never drops a message: the core delivers only those for which `message_level` has room.
  virtual void push(event&& what) = 0;
  virtual void note_loss() = 0;
  [[nodiscard]] virtual detail::queue_level message_level() const = 0;
};

/// `Event` is `event`, or a variant that can hold one.
template <class Event, class Overflow>
class event_target_of final : public event_target {
public:
  event_target_of(const asio::any_io_executor& user, std::size_t events_max, std::size_t bytes_max)
      : queue{events_max, [](std::uint64_t lost) { return Event{Overflow{lost}}; }, bytes_max, user} {}

  void push(event&& what) override {
    const std::size_t size = payload_size_of(what);
    queue.change([&](auto& into) {
      if (std::holds_alternative<message>(what)) return into.keep(std::move(what), size);
      into.push(std::move(what), size);
    });
  }
  void note_loss() override {
    queue.change([](auto& into) { into.note_loss(); });
  }
  [[nodiscard]] detail::queue_level message_level() const override {
    if (queue.is_closed()) return {.limit = {0, 0}};
    return queue.inspect([](const auto& of) { return of.kept(); });
  }

  net::event_queue<Event> queue;
};

/// Where a node wants the events of its cluster. The cluster's own queue then serves the node itself: it receives the
/// reserved topics, and a copy of the events without a topic.
struct event_diversion {
  std::shared_ptr<event_target> application;
  std::string reserved_prefix;
  std::function<void(const event&)> observe;  ///< sees all events for the application, also those of subscriptions
};

}  // namespace artillery::membership
