#include "replication/views/epoch_layout.hpp"

#include "base/state_hash.hpp"

namespace artillery::replication {

namespace {

/// Returns the first epoch at this time of a chain with these voters. `undrawn` is the salt: 1 for a chain without
/// data.
std::uint64_t hashed_epoch(std::uint64_t undrawn, std::uint64_t time, const std::vector<member>& voters) noexcept {
  const std::uint64_t time_part = time & ~epoch_drawn_mask;
  detail::state_hash hash;
  hash.add(undrawn).add(time_part);
  for (const member& one : voters) hash.add(one.id.node).add(one.id.incarnation);
  return time_part | hash.value() >> (64U - epoch_drawn_bits);
}

}  // namespace

bool begins_empty_chain(const view& chosen) noexcept {
  if (is_first_epoch(chosen.epoch)) return true;
  // One later view in a million has the same bits by chance. That matters only to a replica that restarts under its
  // name, so from a disk. Later views of such a chain have another storage mode.
  return is_timed_epoch(chosen.epoch) && chosen.storage == storage_mode::memory &&
         chosen.epoch == hashed_epoch(1, chosen.epoch, chosen.voters);
}

std::optional<view> timed_first_view(view first, std::uint64_t time) {
  const std::uint64_t undrawn = first.epoch;
  if (!is_undrawn(undrawn) || !can_be_timed(undrawn, time)) return std::nullopt;
  first.epoch = hashed_epoch(undrawn, timed_epoch(time, 0, 0), first.voters);
  if (undrawn == 1) return begins_empty_chain(first) ? std::optional{std::move(first)} : std::nullopt;
  mark_as_not_empty(first);
  return first;
}

void mark_as_not_empty(view& first) noexcept {
  if (begins_empty_chain(first)) first.epoch ^= 1U;
}

std::uint64_t incarnation_of_restored(std::uint64_t drawn, std::uint64_t backup_epoch) noexcept {
  if (generation_of(backup_epoch) + 1 >= generation_of(incarnation_time_end)) return drawn;
  const std::uint64_t time = std::max(time_of_incarnation(drawn), backup_epoch + epoch_gap);
  return time << incarnation_drawn_bits | (drawn & ((std::uint64_t{1} << incarnation_drawn_bits) - 1));
}

}  // namespace artillery::replication
