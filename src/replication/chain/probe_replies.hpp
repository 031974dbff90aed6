#pragma once

#include <cstdint>
#include <vector>

#include "base/state_hash.hpp"
#include "replication/chain/persistence.hpp"
#include "replication/replica_step.hpp"

namespace artillery::replication {

/// Answers a probe when the disk has everything that this node held at its arrival.
class probe_replies {
public:
  void on_probe(std::uint64_t stream, persistence& durable, const replica_step& step);
  void on_synced(const durability& disk, const replica_step& step);
  void forget(std::uint64_t stream);
  void clear() noexcept { waiting_.clear(); }
  void hash(detail::state_hash& into) const;

private:
  struct waiting_probe {
    std::uint64_t stream = 0;
    std::uint64_t items = 0;  // that must be on disk
  };

  std::vector<waiting_probe> waiting_;  // at most one for each stream
};

}  // namespace artillery::replication
