#pragma once

#include <algorithm>
#include <cstdint>

#include "artillery/node_id.hpp"

// What replicas report about the space on their disks (docs/internals/replication.md, "Full disks").

namespace artillery::replication {

/// The disks and memory of one replica, or of several. The default means that all have plenty, and is not sent.
struct space_report {
  static constexpr std::uint64_t plenty = std::uint64_t{1} << 30U;

  std::uint64_t room = plenty;  ///< bytes that each disk can spare now, rounded down to a power of two
  std::uint64_t tight = 0;      ///< number of replicas whose disks are full or nearly full, or that have none
  node_id full{};               ///< one replica whose disk is full, if there is any
  bool lacks_memory = false;    ///< the `memory_budget` of a replica is full

  void include(const space_report& other) noexcept {
    room = std::min(room, other.room);
    tight += other.tight;
    lacks_memory = lacks_memory || other.lacks_memory;
    if (full.is_none()) full = other.full;
  }
  friend bool operator==(const space_report&, const space_report&) noexcept = default;
};

/// The values are those on the wire.
enum class disk_level : std::uint8_t {
  ample,
  full,  ///< up to release 0.5, it may also be tight
  tight  ///< nearly full
};

/// What the tail sends to a node that may join, so that the node can judge its own disk.
struct space_demand {
  std::uint64_t data_bytes = 0;          ///< size of a copy of the chain's data; 0: not known
  disk_level level = disk_level::ample;  ///< of the tail's own disk

  friend bool operator==(const space_demand&, const space_demand&) noexcept = default;
};

}  // namespace artillery::replication
