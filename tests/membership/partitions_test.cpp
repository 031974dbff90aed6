// Tests that partitions of any length heal automatically, soon, and without a storm of events.
#include <algorithm>

#include "catch.hpp"
#include "worlds/membership/membership_world.hpp"

using namespace artillery;
using namespace std::chrono_literals;

namespace {

/// Members contact their seed only once, so it does not help them to find members that they have removed.
membership::config without_help() {
  membership::config config;
  config.seed_retry_max = 1'000h;
  return config;
}

struct told_to_all {
  explicit told_to_all(sim::membership_world& world) : seen{world.checkers().seen()} {}
  sim::membership_checkers::totals seen;
};

}  // namespace

TEST_CASE("after a partition of any length the cluster merges within two minutes, without an event storm",
          "[membership][heal][sim]") {
  const auto [split, seed] = GENERATE(Catch::Generators::table<duration, std::uint64_t>(
      {{1s, 1}, {1s, 2}, {60s, 3}, {60s, 4}, {1h, 5}, {1h, 6}, {25h, 7}}));
  constexpr std::uint64_t members = 8;
  sim::membership_world world{seed, without_help()};
  world.add({});
  for (std::uint64_t i = 1; i < members; ++i) world.add({0});
  REQUIRE(world.run_until_converged(5s));
  world.run_for(10s);
  const told_to_all before{world};
  world.world().partition({0, 1, 2});
  world.run_for(split);
  world.world().heal();
  const time_point healed = world.world().now();
  CHECK(world.run_until_converged(120s));
  CAPTURE(split / 1s, (world.world().now() - healed) / 1ms);
  world.run_for(60s);
  CHECK(world.converged());
  const told_to_all after{world};
  // Each of 3 members reports 5 others as failed, and each of 5 reports 3. Each report comes once, as does each new
  // join.
  CHECK(after.seen.failed - before.seen.failed <= 30);
  CHECK(after.seen.joined - before.seen.joined <= 30);
  CHECK(after.seen.suspected - before.seen.suspected <= 2 * members * members);
  CHECK(world.checkers().violations() == std::vector<std::string>{});
}

TEST_CASE("after an isolation of any length a single member rejoins within two minutes", "[membership][heal][sim]") {
  const auto [split, seed] = GENERATE(Catch::Generators::table<duration, std::uint64_t>({{60s, 1}, {1h, 2}, {25h, 3}}));
  sim::membership_world world{seed, without_help()};
  world.add({});
  for (int i = 1; i < 8; ++i) world.add({0});
  REQUIRE(world.run_until_converged(5s));
  world.world().isolate(3);
  world.run_for(split);
  world.world().heal();
  CHECK(world.run_until_converged(120s));
  CHECK(world.checkers().violations() == std::vector<std::string>{});
}

TEST_CASE("a member that was cut off does not spread that the others have failed when it is back",
          "[membership][heal][sim]") {
  sim::membership_world world{GENERATE(1U, 2U, 3U), without_help()};
  world.add({});
  for (int i = 1; i < 4; ++i) world.add({0});
  REQUIRE(world.run_until_converged(5s));
  world.world().isolate(3);
  world.run_for(60s);
  const told_to_all before{world};
  CHECK(before.seen.failed == 6);  // three members miss it, and it misses three
  world.world().heal();
  REQUIRE(world.run_until_converged(120s));
  const told_to_all after{world};
  CHECK(after.seen.failed == before.seen.failed);
}
