// Replicas that return, or that an operator restarts, never replace data that still exists. Two processes may have one
// node id: the first has its node's number, the second the number that `add_rival_of` returns.
#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "catch.hpp"
#include "replication/simulated_healing_chain.hpp"
#include "replication/users_store_chain.hpp"

using namespace artillery;
using namespace std::chrono_literals;
using replication::view_change;

namespace {

using nodes = std::vector<std::size_t>;

/// Cuts a node off from all others, and from the authority, until `heal`.
void cut_off(simulated_healing_chain& chain, std::size_t node) {
  chain.world.isolate(chain.host(node));
  chain.on_question = [node](std::size_t from, const auto&) -> simulated_healing_chain::delay {
    return from == node ? std::nullopt : std::optional{duration{}};
  };
}

void heal(simulated_healing_chain& chain) {
  chain.world.heal();
  chain.on_question = {};
}

[[nodiscard]] bool shrinks_to(simulated_healing_chain& chain, std::size_t length) {
  return chain.world.run_until([&] { return chain.order().size() == length; }, 20s);
}

bool is_displaced(simulated_healing_chain& chain, std::size_t node) {
  const auto& events = chain.replica(node).events();
  return std::any_of(events.begin(), events.end(),
                     [](const auto& each) { return each.what == replication::event::kind::displaced; });
}

/// The timeouts that replicas have by default. A dead replica stays in the view for seconds.
void use_default_timeouts(std::size_t /*node*/, replication::replica_config& config, sim::replica_driving& /*how*/) {
  const replication::replica_config defaults;
  config.failed_after = defaults.failed_after;
  config.silence_max = defaults.silence_max;
  config.authority_timeout = defaults.authority_timeout;
}

}  // namespace

// --- two processes of one node ---

TEST_CASE("two processes of one node never rejoin the chain under the same incarnation",
          "[replication][views][returning]") {
  simulated_healing_chain chain{3};
  chain.put("k", "old");
  chain.crash(0);
  REQUIRE(shrinks_to(chain, 2));
  chain.restart(0);
  REQUIRE(chain.grows_to(3));

  cut_off(chain, 0);
  REQUIRE(shrinks_to(chain, 2));
  chain.crash(1);  // the views that follow do not list the process that is cut off
  REQUIRE(shrinks_to(chain, 1));
  chain.restart(1);
  REQUIRE(chain.grows_to(2));
  const std::size_t second = chain.add_rival_of(0, 1);
  REQUIRE(chain.world.run_until([&] { return chain.order().size() == 3; }, 20s));
  chain.put("k", "new");
  CHECK(chain.replica(second).core().self() != chain.replica(0).core().self());

  heal(chain);
  for (int i = 0; i < 100; ++i) {
    chain.world.run_for(10ms);
    CHECK(chain.read_within("k", 0).value_or("new") == "new");
  }
}

TEST_CASE("a second process with the id of a cut-off replica does not end the wait for its lease",
          "[replication][views][returning]") {
  const auto phase = GENERATE(0ms, 30ms, 60ms);
  simulated_healing_chain chain{{.length = 3, .lease = 1s, .runs_for = 3s}};
  chain.put("k", "old");
  chain.world.run_for(phase);
  cut_off(chain, 0);
  (void)chain.add_rival_of(0, 1);
  const auto write = chain.begin_put("k", "new");
  REQUIRE(chain.written(write));
  CHECK(chain.read_within("k", 0).value_or("new") == "new");
}

TEST_CASE("a duplicate node id does not displace the last live replica while the view lists a dead neighbour",
          "[replication][views][returning]") {
  const std::size_t dead = GENERATE(0U, 1U);
  const auto wait = GENERATE(500ms, 1000ms, 2000ms);
  simulated_healing_chain chain{{.length = 2, .lease = 1s, .runs_for = 3s, .adapt = use_default_timeouts}};
  chain.put("k", "acknowledged");
  chain.crash(dead);
  chain.world.run_for(wait);
  (void)chain.add_rival_of(1 - dead);
  chain.world.run_for(10s);
  CHECK_FALSE(is_displaced(chain, 1 - dead));
  CHECK(chain.read_within("k", 1 - dead) == "acknowledged");
}

