#include "membership/maps/map_reader.hpp"

#include <vector>

namespace artillery::membership {

void map_reader::on_map(const member_map& newest) {
  progress& of = owners_[newest.owner];
  if (newest.status == map_status::forgotten && !of.matters()) {
    due_.erase(of.turn);
    owners_.erase(newest.owner);
    return;
  }
  if (!due_.contains(of.turn)) of.turn = ++turns_;
  due_[of.turn] = newest;
}

std::optional<map_update> map_reader::next() {
  while (!due_.empty()) {
    member_map map = std::move(due_.extract(due_.begin()).mapped());
    progress& of = owners_.at(map.owner);
    const member_map before = std::exchange(of.reported, map);
    std::vector<map_change> changes = map.changes_since(before, prefix_);
    for (const map_change& each : changes) {
      if (each.value) ++of.keys;
      if (before.get(each.key)) --of.keys;
    }
    const bool owner_differs =
        map.state != before.state || map.name != before.name || map.generation() != before.generation();
    const bool is_news = !changes.empty() || map.status != before.status || (of.matters() && owner_differs);
    if (!of.matters()) owners_.erase(map.owner);
    if (is_news) return map_update{std::move(map), std::move(changes)};
  }
  return std::nullopt;
}

}  // namespace artillery::membership
