#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <utility>

#include "artillery/sim.hpp"
#include "sim/disk.hpp"
#include "sim/event_queue.hpp"
#include "sim/trace.hpp"

namespace artillery::sim {

enum class event_kind : std::uint8_t {
  none,
  datagram,
  frame,
  link,
  completed,
  timer,
  call,
  scheduled,
  stream_timeout,
  stream_drain,  // the link can carry the next waiting frame
  part,          // part of a long frame has arrived
  wake,          // a suspended machine wakes up
  not_opened     // a stream could not be opened, for lack of descriptors
};

/// An event in the future. Its kind determines which fields are used.
struct event {
  event_kind kind = event_kind::none;
  link_state state = link_state::down;
  disk_error error = disk_error::none;
  std::uint32_t life = 0;  // incarnation of the host that it is for: a later one does not receive it
  host at = 0;
  connection from{};  // for datagrams, frames and links; otherwise the number of a stream, operation, timer or call
  bytes message{};
};

/// The time of a world, its future events, and the record of its past: trace, counters and watcher.
class timeline {
public:
  explicit timeline(std::uint64_t seed) { trace_.add(seed); }

  [[nodiscard]] time_point now() const noexcept { return now_; }
  void advance_to(time_point when) noexcept { now_ = when; }
  void push(time_point when, event&& what) { queue_.push(when, std::move(what)); }
  [[nodiscard]] bool has_event_by(time_point end) const noexcept { return !queue_.empty() && queue_.next() <= end; }
  /// Advances the time to the next event, and removes it from the queue.
  [[nodiscard]] event pop();

  /// Returns a new number for a function that runs later.
  [[nodiscard]] std::uint64_t next_call() noexcept { return ++next_call_; }
  void schedule(time_point when, std::function<void()> what);
  /// Runs the function of an event of kind `scheduled`.
  void run_scheduled(const event& what);

  /// Adds an event to the trace, and counts it.
  void record(const event& what);
  [[nodiscard]] sim::trace& trace() noexcept { return trace_; }
  [[nodiscard]] world_counters& counters() noexcept { return counters_; }
  void watch(watcher with) { watcher_ = std::move(with); }
  [[nodiscard]] bool is_watched() const noexcept { return watcher_ != nullptr; }
  /// Passes a trace event to the watcher. This does not change the run.
  void show(trace_event what);
  void show(trace_event::kind what, host where, std::optional<host> other = {});

private:
  // Time does not begin at 0, so that a moment shortly before the start is still a valid time.
  time_point now_{std::chrono::hours{1}};
  event_queue<event> queue_;
  std::map<std::uint64_t, std::function<void()>> scheduled_;
  std::uint64_t next_call_ = 0;
  sim::trace trace_;
  world_counters counters_;
  watcher watcher_;
};

}  // namespace artillery::sim
