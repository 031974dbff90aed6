#include "worlds/maps/map_checks.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

namespace artillery::sim {

using membership::map_status;

std::string map_checks::on_map(const membership::member_map& map, bool may_go_back, time_point now) {
  reader_.on_map(map);
  copy& known = copies_[map.owner];
  const membership::member_map before = std::exchange(known.shown, map);
  const membership::member_row* const row = core_.table().find(map.owner);
  if (map.status == map_status::forgotten) {
    if (map.content != nullptr) return "a forgotten map has content";
    if (known.newest.generation != 0) known.was_forgotten = true;
    if (before.content == nullptr && row != nullptr && row->present()) return {};  // only the mark `incomplete` ends
    known.was_forgotten = true;
    return row != nullptr && row->is_listed() ? "the map of a listed member was dropped" : "";
  }
  if (map.content == before.content) return {};
  const bool may_be_evicted = map.status == map_status::incomplete && row != nullptr && !row->present();
  if (map.content == nullptr) return may_be_evicted ? "" : "a copy has lost its content";
  if (std::exchange(known.was_forgotten, false) && (row == nullptr || !row->present()))
    return "a forgotten map has returned without its owner";
  const membership::map_head earlier = known.newest;
  if (std::string violation = check_content(map, known, now); !violation.empty()) return violation;
  if (!may_go_back && takes_back(earlier, known.newest, before.content != nullptr))
    return "a key went back within a generation";
  const bool has_same_version = before.content != nullptr && earlier.stamp == known.newest.stamp;
  return has_same_version && map.keys() > before.keys() ? "an expired key has returned" : "";
}

/// Whether the version has fallen, or a key has the value of an earlier call again.
bool map_checks::takes_back(const membership::map_head& before, const membership::map_head& next, bool had_copy) const {
  if (before.generation != next.generation) return false;
  if (next.stamp.version < before.stamp.version) return true;
  const map_model::state* const old = models_.at(before.stamp.boot).find(before.stamp.version);
  const map_model::state& fresh = *models_.at(next.stamp.boot).find(next.stamp.version);
  return had_copy && old != nullptr && std::ranges::any_of(fresh.entries, [&](const auto& each) {
           const auto& [key, value] = each;
           const bool is_same = old->entries.contains(key) && old->entries.at(key) == value;
           return !is_same && old->calls.contains(key) && fresh.calls.at(key) < old->calls.at(key);
         });
}

/// Each copy is a state of the owner, and they are in order. So no key goes back, and no erased key returns.
std::string map_checks::check_content(const membership::member_map& map, copy& known, time_point now) const {
  const membership::map_head& head = map.content->head();
  const membership::map_head before = std::exchange(known.newest, head);
  const map_model::state* const written = models_.at(head.stamp.boot).find(map.version());
  if (written == nullptr || written->generation != map.generation()) return "a copy has no version that its owner had";
  plain_map expected = written->entries;
  for (const auto& [key, expiry] : written->expiries) {
    constexpr std::chrono::milliseconds rounding{10};  // of the wall clock, over several restarts
    if (expiry <= now + rounding && !map.get(key)) expected.erase(key);
  }
  if (expected != map.entries()) return "a copy is no map that its owner had";
  const auto order = [](const membership::map_stamp& of) { return std::pair{of.boot % map_clock_lead, of.version}; };
  if (order(head.stamp) < order(before.stamp)) return "a copy went back";
  if (map.content->entries().next_expiry() <= now) return "a new copy has an expired key";
  const std::size_t hidden = written->entries.size() - expected.size();
  if (map.content->entries().tombstones().count > settings_.map_tombstones_max + hidden)
    return "a copy has too many tombstones";
  std::size_t weight = 0;
  for (const auto& [id, each] : copies_) {
    if (id != self_ && each.shown.content != nullptr) weight += each.shown.content->weight();
  }
  return weight > settings_.maps_bytes_max ? "the copies exceed the memory limit" : "";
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
  if (core_.maps().refuses(newest)) return !owner.present();
  if (known.shown.content == nullptr && newest.stamp < known.newest.stamp && !owner.present()) return true;  // evicted
  const bool lacks_expiries = known.newest.stamp == newest.stamp && known.newest.untimed > 0 && owner.present();
  if (known.shown.content != nullptr && lacks_expiries) return false;
  const bool is_incomplete = known.shown.status == map_status::incomplete;
  // A member that is gone may have offered a version that nobody has.
  if (known.shown.content != nullptr && known.newest.stamp >= newest.stamp) return !is_incomplete || !owner.present();
  return is_incomplete && weight_beside(owner) + newest.weight > settings_.maps_bytes_max;
}

/// Returns the memory of the copies that need not make room for this owner.
std::size_t map_checks::weight_beside(const membership::member_row& owner) const {
  std::size_t weight = 0;
  for (const membership::member_row& row : core_.table()) {
    const membership::versioned_map* const held = core_.maps().find(row.name().value);
    if (held != nullptr && row.key != owner.key && (row.present() || !owner.present())) weight += held->weight();
  }
  return weight;
}

membership::member_map map_checks::map_of(const node_id& owner) const {
  const auto found = copies_.find(owner);
  return found == copies_.end() ? membership::member_map{} : found->second.shown;
}

}  // namespace artillery::sim
