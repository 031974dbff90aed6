#pragma once

#include <cstdint>

#include "artillery/replication/view.hpp"

// Layout of an epoch: generation (9 bits), drawn (20 bits), step (24 bits).
// - The generation counts how often a chain replaced a lost one, or began with a backup of another.
// - The drawn bits are random and distinguish chains of one generation.
// - The step grows by one with each view of a chain.
//
// These are 53 bits in all, so a JSON reader that stores numbers as doubles reads them exactly.

namespace artillery::replication {

inline constexpr unsigned epoch_step_bits = 24;
inline constexpr unsigned epoch_drawn_bits = 20;
inline constexpr std::uint64_t epoch_generation_max = 511;

[[nodiscard]] constexpr std::uint64_t generation_of(std::uint64_t epoch) noexcept {
  return epoch >> (epoch_step_bits + epoch_drawn_bits);
}

/// Returns the first epoch of a chain of this generation. `drawn`: 64 random bits, of which the upper ones are used.
[[nodiscard]] constexpr std::uint64_t first_epoch_of(std::uint64_t generation, std::uint64_t drawn) noexcept {
  const std::uint64_t mark = drawn >> (64U - epoch_drawn_bits);
  return generation << (epoch_step_bits + epoch_drawn_bits) | mark << epoch_step_bits | 1U;
}

/// Whether a chain may begin with `epoch`.
[[nodiscard]] constexpr bool begins_chain(std::uint64_t epoch) noexcept {
  constexpr std::uint64_t steps = (std::uint64_t{1} << epoch_step_bits) - 1;
  return (epoch & steps) == 1;
}

/// Whether `epoch` is a first epoch whose random bits are still to be drawn. Such as 1.
[[nodiscard]] constexpr bool is_undrawn(std::uint64_t epoch) noexcept {
  return epoch == first_epoch_of(generation_of(epoch), 0);
}

/// A replica that was restored from a backup keeps this epoch until a chain is founded with it. No view has this epoch,
/// and all epochs of the new chain are above it.
[[nodiscard]] constexpr std::uint64_t epoch_of_restored(std::uint64_t generation) noexcept {
  return first_epoch_of(generation, 0) - 1;
}
[[nodiscard]] constexpr bool is_epoch_of_restored(std::uint64_t epoch) noexcept {
  return epoch != 0 && epoch == epoch_of_restored(generation_of(epoch));
}

/// Returns the first epoch of a chain that replaces no other. Chains that are founded one after another get different
/// ones, except for one in a million. So no version of an object is assigned twice. Never 1, the first epoch of chains
/// of older releases.
[[nodiscard]] constexpr std::uint64_t first_epoch(std::uint64_t drawn) noexcept {
  const std::uint64_t epoch = first_epoch_of(0, drawn);
  return epoch == 1 ? first_epoch_of(0, ~std::uint64_t{0}) : epoch;
}

/// Whether a chain that replaces no other may begin with `epoch`.
[[nodiscard]] constexpr bool is_first_epoch(std::uint64_t epoch) noexcept {
  return generation_of(epoch) == 0 && begins_chain(epoch);
}

/// Whether this is the first view of a chain that was founded without data. Nothing is written in its epoch.
[[nodiscard]] inline bool begins_empty_chain(const view& chosen) noexcept {
  return is_first_epoch(chosen.epoch);
}

}  // namespace artillery::replication
