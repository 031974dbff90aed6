#pragma once

#include <cstdint>

namespace artillery::replication {

/// Whether two epochs are so close that they are of one chain. The epoch of a chain grows by one with each view. A
/// forced chain begins more than a million above the lost one, and the first epoch of any other chain has random bits.
[[nodiscard]] constexpr bool are_of_one_chain(std::uint64_t one, std::uint64_t other) noexcept {
  constexpr std::uint64_t missed_views_max = 1024;
  return (one > other ? one - other : other - one) <= missed_views_max;
}

}  // namespace artillery::replication
