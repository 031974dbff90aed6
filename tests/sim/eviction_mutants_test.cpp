// The grounds for an eviction (S3, S5). Each scenario runs with and without the mutant that breaks its rule.
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "base/assert.hpp"
#include "catch.hpp"
#include "replication/chain_on_disks.hpp"
#include "replication/steady_chain.hpp"
#include "sim/planting.hpp"

namespace artillery::eviction_scenarios {

using namespace std::chrono_literals;
using replication::mutation;

/// A chain whose disks have these sizes in KiB. The nodes beyond `length` are spares.
struct filling_chain : simulated_healing_chain {
  filling_chain(std::size_t length, const std::vector<std::uint64_t>& sizes)
      : simulated_healing_chain{
            setup{.length = length,
                  .spares = sizes.size() - length,
                  .sync_takes_max = 2ms,
                  .adapt = [](std::size_t, auto&, auto& driving) { driving.is_always_direct = true; },
                  .engines = chain_on_disks::engines::never}} {
    for (std::size_t i = 0; i < sizes.size(); ++i) disk(i).capacity().resize(sizes[i] << 10U);
  }
  /// Adds objects of 1,000 bytes. Returns false when one is refused.
  bool add(int count) {
    while (count > 0 && written(begin_put(std::to_string(++objects), std::string(1000, 'x')))) --count;
    return count == 0;
  }

