// A chain whose replicas have disks. Acknowledged writes are on every disk, and one disk is enough to restart the chain
// (R2, R5, R8, R9 and R14 of docs/internals/replication.md).
#include "catch.hpp"
#include "replication/simulated_healing_chain.hpp"

using namespace std::chrono_literals;
using artillery::replication::tail_state;

namespace {

healing_chain_setup with_disks(std::size_t length, std::size_t spares = 0) {
  return {.length = length, .spares = spares, .wanted = length + spares, .sync_takes_max = 2ms};
}

/// The last record in the log of replica `at`.
artillery::replication::version last_of(simulated_healing_chain& chain, std::size_t at) {
  return chain.replica(at).core().log().last();
}

/// Number of whole copies that the running replicas have begun to send.
std::uint64_t copies_sent(simulated_healing_chain& chain) {
  std::uint64_t sum = 0;
  for (const std::size_t each : {0U, 1U, 2U}) sum += chain.replica(each).core().counters().checkpoints;
  return sum;
}

}  // namespace

TEST_CASE("a replica that was away while others wrote receives only the records that it missed",
          "[replication][durable]") {
  const std::size_t away = GENERATE(0U, 1U, 2U);
  simulated_healing_chain chain{with_disks(3)};
  chain.put("k", "1");
  chain.crash(away);
  REQUIRE(chain.world.run_until([&] { return chain.order().size() == 2; }, 5s));
  for (const char* value : {"2", "3", "4"}) chain.put("k", value);
  chain.restart(away);
  REQUIRE(chain.grows_to(3));
  CHECK(chain.read("k", away) == "4");
  CHECK(copies_sent(chain) == 0);
}

TEST_CASE("after a power failure, replicas that lack the last records receive only these", "[replication][durable]") {
  simulated_healing_chain chain{with_disks(3)};
  for (const char* value : {"1", "2"}) chain.put("k", value);
  for (const std::size_t each : {1U, 2U}) chain.hold_back(each, true);
  static_cast<void>(chain.begin_put("k", "3"));
  chain.world.run_for(50ms);
  for (std::size_t i = 0; i < 3; ++i) chain.crash(i);
  for (const std::size_t each : {1U, 2U}) chain.hold_back(each, false);
  chain.restart(0);
  REQUIRE(chain.becomes({0}));
  REQUIRE(chain.world.run_until([&] { return chain.read("k", 0) == "3"; }, 5s));
  for (const std::size_t each : {1U, 2U}) chain.restart(each);
  REQUIRE(chain.grows_to(3));
  CHECK(chain.read("k", 2) == chain.read("k", 0));
  CHECK(copies_sent(chain) == 0);
}

TEST_CASE("a write is acknowledged only when it is on the disk of every replica", "[replication][durable]") {
  healing_chain_setup keeps_all = with_disks(3);
  keeps_all.replicas_min = 3;
  simulated_healing_chain chain{keeps_all};
  chain.put("k", "1");
  for (const std::size_t each : {0U, 1U, 2U}) CHECK(chain.disk(each).knows(last_of(chain, 0)));

  const std::size_t slow = GENERATE(0U, 1U, 2U);
  chain.hold_back(slow, true);
  const auto pending = chain.begin_put("k", "2");
  chain.world.run_for(1s);
  CHECK(last_of(chain, 2).seq > chain.replica(2).core().status().commit);  // it is in the tail's log
  CHECK(chain.read("k", 0) == "1");
  CHECK(chain.read("k", 2) == "1");
  chain.hold_back(slow, false);
  REQUIRE(chain.written(pending));
  CHECK(chain.read("k", 0) == "2");
}

TEST_CASE("the first writes wait for the disks, even if a founder fails before the chain is in use",
          "[replication][durable]") {
  const std::size_t failing = GENERATE(0U, 1U, 2U);
  healing_chain_setup setup = with_disks(3);
  setup.runs_for = 0ms;
  simulated_healing_chain chain{setup};
  chain.crash(failing);
  const auto head = [&]() -> const auto& { return chain.replica(failing == 0 ? 1 : 0).core(); };

  const auto first = chain.begin_put("k", "1");
  REQUIRE(chain.world.run_until([&] { return head().log().last_seq() != 0; }, 5s));
  CHECK(head().in_force().storage != artillery::replication::storage_mode::memory);
  CHECK(chain.written(first));
}

TEST_CASE("one of many chains waits for its disks from the view that drops a founder", "[replication][durable]") {
  healing_chain_setup setup = with_disks(3);
  setup.runs_for = 0ms;
  setup.adapt = [](std::size_t, auto& config, auto&) { config.is_one_of_many = true; };
  simulated_healing_chain chain{setup};
  chain.crash(2);
  REQUIRE(chain.world.run_until([&] { return chain.order().size() == 2; }, 5s));
  CHECK(chain.newest().storage == artillery::replication::storage_mode::disk);
}

