#include "chains/placement/own_row.hpp"

#include <algorithm>
#include <cstdint>

#include "chains/knobs.hpp"

namespace artillery::chains {

namespace {

constexpr duration own_row_interval = std::chrono::seconds{1};
constexpr duration space_interval_min = std::chrono::seconds{5};
constexpr std::uint64_t reported_bytes_min = std::uint64_t{1} << 20U;

bool is_about(std::uint64_t one, std::uint64_t other) noexcept {
  const auto [low, high] = std::minmax(one, other);
  return high - low < std::max(high / 8, reported_bytes_min);
}

bool has_similar_space(const node_row& one, const node_row& other) {
  const auto are_similar = [](const auto& a, const auto& b) {
    return a.first == b.first && is_about(a.second, b.second);
  };
  return is_about(one.free_bytes.value_or(0), other.free_bytes.value_or(0)) &&
         std::ranges::equal(one.data_bytes, other.data_bytes, are_similar);
}

}  // namespace

void own_row::update(const table_rows& table, const std::string& zone, step& at) {
  if (at.now() < looks_at_) return;
  looks_at_ = at.now() + own_row_interval;
  const auto found = table.nodes.find(at.settings.id);
  // A new node reports before the planner gives it replicas. It does not undo the planner's erasure.
  if (found == table.nodes.end() && had_row_) return;
  had_row_ = found != table.nodes.end();
  const node_row before = had_row_ ? found->second : node_row{zone};
  node_row next = before;
  next.replicas_min = at.settings.replicas_min;
  if (at.facts.free_bytes || !at.settings.stores_objects) next.free_bytes = at.facts.free_bytes;
  next.data_bytes.clear();
  for (const auto& [chain, own] : at.facts.replicas) {
    const auto size = std::max<std::uint64_t>(own.status.memory_bytes, own.engine_bytes);
    if (size >= reported_bytes_min) next.data_bytes[chain] = size;
  }
  drop_stalls(table, next, at);
  const bool is_urgent = next.stalls != before.stalls || next.replicas_min != before.replicas_min ||
                         next.free_bytes.has_value() != before.free_bytes.has_value();
  if (!is_urgent && (at.now() < reports_at_ || has_similar_space(before, next))) return;
  const duration copy_delay = copy_delay_of_bystander(at.settings.count);
  looks_at_ += copy_delay;  // until then, the copy may lack this write
  reports_at_ = at.now() + space_interval_min + copy_delay;
  table_update update;
  update.put_node(at.settings.id, next);
  static_cast<void>(at.write(update.finish(), own_row_interval));
}

/// While a move is still wanted, the chain's tail decides whether it has stalled.
void own_row::drop_stalls(const table_rows& table, node_row& row, const step& at) {
  const node_id& self = at.settings.id;
  std::erase_if(row.stalls, [&](const auto& each) { return has_replica_at(table.view_of(each.first), self); });
  const auto is_abandoned = [&](const auto& each) { return !table.wanted_of(each.first).has(self); };
  if (std::ranges::none_of(row.stalls, is_abandoned)) return rests_until_.reset();
  if (!rests_until_) {
    rest_ = std::clamp(2 * rest_, knobs::rest_min.value(), rest_max);
    rests_until_ = at.now() + rest_;
  }
  if (knobs::rest_min.reached_if(*rests_until_ <= at.now())) std::erase_if(row.stalls, is_abandoned);
}

}  // namespace artillery::chains
