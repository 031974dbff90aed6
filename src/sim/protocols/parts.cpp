#include "artillery/sim/parts.hpp"

#include <algorithm>
#include <stdexcept>
#include <utility>

namespace artillery::sim {

connection part::inner(connection which) const noexcept {
  if (which.outgoing()) which.number -= first_stream_;
  return which;
}

void part::defer(time_point now, callback what) {
  if (deferred_.empty()) deferred_at_ = now;
  deferred_.push_back(std::move(what));
}

void part::run_deferred(time_point now, network_effects& out) {
  for (const callback& each : std::exchange(deferred_, {})) each(now, out);
}

std::optional<time_point> part::with_deferred(std::optional<time_point> deadline) const noexcept {
  return deferred_.empty() ? deadline : std::min(deferred_at_, deadline.value_or(deferred_at_));
}

void part::require_start(bool has_started) {
  if (has_started) return;
  throw std::logic_error{
      "a cluster_member or chain_client is used before its start: add it to a world, or run the program that "
      "contains it as sim::with_parts<program, &program::member>"};
}

}  // namespace artillery::sim
