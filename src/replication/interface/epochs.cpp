#include "replication/interface/epochs.hpp"

#include <algorithm>

#include "base/state_hash.hpp"
#include "replication/views/epoch_layout.hpp"

namespace artillery::replication {

namespace {

constexpr unsigned backup_mark_bits = 20;

}  // namespace

std::uint32_t backup_mark(std::uint64_t restored, std::uint64_t last) noexcept {
  if (restored == 0) return 0;
  const std::uint64_t data = detail::state_hash{}.add(last).value() >> (64U - backup_mark_bits);
  return static_cast<std::uint32_t>(generation_of(restored) << backup_mark_bits | data);
}

std::uint64_t first_epoch_of_mark(std::uint32_t mark) noexcept {
  return first_epoch_of(mark >> backup_mark_bits, 0);
}

bool is_epoch_of_restored(std::uint64_t epoch) noexcept {
  return epoch != 0 && epoch == epoch_of_restored(generation_of(epoch));
}

std::uint64_t incarnation_at(std::uint64_t time_of_day, std::uint64_t drawn) noexcept {
  return time_of_day << incarnation_drawn_bits | drawn >> (64U - incarnation_drawn_bits);
}

std::uint64_t time_of_incarnation(std::uint64_t incarnation) noexcept {
  return incarnation >> incarnation_drawn_bits;
}

std::uint64_t first_epoch_alone(std::uint64_t time, std::uint64_t stored, std::uint64_t incarnation,
                                std::uint64_t drawn) noexcept {
  if (!is_epoch_of_restored(stored)) {
    // With a gap at each start, the epochs of a node that restarts often would run ahead of a correct clock.
    constexpr std::uint64_t minute = 60'000'000;
    constexpr std::uint64_t step_max = 1024;
    if (stored > time + minute) return timed_epoch(time, stored, drawn);
    return std::max(timed_epoch(time, 0, drawn), stored + 1 + drawn % step_max);
  }
  const std::uint64_t later = std::max(time, time_of_incarnation(incarnation));
  return can_be_timed(stored + 1, later) ? timed_epoch(later, 0, drawn) : first_epoch_of(generation_of(stored), drawn);
}

std::uint64_t first_private_epoch(std::uint64_t time, std::uint64_t stored, std::uint64_t incarnation) noexcept {
  return first_epoch_alone(time, stored, incarnation, time << (64U - epoch_drawn_bits) | (time & epoch_drawn_mask));
}

}  // namespace artillery::replication
