#pragma once

#include <cstddef>
#include <vector>

#include "replication/model/query.hpp"

// One step of a count or erasure whose range is in all chains.

namespace artillery::chains {

/// A count goes chain by chain. Its cursor is the chain's index, and the cursor there.
struct count_position {
  std::size_t chain = 0;
  bytes cursor{};
};
[[nodiscard]] count_position count_position_of(const bytes& cursor);
/// Returns the cursor after an answer of this chain; empty at the end.
[[nodiscard]] bytes next_count_cursor(const count_position& reached, std::size_t chains);

/// Returns the outcome of a `range_erasure` that all chains have got: the sum, and the first key that is left.
[[nodiscard]] replication::plan_outcome merge_erasures(const std::vector<replication::plan_outcome>& outcomes);

}  // namespace artillery::chains
