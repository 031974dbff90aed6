#include "bench/phase.hpp"

#include <algorithm>
#include <utility>

namespace tool::bench {

phase::phase(const phase_context& context, const phase_plan& plan)
    : context_{context},
      plan_{plan},
      schedule_{plan.arrivals},
      found_{.rate = plan.arrivals.rate, .shares = context.requests.mix().shares} {
  for (std::uint64_t i = 0; i < plan.depth; ++i) {
    for (const auto& each : context.clients) idle_.push_back(&slots_.emplace_back(*this, *each));
  }
}

void phase::advance(artillery::duration now) {
  if (has_ended_) return;
  while (!idle_.empty()) {
    const auto intended_start = schedule_.take(now);
    if (!intended_start) break;
    slot& at = *idle_.front();
    idle_.pop_front();
    // The wait for a free slot is the system's doing, and the rest is the load generator's.
    if (found_.rate != 0) found_.lateness.add(now - std::max(*intended_start, at.since));
    at.intended_start = *intended_start;
    at.since = now;
    at.is_busy = true;
    send(at);
  }
  if (schedule_.is_over(now)) {
    if (!awaits_replies()) finish(now);
  } else if (!idle_.empty()) {
    context_.driver.wake_at(schedule_.next_due());
  }
}

void phase::send(slot& at) {
  const std::uint64_t number = plan_.arrivals.own.number(found_.sent++);
  at.current = plan_.kind == phase_kind::workload ? context_.requests.next()
                                                  : request{operation::insert, number % context_.requests.objects()};
  at.is_reading = at.current.what != operation::update && at.current.what != operation::insert;
  context_.records.write_key(at.current.object, at.key);
  if (plan_.kind == phase_kind::erase) return at.sender.erase(at.key, at);
  switch (at.current.what) {
    case operation::read:
    case operation::read_update: return at.sender.read(at.key, at);
    case operation::update: return at.sender.update(at.key, context_.records.next_value(), at);
    case operation::insert: return at.sender.insert(at.key, context_.records.next_value(), at);
    case operation::scan: return at.sender.scan(at.key, at.current.length, at);
  }
}

void phase::succeeded(slot& at, std::size_t records) {
  if (has_ended_) return release(at, {});
  if (std::exchange(at.is_reading, false)) {
    if (records == 0) ++found_.absent.at(at.kind());
    if (records == 0 && !plan_.allows_misses)
      return failed(at, "a " + std::string{operation_names.at(at.kind())} + " of " + at.key +
                            " missed a record whose write was acknowledged: the system has lost or evicted it, or "
                            "another client has deleted it. See the system's logs");
    if (at.current.what == operation::read_update) return at.sender.update(at.key, context_.records.next_value(), at);
  }
  if (at.current.what == operation::insert && plan_.kind == phase_kind::workload)
    context_.requests.inserted(at.current.object);
  if (std::exchange(needs_part_, false)) found_.parts.push_back({context_.system.describe(), found_.length()});
  // One reading of the clock ends this operation and starts the next.
  const artillery::duration now = context_.driver.now();
  part& last = found_.parts.back();
  last.until = now;
  last.by_operation.at(at.kind()).add(now - at.intended_start);
  release(at, now);
}

void phase::failed(slot& at, std::string_view reason) {
  if (has_ended_) return release(at, {});
  ++found_.failed.at(at.kind());
  stop(reason);
  release(at, context_.driver.now());
}

void phase::release(slot& at, artillery::duration now) {
  at.is_busy = false;
  at.since = now;
  idle_.push_back(&at);
  advance(now);
}

void phase::check_timeout() {
  if (has_ended_) return;
  const artillery::duration now = context_.driver.now();
  const auto is_overdue = [&](const slot& each) { return each.is_busy && now - each.since >= plan_.timeout; };
  if (std::ranges::none_of(slots_, is_overdue)) return;
  for (const slot& each : slots_) {
    if (each.is_busy) ++found_.failed.at(each.kind());
  }
  stop(context_.system.explain_timeout(plan_.timeout));
  finish(now);
}

void phase::stop(std::string_view reason) {
  if (has_ended_ || !found_.ended_early.empty()) return;
  found_.ended_early = reason;
  const artillery::duration now = context_.driver.now();
  schedule_.stop(now);
  advance(now);
}

void phase::finish(artillery::duration now) {
  has_ended_ = true;
  found_.unsent = schedule_.backlog(now);
  // n arrivals take n intervals, even if the last reply comes sooner. Otherwise throughput would exceed the rate.
  if (!found_.parts.empty() && found_.ended_early.empty())
    found_.parts.back().until = std::max(found_.length(), schedule_.next_due());
  context_.driver.finished();
}

}  // namespace tool::bench