TEST_CASE("an operator can restart a lost chain at a learner that has restarted", "[replication][durable]") {
  simulated_healing_chain chain{with_disks(2)};
  chain.put("k", "1");
  chain.crash(1);
  REQUIRE(chain.becomes({0}));
  chain.restart(1);
  REQUIRE(chain.world.run_until(
      [&] { return chain.replica(1).core().status().role == artillery::replication::role::learner; }, 5s));
  chain.crash(0);
  chain.world.run_for(50ms);
  chain.restart_under_its_name(1);
  chain.world.run_for(1s);
  REQUIRE(chain.replica(1).core().status().is_passive);
  CHECK_FALSE(chain.change(1, artillery::replication::view_change::restart(), 10s));
  CHECK(chain.read("k", 1) == "1");
}

TEST_CASE("a head without a disk takes no first write until it knows whether the others have one",
          "[replication][durable]") {
  healing_chain_setup setup = with_disks(4);
  setup.runs_for = 0ms;
  setup.without_disk = 0;
  simulated_healing_chain chain{setup};
  chain.crash(3);
  const auto& head = chain.replica(0).core();
  const auto first = chain.begin_put("k", "1");

  REQUIRE(chain.world.run_until([&] { return chain.order().size() == 3; }, 5s));
  chain.world.hold(chain.host(1), chain.host(0));
  chain.world.run_for(80ms);
  REQUIRE(head.in_force().replicas.size() == 3);
  CHECK(head.log().last_seq() == 0);

  chain.world.heal();
  CHECK(chain.written(first));
  CHECK(head.in_force().storage != artillery::replication::storage_mode::memory);
}

TEST_CASE("after a power failure of all replicas, the chain restarts with every acknowledged write",
          "[replication][durable]") {
  const std::size_t length = GENERATE(1U, 2U, 3U);
  simulated_healing_chain chain{with_disks(length)};
  for (const char* value : {"1", "2", "3"}) chain.put("k", value);
  const auto epoch = chain.newest().epoch;
  for (std::size_t i = 0; i < length; ++i) chain.crash(i);
  chain.world.run_for(1s);
  CHECK(chain.newest().epoch == epoch);
  for (std::size_t i = 0; i < length; ++i) chain.restart(i);
  REQUIRE(chain.grows_to(length));
  for (std::size_t i = 0; i < length; ++i) CHECK(chain.read("k", i) == "3");
  chain.put("k", "4");
  CHECK(chain.read("k", length - 1) == "4");
}

TEST_CASE("any single replica of the newest view can restart the chain from its disk", "[replication][durable]") {
  const std::size_t left = GENERATE(0U, 1U, 2U);
  simulated_healing_chain chain{with_disks(3)};
  chain.put("k", "1");
  for (std::size_t i = 0; i < 3; ++i) chain.crash(i);
  chain.restart(left);
  REQUIRE(chain.becomes({left}));
  // The replica keeps its name, since its disk is intact.
  CHECK(chain.newest().replicas.front().id.incarnation == 1);
  CHECK(chain.read("k", left) == "1");
}

TEST_CASE("a replica that restarts while others serve is dropped and rejoins under a new incarnation",
          "[replication][durable]") {
  const std::size_t restarted = GENERATE(0U, 1U, 2U);
  simulated_healing_chain chain{with_disks(3)};
  chain.put("k", "1");
  const auto epoch = chain.newest().epoch;
  chain.crash(restarted);
  chain.restart(restarted);
  CHECK(chain.replica(restarted).core().is_passive());
  REQUIRE(chain.world.run_until([&] { return chain.newest().epoch > epoch; }, 5s));
  CHECK(chain.order().size() == 2);
  REQUIRE(chain.grows_to(3));
  CHECK(chain.order().back() == restarted);
  CHECK(chain.newest().replicas.back().id.incarnation > 1);
  CHECK_FALSE(chain.replica(restarted).core().is_passive());
  CHECK(chain.read("k", restarted) == "1");
}

TEST_CASE("a replica that was dropped cannot restart the chain from its disk", "[replication][durable]") {
  simulated_healing_chain chain{with_disks(2)};
  chain.put("k", "1");
  chain.crash(1);
  REQUIRE(chain.becomes({0}));
  chain.put("k", "2");
  chain.crash(0);
  chain.restart(1);
  chain.world.run_for(10s);
  CHECK(chain.order() == std::vector<std::size_t>{0});
  CHECK_FALSE(chain.has_opened(1));
  chain.restart(0);
  REQUIRE(chain.becomes({0, 1}));
  CHECK(chain.read("k", 0) == "2");
  CHECK(chain.read("k", 1) == "2");
}

