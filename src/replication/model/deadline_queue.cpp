#include "replication/model/deadline_queue.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/assert.hpp"

namespace artillery::replication {
namespace {

duration rounded_up(duration deadline) noexcept {
  return (deadline + deadline_queue::step - duration{1}) / deadline_queue::step * deadline_queue::step;
}

}  // namespace

void deadline_queue::group::add(std::uint64_t ticket, std::string_view key) {
  entries.push_back({ticket, keys.size(), key.size()});
  keys += key;
  ++left;
}

void deadline_queue::group::compact() {
  group kept;
  for (const entry& each : entries) {
    if (each.size != 0) kept.add(each.ticket, key_of(each));
  }
  std::swap(*this, kept);
}

void deadline_queue::add(duration deadline, std::uint64_t ticket, std::string_view key) {
  const duration due = rounded_up(deadline);
  // Most deadlines are not before any other.
  const bool is_last = !groups_.empty() && groups_.rbegin()->first == due;
  (is_last ? groups_.rbegin()->second : groups_.try_emplace(groups_.end(), due)->second).add(ticket, key);
  ++size_;
}

void deadline_queue::remove(duration deadline, std::uint64_t ticket, std::string_view key) {
  const duration due = rounded_up(deadline);
  // Most keys leave the queue at its front.
  const auto found = first_due() == due ? groups_.begin() : groups_.find(due);
  ARTILLERY_INVARIANT(found != groups_.end());
  group& from = found->second;
  auto next = from.entries.begin() + static_cast<std::ptrdiff_t>(from.first);
  if (next->ticket != ticket)
    next = std::partition_point(next, from.entries.end(), [ticket](const entry& each) { return each.ticket < ticket; });
  next = std::find_if(next, from.entries.end(), [&](const entry& each) { return from.key_of(each) == key; });
  ARTILLERY_INVARIANT(next != from.entries.end() && next->ticket == ticket);
  next->size = 0;
  --size_;
  if (--from.left == 0) {
    groups_.erase(found);
    return;
  }
  while (from.entries[from.first].size == 0) ++from.first;
  constexpr std::size_t slack = 32;
  if (from.entries.size() > 8 * from.left + slack) from.compact();
}

}  // namespace artillery::replication
