#include "worlds/maps/map_checks.hpp"

#include <optional>
#include <utility>

namespace artillery::sim {

using membership::map_status;

std::string map_checks::on_map(const membership::member_map& map, bool may_go_back) {
  reader_.on_map(map);
  copy& known = copies_[map.owner];
  const membership::member_map before = std::exchange(known.shown, map);
  const membership::member_row* const row = core_.table().find(map.owner);
  if (map.status == map_status::forgotten) {
    if (map.content != nullptr) return "a forgotten map has content";
    if (before.content == nullptr && row != nullptr && row->present()) return {};  // only the mark `incomplete` ends
    known.was_forgotten = true;
    return row != nullptr && row->is_listed() ? "the map of a listed member was dropped" : "";
  }
  if (map.content == before.content) return {};
  if (map.content == nullptr) return "a copy has lost its content";
  if (std::exchange(known.was_forgotten, false) && (row == nullptr || !row->present()))
    return "a forgotten map has returned without its owner";
  return check_content(map, known, may_go_back);
}

/// Each copy is a state of the owner, and they are in order. So no key goes back, and no erased key returns.
std::string map_checks::check_content(const membership::member_map& map, copy& known, bool may_go_back) const {
  const membership::map_head& head = map.content->head();
  const membership::map_head before = std::exchange(known.newest, head);
  const map_model::state* const written = models_.at(head.stamp.boot).find(map.version());
  if (written == nullptr || written->generation != map.generation() || written->entries != map.entries())
    return "a copy is no map that its owner had";
  const bool is_older = head.generation == before.generation && head.stamp.version < before.stamp.version;
  const auto order = [](const membership::map_stamp& of) { return std::pair{of.boot % map_clock_lead, of.version}; };
  if (order(head.stamp) < order(before.stamp) || (is_older && !may_go_back)) return "a copy went back";
  if (map.content->entries().tombstones().count > settings_.map_tombstones_max) return "a copy has too many tombstones";
  return weight_without({}) > settings_.maps_bytes_max ? "the copies exceed the memory limit" : "";
}

std::string map_checks::check_copies() const {
  for (const auto& [owner, each] : copies_) {
    if (owner == self_ || each.shown.status == map_status::forgotten) continue;
    const membership::member_row* const row = core_.table().find(owner);
    if (row == nullptr || !row->is_listed()) return "the map of a forgotten member is kept";
    const bool is_current = each.shown.content != nullptr && each.newest.stamp.boot == row->standing.boot;
    const bool may_be_current = is_current || each.shown.status == map_status::incomplete;
    if (may_be_current && each.shown.state == row->standing.state) continue;
    if (is_current || each.shown.state < membership::member_state::failed)
      return "a map is not marked with the state of its owner";
  }
  return {};
}

std::string map_checks::read(std::size_t count) {
  for (; count > 0; --count) {
    const std::optional<membership::map_update> update = reader_.next();
    if (!update) break;
    copy& known = copies_.at(update->map.owner);
    apply_changes(known.subscribed, update->changes);
    if (known.subscribed != known.shown.entries(reader_.prefix())) return "an update does not lead to the newest copy";
  }
  if (count <= 1) return {};
  for (const auto& [owner, each] : copies_) {
    if (each.subscribed != each.shown.entries(reader_.prefix())) return "a subscription has missed a change";
  }
  return {};
}

bool map_checks::has_caught_up(const membership::member_row& owner, const membership::map_head& newest) const {
  const auto found = copies_.find(owner.key);
  if (found == copies_.end()) return false;
  const copy& known = found->second;
  if (known.was_forgotten && !owner.present()) return true;
  const bool is_incomplete = known.shown.status == map_status::incomplete;
  // A member that is gone may have offered a version that nobody has.
  if (known.shown.content != nullptr && known.newest.stamp >= newest.stamp) return !is_incomplete || !owner.present();
  return is_incomplete && weight_without(owner.key) + newest.weight > settings_.maps_bytes_max;
}

std::size_t map_checks::weight_without(const node_id& owner) const {
  std::size_t weight = 0;
  for (const auto& [id, each] : copies_) {
    if (id != owner && id != self_ && each.shown.content != nullptr) weight += each.shown.content->weight();
  }
  return weight;
}

membership::member_map map_checks::map_of(const node_id& owner) const {
  const auto found = copies_.find(owner);
  return found == copies_.end() ? membership::member_map{} : found->second.shown;
}

}  // namespace artillery::sim
