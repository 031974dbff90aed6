// The size that a chain stores for itself.
#include <chrono>

#include "catch.hpp"
#include "replication/chain_with_window.hpp"

using namespace artillery;
using namespace artillery::replication;
using namespace std::chrono_literals;

TEST_CASE("only the first of two sizes counts, and only after its commit", "[replication][resize]") {
  chain_with_window chain{{.length = 3, .spares = 2}};
  chain.append({"opens the session"});
  chain.world.hold(chain.host(1), chain.host(2));
  chain.begin_plan(chain_size{1, 4});
  chain.begin_plan(chain_size{1, 5});
  chain.world.run_for(5ms);
  CHECK(chain.replica(0).core().status().has_uncommitted_size);
  CHECK(chain.replica(0).core().replicas_wanted() == 3);
  chain.world.release(chain.host(1), chain.host(2));
  chain.world.run_for(3s);
  CHECK(chain.order().size() == 4);
  for (const std::size_t i : chain.order()) {
    CHECK(chain.replica(i).core().replicas_wanted() == 4);
    for (const event& each : chain.replica(i).events()) CHECK(each.what != event::kind::settings_differ);
  }
}

TEST_CASE("the size survives a restart of all replicas", "[replication][resize]") {
  const auto engines = GENERATE(sim::replica_disk::engines::never, sim::replica_disk::engines::always);
  chain_with_window chain{{.length = 1, .spares = 1, .sync_takes_max = 2ms, .engines = engines}};
  chain.begin_plan(chain_size{1, 2});
  REQUIRE(chain.becomes({0, 1}));
  for (std::size_t i = 0; i < 2; ++i) chain.crash(i);
  for (std::size_t i = 0; i < 2; ++i) chain.restart(i);
  chain.world.run_for(3s);
  CHECK(chain.order().size() == 2);
  CHECK(chain.replica(1).core().status().size == chain_size{1, 2});
}

TEST_CASE("a spare that a resize must keep joins a complete chain", "[replication][resize]") {
  chain_with_window chain{{.length = 2, .spares = 2}};
  chain.begin_plan(chain_size{1, 1, false, {chain.node(3)}});
  CHECK(chain.becomes({0, 1, 3}));
}
