#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "artillery/replication/view.hpp"
#include "replication/interface/epochs.hpp"

// An epoch grows by one with each view of a chain. The first epoch has one of two forms (docs/internals/register.md,
// "Epochs").
//
// Timed: the time of day in microseconds since 1970, with drawn bits in place of the low 20.
//
// By generation, where the time or the support of a voter is missing: generation (9 bits), drawn (20 bits), step (24
// bits). The generation counts how often a chain began with a backup of another, or was forced by an earlier release.
//
// Both have at most 53 bits, so a JSON reader that stores numbers as doubles reads them exactly.

namespace artillery::replication {

inline constexpr unsigned epoch_step_bits = 24;
inline constexpr unsigned epoch_drawn_bits = 20;
inline constexpr std::uint64_t epoch_generation_max = 511;
inline constexpr std::uint64_t epoch_max = 0x1f'ffff'ffff'ffff;  ///< 2^53 - 1

// --- first epochs by generation ---

[[nodiscard]] constexpr std::uint64_t generation_of(std::uint64_t epoch) noexcept {
  return epoch >> (epoch_step_bits + epoch_drawn_bits);
}

/// Returns the first epoch of a chain of this generation. `drawn`: 64 random bits, of which the upper ones are used.
[[nodiscard]] constexpr std::uint64_t first_epoch_of(std::uint64_t generation, std::uint64_t drawn) noexcept {
  const std::uint64_t mark = drawn >> (64U - epoch_drawn_bits);
  return generation << (epoch_step_bits + epoch_drawn_bits) | mark << epoch_step_bits | 1U;
}

/// Whether `epoch` is a first epoch by generation.
[[nodiscard]] constexpr bool begins_chain(std::uint64_t epoch) noexcept {
  constexpr std::uint64_t steps = (std::uint64_t{1} << epoch_step_bits) - 1;
  return (epoch & steps) == 1;
}

/// Whether `epoch` is a first epoch whose random bits are still to be drawn. Such as 1.
[[nodiscard]] constexpr bool is_undrawn(std::uint64_t epoch) noexcept {
  return epoch == first_epoch_of(generation_of(epoch), 0);
}

/// A replica that was restored from a backup keeps this epoch until a chain is founded with it. No view has this epoch.
/// The epochs of the new chain are above it, unless they are timed.
[[nodiscard]] constexpr std::uint64_t epoch_of_restored(std::uint64_t generation) noexcept {
  return first_epoch_of(generation, 0) - 1;
}

/// Returns the first epoch of a chain that replaces no other. Chains that are founded one after another get different
/// ones, except for one in a million. So no version of an object is assigned twice. Never 1, the first epoch of chains
/// of older releases.
[[nodiscard]] constexpr std::uint64_t first_epoch(std::uint64_t drawn) noexcept {
  const std::uint64_t epoch = first_epoch_of(0, drawn);
  return epoch == 1 ? first_epoch_of(0, ~std::uint64_t{0}) : epoch;
}

/// Whether `epoch` is the first epoch by generation of a chain that replaces no other.
[[nodiscard]] constexpr bool is_first_epoch(std::uint64_t epoch) noexcept {
  return generation_of(epoch) == 0 && begins_chain(epoch);
}

// --- timed first epochs; `time` is a time of day in microseconds since 1970 ---

inline constexpr std::uint64_t epoch_drawn_mask = 0xf'ffff;
static_assert(epoch_drawn_mask >> (epoch_drawn_bits - 1) == 1);
/// An earlier time counts as the beginning of 2020.
inline constexpr std::uint64_t epoch_time_min = 1'577'836'800'000'000;
/// A later time counts as this one, in 2254. It leaves room for more chains.
inline constexpr std::uint64_t epoch_time_max = first_epoch_of(epoch_generation_max, 0) - 1;
/// Least distance of a first epoch from the epochs that it must exceed. The former chain may take so many more steps.
inline constexpr std::uint64_t epoch_gap = std::uint64_t{1} << 21U;

/// Returns the first epoch of a chain that begins at `time`. It is at least `epoch_gap` above the epoch `above`. So it
/// exceeds `epoch_max` if `above` is too high. `drawn`: 64 random bits, of which the upper ones are used.
[[nodiscard]] constexpr std::uint64_t timed_epoch(std::uint64_t time, std::uint64_t above,
                                                  std::uint64_t drawn) noexcept {
  const std::uint64_t least = std::min(above, epoch_max) + epoch_gap + epoch_drawn_mask;
  const std::uint64_t start = std::max(std::clamp(time, epoch_time_min, epoch_time_max), least);
  return (start & ~epoch_drawn_mask) | drawn >> (64U - epoch_drawn_bits);
}

/// Whether `epoch` is in the range of timed epochs.
[[nodiscard]] constexpr bool is_timed_epoch(std::uint64_t epoch) noexcept {
  return epoch >= timed_epoch(0, 0, 0) && epoch <= epoch_max;
}

/// Returns `first` with the epoch of a founding at `time`. `first` has its voters, and an undrawn epoch. The low bits
/// are a hash of the voters, so all founders get the same ones. Returns nothing if the founding cannot be timed: a
/// backup's epochs are too high, or `begins_empty_chain` would not recognise the view.
[[nodiscard]] std::optional<view> timed_first_view(view first, std::uint64_t time);

/// Whether this is the first view of a chain that was founded without data. Nothing is written in its epoch.
[[nodiscard]] bool begins_empty_chain(const view& chosen) noexcept;

/// Changes the timed epoch of the first view of a chain with data, if `begins_empty_chain` holds by chance.
void mark_as_not_empty(view& first) noexcept;

// --- the time of a chain that begins with a backup ---

/// A node draws the incarnation of a new replica as the time of day, followed by this many random bits.
inline constexpr unsigned incarnation_drawn_bits = 12;
/// No incarnation holds this time, in 2112, or a later one.
inline constexpr std::uint64_t incarnation_time_end = std::uint64_t{1} << (64U - incarnation_drawn_bits);

/// Returns the incarnation for a replica that is restored from a backup: `drawn`, or a later one if the clock is behind
/// the backup's highest epoch. A chain that begins at the time of the result has higher epochs than the backup.
[[nodiscard]] std::uint64_t incarnation_of_restored(std::uint64_t drawn, std::uint64_t backup_epoch) noexcept;

/// Whether a chain that is founded with `undrawn` gets epochs above those of its backup, if it begins at `time`.
[[nodiscard]] constexpr bool can_be_timed(std::uint64_t undrawn, std::uint64_t time) noexcept {
  return undrawn < incarnation_time_end && generation_of(timed_epoch(time, 0, 0)) + 1 >= generation_of(undrawn);
}

}  // namespace artillery::replication
