// Seeds of a simulated chain whose view changes.
#include <map>
#include <string>

#include "catch.hpp"
#include "worlds/views/view_world.hpp"

TEST_CASE("simulated chains with changing views recover from random faults and pass all checks",
          "[replication][views][seeds]") {
  std::map<std::string, std::uint64_t> sums;
  std::vector<std::uint64_t> seeds{224, 243};  // only one seed in a hundred repeats a partial series
  for (std::uint64_t seed = 1; seed <= 60; ++seed) seeds.push_back(seed);
  for (const std::uint64_t seed : seeds) {
    const auto result = artillery::sim::run_view_seed(seed);
    INFO("seed " << seed);
    INFO((result.violations.empty() ? std::string{} : result.violations.front()));
    REQUIRE(result.violations.empty());
    for (const auto& [name, value] : result.counters) sums[name] += value;
  }
  CHECK(sums.at("view_changes") > 200);
  CHECK(sums.at("gates_waited") > 50);
  CHECK(sums.at("learners_promoted") > 40);
  CHECK(sums.at("checkpoints") > 20);
  CHECK(sums.at("reads_after_lease") > 100);
  for (const char* name : {"tail_answers", "delayed_acks", "partial_series", "repeated_partial_series"}) {
    CAPTURE(name);
    CHECK(sums.at(name) > 0);
  }
  CHECK(sums.at("replica_crashes") > 40);
}

TEST_CASE("the same seed gives the same run of a simulated chain with changing views", "[replication][views][seeds]") {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    CHECK(artillery::sim::run_view_seed(seed).trace_hash == artillery::sim::run_view_seed(seed).trace_hash);
  }
}
