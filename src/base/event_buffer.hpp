#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <utility>

namespace artillery::detail {

/// A number of events, and the size of their payloads.
struct queue_load {
  std::size_t count = 0;
  std::size_t bytes = 0;

  void add(std::size_t size) noexcept {
    ++count;
    bytes += size;
  }
  void remove(std::size_t size) noexcept {
    --count;
    bytes -= size;
  }
};

/// How full a queue is.
struct queue_level {
  queue_load used{};
  queue_load limit{SIZE_MAX, SIZE_MAX};

  /// A single payload may exceed the limit on bytes.
  [[nodiscard]] bool has_room(std::size_t size) const noexcept {
    return used.count < limit.count && (size == 0 || used.bytes == 0 || used.bytes + size <= limit.bytes);
  }
};

/// Events that the application has not read yet, in order. Those that may be dropped and those that must be kept count
/// separately against the limit, so neither kind displaces the other.
template <class Event>
class event_buffer {
public:
  /// Makes the event that takes the place of dropped ones.
  using overflow_event = Event (*)(std::uint64_t lost);

  event_buffer(queue_load limit, overflow_event overflow)
      : droppable_{.limit = limit}, kept_{.limit = limit}, overflow_{overflow} {}

  /// Drops the event, and returns false, if there is no room.
  bool push(Event&& event, std::size_t size) {
    if (!droppable_.has_room(size)) {
      note_loss();
      return false;
    }
    entries_.emplace_back(std::move(event), size, std::exchange(lost_, 0), false);
    droppable_.used.add(size);
    return true;
  }
  /// Never drops the event. The producer must stay within `kept()`.
  void keep(Event&& event, std::size_t size) {
    entries_.emplace_back(std::move(event), size, std::exchange(lost_, 0), true);
    kept_.used.add(size);
  }
  void note_loss() noexcept { ++lost_; }

  [[nodiscard]] const queue_level& kept() const noexcept { return kept_; }
  [[nodiscard]] bool empty() const noexcept { return entries_.empty() && lost_ == 0; }
  [[nodiscard]] std::size_t size() const noexcept { return entries_.size(); }

  /// The buffer must not be empty.
  [[nodiscard]] Event pop() {
    std::uint64_t& lost = entries_.empty() ? lost_ : entries_.front().lost_before;
    if (lost != 0) return overflow_(std::exchange(lost, 0));
    entry& first = entries_.front();
    (first.is_kept ? kept_ : droppable_).used.remove(first.size);
    Event event{std::move(first.event)};
    entries_.pop_front();
    return event;
  }

private:
  struct entry {
    entry(Event&& what, std::size_t bytes, std::uint64_t lost, bool keeps)
        : event{std::move(what)}, size{bytes}, lost_before{lost}, is_kept{keeps} {}

    Event event;
    std::size_t size;
    std::uint64_t lost_before;
    bool is_kept;
  };

  std::deque<entry> entries_;
  std::uint64_t lost_ = 0;  // after the last entry
  queue_level droppable_;
  queue_level kept_;
  overflow_event overflow_;
};

}  // namespace artillery::detail
