#include "worlds/history/watch_checks.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "worlds/history/objects_model.hpp"

namespace artillery::sim {
namespace {

using replication::change;

std::string watched_text(const change& what) {
  return "the change of '" + std::string{what.key.text()} + "' at " + position_text(what.version);
}

std::pair<std::uint64_t, std::string_view> watched_place(const change& what) {
  return {what.version.seq, what.key.text()};
}

std::optional<std::string> compare_watched(const change& given, const expected_change& expected) {
  const change& right = expected.what;
  if (watched_place(given) > watched_place(right)) return "misses " + watched_text(right);
  if (watched_place(given) < watched_place(right)) return "repeats or invents " + watched_text(given);
  if (given.version != right.version || given.value != right.value)
    return "has another value in " + watched_text(right);
  if (given.former != right.former) return "has another former version in " + watched_text(right);
  if (given.is_endless != right.is_endless) return "has another lifetime in " + watched_text(right);
  if (std::find(expected.kinds.begin(), expected.kinds.end(), given.what) == expected.kinds.end()) {
    return "has another kind in " + watched_text(right);
  }
  return std::nullopt;
}

std::optional<std::string> check_batch(const replication::change_batch& batch, std::uint64_t after,
                                       const replication::key_range& range, const std::vector<expected_change>& all) {
  if (batch.position.seq < after) return "goes back to " + position_text(batch.position);
  std::vector<change> given = batch.changes;
  if (!std::is_sorted(given.begin(), given.end(),
                      [](const change& a, const change& b) { return a.version.seq < b.version.seq; })) {
    return "reports changes out of order before " + position_text(batch.position);
  }
  // The changes of one write may come in any order.
  std::sort(given.begin(), given.end(),
            [](const change& a, const change& b) { return watched_place(a) < watched_place(b); });
  auto next = given.begin();
  auto expected = std::partition_point(all.begin(), all.end(),
                                       [&](const expected_change& each) { return each.what.version.seq <= after; });
  for (; expected != all.end() && expected->what.version.seq <= batch.position.seq; ++expected) {
    if (!range.contains(expected->what.key.text())) continue;
    if (next == given.end()) return "misses " + watched_text(expected->what);
    if (auto fault = compare_watched(*next++, *expected)) return fault;
  }
  if (next != given.end()) return "repeats or invents " + watched_text(*next);
  return std::nullopt;
}

}  // namespace

std::optional<std::string> check_watch(const recorded_watch& watch, const std::vector<expected_change>& all) {
  std::uint64_t after = watch.after.seq;
  for (const replication::change_batch& batch : watch.batches) {
    if (auto fault = check_batch(batch, after, watch.range, all)) {
      return "a watch after " + std::to_string(after) + ' ' + *fault;
    }
    after = batch.position.seq;
  }
  return std::nullopt;
}

}  // namespace artillery::sim
