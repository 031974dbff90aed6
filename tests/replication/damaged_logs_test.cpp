// Restarts with damaged logs (R14), committed data that the chain lacks (R15), and watches of another history. See
// docs/internals/replication.md.
#include "catch.hpp"
#include "replication/chain_on_disks.hpp"

using namespace std::chrono_literals;

namespace {

using artillery::errc;
using values = std::vector<std::string>;

/// Three replicas have written "1" and "2". After a power cut, the log of the head lacks "2".
void cut_the_head_short(chain_on_disks& chain) {
  chain.write_and_rest({"1", "2"});
  chain.cut_power();
  chain.lose_last_record(0);
}

void check_nothing_saved(chain_on_disks& chain, std::size_t nodes) {
  for (std::size_t i = 0; i < nodes; ++i) {
    CHECK(chain.disk(i).asides().empty());
    CHECK(chain.disk(i).unconfirmed().empty());
    CHECK(chain.replica(i).core().status().alarms.empty());
  }
}

}  // namespace

// --- R14 ---

TEST_CASE("after a power cut, a log that was cut short loses against the intact ones", "[replication][recovery]") {
  const std::size_t damaged = GENERATE(0U, 1U, 2U);
  const bool was_idle = GENERATE(false, true);  // otherwise no disk knows that the last record is committed
  const artillery::duration others_later = GENERATE(0ms, 200ms);
  chain_on_disks chain{3};
  chain.put("k", "1");
  chain.put("k", "2");
  if (was_idle) chain.world.run_for(300ms);
  chain.cut_power();
  chain.lose_last_record(damaged);
  chain.restart(damaged);
  chain.world.run_for(others_later);
  for (std::size_t i = 0; i < 3; ++i) {
    if (i != damaged) chain.restart(i);
  }
  REQUIRE(chain.grows_to(3));
  CHECK(chain.order().front() == (damaged == 0 ? 1U : 0U));
  CHECK(chain.read("k", damaged) == "2");
  check_nothing_saved(chain, 3);
}

TEST_CASE("replicas that all return restart the chain without waiting", "[replication][recovery]") {
  const std::size_t length = GENERATE(1U, 2U, 5U);
  chain_on_disks chain{length};
  chain.write_and_rest({"1"});
  const std::uint64_t epoch = chain.newest().epoch;
  chain.cut_power();
  for (std::size_t i = 0; i < length; ++i) chain.restart(i);
  REQUIRE(chain.world.run_until([&] { return chain.newest().epoch > epoch; }, 100ms));
  CHECK(chain.order().front() == 0);
}

TEST_CASE("a replica that has learnt of its damage never restarts the chain", "[replication][recovery]") {
  chain_on_disks chain{3};
  cut_the_head_short(chain);
  const artillery::replication::view before = chain.newest();
  chain.restart(0);
  chain.restart(1);
  REQUIRE(chain.world.run_until([&] { return chain.disk(0).certain_incarnation() != 1; }, 200ms));
  chain.cut_power();
  chain.restart(0);
  chain.world.run_for(10s);
  CHECK(chain.newest() == before);
  CHECK(chain.replica(0).core().status().has_copy);

  chain.restart(2);
  REQUIRE(chain.becomes({2, 0}));
  CHECK(chain.read("k", 0) == "2");
}

TEST_CASE("a replica waits for as long as one with a longer log answers", "[replication][recovery]") {
  chain_on_disks chain{2};
  chain.put("k", "1");
  chain.put("k", "2");
  chain.cut_power();
  chain.lose_last_record(0);
  const std::uint64_t epoch = chain.newest().epoch;
  chain.on_question = [](std::size_t node, const auto&) {
    return node == 1 ? chain_on_disks::delay{} : artillery::duration{};
  };
  chain.restart(0);
  chain.restart(1);
  chain.world.run_for(10s);
  CHECK(chain.newest().epoch == epoch);
  chain.on_question = {};
  REQUIRE(chain.becomes({1, 0}));
  CHECK(chain.read("k", 0) == "2");
}

TEST_CASE("a short log waits for replicas that still read their disks, unless these hang", "[replication][recovery]") {
  const artillery::duration reading_takes = GENERATE(20s, 100s);
  const auto read_slowly = [&](std::size_t node, auto&, auto& driving) {
    if (node != 0) driving.reading_takes = reading_takes;
  };
  chain_on_disks chain{3, chain_on_disks::engines::never, read_slowly};
  cut_the_head_short(chain);
  const std::uint64_t epoch = chain.newest().epoch;
  for (std::size_t i = 0; i < 3; ++i) chain.restart(i);
  chain.world.run_for(19s);
  CHECK(chain.newest().epoch == epoch);
  chain.world.run_for(19s);
  CHECK(chain.read("k", 0) == (reading_takes == 20s ? "2" : "1"));
}

