// The simulated register: every seed passes all checks, and the same seed gives the same run.
#include <numeric>

#include "catch.hpp"
#include "worlds/register/register_world.hpp"

using artillery::sim::run_register_seed;

TEST_CASE("simulated registers pass all checks under random faults", "[replication][register][seeds]") {
  for (std::uint64_t seed = 1; seed <= 150; ++seed) {
    const auto result = run_register_seed(seed);
    CAPTURE(seed);
    if (!result.violations.empty()) FAIL(result.violations.front());
  }
}

TEST_CASE("the same seed gives the same run of a simulated register", "[replication][register][seeds]") {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    CHECK(run_register_seed(seed).trace_hash == run_register_seed(seed).trace_hash);
  }
}
