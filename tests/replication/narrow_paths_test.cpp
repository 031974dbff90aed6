// A chain of two continues without the replica whose network loses large packets.
#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "catch.hpp"
#include "replication/steady_chain.hpp"

using namespace std::chrono_literals;

namespace {

/// A chain of nodes 0 and 1 with the default timers. Node 2 is the spare, if there is one.
struct narrow_pair {
  using direction = artillery::sim::narrow_paths::direction;

  explicit narrow_pair(std::size_t spares, std::size_t replicas_min = 1)
      : chain{{.length = 2,
               .spares = spares,
               .replicas_min = replicas_min,
               .lease = 1s,
               .sync_takes_max = 2ms,
               .adapt = [this](std::size_t node, auto& config, auto& driving) {
                 steady_chain::use_default_timers(node, config, driving);
                 driving.paths.is_narrow = [this, node](const artillery::endpoint& peer, direction way) {
                   return node == sick && way != working && only_to.value_or(peer).address() == peer.address();
                 };
               }}} {
    chain.put("before", large);
  }

  const std::string large = std::string(3000, 'v');
  std::optional<std::size_t> sick;
  std::optional<direction> working;
  std::optional<artillery::endpoint> only_to;
  simulated_healing_chain chain;
};

}  // namespace

TEST_CASE("a spare replaces the replica of a chain of two that loses large packets", "[replication]") {
  const std::size_t sick = GENERATE(0U, 1U);
  narrow_pair pair{1, GENERATE(1U, 2U)};
  CAPTURE(sick);
  const auto epoch = pair.chain.newest().epoch;
  const auto began = pair.chain.world.now();
  pair.sick = sick;
  SECTION("in both directions") {}
  SECTION("only incoming ones") {
    pair.working = narrow_pair::direction::out;
  }
  pair.chain.put("k", pair.large);
  CHECK(pair.chain.world.now() - began < 12s);
  REQUIRE(pair.chain.becomes({1 - sick, 2}));
  pair.chain.world.run_for(20s);
  CHECK(pair.chain.newest().epoch == epoch + 3);  // dropped, admitted, promoted
  CHECK(pair.chain.read("before", 2) == pair.large);
  CHECK(pair.chain.read("k", 2) == pair.large);
}

TEST_CASE("the tail stays if only its path from the head loses large packets", "[replication]") {
  narrow_pair pair{1};
  pair.sick = 0;
  pair.working = narrow_pair::direction::in;
  pair.only_to = pair.chain.newest().replicas.back().at;
  pair.chain.put("k", pair.large);
  CHECK(pair.chain.becomes({1, 2}));
}

TEST_CASE("without a spare, the replica that a client reaches serves alone until the MTU is right", "[replication]") {
  const std::size_t sick = GENERATE(0U, 1U);
  CAPTURE(sick);
  narrow_pair pair{0};
  const auto epoch = pair.chain.newest().epoch;
  pair.sick = sick;
  pair.chain.put("k", pair.large);
  pair.chain.world.run_for(30s);
  CHECK(pair.chain.order() == std::vector<std::size_t>{1 - sick});
  CHECK(pair.chain.newest().epoch == epoch + 1);
  pair.sick.reset();
  REQUIRE(pair.chain.becomes({1 - sick, sick}));
  CHECK(pair.chain.read("k", sick) == pair.large);
}

TEST_CASE("a chain that needs both its copies keeps the one that loses large packets", "[replication]") {
  narrow_pair pair{0, 2};
  const auto epoch = pair.chain.newest().epoch;
  pair.sick = GENERATE(0U, 1U);
  const auto write = pair.chain.begin_put("k", pair.large);
  pair.chain.world.run_for(20s);
  pair.sick.reset();
  CHECK(pair.chain.written(write));
  CHECK(pair.chain.newest().epoch == epoch);
}

TEST_CASE("a spare that loses large packets costs a slow chain no replica", "[replication]") {
  narrow_pair pair{1};
  const auto epoch = pair.chain.newest().epoch;
  pair.sick = 2;
  for (const std::size_t i : {0U, 1U}) pair.chain.disk(i).delay_syncs(10s);
  pair.chain.put("k", pair.large);
  CHECK(pair.chain.newest().epoch == epoch);
}
