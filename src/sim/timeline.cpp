#include "sim/timeline.hpp"

#include <algorithm>

namespace artillery::sim {

event timeline::pop() {
  now_ = std::max(now_, queue_.next());
  return queue_.pop();
}

void timeline::schedule(time_point when, std::function<void()> what) {
  const std::uint64_t number = next_call();
  scheduled_.emplace(number, std::move(what));
  queue_.push(std::max(when, now_), event{.kind = event_kind::scheduled, .from = connection::stream(number)});
}

void timeline::run_scheduled(const event& what) {
  const auto found = scheduled_.find(what.from.number);
  const auto run = std::move(found->second);
  scheduled_.erase(found);
  run();
}

void timeline::record(const event& what) {
  ++counters_.events;
  trace_.add(now_.time_since_epoch().count())
      .add(what.kind)
      .add(what.at)
      .add(what.from.number)
      .add(what.message.view());
}

void timeline::show(trace_event what) {
  what.at = now_;
  if (watcher_) watcher_(what);
}

void timeline::show(trace_event::kind what, host where, std::optional<host> other) {
  show({.what = what, .where = where, .other = other});
}

}  // namespace artillery::sim
