// A busy chain goes on within beats when one machine is sick, and drops nobody when all are (S2 to S4).
#include <chrono>
#include <cstddef>

#include "catch.hpp"
#include "replication/steady_chain.hpp"

using namespace std::chrono_literals;

TEST_CASE("after a crash, a busy chain writes again within two beats", "[replication][failover]") {
  const std::size_t victim = GENERATE(0U, 1U, 2U);
  steady_chain chain;
  chain.crash(victim);
  CHECK(chain.write_for(1s) <= 2 * steady_chain::beat);
  CHECK(chain.order().size() == 2);
}

TEST_CASE("a busy chain leaves a sick replica behind within eight beats", "[replication][failover]") {
  const std::size_t victim = GENERATE(0U, 1U, 2U);
  const auto moment = GENERATE(0ms, 30ms);
  CAPTURE(victim, moment);
  steady_chain chain;
  chain.write_for(moment);
  SECTION("its process is stopped") {
    chain.world.pause(chain.host(victim));
  }
  SECTION("its machine loses power") {
    chain.world.power_off(chain.host(victim));
  }
  SECTION("its disk hangs") {
    chain.disk(victim).hold_back(true);
  }
  SECTION("its disk takes a second") {
    chain.disk(victim).delay_syncs(1s);
  }
  CHECK(chain.write_for(1s) <= 8 * steady_chain::beat);
  CHECK(chain.write_for(3s) <= steady_chain::beat);
  CHECK(chain.order().size() == 2);
  CHECK_FALSE(chain.is_replica(victim));
}

TEST_CASE("a stall of under four beats costs no replica, although commits replace most probes", "[replication]") {
  const std::size_t victim = GENERATE(0U, 1U, 2U);
  steady_chain chain;
  chain.write_for(GENERATE(0ms, 20ms, 40ms));
  chain.world.pause(chain.host(victim));
  chain.write_for(170ms);
  chain.world.resume(chain.host(victim));
  chain.write_for(500ms);
  CHECK(chain.new_views() == 0);
}

TEST_CASE("a stall of under four beats costs no replica between sparse writes", "[replication]") {
  steady_chain chain;
  for (int i = 0; i < 3; ++i) {
    chain.world.run_for(110ms);
    chain.put("k", "v");
  }
  chain.world.run_for(GENERATE(range(0, 6)) * 20ms);
  chain.world.pause(chain.host(2));
  chain.world.run_for(190ms);
  chain.world.resume(chain.host(2));
  chain.world.run_for(500ms);
  CHECK(chain.new_views() == 0);
}

TEST_CASE("a cut between head and middle costs one of them", "[replication][failover]") {
  steady_chain chain;
  chain.world.cut(chain.host(0), chain.host(1));
  chain.world.cut(chain.host(1), chain.host(0));
  CHECK(chain.write_for(500ms) <= 8 * steady_chain::beat);
  CHECK(chain.order().size() >= 2);
}

TEST_CASE("a slow replica stays a named learner, and returns without a copy when it is well", "[replication]") {
  steady_chain chain;
  chain.disk(1).delay_syncs(1s);
  chain.write_for(5s);
  CHECK(chain.names_as_slow(2, 1));
  chain.world.run_for(10s);  // nobody writes, so it lacks nothing
  CHECK(chain.new_views() == 2);
  chain.disk(1).delay_syncs(0s);
  CHECK(chain.becomes({0, 2, 1}));
  CHECK(chain.replica(2).core().counters().checkpoints == 0);
}

TEST_CASE("a replica that was slow returns, also if the network is now slow for all", "[replication]") {
  steady_chain chain;
  chain.disk(1).delay_syncs(1s);
  chain.write_for(5s);
  REQUIRE_FALSE(chain.is_replica(1));
  chain.world.set_faults({.delay_min = 80ms, .delay_mean = 0ms});
  chain.disk(1).delay_syncs(0s);
  CHECK(chain.becomes({0, 2, 1}));
}

TEST_CASE("a spare node takes the place of a learner that stays slow", "[replication]") {
  steady_chain chain{3, 1};
  chain.disk(1).delay_syncs(1s);
  chain.write_for(5s);
  CHECK(chain.becomes({0, 2, 3}));
}

TEST_CASE("a chain that is down to one copy takes a slow replica back", "[replication]") {
  steady_chain chain;
  chain.disk(1).delay_syncs(1s);
  chain.write_for(3s);
  chain.crash(2);
  chain.write_for(15s);
  CHECK(chain.order() == std::vector<std::size_t>{0, 1});
}

TEST_CASE("a disk that is a little slow is named, and keeps its place", "[replication]") {
  steady_chain chain;
  chain.disk(1).delay_syncs(120ms);
  chain.write_for(6s);
  CHECK(chain.new_views() == 0);
  CHECK(chain.names_as_slow(2, 1));
  CHECK_FALSE(chain.names_as_slow(2, 0));
}

TEST_CASE("a process that is mostly stopped is named or dropped, also if the beat is long", "[replication]") {
  steady_chain chain;
  chain.on_question = [](std::size_t, const auto&) { return 100ms; };  // slow renewals stretch the beat
  chain.write_for(5s);
  int named = 0;
  for (int i = 0; i < 20; ++i) {
    chain.world.pause(chain.host(1));
    chain.write_for(900ms);
    chain.world.resume(chain.host(1));
    chain.write_for(100ms);
    named += chain.names_as_slow(2, 1) || !chain.is_replica(1) ? 1 : 0;
    CHECK_FALSE(chain.names_as_slow(2, 0));
  }
  CHECK(named >= 10);
}

