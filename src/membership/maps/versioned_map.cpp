#include "membership/maps/versioned_map.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "artillery/error.hpp"
#include "membership/maps/map_mutant.hpp"

namespace artillery::membership {

namespace {

bool is_within_limits(const entry_list& entries) noexcept {
  return entries.live().count <= map_keys_max && entries.live().size <= map_size_max;
}

/// Each hop adds its delay to an expiry, so the earliest one is the most exact. An expired key thus never returns.
std::vector<map_entry> with_known_expiries(std::vector<map_entry> entries, const entry_list& known) {
  for (map_entry& each : entries) {
    const map_entry* const old = known.find(each.key.text());
    if (old != nullptr && each.value && old->version == each.version) each.expiry = std::min(each.expiry, old->expiry);
  }
  return entries;
}

void bury_expired(entry_list& entries, time_point now, std::uint64_t version) {
  std::vector<map_entry> tombstones = entries.expired(now);
  for (map_entry& each : tombstones) each = {each.key, std::nullopt, version};
  entries.merge(tombstones);
}

}  // namespace

std::error_code versioned_map::write(std::span<const map_change> changes, time_point expiry) {
  std::map<std::string_view, const map_change*> last;
  for (const map_change& each : changes) {
    if (each.key.empty()) return errc::invalid_argument;
    if (each.key.size() > map_key_size_max || (each.value && each.value->size() > map_value_size_max))
      return errc::too_large;
    last[each.key] = &each;
  }
  std::vector<map_entry> fresh;
  for (const auto& [key, change] : last) {
    const map_entry* const old = entries_.find(key);
    const time_point until = change->value ? expiry : no_expiry;
    const bool renews = old != nullptr && old->expiry != until && !mutant(map_mutation::ignores_renewals);
    if (!renews && (old == nullptr ? !change->value : old->value == change->value)) continue;
    const auto value = change->value ? std::optional{change->value->compact()} : std::nullopt;
    fresh.push_back({key, value, head_.stamp.version + 1, until});
  }
  if (fresh.empty()) return {};
  if (mutant(map_mutation::tears_writes)) fresh.resize(1);
  entry_list next = entries_;
  next.merge(fresh);
  if (!is_within_limits(next)) return errc::map_full;
  entries_ = std::move(next);
  add_version();
  head_.weight = entries_.live().weight();
  return {};
}

void versioned_map::erase_expired(time_point now) {
  add_version();
  bury_expired(entries_, now, head_.stamp.version);
  head_.weight = entries_.live().weight();
}

versioned_map versioned_map::without_expired(time_point now) const {
  versioned_map rest = *this;
  bury_expired(rest.entries_, now, head_.stamp.version);
  return rest;
}

std::optional<map_delta> versioned_map::delta_for(const map_head& theirs, std::size_t size_max) const {
  if (size_max < map_delta_overhead_max) return std::nullopt;
  const std::uint64_t base = theirs.stamp.version;
  const bool has_tombstones = collected_ <= base || mutant(map_mutation::ignores_collection);
  const bool continues = theirs.generation == head_.generation && has_tombstones && base <= head_.stamp.version;
  const std::uint64_t from = continues ? base : 0;
  auto entries = entries_.above(from, size_max - map_delta_overhead_max);
  if (!entries) return std::nullopt;
  return map_delta{head_, from, collected_, entries_.checksum(), *std::move(entries)};
}

bool versioned_map::is_continued_by(const map_delta& delta) const noexcept {
  if (delta.from == 0) return true;
  const std::uint64_t own = head_.stamp.version;
  if (delta.head.generation != head_.generation && !mutant(map_mutation::mixes_generations)) return false;
  return (delta.from <= own || mutant(map_mutation::applies_after_gap)) && own <= delta.head.stamp.version;
}

std::optional<versioned_map> versioned_map::after(const map_delta& delta) const {
  versioned_map next = delta.from == 0 ? versioned_map{} : *this;
  if (delta.from == 0 && !mutant(map_mutation::forgets_collection)) next.collected_ = delta.collected;
  const bool continues = delta.head.generation == head_.generation;
  if (continues && entries_.next_expiry() != no_expiry) {
    next.entries_.merge(with_known_expiries(delta.entries, entries_));
  } else {
    next.entries_.merge(delta.entries);
  }
  next.head_ = delta.head;
  std::uint64_t timed = continues ? std::min(head_.timed(), delta.head.stamp.version) : 0;
  if (delta.from <= timed) timed = std::max(timed, delta.head.timed());
  next.head_.untimed = delta.head.stamp.version - timed;
  next.head_.weight = next.entries_.live().weight();
  if (next.entries_.checksum() != delta.checksum && !mutant(map_mutation::ignores_checksums)) return std::nullopt;
  if (!is_within_limits(next.entries_)) return std::nullopt;
  return next;
}

bool versioned_map::descends_from(const versioned_map& earlier) const {
  const std::uint64_t base = earlier.head_.stamp.version;
  const auto is_later_write = [&](const map_change& change) {
    const map_entry* const entry = entries_.find(change.key);
    return (entry == nullptr ? collected_ : entry->version) > base;
  };
  return base <= head_.stamp.version &&
         std::ranges::all_of(entries_.changes_since(earlier.entries_, {}), is_later_write);
}

void versioned_map::collect(std::size_t count_max) {
  if (mutant(map_mutation::keeps_all_tombstones)) return;
  if (entries_.tombstones().count > count_max) collected_ = std::max(collected_, entries_.collect(count_max / 2));
}

}  // namespace artillery::membership
