#pragma once

#include <chrono>
#include <cstdint>

#include "artillery/replication/types.hpp"
#include "replication/core_effects.hpp"

namespace artillery::replication {

/// R14: answers for a replica while it reads its disk, before its core can. Its log may be the longest one, so the
/// other replicas wait for it, and no operator restarts the chain without it.
class reading_replica {
public:
  /// A replica that has made no progress for this long no longer answers, so that a disk that hangs stops nobody.
  static constexpr duration progress_timeout = std::chrono::seconds{30};

  reading_replica(const replica_config& config, time_point now);

  /// Handles the first frame of a stream, and closes the stream. `progress`: any number that changes as reading goes
  /// on.
  void receive(const connection& from, const bytes& first_frame, std::uint64_t progress, time_point now,
               core_effects& out);

private:
  std::uint32_t cluster_;
  std::uint64_t chain_;
  node_id node_;
  std::uint64_t progress_ = 0;
  time_point progress_at_;
};

}  // namespace artillery::replication
