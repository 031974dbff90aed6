#pragma once

#include <cstdint>
#include <optional>

#include "artillery/bytes.hpp"
#include "artillery/replication/types.hpp"

namespace artillery::detail {

/// Where a chain comes from. A recovery that forces a chain gives it a new genesis, and keeps its origin.
struct lineage {
  std::uint64_t genesis = 0;     ///< of the chain that this describes; 0: none
  std::uint64_t origin = 0;      ///< genesis of the chain that was bootstrapped
  std::uint64_t parent = 0;      ///< genesis of the chain that this one has replaced; 0: none
  std::uint64_t generation = 0;  ///< an early epoch of this chain if it was forced; otherwise 0
  /// The copy with which it began: the newest epoch that this copy took part in, and its newest record.
  replication::version fork{};
  /// An operator has chosen this chain over all those of a lower generation than this number.
  std::uint64_t overrules = 0;
  /// At one node only: it has stopped serving this chain, and keeps writes that the successor lacks.
  bool is_stopped = false;
  /// At one node only: the `fork` of a chain that it may have forced already, but does not serve yet.
  std::optional<replication::version> next_fork{};

  [[nodiscard]] static lineage of_first(std::uint64_t first) noexcept { return {first, first}; }
  /// The higher generation wins, also between recoveries that did not know of each other.
  [[nodiscard]] bool supersedes(const lineage& other) const noexcept {
    return genesis != other.genesis && generation > other.generation &&
           (origin == other.origin || parent == other.genesis);
  }

  friend bool operator==(const lineage&, const lineage&) = default;
};

/// Converts a lineage to and from the content of the file `register/lineage`. A damaged file yields an empty one.
[[nodiscard]] bytes encode_lineage(const lineage& known);
[[nodiscard]] lineage decode_lineage(bytes_view in);

}  // namespace artillery::detail
