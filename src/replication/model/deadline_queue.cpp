#include "replication/model/deadline_queue.hpp"

#include <algorithm>
#include <span>
#include <utility>

#include "base/assert.hpp"

namespace artillery::replication {
namespace {

duration rounded_up(duration deadline) noexcept {
  return (deadline + deadline_queue::step - duration{1}) / deadline_queue::step * deadline_queue::step;
}

}  // namespace

void deadline_queue::group::add(std::uint64_t ticket, std::string_view key) {
  entries.push_back({ticket, keys.size(), static_cast<std::uint32_t>(key.size())});
  keys += key;
  ++left;
}

/// One record can give thousands of keys the same ticket. If they leave in another order, they are sorted.
deadline_queue::entry& deadline_queue::group::find(std::uint64_t ticket, std::string_view key) {
  constexpr std::size_t compared_max = 32;
  const auto is_wanted = [&](const entry& each) {
    return each.ticket == ticket && !each.is_removed && key_of(each) == key;
  };
  std::span rest = std::span{entries}.subspan(first);
  if (rest.front().ticket != ticket) rest = {std::ranges::lower_bound(rest, ticket, {}, &entry::ticket), rest.end()};
  for (entry& each : rest.first(std::min(rest.size(), compared_max))) {
    if (is_wanted(each)) return each;
  }
  if (sorted < entries.size() && entries[std::max(sorted, first)].ticket <= ticket) sort();
  const auto before = [&](const entry& each) { return each.ticket == ticket && key_of(each) < key; };
  const auto found = std::find_if(std::ranges::partition_point(rest, before), rest.end(), is_wanted);
  ARTILLERY_INVARIANT(found != rest.end());
  return *found;
}

void deadline_queue::group::sort() {
  const std::span rest = std::span{entries}.subspan(first);
  const auto from = std::ranges::lower_bound(rest, entries[std::max(sorted, first)].ticket, {}, &entry::ticket);
  std::ranges::sort(from, rest.end(), {}, [this](const entry& each) { return std::pair{each.ticket, key_of(each)}; });
  sorted = entries.size();
}

void deadline_queue::group::compact() {
  group kept;
  for (const entry& each : entries) {
    if (!each.is_removed) kept.add(each.ticket, key_of(each));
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
  from.find(ticket, key).is_removed = true;
  --size_;
  if (--from.left == 0) {
    groups_.erase(found);
    return;
  }
  while (from.entries[from.first].is_removed) ++from.first;
  constexpr std::size_t slack = 32;
  if (from.entries.size() > 8 * from.left + slack) from.compact();
}

}  // namespace artillery::replication
