#include "membership/maps/map_store.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include "membership/maps/map_expiry.hpp"
#include "membership/maps/map_mutant.hpp"

namespace artillery::membership {

namespace {

/// A copy's part of the sum of its bucket.
std::uint32_t sum_of_map(const shared_map& map) noexcept {
  if (map == nullptr) return 0;
  const map_head& head = map->head();
  return static_cast<std::uint32_t>(detail::mix64(detail::mix64(head.owner ^ detail::mix64(head.stamp.boot)) ^
                                                  head.stamp.version ^ head.untimed << 32U));
}

std::size_t weight_of_map(const versioned_map* map) noexcept {
  return map == nullptr ? 0 : map->weight();
}

map_stamp stamp_of_map(const versioned_map* map) noexcept {
  return map == nullptr ? map_stamp{} : map->head().stamp;
}

/// Returns null if this node keeps no map of that member.
const member_row* owner_of_map(std::uint64_t owner, const step_context& step) noexcept {
  const member_row* const row = step.members.find(short_name{owner});
  if (row == nullptr || (mutant(map_mutation::drops_maps_of_failed) && !row->present())) return nullptr;
  return (row->is_listed() || mutant(map_mutation::keeps_forgotten_maps)) && has_maps(*row) ? row : nullptr;
}

/// Returns how long the owner has been absent, up to `tombstone`.
duration absence_of_owner(const map_head& offered, const config& settings) noexcept {
  using std::chrono::milliseconds;
  const auto most = static_cast<std::uint64_t>(settings.tombstone / milliseconds{1});
  if (offered.absent_ms >= most) return settings.tombstone;
  return milliseconds{static_cast<milliseconds::rep>(offered.absent_ms)};
}

/// Returns when the owner failed or left, or nothing if it is present or this node.
std::optional<time_point> departure_of_owner(std::uint64_t owner, const step_context& step) noexcept {
  const member_row* const row = step.members.find(short_name{owner});
  return row == nullptr || row->present() ? std::nullopt : std::optional{row->since};
}

bool improves_map(const map_head& offered, const versioned_map* held) noexcept {
  if (offered.stamp == stamp_of_map(held)) return held != nullptr && offered.untimed < held->head().untimed;
  return offered.stamp > stamp_of_map(held) || mutant(map_mutation::takes_older_copies);
}

/// Whether a later process of the owner runs.
bool is_map_superseded(const map_stamp& stamp, const member_row& owner) noexcept {
  return owner.present() && stamp.boot < owner.standing.boot;
}

}  // namespace

void map_store::publish_own(shared_map map, const step_context& step) {
  replace(step.self.name().value, std::move(map), step);
}

bool map_store::wants(const map_head& offered, const step_context& step) {
  if (!step.self.is_running()) return false;
  if (offered.owner == step.self.name().value) is_own_expected_ = !mutant(map_mutation::keeps_earlier_map);
  const member_row* const row = owner_of_map(offered.owner, step);
  if (row == nullptr || offered.stamp.boot > row->standing.boot) return false;
  const versioned_map* const held = find(offered.owner);
  if (!improves_map(offered, held) || refuses(offered)) return false;
  const bool is_first = held == nullptr;
  if (is_first && offered.stamp < last_head(offered.owner).stamp) return false;
  if (is_first && !row->present() && absence_of_owner(offered, step.settings) == step.settings.tombstone) return false;
  if (forgotten_.contains(offered.owner) && !row->present() && !mutant(map_mutation::takes_forgotten_maps))
    return false;
  if (can_make_room(offered, step) || mutant(map_mutation::ignores_memory_limit)) return true;
  if (is_first && is_map_superseded(offered.stamp, *row)) return false;
  slot& at = slots_[offered.owner];
  if (!mutant(map_mutation::hides_incomplete)) at.too_large = std::max(at.too_large, offered.stamp);
  if (describe(offered.owner, at, step)) step.notices.emplace_back(at.shown);
  return false;
}

map_store::outcome map_store::apply(const map_delta& delta, const step_context& step) {
  if (!wants(delta.head, step)) return outcome::ignored;
  const std::uint64_t owner = delta.head.owner;
  const versioned_map none;
  const versioned_map* const held = find(owner);
  const versioned_map& base = held == nullptr ? none : *held;
  if (!base.is_continued_by(delta)) return outcome::lacks_base;
  if (delta.head.stamp == base.head().stamp && delta.from > base.head().timed()) return outcome::lacks_base;
  std::optional<versioned_map> next = base.after(delta);
  if (!next && delta.from != 0) {
    ++step.counted.maps_diverged;
    slots_.at(owner).has_diverged = true;
    return outcome::lacks_base;
  }
  if (!next) ++step.counted.dropped_malformed;
  if (!next || !wants(next->head(), step)) return outcome::ignored;  // the sender may have stated another weight
  if (goes_back(*next, step)) {
    ++step.counted.maps_diverged;
    refused_[owner] = next->head();
    return outcome::ignored;
  }
  refused_.erase(owner);
  next->collect(step.settings.map_tombstones_max);
  if (next->weight() > room_for(owner, step.settings)) next->collect(0);
  make_room(*next, step);
  ++(delta.from == 0 ? step.counted.maps_received : step.counted.map_deltas_received);
  forgotten_.erase(owner);
  slots_[owner].absent_since = step.now - absence_of_owner(delta.head, step.settings);
  replace(owner, std::make_shared<const versioned_map>(*std::move(next)), step);
  return outcome::taken;
}

/// Returns stamp and generation of the newest copy that this node has had.
map_head map_store::last_head(std::uint64_t owner) const noexcept {
  if (const auto gone = forgotten_.find(owner); gone != forgotten_.end())
    return mutant(map_mutation::forgets_last_stamp) ? map_head{}
                                                    : map_head{owner, gone->second.last, gone->second.generation};
  const auto found = slots_.find(owner);
  return found == slots_.end() ? map_head{} : found->second.last;
}

/// Whether the owner has restarted with a file that lacks writes that this node has seen. An owner of version 3 cannot
/// begin a new generation, so its copy is taken.
///
/// A delta counts the versions of its boot, which gives the version of the file. This node may have missed a boot, and
/// a relay of version 3 drops the count, so the keys are compared, too. That comparison cannot distinguish a lost key
/// from one whose tombstone was collected.
bool map_store::goes_back(const versioned_map& next, const step_context& step) const {
  const map_head& head = next.head();
  const map_head last = last_head(head.owner);
  if (head.stamp.boot == last.stamp.boot || head.generation == head.stamp.boot) return false;
  if (!shares_expiry_with(owner_of_map(head.owner, step), step) || mutant(map_mutation::takes_rollbacks)) return false;
  if (head.generation != last.generation) return head.generation < last.generation;
  if (head.stamp.version - head.since_boot < last.stamp.version) return true;
  const versioned_map* const held = find(head.owner);  // this node may have missed the boot that went back
  return held != nullptr && !next.descends_from(*held);
}

bool map_store::refuses(const map_head& offered) const noexcept {
  const auto found = refused_.find(offered.owner);
  return found != refused_.end() && found->second.generation == offered.generation &&
         offered.stamp.boot == found->second.stamp.boot;
}

std::uint64_t map_store::refused_generation(const member_row& owner) const noexcept {
  const auto found = refused_.find(owner.name().value);
  return found == refused_.end() ? 0 : found->second.generation;
}

const member_row* map_store::owner_to_ask(const map_head& offered, const step_context& step) const noexcept {
  const auto gone = forgotten_.find(offered.owner);
  const bool has_earlier_boot = gone != forgotten_.end() && offered.stamp.boot < gone->second.last.boot;
  if (!has_earlier_boot && !refuses(offered)) return nullptr;
  const member_row* const row = owner_of_map(offered.owner, step);
  return row != nullptr && row->present() && row->standing.boot == offered.stamp.boot ? row : nullptr;
}

void map_store::confirm(const map_head& offered, const step_context& step) {
  if (owner_to_ask(offered, step) == nullptr || refuses(offered)) return;
  forgotten_.at(offered.owner).last = offered.stamp;
  ++revision_;
}

std::size_t map_store::room_for(std::uint64_t owner, const config& settings) const noexcept {
  return settings.maps_bytes_max - (weight_ - weight_of_map(find(owner)));
}

bool map_store::can_make_room(const map_head& offered, const step_context& step) const noexcept {
  std::size_t room = room_for(offered.owner, step.settings);
  if (offered.weight <= room) return true;
  if (departure_of_owner(offered.owner, step) || mutant(map_mutation::keeps_dead_maps_first)) return false;
  for (const auto& [owner, at] : slots_) {
    if (departure_of_owner(owner, step)) room += weight_of_map(at.held.get());
  }
  return offered.weight <= room;
}

/// Evicts the maps of absent owners until this one fits, beginning with the longest absence.
void map_store::make_room(const versioned_map& map, const step_context& step) {
  const auto fits = [&] { return map.weight() <= room_for(map.head().owner, step.settings); };
  if (fits()) return;
  std::multimap<time_point, std::uint64_t> absent;
  for (const auto& [owner, at] : slots_) {
    const auto since = departure_of_owner(owner, step);
    if (since && weight_of_map(at.held.get()) > 0) absent.emplace(*since, owner);
  }
  for (auto next = absent.begin(); next != absent.end() && !fits(); ++next) {
    slot& at = slots_.at(next->second);
    at.too_large = std::max(at.too_large, at.last.stamp);
    if (mutant(map_mutation::forgets_evicted_stamp)) at.last = {};
    replace(next->second, nullptr, step);
  }
}

void map_store::expire(const step_context& step) {
  if (step.now < next_expiry_) return;
  next_expiry_ = no_expiry;
  for (auto& [owner, at] : slots_) {
    if (hide_expired(at, step.now)) step.notices.emplace_back(at.shown);
  }
}

/// Returns true if a key has expired. Sets the timer for the next one.
bool map_store::hide_expired(slot& at, time_point now) {
  shared_map& content = at.shown.content;
  if (content == nullptr || mutant(map_mutation::shows_expired_keys)) return false;
  const bool is_due = content->entries().next_expiry() <= now;
  if (is_due) content = std::make_shared<const versioned_map>(content->without_expired(now));
  next_expiry_ = std::min(next_expiry_, content->entries().next_expiry());
  return is_due;
}

void map_store::replace(std::uint64_t owner, shared_map map, const step_context& step) {
  slot& at = slots_[owner];
  const std::uint32_t difference = sum_of_map(at.held) ^ sum_of_map(map);
  sums_[bucket_of({owner})] ^= difference;
  digest_ ^= difference;
  if (owner != step.self.name().value) weight_ = weight_ - weight_of_map(at.held.get()) + weight_of_map(map.get());
  ++revision_;
  changed_at_ = step.now;
  at.has_diverged = false;
  if (map != nullptr) at.last = map->head();
  at.shown.content = at.held = std::move(map);
  hide_expired(at, step.now);
  static_cast<void>(describe(owner, at, step));
  step.notices.emplace_back(at.shown);
}

/// Updates all that the application sees beside the content. Returns true if that has changed.
bool map_store::describe(std::uint64_t owner, slot& at, const step_context& step) {
  member_map& shown = at.shown;
  const std::pair before{shown.state, shown.status};
  const map_stamp held = stamp_of_map(shown.content.get());
  if (owner == step.self.name().value) {
    shown.owner = step.self.id();
    shown.name = step.self.published().name;
    shown.state = step.self.own_standing().state;
  } else if (const member_row* const row = owner_of_map(owner, step)) {
    const bool is_current = std::max(held, at.too_large).boot == row->standing.boot;
    shown.owner = row->key;
    if (is_current || shown.name.empty()) shown.name = row->facts->name;
    shown.state = is_current ? row->standing.state : std::max(shown.state, member_state::failed);
    if (mutant(map_mutation::hides_failures)) shown.state = member_state::alive;
    shown.status = held < at.too_large ? map_status::incomplete : map_status::complete;
    // Perhaps no member has that map. Then nothing makes the new process replace it.
    if (shown.content == nullptr && is_map_superseded(at.too_large, *row)) shown.status = map_status::forgotten;
    if (row->present()) at.absent_since.reset();
  } else {
    shown.state = std::max(shown.state, member_state::failed);
    shown.status = map_status::forgotten;
  }
  return before != std::pair{shown.state, shown.status};
}

void map_store::follow_members(const step_context& step) {
  ++revision_;
  std::erase_if(refused_, [&](const auto& each) { return owner_of_map(each.first, step) == nullptr; });
  for (auto next = slots_.begin(); next != slots_.end();) {
    auto& [owner, at] = *next++;
    if (!describe(owner, at, step)) continue;
    if (at.shown.status == map_status::forgotten) {
      forget(owner, step);
    } else {
      step.notices.emplace_back(at.shown);
    }
  }
}

/// The stamp outlasts the member's row, since other members may still pass on that row and an older copy.
void map_store::forget(std::uint64_t owner, const step_context& step) {
  const map_head last = last_head(owner);
  if (owner_of_map(owner, step) == nullptr || last.generation != 0)
    forgotten_[owner] = {last.stamp, revision_, last.generation};
  replace(owner, nullptr, step);
  slots_.erase(owner);
  constexpr std::size_t stamps_max = 256;
  if (forgotten_.size() <= std::min(stamps_max + step.members.present(), step.settings.members_max)) return;
  forgotten_.erase(std::ranges::min_element(forgotten_, {}, [](const auto& each) { return each.second.revision; }));
}

const versioned_map* map_store::find(std::uint64_t owner) const noexcept {
  const auto found = slots_.find(owner);
  return found == slots_.end() ? nullptr : found->second.held.get();
}

map_head map_store::base_of(std::uint64_t owner) const noexcept {
  const versioned_map* const held = find(owner);
  return held == nullptr || slots_.find(owner)->second.has_diverged ? map_head{owner} : held->head();
}

map_head map_store::timed_base_of(std::uint64_t owner) const noexcept {
  map_head base = base_of(owner);
  base.stamp.version -= std::exchange(base.untimed, 0);
  return base;
}

std::vector<map_head> map_store::differing(std::span<const std::uint32_t> theirs) const {
  std::vector<map_head> heads;
  for (const auto& [owner, at] : slots_) {
    const std::size_t bucket = bucket_of({owner});
    if (at.shown.content != nullptr && sums_[bucket] != theirs[bucket] && heads.size() < map_offers_max)
      heads.push_back(at.shown.content->head());
  }
  return heads;
}

/// The row alone does not suffice: members before version 4 pass it on without its age.
void map_store::add_absences(map_message& message, const step_context& step) const {
  const auto absent_ms = [&](std::uint64_t owner) -> std::uint64_t {
    const member_row* const row = owner_of_map(owner, step);
    if (row == nullptr || row->present()) return 0;
    const time_point since = std::min(row->since, slots_.at(owner).absent_since.value_or(row->since));
    return static_cast<std::uint64_t>((step.now - since) / std::chrono::milliseconds{1});
  };
  for (map_head& each : message.offers) each.absent_ms = absent_ms(each.owner);
  for (map_delta& each : message.deltas) each.head.absent_ms = absent_ms(each.head.owner);
}

void map_store::hash(detail::state_hash& into, time_point now) const {
  into.add(digest_).add(weight_).add(is_own_expected_);
  if (next_expiry_ != no_expiry) into.add(next_expiry_, now);
  for (const auto& [owner, head] : refused_) into.add(owner).add(head.stamp.boot);
  for (const auto& [owner, at] : slots_)
    into.add(owner).add(at.too_large.version).add(at.has_diverged).add(at.absent_since, now);
  for (const auto& [owner, gone] : forgotten_) into.add(owner).add(gone.last.boot).add(gone.last.version);
}

}  // namespace artillery::membership
