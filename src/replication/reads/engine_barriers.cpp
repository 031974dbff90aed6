#include "replication/reads/engine_barriers.hpp"

#include <algorithm>
#include <chrono>

#include "artillery/error.hpp"
#include "base/deadline.hpp"
#include "replication/chain/placement.hpp"

namespace artillery::replication {

void engine_barriers::cancel(request_id request) {
  std::erase_if(calls_, [request](const call& each) { return each.request == request; });
}

bool engine_barriers::begin_read(request_id read, time_point now) {
  if (read_ != 0 || (reads_at_ && now < *reads_at_)) return false;
  reads_at_.reset();
  for (call& each : calls_) {
    if (!each.position) read_ = each.read = read;
  }
  return read_ != 0;
}

void engine_barriers::end_read(std::optional<std::uint64_t> position, time_point now) {
  for (call& each : calls_) {
    if (each.read == read_) each.position = position;
  }
  read_ = 0;
  if (!position) reads_at_ = now + std::chrono::milliseconds{20};
}

bool engine_barriers::needs_batch(std::uint64_t committed) const noexcept {
  return std::ranges::any_of(calls_, [&](const call& each) { return each.position && *each.position <= committed; });
}

engine_barriers::outcomes engine_barriers::take_ended(std::optional<std::uint64_t> in_engine, time_point now) {
  outcomes ended;
  std::erase_if(calls_, [&](const call& each) {
    const bool passes = each.position && in_engine && *each.position <= *in_engine;
    if (!passes && (!each.deadline || now < *each.deadline)) return false;
    ended.emplace_back(each.request, passes ? std::error_code{} : make_error_code(errc::timed_out));
    return true;
  });
  return ended;
}

engine_barriers::outcomes engine_barriers::take_refused(const view& chain, const node_id& self, std::size_t wanted) {
  const bool is_full = chain.epoch != 0 && chain.replicas.size() >= wanted;
  if (!is_full || includes_node(chain.replicas, self) || includes_node(chain.learners, self)) return {};
  outcomes ended;
  for (const call& each : std::exchange(calls_, {})) ended.emplace_back(each.request, errc::not_serving);
  return ended;
}

std::optional<time_point> engine_barriers::next_deadline() const noexcept {
  std::optional<time_point> next;
  for (const call& each : calls_) next = detail::earlier_of(next, each.deadline, reads_at_);
  return next;
}

}  // namespace artillery::replication
