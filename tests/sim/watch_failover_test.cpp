#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "catch.hpp"
#include "worlds/objects/objects_world.hpp"

namespace sim = artillery::sim;

// The run fails if a watch gets anything but the changes of the reference model, or has to begin anew.
TEST_CASE("a watch misses nothing and repeats nothing over 100 failovers", "[simulator]") {
  constexpr std::uint64_t seed = 1;
  constexpr std::uint32_t failovers = 100;
  const bool has_disks = GENERATE(false, true);
  const sim::run_result run = sim::run_objects(seed, {}, sim::failover_swarm(seed, failovers, has_disks));
  const auto counter = [&run](const std::string& name) {
    const auto found =
        std::find_if(run.counters.begin(), run.counters.end(), [&](const auto& each) { return each.first == name; });
    REQUIRE(found != run.counters.end());
    return found->second;
  };

  CAPTURE(has_disks);
  CHECK(run.violations == std::vector<std::string>{});
  CHECK(counter("chains_lost") == 0);
  CHECK(counter("replica_crashes") == failovers);
  CHECK(counter("view_changes") >= std::uint64_t{2} * failovers);  // one drops the replica, one appends it again
  CHECK(counter("changes_watched") > std::uint64_t{100} * failovers);
  CHECK(counter("expired") > 0);
}
