// A stalled engine costs its replica the place in the chain, unless load stalls the other engines, too.
#include <chrono>
#include <cstddef>

#include "catch.hpp"
#include "replication/steady_chain.hpp"

using namespace std::chrono_literals;

namespace {

struct chain_on_engines : simulated_healing_chain {
  chain_on_engines()
      : simulated_healing_chain{setup{.spares = 1,
                                      .lease = 1s,
                                      .sync_takes_max = 2ms,
                                      .adapt = steady_chain::use_default_timers,
                                      .engines = artillery::sim::replica_disk::engines::always}} {
    put("k", "first");
    world.run_for(3s);
  }

  /// Gives each engine a batch. Returns a further write, which waits for the stalled engines.
  artillery::replication::request_id fill_buffers() {
    put("k", "buffered");
    world.run_for(200ms);
    return begin_put("k", "waits");
  }
};

}  // namespace

TEST_CASE("the only replica whose engine stalls is evicted", "[replication]") {
  const std::size_t stalled = GENERATE(0U, 1U, 2U);
  chain_on_engines chain;
  chain.disk(stalled).engine()->stalls = true;
  const auto write = chain.fill_buffers();
  chain.world.run_for(14s);
  CHECK(chain.has_ended(write));
  CHECK(chain.written(write));
}

TEST_CASE("engines that stall together cost no replica", "[replication]") {
  chain_on_engines chain;
  const auto epoch = chain.newest().epoch;
  for (const std::size_t i : {0U, 1U, 2U}) chain.disk(i).engine()->stalls = true;
  const auto write = chain.fill_buffers();
  chain.world.run_for(25s);
  REQUIRE(chain.newest().epoch == epoch);
  CHECK_FALSE(chain.replica(0).core().status().has_store_defect);
  CHECK_FALSE(chain.replica(0).core().status().store_remark.empty());
  for (const std::size_t i : {1U, 2U}) chain.disk(i).engine()->stalls = false;

  SECTION("also if the last one recovers some seconds later") {
    chain.world.run_for(5s);
    chain.disk(0).engine()->stalls = false;
    CHECK(chain.written(write));
    CHECK(chain.newest().epoch == epoch);
  }
  SECTION("except for one that never recovers") {
    CHECK(chain.written(write));
    CHECK(chain.becomes({1, 2, 3}));
  }
}