// Regression test: the dead neighbour counted as alive until its stream broke, which takes seconds.
TEST_CASE("a duplicate node id does not displace the last live replica just after its predecessor lost power",
          "[replication][views][returning]") {
  simulated_healing_chain chain{{.length = 2, .lease = 1s, .runs_for = 3s, .adapt = use_default_timeouts}};
  chain.put("k", "acknowledged");
  chain.world.power_off(chain.host(0));
  chain.world.run_for(1s);
  (void)chain.add_rival_of(1);
  chain.world.run_for(10s);
  CHECK_FALSE(is_displaced(chain, 1));
}

// --- restarts that an operator asks for ---

TEST_CASE("a restart request is refused while another process with the same node id holds the last copy",
          "[replication][views][returning]") {
  simulated_healing_chain chain{{.length = 1, .wanted = 1}};
  chain.put("k", "acknowledged");
  const std::size_t second = chain.add_rival_of(0);
  chain.world.run_for(2s);
  CHECK(chain.change(second, view_change::restart(), 5s) == errc::chain_in_use);
  CHECK(chain.read_within("k", 0) == "acknowledged");
}

TEST_CASE("a restart request is refused while one replica is alive and the others have lost power",
          "[replication][views][returning]") {
  const auto wait = GENERATE(0ms, 1000ms, 2500ms, 4000ms);
  simulated_healing_chain chain{{.length = 3, .spares = 1, .lease = 1s, .runs_for = 3s, .adapt = use_default_timeouts}};
  chain.put("k", "acknowledged");
  chain.world.power_off(chain.host(0));
  chain.world.power_off(chain.host(2));
  chain.world.run_for(wait);
  CHECK(chain.change(3, view_change::restart(), 20s) == errc::chain_in_use);
  CHECK(chain.read("k", 1) == "acknowledged");
}

namespace {

/// A chain whose only remaining data is the copy that node 0 kept when it was dropped. Node 3 is an empty spare.
struct chain_with_kept_copy : simulated_healing_chain {
  chain_with_kept_copy() : simulated_healing_chain{{.length = 3, .spares = 1, .wanted = 3}} {
    put("k", "acknowledged");
    world.isolate(host(0));
    REQUIRE(becomes({1, 2}));
    crash(1);
    crash(2);
    world.heal();
    world.run_for(1s);
  }
};

}  // namespace

TEST_CASE("a second restart request fails if the first one has restarted the chain from a kept copy",
          "[replication][views][returning]") {
  const auto gap = GENERATE(0ms, 1ms, 5ms, 20ms);
  chain_with_kept_copy chain;
  // The proposals of node 3 are lost until the first restart has been chosen.
  chain.on_question = [&](std::size_t from, const auto& asked) -> simulated_healing_chain::delay {
    const bool proposes = std::holds_alternative<replication::authority_cas>(asked);
    const bool is_lost = from == 3 && proposes && chain.order() != nodes{0};
    return is_lost ? std::nullopt : std::optional{duration{}};
  };
  const auto first = chain.begin_change(0, view_change::restart(), 10s);
  chain.world.run_for(gap);
  const auto second = chain.begin_change(3, view_change::restart(), 10s);
  CHECK(chain.outcome_of_change(first) == std::error_code{});
  CHECK(chain.outcome_of_change(second) == errc::chain_in_use);
  chain.world.run_for(2s);
  CHECK(chain.read("k", 0) == "acknowledged");
}

// Known limitation: when an operator restarts the chain at two nodes, the later restart can be chosen first. The kept
// copy is then replaced by an empty one.

// --- a restart with incomplete data ---

namespace {

constexpr std::string_view letters = "abcdefghijklmnopqrst";

/// Whether a learner has an object whose version is newer than the last record in its log.
bool lacks_records(simulated_healing_chain& chain, std::size_t learner) {
  const std::uint64_t last = chain.replica(learner).core().log().last_seq();
  return last > 0 && std::any_of(letters.begin(), letters.end(), [&](const char& key) {
           return chain.replica(learner).objects().fetch({&key, 1}).version.seq > last;
         });
}

/// Learners receive one record at a time, and copying their objects takes a while.
void feed_slowly(std::size_t /*node*/, replication::replica_config& config, sim::replica_driving& how) {
  config.link_bytes_max = 1;
  config.append_bytes_max = 1;
  how.store_parts = 4;
  how.copy_takes_max = 200ms;
}

}  // namespace