TEST_CASE("an operator cannot restart a chain whose replica still reads its disk", "[replication][recovery]") {
  const auto read_slowly = [](std::size_t node, auto&, auto& driving) {
    if (node == 0) driving.reading_takes = 20s;
  };
  chain_on_disks chain{2, chain_on_disks::engines::never, read_slowly};
  chain.write_and_rest({"1"});
  chain.crash(1);
  REQUIRE(chain.becomes({0}));
  chain.crash(0);
  for (std::size_t i = 0; i < 2; ++i) chain.restart(i);
  chain.world.run_for(1s);
  CHECK(chain.change(1, artillery::replication::view_change::restart(), 10s) == errc::chain_in_use);
}

TEST_CASE("a learner whose disk takes nothing does not keep another one out", "[replication][recovery]") {
  const std::size_t full = GENERATE(1U, 2U);
  chain_on_disks chain{3};
  chain.write_and_rest({"1"});
  chain.cut_power();
  chain.restart(0);
  REQUIRE(chain.becomes({0}));
  chain.write_and_rest({"2"});
  for (const std::size_t i : {1U, 2U}) chain.restart(i);
  chain.hold_back(full, true);
  CHECK(chain.world.run_until([&] { return chain.order() == std::vector<std::size_t>{0, 3 - full}; }, 5s));
}

// --- R15 ---

TEST_CASE("replicas that return too late set their committed data aside", "[replication][recovery]") {
  const bool chain_goes_on = GENERATE(false, true);  // so that its log is the longer one
  chain_on_disks chain{3};
  cut_the_head_short(chain);
  chain.restart(0);
  REQUIRE(chain.becomes({0}));
  if (chain_goes_on) chain.write_and_rest({"3", "4", "5"});
  chain.restart(1);
  REQUIRE(chain.becomes({0, 1}));
  CHECK(chain.set_aside(1) == values{"2"});

  // The second replica has learnt of the branch, and still knows it after a restart.
  chain.cut_power();
  chain.restart(1);
  REQUIRE(chain.becomes({1}));
  chain.restart(2);
  REQUIRE(chain.becomes({1, 2}));
  CHECK(chain.set_aside(2) == values{"2"});
  CHECK(chain.read("k", 2) == (chain_goes_on ? "5" : "1"));
}

TEST_CASE("a spare sets its committed data aside without joining", "[replication][recovery]") {
  chain_on_disks chain{2};
  cut_the_head_short(chain);
  chain.restart(0);
  REQUIRE(chain.becomes({0}));
  REQUIRE(!chain.change(0, artillery::replication::view_change::remove(chain.node(1)), 10s));
  chain.restart(1);
  chain.world.run_for(5s);
  CHECK(chain.order() == std::vector<std::size_t>{0});
  CHECK(chain.set_aside(1) == values{"2"});
}

TEST_CASE("a spare of one of many chains is redundant only when it has durably saved even its uncommitted records",
          "[replication][recovery]") {
  chain_on_disks chain{2, chain_on_disks::engines::never,
                       [](std::size_t, auto& config, auto&) { config.is_one_of_many = true; }};
  chain.put("k", "1");
  chain.put("k", "2");
  chain.cut_power();
  chain.lose_last_record(0);
  chain.restart(0);
  REQUIRE(chain.becomes({0}));
  REQUIRE(!chain.change(0, artillery::replication::view_change::remove(chain.node(1)), 10s));
  chain.restart(1);
  REQUIRE(chain.world.run_until([&] { return chain.replica(1).core().status().is_redundant; }, 5s));
  REQUIRE(chain.disk(1).unconfirmed().size() == 1);
  CHECK(chain.disk(1).unconfirmed().front().records.back().effects.front().value.text() == "2");
}

