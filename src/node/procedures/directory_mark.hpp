#pragma once

#include <cstdint>

#include "node/mutant.hpp"

namespace artillery::detail {

/// What a directory records about other processes with its node id.
enum class directory_mark : std::uint8_t {
  none,
  displaced,        ///< another process has lately taken this node's place in a chain
  displaced_again,  ///< it has done so twice
  clone,            ///< the original has answered an `original_probe`
};

/// The later process wins, so supervisors would let two of them evict each other for ever. The first loser gets one
/// more start, since the other process may have been a mistake that is corrected by then.
[[nodiscard]] inline directory_mark after_displacement(directory_mark mark) noexcept {
  if (mutant(node_mutation::forgets_twin)) return mark;
  return mark == directory_mark::none ? directory_mark::displaced : directory_mark::displaced_again;
}

[[nodiscard]] constexpr bool may_start_with(directory_mark mark) noexcept {
  return mark == directory_mark::none || mark == directory_mark::displaced;
}

}  // namespace artillery::detail
