#pragma once

#include <cstdint>
#include <vector>

#include "replication/chain/placement.hpp"

namespace artillery::replication {

/// The replicas that are known to have a disk. Neighbours exchange this with their settings, as `with_disk`.
class known_disks {
public:
  explicit known_disks(bool has_own) noexcept : has_own_{has_own} {}

  /// Returns a bit for each such replica of the view in force.
  [[nodiscard]] std::uint64_t bits(const placement& place) const noexcept;
  /// Adds the bits of a peer in the same view, and forgets the replicas of earlier views.
  void add(std::uint64_t of_peer, const placement& place);

  /// R15: whether there is evidence that a replica has all committed records on its disk. The view alone does not show
  /// that: it still waits for disks just after the last replica with one was dropped.
  [[nodiscard]] bool is_chain_durable(const placement& place) const noexcept {
    return place.view().storage == storage_mode::disk && bits(place) != 0;
  }

private:
  bool has_own_;
  std::vector<replica_id> replicas_;
};

}  // namespace artillery::replication