  int objects = 0;
};

TEST_CASE("the first write takes under two seconds when the head of an idle chain hangs", "[mutants]") {
  const mutation mistake = GENERATE(mutation::none, mutation::ignores_waiting_client);
  const planting planted{mistake};
  steady_chain chain;
  chain.world.run_for(GENERATE(10'000ms, 10'400ms));
  chain.world.pause(chain.host(0));
  const time_point began = chain.world.now();
  chain.put("k", "first");
  CHECK((chain.world.now() - began < 1500ms) == (mistake == mutation::none));
}

TEST_CASE("a slow disk costs its replica, also while load stretches the beat", "[mutants]") {
  const mutation mistake = GENERATE(mutation::none, mutation::long_beat_hides_delay);
  const planting planted{mistake};
  steady_chain chain;
  chain.on_question = [](std::size_t, const auto&) { return 100ms; };
  chain.write_for(2s);
  chain.disk(1).delay_syncs(700ms);
  for (int left = 600; left > 0; --left) {  // the chain stays busy
    chain.begin_put("k", "v");
    chain.world.run_for(50ms);
  }
  CHECK(chain.is_replica(1) == (mistake != mutation::none));
  CHECK(chain.new_views() <= 2);
  chain.disk(1).delay_syncs(0s);
  CHECK(chain.grows_to(3));
}

TEST_CASE("a replica with a damaged store returns with a new copy", "[mutants]") {
  const mutation mistake = GENERATE(mutation::none, mutation::keeps_damaged_store);
  const std::size_t length = GENERATE(2U, 3U);
  const std::size_t victim = GENERATE(0U, 1U, 2U) % length;
  const planting planted{mistake};
  chain_on_disks chain{length, GENERATE(chain_on_disks::engines::never, chain_on_disks::engines::always)};
  chain.write_and_rest({"1"});
  chain.report_damage(victim);
  chain.world.run_for(3s);
  REQUIRE(chain.replica(victim).core().status().store_remark.empty() == (mistake == mutation::none));
  if (mistake != mutation::none) return;
  CHECK(chain.order().size() == length);
  CHECK(chain.read("k", victim) == "1");
}

TEST_CASE("a damaged replica stays if no intact one answers", "[mutants]") {
  const mutation mistake = GENERATE(mutation::none, mutation::evicts_needed_copy);
  const planting planted{mistake};
  chain_on_disks chain{3};
  chain.write_and_rest({"1"});
  const replication::member head = chain.newest().replicas.front();
  const bool tail_hangs = GENERATE(false, true);
  if (tail_hangs) chain.world.pause(chain.host(2));
  chain.report_damage(0);
  chain.world.run_for(2ms);
  if (!tail_hangs) chain.report_damage(2);
  chain.report_damage(1);
  chain.world.run_for(3s);
  CHECK((chain.newest().replicas.front() == head) == (mistake == mutation::none));
}

TEST_CASE("a damaged replica does not drop the last intact ones", "[mutants]") {
  const mutation mistake = GENERATE(mutation::none, mutation::damaged_drops_intact);
  const std::size_t length = GENERATE(2U, 3U);
  const std::size_t victim = GENERATE(0U, 1U, 2U) % length;
  const bool others_crash = GENERATE(false, true);
  const planting planted{mistake};
  chain_on_disks chain{length};
  chain.write_and_rest({"1"});
  const auto for_others = [&](const auto& act) {
    for (std::size_t i = 0; i < length; ++i) {
      if (i != victim) act(i);
    }
  };
  for_others([&](std::size_t i) { others_crash ? chain.crash(i) : chain.world.pause(chain.host(i)); });
  chain.report_damage(victim);
  chain.world.run_for(10s);
  REQUIRE((chain.order().size() > 1) == (mistake == mutation::none));
  for_others([&](std::size_t i) { others_crash ? chain.restart(i) : chain.world.resume(chain.host(i)); });
  chain.world.run_for(10s);
  CHECK(chain.order().size() == length);
  CHECK(chain.replica(victim).core().status().store_remark.empty());
  CHECK(chain.read("k", victim) == "1");
}

TEST_CASE("a damaged tail makes no learner erase its copy", "[mutants]") {
  const mutation mistake = GENERATE(mutation::none, mutation::copies_damaged_store);
  const planting planted{mistake};
  chain_on_disks chain{2};
  chain.write_and_rest({"1"});
  chain.report_damage(1);
  REQUIRE(chain.world.run_until([&] { return chain.order().size() == 1; }, 1s));
  chain.report_damage(0);
  chain.world.run_for(3s);
  CHECK((chain.replica(0).core().counters().checkpoints == 0) == (mistake == mutation::none));
}

TEST_CASE("a spare replaces the full replica of a chain of two", "[mutants]") {
  const mutation mistake = GENERATE(mutation::none, mutation::admits_no_replacement);
  const planting planted{mistake};
  std::vector<std::uint64_t> sizes(3, 900);
  sizes[GENERATE(0U, 1U)] = 40;
  filling_chain chain{2, sizes};
  REQUIRE_FALSE(chain.add(60));
  CHECK_FALSE(chain.world.run_until([&] { return chain.order().size() < 2; }, 3s));
  CHECK(chain.add(60) == (mistake == mutation::none));
  CHECK(chain.order().size() == 2);
}

TEST_CASE("a spare that would be full stays out of a chain that is nearly full", "[mutants]") {
  const mutation mistake = GENERATE(mutation::none, mutation::copies_ignore_room);
  const planting planted{mistake};
  int stopped_chains = 0;
  for (std::uint64_t size = 80; size <= 100; size += 2) {
    filling_chain chain{3, {100, 100, 100, size}};
    REQUIRE(chain.add(41));
    chain.crash(0);
    chain.world.run_for(5s);
    if (size == 100) CHECK(chain.order().size() == 3);
    if (!chain.add(1)) ++stopped_chains;
  }
  CHECK((stopped_chains == 0) == (mistake == mutation::none));
}

TEST_CASE("a replica that recovers while its replacement joins leaves all the same", "[mutants]") {
  const mutation mistake = GENERATE(mutation::none, mutation::replaced_replica_stays);
  const planting planted{mistake};
  filling_chain chain{2, {40, 900, 900}};
  chain.hold_back(2, true);
  REQUIRE_FALSE(chain.add(60));
  REQUIRE(chain.world.run_until([&] { return !chain.newest().learners.empty(); }, 3s));
  chain.disk(0).capacity().make_room();
  chain.world.run_for(5s);
  chain.hold_back(2, false);
  chain.world.run_for(5s);
  CHECK(chain.order().size() == (mistake == mutation::none ? 2U : 3U));
}

TEST_CASE("a full replica stays out while the disks of the others fill up", "[mutants]") {
  const mutation mistake = GENERATE(mutation::none, mutation::readmits_full_disk);
  const planting planted{mistake};
  filling_chain chain{3, {900, 900, 900}};
  REQUIRE(chain.add(40));
  chain.disk(2).capacity().fill();
  chain.put("small", "1");
  REQUIRE(chain.becomes({0, 1}));
  chain.world.run_for(1s);
  bool has_returned = false;
  for (std::uint64_t size = 150; size > 80 && !has_returned; size -= 4) {
    for (const std::size_t each : {0U, 1U}) chain.disk(each).capacity().resize(size << 10U);
    REQUIRE_FALSE(chain.outcome_of(replication::write::erase("small")));  // they measure their disks
    has_returned = chain.world.run_until([&] { return chain.order().size() == 3; }, 2s);
  }
  CHECK(has_returned == (mistake != mutation::none));
}

TEST_CASE("the simulator detects a flush that overlooks a filling disk", "[mutants]") {
  filling_chain chain{3, {100, 100, 100}};
  const planting planted{mutation::upkeep_misses_usage};
  for (int i = 0; i < 40; ++i) chain.begin_put(std::to_string(i), std::string(1000, 'x'));
  CHECK_THROWS_AS(chain.world.run_for(1s), detail::broken_invariant);
}

}  // namespace artillery::eviction_scenarios
