#pragma once

#include <functional>
#include <string>

#include "sim/run_result.hpp"

namespace artillery::sim::running {

/// Runs a seed. Reports broken invariants and exceptions as violations.
[[nodiscard]] run_result guarded(const std::function<run_result()>& run);

/// The text of a violation without time, hosts and numbers. It is equal for runs that fail in the same way.
[[nodiscard]] std::string invariant_of(const std::string& violation);

}  // namespace artillery::sim::running
