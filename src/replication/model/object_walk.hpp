#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <vector>

#include "artillery/replication/store.hpp"
#include "replication/model/reserved.hpp"

namespace artillery::replication {

[[nodiscard]] inline bool is_empty(const key_range& range) noexcept {
  return !range.to().empty() && range.from() >= range.to();
}

/// Returns the part of `range` that follows `key` in this order.
[[nodiscard]] inline key_range beyond(const key_range& range, const bytes& key, key_order order) {
  if (order == key_order::descending) return {range.from(), key};
  return {std::string{key.text()} + '\0', range.to()};
}

/// Calls `visit(object&)` with the newest version of each object of the range, until it returns false. Objects whose
/// newest version is an erase are included. `expected`: about how many objects are needed.
template <class Visit>
void walk_all(const store& objects, key_range range, key_order order, std::size_t expected, Visit visit) {
  constexpr std::size_t at_once_max = 256;
  for (std::size_t count = expected; !is_empty(range); count = std::min(2 * count, at_once_max)) {
    std::vector<object> some = objects.scan(range, order, std::clamp<std::size_t>(count, 1, at_once_max));
    if (some.empty()) return;
    const bytes last = some.back().key;
    for (object& each : some) {
      if (!visit(each)) return;
    }
    range = beyond(range, last, order);
  }
}

/// The same without the reserved objects, and without the queues of locks.
template <class Visit>
void walk(const store& objects, const key_range& range, key_order order, std::size_t expected, Visit visit) {
  if ((!range.to().empty() && range.to().text() <= reserved_prefix) || shows_lock_queues(range))
    return walk_all(objects, range, order, expected, visit);
  const key_range reserved{reserved_prefix, key_range::prefix(lock_queue_prefix).to()};
  const key_range below{range.from(), reserved.from()};
  const key_range above{std::max(range.from(), reserved.to()), range.to()};
  bool goes_on = true;
  const auto each = [&](object& next) { return goes_on = visit(next); };
  walk_all(objects, order == key_order::ascending ? below : above, order, expected, each);
  if (goes_on) walk_all(objects, order == key_order::ascending ? above : below, order, expected, each);
}

}  // namespace artillery::replication
