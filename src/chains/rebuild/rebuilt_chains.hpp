#pragma once

#include <cstddef>
#include <set>

#include "chains/placement/replica_host.hpp"

namespace artillery::chains {

/// Writes the first views of the chains whose source this node is in a rebuilt table. The table names the sources, so
/// a rebuild finishes after a crash of any node.
class rebuilt_chains {
public:
  void update(const table_rows& table, const host_list& hosts, const replica_host& replicas, step& at);
  /// The chains for which the table waits in vain: this node's copy has failed, or has lost records since the rebuild.
  [[nodiscard]] const std::set<std::size_t>& lost() const noexcept { return lost_; }

private:
  std::set<std::size_t> lost_;
  time_point writes_at_ = time_point::min();
};

}  // namespace artillery::chains
