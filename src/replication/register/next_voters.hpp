#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <system_error>
#include <vector>

#include "artillery/replication/types.hpp"
#include "artillery/replication/voters.hpp"
#include "replication/register/register_event.hpp"

// Which voters a chain has after a change, and whether they can be its voters.

namespace artillery::replication {

/// Returns the voters after this change. If it was made already, they stay the same. The incarnation of a new voter is
/// 0, since it is not known yet. Returns nothing if the voter to be replaced is none, or if no voter would remain, or
/// too many.
[[nodiscard]] std::optional<std::vector<member>> next_voters(const std::vector<member>& now, const voter_change& what);
/// Returns nothing if the next list is empty or too long, names a node twice, or has a new voter with an incarnation.
[[nodiscard]] std::optional<std::vector<member>> next_voters(const voter_hand_over& what);

/// Why a change of the voters is refused, as a message for operators.
struct voter_objection {
  std::error_code code;
  std::string explanation;
};

/// `met`: the next voters. `genesis`: that of the chain.
[[nodiscard]] voter_objection objection_to_voters(const std::vector<met_voter>& met, std::uint64_t genesis,
                                                  std::size_t answers_min = 0);

}  // namespace artillery::replication
