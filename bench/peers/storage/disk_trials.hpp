#pragma once

#include <cstddef>
#include <vector>

#include "comparison.hpp"
#include "load.hpp"
#include "place.hpp"
#include "turns.hpp"

/// The measurements of README.md. Each starts its own servers. They throw tool::failure.
namespace peers::storage {

/// What a measurement is compared with, beside its floors.
enum class beside : bool { floors, peers };

[[nodiscard]] std::vector<comparison> durable_writes(const place& at, const std::vector<load>& loads, turn_plan plan,
                                                     beside others);
[[nodiscard]] std::vector<comparison> restarts(const place& at, std::size_t objects, std::size_t rounds, beside others);
/// Compares the latency of writes while a replica copies its objects to its log with the latency before. A round has
/// one copy.
[[nodiscard]] std::vector<comparison> writes_during_copies(const place& at, std::size_t rounds);
[[nodiscard]] std::vector<comparison> growth(const place& at, std::size_t overwrites);

}  // namespace peers::storage