TEST_CASE("a record that may have been acknowledged just before a power cut is saved without an alarm",
          "[replication][recovery]") {
  chain_on_disks chain{2};
  chain.put("k", "1");
  chain.put("k", "2");
  chain.cut_power();
  chain.lose_last_record(0);
  chain.restart(0);
  REQUIRE(chain.becomes({0}));
  chain.restart(1);
  REQUIRE(chain.becomes({0, 1}));
  CHECK(chain.disk(1).asides().empty());
  REQUIRE(chain.disk(1).unconfirmed().size() == 1);
  const auto& saved = chain.disk(1).unconfirmed().front();
  REQUIRE(saved.records.size() == 1);
  CHECK(saved.records.front().effects.front().value.text() == "2");
  CHECK(saved.base.seq + 1 == saved.records.front().seq);
}

TEST_CASE("a replica whose engine has data that the chain lacks sets it aside, and joins", "[replication][recovery]") {
  chain_on_disks chain{2, chain_on_disks::engines::always};
  chain.write_and_rest({"1"});
  const artillery::sim::replica_disk older = chain.disk(0);
  chain.write_and_rest({"2"});
  chain.world.run_for(3s);
  chain.disk(1).engine()->sync();
  chain.cut_power();
  const bool loses_log = GENERATE(false, true);
  if (loses_log) chain.disk(1).cut_short(chain.disk(1).size() - 1);
  chain.disk(0) = older;
  chain.disk(0).crash();
  chain.restart(0);
  REQUIRE(chain.becomes({0}));
  chain.restart(1);
  REQUIRE(chain.becomes({0, 1}));
  CHECK(chain.set_aside(1) == values{"2"});
  CHECK(chain.read("k", 1) == "1");
}

TEST_CASE("a restarted replica knows which records are committed, though its engine has lost them",
          "[replication][recovery]") {
  chain_on_disks chain{2, chain_on_disks::engines::always};
  chain.disk(1).stop_copying();
  chain.write_and_rest({"1", "2"});
  const std::uint64_t commit = chain.replica(1).core().status().commit;
  chain.cut_power();
  chain.disk(1).engine()->clear();
  chain.restart(1);
  chain.world.run_for(1ms);
  REQUIRE(chain.replica(1).core().status().is_passive);
  CHECK(chain.replica(1).core().status().commit == commit);
}

TEST_CASE("a replica whose engine alone has data reports the epoch of that data", "[replication][recovery]") {
  chain_on_disks chain{2, chain_on_disks::engines::always};
  chain.write_and_rest({"1"});
  chain.world.run_for(3s);
  chain.disk(1).engine()->sync();
  chain.cut_power();
  chain.disk(1).cut_short(chain.disk(1).size() - 1);
  chain.on_question = [](std::size_t, const auto&) { return chain_on_disks::delay{}; };
  chain.restart(1);
  chain.world.run_for(1ms);
  REQUIRE(chain.replica(1).core().status().last == 0);
  CHECK(chain.replica(1).core().status().stored_epoch == chain.newest().epoch);  // so its node bootstraps no chain
}

TEST_CASE("a copy that is merely old is replaced without an alarm", "[replication][recovery]") {
  const bool is_forced = GENERATE(false, true);
  const auto keeps_no_records = [](std::size_t, auto& config, auto&) { config.backlog_bytes_max = 4096; };
  simulated_healing_chain chain{{.length = 3, .sync_takes_max = 2ms, .adapt = keeps_no_records}};
  chain.put("k", "1");
  chain.world.run_for(300ms);
  chain.crash(2);
  REQUIRE(chain.becomes({0, 1}));
  for (int i = 0; i < 5; ++i) chain.put("k", std::string(1000, 'x'));
  chain.crash(1);
  if (is_forced) {
    chain.force(0);
  } else {
    chain.crash(0);
    chain.restart(0);
  }
  REQUIRE(chain.becomes({0}));
  chain.put("k", "2");
  chain.disk(0).on_read = [](auto& batch) { batch.gap = artillery::replication::log_gap::compacted; };
  chain.restart(2);
  REQUIRE(chain.becomes({0, 2}));
  CHECK(chain.replica(0).core().counters().checkpoints == 1);
  CHECK(chain.disk(2).asides().empty());
  CHECK(chain.disk(2).unconfirmed().empty());
}

TEST_CASE("the uncommitted end of a dropped head is discarded", "[replication][recovery]") {
  chain_on_disks chain{3};
  chain.put("k", "1");
  chain.world.cut(chain.host(0), chain.host(1));
  static_cast<void>(chain.begin_put("k", "lost", 20ms));
  chain.world.run_for(50ms);
  REQUIRE(chain.replica(0).core().log().size() == 1);
  chain.crash(0);
  chain.world.heal();
  REQUIRE(chain.becomes({1, 2}));
  chain.restart(0);
  REQUIRE(chain.becomes({1, 2, 0}));
  CHECK(chain.read("k", 0) == "1");
  check_nothing_saved(chain, 3);
}

