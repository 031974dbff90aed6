#include "chains/routing/merged_calls.hpp"

#include <cstdint>

#include "base/codec/cursor.hpp"

namespace artillery::chains {

count_position count_position_of(const bytes& cursor) {
  if (cursor.size() < sizeof(std::uint16_t)) return {};
  return {detail::reader{cursor}.take<std::uint16_t>(), cursor.slice(sizeof(std::uint16_t))};
}

bytes next_count_cursor(const count_position& reached, std::size_t chains) {
  const std::size_t next = reached.cursor.empty() ? reached.chain + 1 : reached.chain;
  if (next == chains) return {};
  std::vector<std::byte> cursor;
  detail::writer{cursor}.put(static_cast<std::uint16_t>(next)).put_raw(reached.cursor);
  return bytes::copy(cursor);
}

replication::plan_outcome merge_erasures(const std::vector<replication::plan_outcome>& outcomes) {
  replication::plan_outcome sum{.numbers = {0}};
  for (const replication::plan_outcome& each : outcomes) {
    if (each.refusal) return each;
    if (!each.numbers.empty()) sum.numbers.front() += each.numbers.front();
    if (!each.value.empty() && (sum.value.empty() || each.value.text() < sum.value.text())) sum.value = each.value;
  }
  return sum;
}

}  // namespace artillery::chains