TEST_CASE("a new tail commits only after its records from before the view change are on disk",
          "[replication][durable]") {
  simulated_healing_chain chain{with_disks(2)};
  chain.put("k", "1");
  chain.hold_back(0, true);
  const auto pending = chain.begin_put("k", "2");
  chain.world.run_for(50ms);
  chain.crash(1);
  REQUIRE(chain.world.run_until([&] { return chain.order() == std::vector<std::size_t>{0}; }, 5s));
  chain.world.run_for(2s);  // longer than any lease
  CHECK(chain.replica(0).core().status().tail == tail_state::gated);
  chain.hold_back(0, false);
  REQUIRE(chain.written(pending));
  CHECK(chain.has_opened(0));
}

TEST_CASE("a learner becomes the tail only when its disk has all records of the tail", "[replication][durable]") {
  simulated_healing_chain chain{{.length = 2, .spares = 1, .wanted = 3, .runs_for = 0s, .sync_takes_max = 2ms}};
  chain.hold_back(2, true);
  chain.put("k", "1");
  chain.world.run_for(3s);
  CHECK(chain.order().size() == 2);
  REQUIRE(chain.newest().learners.size() == 1);
  CHECK(last_of(chain, 2) == last_of(chain, 1));  // the learner has the record, but not on its disk
  chain.hold_back(2, false);
  REQUIRE(chain.becomes({0, 1, 2}));
  CHECK(chain.disk(2).knows(last_of(chain, 0)));
}

TEST_CASE("a chain continues without a replica whose disk hangs, and takes it back when the disk works again",
          "[replication][durable]") {
  simulated_healing_chain chain{with_disks(3)};
  chain.put("k", "1");
  const std::size_t hanging = GENERATE(0U, 1U, 2U);
  chain.world.run_for(2s);  // a replica reports others only after it had a lease for some time
  chain.let_disk_hang(hanging);
  const auto pending = chain.begin_put("k", "2", 10s);
  REQUIRE(chain.written(pending));
  CHECK(chain.order().size() == 2);
  chain.world.run_for(5s);
  CHECK(chain.order().size() == 2);
  chain.hold_back(hanging, false);
  REQUIRE(chain.grows_to(3));
  CHECK(chain.order().back() == hanging);
}

TEST_CASE("replicas whose disks all hang stay in the chain", "[replication][durable]") {
  simulated_healing_chain chain{with_disks(3)};
  chain.put("k", "1");
  chain.world.run_for(2s);
  for (const std::size_t each : {0U, 1U, 2U}) chain.let_disk_hang(each);
  const auto pending = chain.begin_put("k", "2", 10s);
  chain.world.run_for(5s);
  CHECK(chain.order().size() == 3);
  for (const std::size_t each : {0U, 1U, 2U}) chain.hold_back(each, false);
  REQUIRE(chain.written(pending));
}

TEST_CASE("a restarted learner discards unacknowledged records that its tail does not have", "[replication][durable]") {
  simulated_healing_chain chain{with_disks(2)};
  chain.put("k", "1");
  chain.hold_back(0, true);
  (void)chain.begin_put("k", "2", 100ms);  // only on the disk of the second replica, and not acknowledged
  chain.world.run_for(500ms);
  chain.hold_back(0, false);
  chain.crash(0);
  chain.crash(1);
  chain.restart(0);
  REQUIRE(chain.becomes({0}));
  const std::string kept = chain.read("k", 0);
  chain.restart(1);
  REQUIRE(chain.becomes({0, 1}));
  CHECK(chain.read("k", 1) == kept);
  CHECK(last_of(chain, 1) == last_of(chain, 0));
}

// --- replicas of the first release, which stores nothing ---

TEST_CASE("a chain with a replica of an older release stays in memory, and stores its objects after the upgrade",
          "[replication][durable]") {
  using artillery::replication::storage_mode;
  const std::size_t older = GENERATE(0U, 1U, 2U);
  bool is_upgraded = false;
  healing_chain_setup setup = with_disks(3);
  setup.adapt = [&](std::size_t node, auto&, auto& how) { how.is_older = node == older && !is_upgraded; };
  simulated_healing_chain chain{setup};
  chain.put("k", "1");
  chain.world.run_for(2s);
  CHECK(chain.newest().storage == storage_mode::memory);
  for (std::size_t i = 0; i < 3; ++i) {
    if (i == older) continue;
    const auto named = chain.replica(i).core().status().without_storage;
    REQUIRE(named.size() == 1);
    CHECK(named.front().node == chain.node(older));
  }

  is_upgraded = true;
  chain.crash(older);
  chain.restart_anew(older);
  REQUIRE(chain.world.run_until([&] { return chain.newest().storage == storage_mode::disk; }, 10s));
  REQUIRE(chain.grows_to(3));
  for (std::size_t i = 0; i < 3; ++i) CHECK(chain.replica(i).core().status().without_storage.empty());
  for (std::size_t i = 0; i < 3; ++i) chain.crash(i);
  for (std::size_t i = 0; i < 3; ++i) chain.restart(i);
  REQUIRE(chain.grows_to(3));
  CHECK(chain.read("k", older) == "1");
}