TEST_CASE("a chain that an operator restarts with an old copy does not erase the newer one",
          "[replication][recovery]") {
  chain_on_disks chain{2};
  chain.write_and_rest({"1"});
  chain.crash(1);
  REQUIRE(chain.becomes({0}));
  chain.write_and_rest({"2"});
  const auto position = chain.position(0);
  chain.crash(0);
  chain.restart(1);
  chain.world.run_for(1s);
  REQUIRE(!chain.change(1, artillery::replication::view_change::restart(), 10s));
  chain.write_and_rest({"3", "4"});
  chain.restart(0);
  REQUIRE(chain.becomes({1, 0}));
  CHECK(chain.set_aside(0) == values{"2"});
  CHECK(chain.watch_after({position.epoch, 0}) == errc::compacted);
}

TEST_CASE("each restore of a backup is a history of its own", "[replication][recovery]") {
  chain_on_disks chain{3};
  chain.write_and_rest({"1"});
  const auto backup = chain.backup(0);
  chain.write_and_rest({"after the backup"});
  chain.cut_power();
  chain.restore(0, backup, 1);
  const auto in_first_restore = chain.position(0);
  chain.write_and_rest({"after the first restore"});
  CHECK(!chain.watch_after(in_first_restore));
  chain.cut_power();
  chain.restore(1, backup, 2);
  chain.write_and_rest({"2", "3", "4", "5"});
  CHECK(chain.watch_after(in_first_restore) == errc::compacted);
  for (const std::size_t old : {0U, 2U}) chain.restart(old);
  REQUIRE(chain.grows_to(3));
  CHECK(chain.set_aside(0) == values{"after the first restore"});
  CHECK(chain.set_aside(2) == values{"after the backup"});
}

TEST_CASE("a chain that is founded anew does not erase the data of the former one", "[replication][recovery]") {
  chain_on_disks chain{2};
  artillery::replication::view empty_chain = chain.newest();
  chain.write_and_rest({"of the former chain"});
  chain.cut_power();
  chain.disk(0) = artillery::sim::replica_disk{1, 1, 2ms, chain_on_disks::engines::never};
  empty_chain.epoch = artillery::replication::first_epoch(0);
  empty_chain.storage = artillery::replication::storage_mode::memory;
  empty_chain.replicas.pop_back();
  empty_chain.readers.pop_back();
  chain.found(empty_chain);
  chain.restart(0);
  static_cast<void>(chain.written(chain.begin_put("k", "0")));  // it may fail with the former chain's session
  chain.write_and_rest({"1", "2", "3"});
  chain.restart(1);
  REQUIRE(chain.becomes({0, 1}));
  CHECK(chain.set_aside(1) == values{"of the former chain"});
  CHECK(chain.replica(1).core().branches() == chain.replica(0).core().branches());
}

// --- watches ---

TEST_CASE("a watch continues after a failover, but not after a force", "[replication][recovery]") {
  chain_on_disks chain{3};
  chain.put("k", "1");
  const auto position = chain.position(0);
  chain.crash(0);
  REQUIRE(chain.becomes({1, 2}));
  chain.put("k", "2");
  CHECK(!chain.watch_after(position));
  chain.crash(2);
  chain.force(1);
  REQUIRE(chain.becomes({1}));
  chain.world.run_for(500ms);
  const auto after_force = chain.position(1);
  chain.put("k", "3");
  CHECK(chain.watch_after(position) == errc::compacted);
  CHECK(!chain.watch_after(after_force));
}

TEST_CASE("a position of a later epoch is compacted only when the authority knows no such epoch",
          "[replication][recovery]") {
  chain_on_disks chain{3};
  chain.put("k", "1");
  chain.put("k", "2");
  const chain_on_disks::version later{chain.newest().epoch + 1000, GENERATE(0U, 1U, 99U)};
  chain.on_question = [](std::size_t, const auto& asked) {
    const bool is_read = std::holds_alternative<artillery::replication::authority_read>(asked);
    return is_read ? chain_on_disks::delay{} : artillery::duration{};
  };
  CHECK(chain.watch_after(later, 1s) == errc::timed_out);
  chain.on_question = {};
  CHECK(chain.watch_after(later) == errc::compacted);
}
