#include "membership/maps/map_repair.hpp"

#include <algorithm>
#include <cstddef>

#include "membership/maps/map_mutant.hpp"

namespace artillery::membership {

std::uint8_t map_check_of(std::uint32_t digest, std::uint32_t sequence) noexcept {
  if (digest == 0) return 0;
  return static_cast<std::uint8_t>(1 + detail::mix64(std::uint64_t{digest} << 32U | sequence) % 255);
}

bool map_repair::should_compare(std::uint8_t check, std::uint32_t sequence, const map_store& store,
                                const step_context& step) {
  if (mutant(map_mutation::no_map_repair)) return false;
  std::erase_if(fruitless_,
                [&](const fruitless& each) { return each.revision != store.revision() || each.until <= step.now; });
  const auto matches = [&](std::uint32_t digest) { return map_check_of(digest, sequence) == check; };
  if (matches(store.digest()) || std::ranges::any_of(fruitless_, matches, &fruitless::digest)) {
    differs_since_.reset();
    return false;
  }
  if (!differs_since_) differs_since_ = step.now;
  const bool may_be_in_transit = step.now < store.changed_at() + step.settings.gossip_interval;
  if (may_be_in_transit && step.now < *differs_since_ + step.settings.gap_wait) return false;
  if (!pause_.try_start(step.now, step.settings.probe_interval / 2)) return false;
  differs_since_.reset();
  return true;
}

void map_repair::note_fruitless(std::uint32_t digest, const map_store& store, const step_context& step) {
  constexpr std::size_t fruitless_max = 32;  // each hides one check in 255
  if (mutant(map_mutation::compares_without_end)) return;
  if (fruitless_.size() == fruitless_max) fruitless_.erase(fruitless_.begin());
  fruitless_.push_back({digest, store.revision(), step.now + step.settings.push_pull_interval});
}

void map_repair::hash(detail::state_hash& into, time_point now) const {
  for (const fruitless& each : fruitless_) into.add(each.digest).add(each.until, now);
  into.add(differs_since_, now);
  pause_.hash(into, now);
}

}  // namespace artillery::membership
