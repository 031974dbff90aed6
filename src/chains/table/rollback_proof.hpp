#pragma once

#include <cstddef>
#include <cstdint>

namespace artillery::chains {

/// A fact about one node that a table contradicts only if it went back in time. Any node can check it.
struct rollback_proof {
  std::size_t chain = 0;
  std::uint64_t epoch = 0;        ///< the node has seen this epoch of the chain; 0: there is no proof
  std::uint64_t incarnation = 0;  ///< if set, the node's replica of this name wrote or committed in that epoch

  friend bool operator==(const rollback_proof&, const rollback_proof&) = default;
};

}  // namespace artillery::chains
