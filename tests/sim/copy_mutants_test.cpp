// Mutants of mutant.hpp that lose copies of the data. Each test runs the same events with and without the mutant.
#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

#include "catch.hpp"
#include "replication/reads/local_read.hpp"
#include "replication/simulated_healing_chain.hpp"
#include "replication/steady_chain.hpp"
#include "sim/planting.hpp"

using namespace artillery;
using namespace std::chrono_literals;
using replication::mutation;

namespace {

/// Counts the runs in which the middle of three replicas stays in the chain, although only the other two can reach each
/// other.
int times_the_sick_one_wins() {
  int wins = 0;
  for (duration phase = 0ms; phase < 100ms; phase += 5ms) {
    simulated_healing_chain chain{3};
    chain.put("k", "1");
    chain.world.run_for(phase);
    chain.world.isolate(chain.host(1));
    REQUIRE(chain.world.run_until([&] { return chain.order().size() < 3; }, 5s));
    chain.world.run_for(2s);
    const auto replicas = chain.order();
    wins += std::find(replicas.begin(), replicas.end(), 1U) != replicas.end() ? 1 : 0;
  }
  return wins;
}

/// What a strong read returns after the last replica has met another process with its node's id.
std::string read_after_a_rival_came() {
  simulated_healing_chain chain{{.length = 1, .wanted = 1}};
  chain.put("k", "1");
  (void)chain.add_rival_of(0);
  chain.world.run_for(1s);
  const auto& events = chain.replica(0).events();
  const bool is_displaced = std::any_of(
      events.begin(), events.end(), [](const auto& each) { return each.what == replication::event::kind::replaced; });
  if (is_displaced) chain.crash(0);  // as its driver does
  return is_displaced ? "lost" : chain.read("k", 0);
}

/// Number of objects that are left at a head that was dropped by mistake, if the others fail before it is synchronised
/// again.
std::size_t objects_left_at_a_dropped_head() {
  simulated_healing_chain chain{3};
  chain.put("k", "1");
  chain.world.isolate(chain.host(0));
  REQUIRE(chain.becomes({1, 2}));
  chain.crash(1);
  chain.crash(2);
  chain.world.heal();
  chain.world.run_for(1s);
  return chain.replica(0).objects().size();
}

/// What is left of a write that was acknowledged after the chain had been restarted at one node, when a late request at
/// the other node wants to restart it because of the same loss.
std::string read_after_a_late_restart() {
  simulated_healing_chain chain{{.length = 2, .wanted = 1}};
  for (std::size_t node = 0; node < 2; ++node) chain.crash(node);
  for (std::size_t node = 0; node < 2; ++node) chain.restart(node);
  chain.world.run_for(2s);
  const std::uint64_t lost = chain.newest().epoch;
  REQUIRE(chain.change(1, replication::view_change::restart(lost), 5s) == std::error_code{});
  chain.put("k", "1");
  chain.world.isolate(chain.host(1));
  chain.world.run_for(2s);
  (void)chain.change(0, replication::view_change::restart(lost), 5s);
  return chain.order() == std::vector<std::size_t>{1} ? chain.read_within("k", 1).value_or("lost") : "lost";
}

/// Whether a replica reports to its own process that an object is absent, after it has restarted at once under the name
/// that the view lists.
bool answers_with_nothing() {
  simulated_healing_chain chain{3};
  chain.put("k", "1");
  chain.restart_under_its_name(1);
  const auto says_absent = [&] {
    const replication::serving_state state = chain.replica(1).published();
    replication::stored found = chain.replica(1).objects().fetch("k");
    return answer_of(state, note(state), found, chain.world.local_time(chain.host(1))).absent();
  };
  return chain.world.run_until(says_absent, 2s);
}

}  // namespace

TEST_CASE("mutant: an isolated replica that drops all others at once removes healthy replicas from the chain",
          "[sim][views][mutants]") {
  CHECK(times_the_sick_one_wins() == 0);
  const planting mistake{mutation::believes_own_links};
  CHECK(times_the_sick_one_wins() > 0);
}

TEST_CASE("mutant: the data is lost if the last replica stops for another process with the same node id",
          "[sim][views][mutants]") {
  CHECK(read_after_a_rival_came() == "1");
  const planting mistake{mutation::last_copy_gives_way};
  CHECK(read_after_a_rival_came() == "lost");
}

TEST_CASE("mutant: a replica that erases its data when it is dropped from the chain may destroy the last copy",
          "[sim][views][mutants]") {
  CHECK(objects_left_at_a_dropped_head() == 1);
  const planting mistake{mutation::forgets_when_dropped};
  CHECK(objects_left_at_a_dropped_head() == 0);
}

TEST_CASE("mutant: a replica that restarts empty and keeps its place in the view reports objects as absent",
          "[sim][views][mutants]") {
  CHECK_FALSE(answers_with_nothing());
  const planting mistake{mutation::trusts_its_name};
  CHECK(answers_with_nothing());
}

TEST_CASE("mutant: a late request to restart a chain replaces a view that has new data", "[sim][views][mutants]") {
  CHECK(read_after_a_late_restart() == "1");
  const planting mistake{mutation::restarts_any_view};
  CHECK(read_after_a_late_restart() == "lost");
}

TEST_CASE("a replica that accuses without a witness drops another when all disks are slow", "[mutants]") {
  const planting mistake{mutation::accuses_without_witness};
  steady_chain chain;
  for (std::size_t i = 0; i < 3; ++i) chain.disk(i).delay_syncs(std::chrono::milliseconds{600});
  chain.write_for(std::chrono::seconds{3});
  CHECK(chain.new_views() > 0);
}