TEST_CASE("a chain can be restarted from a learner whose copy contains objects newer than its log",
          "[replication][views][returning]") {
  simulated_healing_chain chain{{.length = 1, .spares = 1, .wanted = 2, .runs_for = 0ms, .adapt = feed_slowly}};
  chain.world.set_faults(chain.host(0), chain.host(1), {.delay_min = 5ms});  // the records fall behind the parts
  bool lacks = false;
  for (std::size_t i = 0; i < 4000 && !lacks; ++i) {
    const auto write = chain.begin_put(std::string{letters[i % letters.size()]}, "value " + std::to_string(i));
    (void)chain.world.run_until([&] { return (lacks = lacks_records(chain, 1)) || chain.has_ended(write); }, 5s);
  }
  REQUIRE(lacks);
  chain.crash(0);
  chain.world.run_for(2s);
  REQUIRE(chain.change(1, view_change::restart(), 5s) == std::error_code{});
  REQUIRE(chain.becomes({1}));
  chain.world.run_for(10ms);  // for its first lease
  CHECK(chain.read_within("a", 1));

  chain.restart(0);
  REQUIRE(chain.becomes({1, 0}));
  CHECK(chain.replica(0).objects().same_as(chain.replica(1).objects()));
  (void)chain.written(chain.begin_put("a", "unknown"));  // the client's session may be lost, so this write may fail
  chain.put("a", "new");
  for (const char& key : letters) {
    const auto at_head = chain.read_within({&key, 1}, 1);
    CHECK(at_head);
    CHECK(chain.read_within({&key, 1}, 0) == at_head);
  }
  CHECK(chain.read("a", 0) == "new");
}

// --- which side of a partition remains ---

TEST_CASE("in a network partition, the side with two replicas continues, not the side with head and spare",
          "[replication][views][returning]") {
  const auto phase = GENERATE(0ms, 15ms, 30ms, 45ms, 60ms, 75ms, 90ms);
  simulated_healing_chain chain{{.length = 3, .spares = 1, .wanted = 3}};
  chain.put("k", "acknowledged");
  chain.world.run_for(phase);
  chain.world.partition({chain.host(0), chain.host(3)});
  REQUIRE(chain.world.run_until([&] { return chain.order().size() < 3; }, 5s));
  chain.world.run_for(1s);
  nodes left = chain.order();
  std::sort(left.begin(), left.end());
  CHECK(left == nodes{1, 2});
}

// --- stores that fail while a learner is synchronised ---

TEST_CASE("if the store of the tail fails when a copy begins, the learner is synchronised later",
          "[replication][views][returning]") {
  users_store_chain chain{1, 1};
  int failures = 2;
  chain.store(0).on_call = [&](std::string_view function) {
    const bool fails = function == "parts" && failures > 0;
    failures -= fails ? 1 : 0;
    return fails ? failing_store::fault::before : failing_store::fault::none;
  };
  REQUIRE_FALSE(chain.put("k", "acknowledged"));
  REQUIRE(chain.becomes(2, 10s));
  CHECK(failures == 0);
  CHECK(chain.core(0).counters().learners_expelled == 2);
  CHECK(chain.read("k", 1) == "acknowledged");
}

TEST_CASE("a learner whose store failed once to fetch an object still joins when no more writes follow",
          "[replication][views][returning]") {
  users_store_chain chain{1, 1};
  bool has_failed = false;
  chain.store(1).on_call = [&](std::string_view function) {
    if (function != "fetch" || std::exchange(has_failed, true)) return failing_store::fault::none;
    return failing_store::fault::before;
  };
  // The learner fetches an object when it receives a record for it.
  std::vector<replication::request_id> writes;
  while (!has_failed && writes.size() < 10'000) {
    writes.push_back(chain.begin_put("k", "value " + std::to_string(writes.size())));
    chain.world.run_for(100us);
  }
  REQUIRE(has_failed);
  for (const auto write : writes) REQUIRE_FALSE(chain.outcome_of(write));
  CHECK(chain.becomes(2, 5s));
  CHECK(chain.read("k", 1) == "value " + std::to_string(writes.size() - 1));
}

// --- a replica that the chain has left behind ---