TEST_CASE("a new chain with a replica of an older release takes writes, even if another founder fails",
          "[replication][durable]") {
  const std::size_t failing = GENERATE(0U, 1U, 2U, 3U);
  const std::size_t older = (failing + GENERATE(1U, 2U, 3U)) % 4;
  healing_chain_setup setup = with_disks(4);
  setup.runs_for = 0ms;
  setup.adapt = [older](std::size_t node, auto&, auto& how) { how.is_older = node == older; };
  simulated_healing_chain chain{setup};
  chain.crash(failing);

  chain.put("k", "1");
  CHECK(chain.order().size() == 3);
  CHECK(chain.newest().storage == artillery::replication::storage_mode::memory);
}

TEST_CASE("a chain on disks does not admit a node of an older release, and another node gets its place",
          "[replication][durable]") {
  healing_chain_setup setup = with_disks(2, 2);
  setup.wanted = 3;
  setup.adapt = [](std::size_t node, auto&, auto& how) { how.is_older = node == 2; };
  setup.runs_for = 0s;
  simulated_healing_chain chain{setup};
  chain.crash(2);
  chain.crash(3);
  REQUIRE(
      chain.world.run_until([&] { return chain.newest().storage == artillery::replication::storage_mode::disk; }, 5s));
  chain.restart_anew(2);
  chain.world.run_for(1s);
  CHECK(chain.order() == std::vector<std::size_t>{0, 1});
  chain.restart_anew(3);
  REQUIRE(chain.becomes({0, 1, 3}));
  chain.crash(3);
  REQUIRE(chain.becomes({0, 1}));
  chain.put("k", "1");
  chain.world.run_for(5s);
  CHECK(chain.newest().learners.empty());
  const auto named = chain.replica(1).core().status().without_storage;
  REQUIRE(named.size() == 1);
  CHECK(named.front().node == chain.node(2));
}

TEST_CASE("a replica whose data was replaced by an older copy gets the rest from the chain", "[replication][durable]") {
  simulated_healing_chain chain{with_disks(3)};
  chain.put("k", "1");
  const std::size_t restored = GENERATE(0U, 1U, 2U);
  const artillery::sim::replica_disk backup = chain.disk(restored);
  chain.put("k", "2");
  chain.crash(restored);
  chain.disk(restored) = backup;
  chain.disk(restored).crash();
  chain.restart(restored);
  const std::uint64_t before = chain.newest().epoch;
  const auto is_back = [&] {
    return chain.newest().epoch > before && chain.order().size() == 3 && chain.newest().learners.empty();
  };
  for (int i = 0; i < 200 && !is_back(); ++i) {
    const std::optional<std::string> seen = chain.read_within("k", restored);
    CHECK((!seen || *seen == "2"));
  }
  REQUIRE(is_back());
  CHECK(chain.read("k", restored) == "2");
}

TEST_CASE("a learner with a slow disk receives no more than a limit before it is written", "[replication][durable]") {
  constexpr std::size_t limit = std::size_t{64} << 10U;
  constexpr std::size_t most = 4 * limit;  // what is in flight when the limit is reached comes on top
  const std::string value(8'000, 'x');
  healing_chain_setup slow = with_disks(2, 1);
  slow.runs_for = 0s;
  slow.adapt = [](std::size_t, artillery::replication::replica_config& config, auto&) {
    config.link_bytes_max = limit;
    config.append_bytes_max = limit / 4;
  };
  simulated_healing_chain chain{slow};
  const bool gets_copy = GENERATE(false, true);  // or all records
  if (gets_copy) chain.crash(2);
  if (!gets_copy) chain.hold_back(2, true);
  for (int i = 0; i < 100; ++i) chain.put("k" + std::to_string(i), value);
  if (gets_copy) {
    chain.restart(2);
    chain.hold_back(2, true);
  }
  chain.world.run_for(3s);
  CHECK(chain.replica(2).core().unwritten() > limit);
  CHECK(chain.replica(2).core().unwritten() < most);
  chain.hold_back(2, false);
  REQUIRE(chain.becomes({0, 1, 2}));
  CHECK(chain.read("k99", 2) == value);
}
