#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "sim/protocols/history.hpp"

namespace artillery::sim {

/// Checks a history against the order of the writes in the log (`log`: everything that the head applied, in order).
/// Each read and each failed condition must match the object's state at some position in that order. That position must
/// be consistent with the real time of all other operations on the object. Bounded and eventual reads are checked for
/// their weaker guarantees. Takes O(n log n). Returns nothing if the history is correct, otherwise a description of the
/// fault.
[[nodiscard]] std::optional<std::string> check_against_log(const history& operations, const journal& log);

/// Result of the search. `gave_up`: it took too many steps.
enum class search_result : std::uint8_t { ok, violated, gave_up };

/// Checks the strong reads and the writes of one object without the log: is there any valid order? Uses the search of
/// Wing & Gong (1993) with the memoization of Lowe (2017). Exponential in the worst case: for small histories.
[[nodiscard]] search_result search_order(const history& operations, const std::string& key, std::uint64_t steps_max);

}  // namespace artillery::sim
