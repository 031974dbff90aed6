#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "chains/table/rows.hpp"

namespace artillery::chains {

/// Estimates from the rows of the table whether a disk has room for another copy. The target decides in the end, by the
/// same rule (`disk_space::suits`): its disk must keep space to compact its largest shard, and two margins.
class disk_room {
public:
  explicit disk_room(const table_rows& table);

  /// Demands an eighth more space, since a row is written again only after such a change.
  void allow_for_old_rows() noexcept { allows_for_old_rows_ = true; }

  [[nodiscard]] std::uint64_t size_of(std::size_t chain) const noexcept;
  [[nodiscard]] std::size_t smallest_chain() const noexcept;
  /// Returns the free bytes that a node needs to hold `chain` beside the chains that are `wanted` there. It also counts
  /// the data that the node has yet to receive, or to report.
  [[nodiscard]] std::uint64_t needed(const node_row& node, const std::vector<std::size_t>& wanted,
                                     std::size_t chain) const;
  /// Returns how many of these bytes the node lacks. 0 for a node without a disk.
  [[nodiscard]] std::uint64_t missing(const node_row& node, const std::vector<std::size_t>& wanted,
                                      std::size_t chain) const;

private:
  std::vector<std::uint64_t> sizes_;  // by chain
  bool allows_for_old_rows_ = false;
};

/// Returns the chains that the table wants at this node.
[[nodiscard]] std::vector<std::size_t> chains_wanted_at(const table_rows& table, const node_id& node);
/// Returns a size for messages, rounded up.
[[nodiscard]] std::string in_mebibytes(std::uint64_t size);

}  // namespace artillery::chains
