#pragma once

#include <cstddef>
#include <system_error>
#include <utility>

#include "base/event_buffer.hpp"
#include "net/outlet.hpp"

namespace artillery::net {

template <class Event>
struct event_source : detail::event_buffer<Event> {
  using detail::event_buffer<Event>::event_buffer;
  [[nodiscard]] taken<Event> take() { return taken<Event>{std::in_place, std::error_code{}, this->pop()}; }
};

/// The `event_buffer` from which `async_next_event` reads. Any thread may call all functions.
template <class Event>
class event_queue : public outlet<Event, event_source<Event>> {
public:
  using source = event_source<Event>;
  static constexpr std::size_t readers_max = 1024;

  event_queue(std::size_t events_max, typename source::overflow_event overflow, std::size_t bytes_max = 0,
              asio::any_io_executor home = {})
      : outlet<Event, source>{source{{events_max, bytes_max}, overflow}, readers_max, std::move(home)} {}

  /// For an event without a payload. Returns false if it is dropped.
  bool push(Event event) {
    bool is_queued = false;
    this->change([&](source& into) { is_queued = into.push(std::move(event), 0); });
    return is_queued;
  }
};

}  // namespace artillery::net
