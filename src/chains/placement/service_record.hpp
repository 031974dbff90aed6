#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>

#include "chains/placement/host_list.hpp"
#include "chains/step.hpp"

namespace artillery::chains {

/// Finds the nodes that return again and again, but hardly serve, as in a crash loop. Each return resets the time of
/// their absence, so that alone would never replace them.
///
/// A node's *debt* is the time in which it was absent or a shard has wanted it back, minus the time in which it has
/// served. It is *unreliable* from when it has failed repeatedly and its debt reaches `replace_after`, until it has run
/// for a *probation* without a failure. Every node keeps this record, so that a new planner need not begin again.
class service_record {
public:
  /// Call it only while the table answers: otherwise no node can return to its shards.
  void update(const table_rows& table, const host_list& hosts, step& at);

  [[nodiscard]] std::set<node_id> unreliable() const;

private:
  struct account {
    std::set<std::size_t> served{};  ///< the shards that want the node, and have had it as a replica
    std::uint64_t boot = 0;
    bool is_missed = false;  ///< by one of these
    duration debt{};
    std::size_t failures = 0;  ///< with less than a probation between them
    time_point failed_at{};
    bool is_unreliable = false;
    duration probation{};  ///< doubles with each recurrence
  };

  /// Returns whether the node has failed since the last look.
  [[nodiscard]] static bool observe(account& one, const node_id& id, const table_rows& table,
                                    const host_list::host& host);

  std::map<node_id, account> accounts_;
  time_point looked_at_ = time_point::min();
};

}  // namespace artillery::chains
