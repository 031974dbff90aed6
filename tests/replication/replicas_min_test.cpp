// A chain with a minimum number of copies of each record.
#include "catch.hpp"
#include "replication/simulated_healing_chain.hpp"

using namespace std::chrono_literals;

TEST_CASE("a chain with fewer than replicas_min replicas rejects writes until another replica has joined",
          "[replication][views]") {
  simulated_healing_chain chain{healing_chain_setup{.length = 2, .spares = 1, .replicas_min = 2}};
  chain.put("k", "1");
  const auto held = chain.replica(0).core().status().last;
  REQUIRE_FALSE(chain.replica(0).core().status().short_of_replicas);
  chain.world.partition({chain.host(2)});  // no spare can replace the crashed replica
  chain.world.crash(chain.host(1));
  REQUIRE(chain.becomes({0}));
  const auto pending = chain.begin_put("k", "2");
  chain.world.run_for(500ms);
  CHECK(chain.replica(0).core().status().short_of_replicas);
  CHECK(chain.replica(0).core().counters().refused_busy > 0);
  CHECK(chain.replica(0).core().status().last == held);
  CHECK(chain.read("k", 0) == "1");

  chain.world.heal();
  CHECK(chain.written(pending));  // the client has retried since
  CHECK_FALSE(chain.replica(0).core().status().short_of_replicas);
}

TEST_CASE("a write in flight is not acknowledged while the chain has fewer than replicas_min replicas",
          "[replication][views]") {
  const std::size_t length = GENERATE(2U, 3U);
  simulated_healing_chain chain{healing_chain_setup{.length = length, .spares = 1, .replicas_min = length}};
  chain.put("k", "1");
  chain.world.partition({chain.host(length)});
  chain.world.crash(chain.host(length - 1));
  const auto pending = chain.begin_put("k", "2");
  REQUIRE(chain.becomes(length == 2 ? std::vector<std::size_t>{0} : std::vector<std::size_t>{0, 1}));
  CHECK(chain.read("k", 0) == "2");
  chain.world.run_for(500ms);
  CHECK_FALSE(chain.has_ended(pending));

  chain.world.heal();
  CHECK(chain.written(pending));
  CHECK(chain.newest().replicas.size() == length);
}