TEST_CASE("disks that all become slow cost no replica", "[replication]") {
  const auto sync = GENERATE(250ms, 600ms, 2000ms);
  const std::size_t first = GENERATE(0U, 1U, 2U);
  steady_chain chain;
  for (std::size_t i = 0; i < 3; ++i) {
    chain.disk((first + i) % 3).delay_syncs(sync);
    chain.write_for(30ms);
  }
  chain.write_for(15s);
  CHECK(chain.new_views() == 0);
}

TEST_CASE("two slow disks of three cost no replica", "[replication]") {
  const std::size_t fast = GENERATE(0U, 1U, 2U);
  steady_chain chain;
  for (const std::size_t i : {1U, 2U}) chain.disk((fast + i) % 3).delay_syncs(600ms);
  chain.write_for(10s);
  CHECK(chain.new_views() == 0);
}

TEST_CASE("a node outside the chain that leaves does not slow the next failover", "[replication][failover]") {
  steady_chain chain;
  for (std::size_t i = 0; i < 3; ++i) chain.hint(i, 9, artillery::replication::peer_hint::left);
  chain.crash(1);
  CHECK(chain.write_for(1s) <= 2 * steady_chain::beat);
}

TEST_CASE("machines that stall together cost no replica", "[replication]") {
  steady_chain chain;
  for (const auto stall : {100ms, 300ms, 900ms}) {
    for (std::size_t i = 0; i < 3; ++i) chain.world.pause(chain.host(i));
    chain.write_for(stall);
    for (std::size_t i = 0; i < 3; ++i) {
      chain.world.resume(chain.host(i));
      chain.write_for(30ms);
    }
    chain.write_for(1s);
  }
  CHECK(chain.new_views() == 0);
}

TEST_CASE("a chain of two keeps its slow replica, and names it", "[replication]") {
  steady_chain chain{2};
  chain.disk(1).delay_syncs(1s);
  chain.write_for(5s);
  CHECK(chain.new_views() == 0);
  CHECK(chain.names_as_slow(0, 1));
  CHECK_FALSE(chain.names_as_slow(1, 0));
}

TEST_CASE("a spare replaces the slow replica of a chain of two", "[replication]") {
  const std::size_t slow = GENERATE(0U, 1U);
  steady_chain chain{2, 1};
  chain.disk(slow).delay_syncs(GENERATE(600ms, 1000ms));
  chain.write_for(20s);
  CHECK_FALSE(chain.is_replica(slow));
  CHECK(chain.new_views() == 3);  // admitted, promoted, dropped
  CHECK(chain.write_for(1s) < 100ms);
}

TEST_CASE("a chain of two takes no spare if both its disks are slow", "[replication]") {
  steady_chain chain{2, 1};
  chain.disk(0).delay_syncs(GENERATE(500ms, 1000ms));
  chain.disk(1).delay_syncs(700ms);
  chain.write_for(30s);
  CHECK(chain.new_views() == 0);
}

TEST_CASE("a machine that is sick by turns does not make the chain flap", "[replication]") {
  constexpr std::uint64_t views_of_two_drops = 5;  // dropped, admitted, promoted, dropped, admitted
  steady_chain chain;
  SECTION("a disk") {
    for (int turn = 0; turn < 5; ++turn) {
      chain.disk(1).delay_syncs(1s);
      chain.write_for(2s);
      chain.disk(1).delay_syncs(0s);
      chain.write_for(4s);
    }
  }
  SECTION("a process that is stopped for 0.9 s of each second") {
    for (int turn = 0; turn < 20; ++turn) {
      chain.world.pause(chain.host(1));
      chain.write_for(900ms);
      chain.world.resume(chain.host(1));
      chain.write_for(100ms);
    }
    CHECK(chain.names_as_slow(2, 1));
  }
  CHECK(chain.new_views() <= views_of_two_drops);
  CHECK(chain.order() == std::vector<std::size_t>{0, 2});
}

TEST_CASE("after a restart of all, no spare node takes the place of a replica that has the log", "[replication]") {
  steady_chain chain{3, 2};
  for (std::size_t i = 0; i < 5; ++i) chain.crash(i);
  for (const std::size_t i : {3U, 4U, 0U, 1U, 2U}) {
    chain.restart(i);
    chain.world.run_for(400ms);
  }
  chain.write_for(10s);
  for (std::size_t i = 0; i < 3; ++i) {
    CHECK(chain.is_replica(i));
    CHECK(chain.replica(i).core().counters().checkpoints == 0);
  }
}

TEST_CASE("a head that was stopped returns without a whole copy", "[replication]") {
  steady_chain chain;
  chain.world.pause(chain.host(0));
  chain.write_for(1s);
  chain.world.resume(chain.host(0));
  CHECK(chain.becomes({1, 2, 0}));
  CHECK(chain.replica(2).core().counters().checkpoints == 0);
}

TEST_CASE("a head that retires holds new writes, and takes them if it is not dropped", "[replication]") {
  steady_chain chain;
  const auto last = chain.replica(0).core().log().last();
  chain.retire(0);
  chain.write_for(150ms);
  CHECK(chain.replica(0).core().log().last() == last);
  chain.write_for(100ms);
  CHECK(chain.write_for(1s) <= steady_chain::beat);
}
