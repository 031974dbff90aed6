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

}  // namespace

std::error_code versioned_map::write(std::span<const map_change> changes) {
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
    if (old == nullptr ? !change->value : old->value == change->value) continue;
    const auto value = change->value ? std::optional{change->value->compact()} : std::nullopt;
    fresh.push_back({key, value, head_.stamp.version + 1});
  }
  if (fresh.empty()) return {};
  if (mutant(map_mutation::tears_writes)) fresh.resize(1);
  entry_list next = entries_;
  next.merge(fresh);
  if (!is_within_limits(next)) return errc::map_full;
  entries_ = std::move(next);
  ++head_.stamp.version;
  head_.weight = entries_.live().weight();
  return {};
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
  next.entries_.merge(delta.entries);
  next.head_ = delta.head;
  next.head_.weight = next.entries_.live().weight();
  if (next.entries_.checksum() != delta.checksum && !mutant(map_mutation::ignores_checksums)) return std::nullopt;
  if (!is_within_limits(next.entries_)) return std::nullopt;
  return next;
}

void versioned_map::collect(std::size_t count_max) {
  if (mutant(map_mutation::keeps_all_tombstones)) return;
  if (entries_.tombstones().count > count_max) collected_ = std::max(collected_, entries_.collect(count_max / 2));
}

}  // namespace artillery::membership
