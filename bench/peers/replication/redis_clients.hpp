#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "writer.hpp"

/// Clients for `storage::measure` that speak the protocol of Redis.
namespace peers::replication {

/// Clients that send GET, to these ports in turn. They throw tool::failure if an object is absent.
[[nodiscard]] storage::writer_maker readers_at(std::vector<std::uint16_t> ports, const storage::payload& what = {});

/// Writes at a fixed rate, beside a measured load.
struct paced_writes {
  /// A write waits for earlier writes of its connection to the same object. So one connection is too slow.
  static constexpr std::size_t connections = 8;

  std::uint16_t port = 0;
  storage::payload what;
  double wanted_per_second = 0;
  std::size_t acknowledged = 0;   ///< set by the writers
  double reached_per_second = 0;  ///< likewise
};

/// Makes the writers first, and then the clients of `others`. The writers report only to `writes`, which must outlive
/// them.
[[nodiscard]] storage::writer_maker with_writers(paced_writes& writes, storage::writer_maker others);

}  // namespace peers::replication
