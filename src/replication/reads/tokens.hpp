#pragma once

#include <cstdint>

#include "artillery/replication/session_token.hpp"
#include "replication/chain/ledger.hpp"
#include "replication/chain/placement.hpp"

namespace artillery::replication {

/// Whether this replica holds what a token has seen. If several states apply, the last one in this list counts.
enum class token_state : std::uint8_t {
  covered,
  coming,           ///< on its way, or not committed here yet
  behind,           ///< of a later epoch, and not known here
  only_head_knows,  ///< of an earlier epoch: only the head can tell whether it was lost
  lost
};

/// See "Session tokens" in docs/internals/replication.md.
[[nodiscard]] token_state weigh_token(const session_token& after, const consistency& level, const ledger& data,
                                      const placement& place);

}  // namespace artillery::replication