TEST_CASE("a replica that reaches neither the voters nor the chain refuses strong reads, so that another one answers",
          "[replication][views][returning]") {
  simulated_healing_chain chain{3};
  chain.put("k", "1");
  cut_off(chain, 1);
  REQUIRE(shrinks_to(chain, 2));
  const time_point before = chain.world.now();
  // The first read waits until the replica is sure, the second one does not.
  CHECK(chain.read_here_after({}, "k", replication::strong, 1).error == errc::not_serving);
  CHECK(chain.world.now() - before < 1s);
  const time_point sure = chain.world.now();
  CHECK(chain.read_here_after({}, "k", replication::strong, 1).error == errc::not_serving);
  CHECK(chain.world.now() - sure < 10ms);
}

TEST_CASE("without leases, a replica that was dropped unawares completes no backup",
          "[replication][views][returning]") {
  simulated_healing_chain chain{{.leases = replication::lease_mode::none}};
  chain.put("k", "1");
  chain.world.run_for(50ms);
  chain.on_question = [](std::size_t node, const auto&) {
    return node == 2 ? simulated_healing_chain::delay{} : duration{};
  };
  chain.world.isolate(chain.host(2));
  REQUIRE(chain.becomes({0, 1}));
  chain.put("k", "2");
  std::vector<std::size_t> completed;
  for (const std::size_t node : {1U, 2U}) chain.back_up(node, [&, node](const auto&) { completed.push_back(node); });
  chain.world.run_for(1s);
  CHECK(completed == std::vector<std::size_t>{1});
}

TEST_CASE("of two requests to add a node to one view, only one succeeds", "[replication][views]") {
  simulated_healing_chain chain{{.length = 2, .spares = 2, .wanted = 2}};
  const std::uint64_t epoch = chain.newest().epoch;
  const auto one = chain.begin_change(1, {view_change::kind::add, simulated_healing_chain::node(2), epoch}, 5s);
  const auto other = chain.begin_change(1, {view_change::kind::add, simulated_healing_chain::node(3), epoch}, 5s);
  const bool has_added_one = !chain.outcome_of_change(one);
  CHECK(has_added_one == (chain.outcome_of_change(other) == errc::stale_epoch));
  CHECK(chain.becomes({0, 1, has_added_one ? 2U : 3U}));
}

TEST_CASE("a request to add a node does not undo a removal that its sender has not seen", "[replication][views]") {
  simulated_healing_chain chain{{.length = 2, .spares = 1, .wanted = 2}};
  const node_id spare = simulated_healing_chain::node(2);
  const view_change earlier{view_change::kind::add, spare, chain.newest().epoch};
  const auto removal = chain.begin_change(1, view_change::remove(spare), 5s);
  const auto waiting = chain.begin_change(1, earlier, 5s);
  REQUIRE_FALSE(chain.outcome_of_change(removal));
  CHECK(chain.outcome_of_change(waiting) == errc::stale_epoch);
  CHECK(chain.change(1, earlier, 5s) == errc::stale_epoch);
  CHECK(chain.newest().kept_out == std::vector{spare});

  CHECK_FALSE(chain.change(1, {view_change::kind::add, spare, chain.newest().epoch}, 5s));
  CHECK(chain.becomes({0, 1, 2}));
}

TEST_CASE("a former replica joins although it changes its address as a learner", "[replication][views]") {
  simulated_healing_chain chain{{.length = 3, .sync_takes_max = 1ms}};
  chain.put("k", "1");
  cut_off(chain, 2);
  REQUIRE(chain.becomes({0, 1}));
  chain.put("k", "2");
  heal(chain);
  REQUIRE(chain.world.run_until(
      [&] {
        const auto learners = chain.replica(1).core().status().learners;
        return !learners.empty() && learners.front().connected;
      },
      20s));

  const endpoint elsewhere = endpoint::v4(10, 0, 2, 2, 7000);
  const sim::host unused = chain.world.add(
      elsewhere, std::make_unique<sim::client_program>(
                     replication::client_config{.replicas = {elsewhere}}, 1, [](auto...) {}, [](auto...) {}));
  chain.world.power_off(unused);
  chain.world.swap_addresses(chain.host(2), unused, 15min);
  chain.world.call(chain.host(2), [elsewhere](sim::program& running, time_point now, network_effects& out) {
    static_cast<sim::replica_program&>(running).run([&](auto& core, const auto&) { core.move(elsewhere); }, now, out);
  });
  REQUIRE(chain.becomes({0, 1, 2}));
  CHECK(chain.read("k", 2) == "2");
}
