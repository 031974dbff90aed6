#include "replication/reads/pause_watch.hpp"

#include "catch.hpp"
#include "replication/simulated_healing_chain.hpp"

using namespace artillery;
using namespace artillery::replication;
using namespace std::chrono_literals;

TEST_CASE("a wall clock that is set forward shows that a machine was paused", "[replication][views]") {
  pause_watch watch;
  const time_point began{1h};
  const duration wall = 500'000h;
  CHECK_FALSE(watch.has_missed_time(began, wall, began));
  CHECK_FALSE(watch.has_missed_time(began + 1s, wall + 1s, began + 1s));
  CHECK(watch.has_missed_time(began + 2s, wall + 62s, began + 2s));
  CHECK_FALSE(watch.has_missed_time(began + 3s, wall + 63s, began + 3s));
}

TEST_CASE("a slow look at the clocks, small corrections and a clock that is set back are no pause",
          "[replication][views]") {
  pause_watch watch;
  const time_point began{1h};
  const duration wall = 500'000h;
  CHECK_FALSE(watch.has_missed_time(began, wall, began + 5s));  // the process was interrupted between the clocks
  CHECK_FALSE(watch.has_missed_time(began + 6s, wall + 6s, began + 6s));
  CHECK_FALSE(watch.has_missed_time(began + 7s, wall + 12s, began + 12s));
  CHECK_FALSE(watch.has_missed_time(began + 13s, wall + 13s + 40ms, began + 13s));
  CHECK_FALSE(watch.has_missed_time(began + 14s, wall - 1h, began + 14s));
}

TEST_CASE("a replica that may have been paused answers from its memory only after a new lease",
          "[replication][views]") {
  simulated_healing_chain chain{3};
  chain.put("k", "1");
  REQUIRE(chain.replica(1).core().serving().lease_until > chain.world.now());
  bool is_cut = true;
  chain.on_question = [&](std::size_t node, const simulated_healing_chain::question&) {
    return node == 1 && is_cut ? simulated_healing_chain::delay{} : duration{0};
  };
  chain.doubt_lease(1);
  chain.world.run_for(1ms);
  CHECK(chain.replica(1).core().serving().lease_until <= chain.world.now());
  CHECK(chain.replica(1).published().lease_until <= chain.world.now());
  is_cut = false;
  CHECK(chain.world.run_until([&] { return chain.replica(1).core().serving().lease_until > chain.world.now(); }, 1s));
  CHECK(chain.order() == std::vector<std::size_t>{0, 1, 2});
}
