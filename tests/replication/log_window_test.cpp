// The part of the replicated log that the chain holds.
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "catch.hpp"
#include "replication/chain_with_window.hpp"
#include "replication/model/draft.hpp"
#include "replication/model/look_up.hpp"

using namespace artillery;
using namespace artillery::replication;
using namespace std::chrono_literals;

TEST_CASE("every replica returns the batches of the window, also from within one", "[replication][window]") {
  const auto engines = GENERATE(sim::replica_disk::engines::never, sim::replica_disk::engines::always);
  chain_with_window chain{{.sync_takes_max = 2ms, .engines = engines}};
  CHECK(chain.page({.from = 1}).bounds.last == machines::position{});
  CHECK(chain.append({"a", "b", "c"}) == 1);
  CHECK(chain.append({"d", ""}) == 4);
  CHECK(chain.append({"f"}) == 6);
  for (std::size_t i = 0; i < 3; ++i) {
    const machines::window_page page = chain.page_at(i, {.from = 3, .bytes_max = 1000});
    CHECK(chain.entries_in(page.batches) == "abcdf");
    CHECK(page.bounds.last == machines::position{chain.log_id, chain.newest().epoch, 6});
    CHECK(page.epoch == chain.newest().epoch);
  }
  CHECK(chain.entries_in(chain.page({.from = 5, .bytes_max = 1}).batches) == "d");
  CHECK(chain.page({.from = 7}).batches.empty());
  CHECK(chain.page().batches.empty());
}

TEST_CASE("a query of the window returns no batch that is not committed", "[replication][window]") {
  chain_with_window chain;
  chain.append({"a"});
  chain.world.hold(chain.host(1), chain.host(2));
  machines::log_append plan = chain.plan_of({"b"});
  plan.stored = 1;
  plan.stored_in = chain.newest().epoch;
  plan.kept_weight = 1;
  chain.begin_append(plan);
  chain.world.run_for(5ms);
  CHECK(chain.entries_in(chain.page_at(0, {.from = 1, .bytes_max = 1000}).batches) == "a");
}

TEST_CASE("the window loses only whole batches that are stored, and keeps its weight", "[replication][window]") {
  chain_with_window chain;
  for (int i = 0; i < 4; ++i) chain.append({"x", "y"});
  const std::uint64_t epoch = chain.newest().epoch;
  const std::uint64_t each = chain.page().bounds.weight / 4;
  const auto first_after = [&](const machines::log_append& plan) {
    REQUIRE_FALSE(chain.execute(plan).error);
    return chain.page().bounds.first;
  };
  CHECK(first_after({.kept_from = 9}) == 1);
  CHECK(first_after({.stored = 8, .stored_in = epoch - 1}) == 1);
  CHECK(first_after({.stored = 3, .stored_in = epoch}) == 3);
  CHECK(first_after({.stored = 8, .stored_in = epoch, .kept_weight = 2 * each}) == 5);
  CHECK(chain.page({.from = 4}).batches.empty());
  CHECK(first_after({.kept_from = 2, .stored = 99, .stored_in = epoch}) == 9);
  CHECK(chain.page().bounds.weight == 0);
  CHECK(chain.page().bounds.kept_from == 9);
  CHECK(chain.append({"z"}) == 9);
  CHECK(chain.replica(2).objects().size() == chain.replica(2).core().internal_objects());
}

TEST_CASE("an overfull window refuses entries, but erases what is stored", "[replication][window]") {
  chain_with_window chain;
  for (int i = 0; i < 3; ++i) chain.append({"x"});
  machines::log_append plan = chain.plan_of({"y"});
  plan.kept_weight = 10;
  plan.stored_in = chain.newest().epoch;
  plan.stored = 1;
  const machines::append_outcome refused = chain.execute(plan);
  CHECK(refused.error == errc::busy);
  CHECK(refused.problem.find("stored entry 2") != std::string::npos);
  CHECK(chain.page().bounds.first == 2);
  plan.stored = 3;
  CHECK(chain.execute(plan).first == 4);
}

TEST_CASE("the head takes an append only after its predecessor, also after a failover", "[replication][window]") {
  chain_with_window chain;
  const auto append = [&](machines::batch_origin origin, std::uint64_t after) {
    machines::log_append plan = chain.plan_of({"x"});
    plan.origin = origin;
    plan.after = after;
    return chain.execute(plan);
  };
  CHECK(append({7, 1}, 0).checks_order);
  CHECK(append({9, 2}, 0).first == 2);
  CHECK(append({7, 3}, 2).error == errc::future_version);
  chain.crash(0);
  REQUIRE(chain.becomes({1, 2}));
  CHECK(append({7, 2}, 1).first == 3);
  CHECK(append({7, 4}, 3).error == errc::future_version);
  for (std::uint64_t other = 10; other < 18; ++other) append({other, 1}, 0);
  CHECK(append({7, 5}, 2).error == errc::future_version);  // the head remembers eight submitters
  CHECK(append({10, 2}, 1).first == 12);
}

TEST_CASE("release 0.3 reads a predecessor as a trim beyond the log, which it refuses", "[replication][window]") {
  CHECK(encode_plan(machines::log_append{.packed = "x", .after = 5}) ==
        encode_plan(machines::log_append{.packed = "x", .kept_from = (std::uint64_t{1} << 63U) + 5}));
}

TEST_CASE("a term begins by a compare-and-swap in the newest view, and ends with an adoption",
          "[replication][window][terms]") {
  chain_with_window chain;
  machines::log_append claim{.origin = {7, 1}, .candidate = {1, 2}};
  CHECK(chain.execute(claim).error == errc::busy);
  claim.stored_in = chain.newest().epoch;
  const std::uint64_t term = chain.execute(claim).term;
  CHECK(chain.execute(claim).error == errc::not_leader);
  CHECK(chain.page().bounds.term == machines::log_term{term, {1, 2}, 7});

  const machines::log_append adoption{.origin = {9, 1}, .adopted_index = 5};
  CHECK(chain.execute(adoption).first == 6);
  CHECK(chain.execute(adoption).first == 6);
  CHECK(chain.execute({.origin = {11, 1}, .adopted_index = 5}).error == errc::log_moved);
  CHECK(chain.execute({.log = 9, .origin = {7, 2}, .packed = "\1x", .term = term}).error == errc::not_leader);
}

TEST_CASE("release 0.3 reads a term as a trim beyond the log, and its refusal names the release",
          "[replication][window][terms]") {
  CHECK(encode_plan(machines::log_append{.packed = "x", .term = 3}) ==
        encode_plan(machines::log_append{.packed = std::string{"\0\3\0\0\0x", 6}, .kept_from = extended_append_mark}));
  for (const char* text : {"cannot trim the entries before 17293822569102704644: the log ends at 1",
                           "the head's store has lost or damaged the bounds of the replicated log"})
    CHECK(append_outcome_of(encode_outcome({.refusal = {errc::future_version, text}})).error ==
          errc::unsupported_version);
}

TEST_CASE("an append that does not fit the log is refused with a text", "[replication][window]") {
  chain_with_window chain;
  const auto refusal_of = [&](const machines::log_append& plan) {
    const machines::append_outcome outcome = chain.execute(plan);
    CHECK_FALSE(outcome.problem.empty());
    return outcome.error;
  };
  CHECK(refusal_of({.log = 5}) == errc::foreign_data);
  chain.append({"a"});
  CHECK(refusal_of({.log = 5, .stored = 1, .stored_in = chain.newest().epoch}) == errc::foreign_data);
  CHECK(refusal_of({.has_machines = true}) == errc::invalid_configuration);
  CHECK(refusal_of({.kept_from = 3}) == errc::future_version);
  CHECK(refusal_of({.packed = "\x05x", .kept_weight = chain.plenty}) == errc::invalid_argument);
  CHECK(chain.entries_in(chain.page({.from = 1, .bytes_max = 1000}).batches) == "a");
}

TEST_CASE("an append names the replica of an older release", "[replication][window]") {
  const std::size_t older = GENERATE(0U, 1U, 2U);
  chain_with_window chain{{.adapt = [older](std::size_t i, auto&, auto& driving) { driving.is_older = i == older; }}};
  const machines::append_outcome outcome = chain.execute(chain.plan_of({"a"}));
  CHECK(outcome.error == errc::unsupported_version);
  CHECK(outcome.problem.find(to_string(chain.node(older))) != std::string::npos);
  CHECK(chain.ask(query_of({}), routing::to(chain.node(older))).refusal == errc::unsupported_version);
  CHECK(chain.page().bounds.last.index == 0);
}

TEST_CASE("a position is on the log if its entry has that epoch", "[replication][window]") {
  chain_with_window chain;
  chain.append({"a", "b"});
  const std::uint64_t before = chain.newest().epoch;
  chain.crash(0);
  REQUIRE(chain.becomes({1, 2}));
  chain.append({"c", "d"});
  chain.erase_up_to(4);
  const std::uint64_t after = chain.newest().epoch;
  constexpr std::uint64_t id = chain_with_window::log_id;
  using positions = std::vector<machines::position>;
  for (const auto& each : positions{{5, 5, 0}, {id, before, 2}, {id, after, 3}, {id, after, 4}, {0, 0, 4}})
    CHECK(chain.page({.own = each}).has_position);
  for (const auto& each : positions{{5, before, 1}, {id, before, 3}, {id, after, 2}, {id, after, 5}, {0, 0, 5}})
    CHECK_FALSE(chain.page({.own = each}).has_position);
}

TEST_CASE("the window remembers the starts of 1,024 epochs", "[replication][window]") {
  sim::chain_store objects;
  const lifetimes none{1};
  const replica_config config;
  for (std::uint64_t i = 1; i <= 1026; ++i) {
    record next;
    const head_state on{.objects = objects, .lifetimes = none, .config = config, .next = {i, i}, .now = {}};
    static_cast<void>(append_to_window(chain_with_window::plan_of({"x"}), on, next));
    for (const object_effect& each : next.effects)
      objects.apply_committed(each.key.text(), {on.next, each.value, each.checksum});
  }
  const auto has = [&](const machines::position& own) {
    const looked_up found = look_up(query_of({.own = own}), {.objects = objects, .watermark = 1026});
    return window_page_of(found.result).value().has_position;
  };
  CHECK(has({0, 9, 2}));
  CHECK_FALSE(has({0, 9, 3}));
  CHECK(has({0, 3, 3}));
}

TEST_CASE("scans, counts and watches do not show the window", "[replication][window]") {
  chain_with_window chain;
  chain.append({"a"});
  const version began = chain.ask({}).found.as_of;
  chain.append({"b"});
  CHECK(chain.ask({.what = query::kind::scan}).found.objects.empty());
  CHECK(chain.ask({.what = query::kind::count}).count == 0);
  CHECK(chain.replica(2).core().status().history_bytes == 0);
  chain.put("k", "v");
  CHECK(chain.ask({.what = query::kind::changes, .after = began}).changes.size() == 1);
}

TEST_CASE("an entry of the largest size passes a disk and a learner", "[replication][window]") {
  chain_with_window chain{{.length = 1, .spares = 1, .sync_takes_max = 2ms}};
  const std::string large(entry_size_max, 'x');
  chain.append({large});
  chain.crash(0);
  chain.restart(0);
  REQUIRE(chain.becomes({0}));
  chain.world.run_for(2s);
  REQUIRE_FALSE(chain.change(0, view_change::add(chain.node(1)), 5s));
  REQUIRE(chain.becomes({0, 1}));
  CHECK(chain.machine_of(1) == machine_state::absent);
  CHECK(chain.append({large}) == 2);
  CHECK((chain.entries_in(chain.page({.from = 1}, routing::to(chain.node(1))).batches) == large));
}

TEST_CASE("full disks refuse entries until the window is trimmed", "[replication][window]") {
  chain_with_window chain{{.sync_takes_max = 2ms,
                           .adapt = [](std::size_t, auto&, auto& driving) { driving.is_always_direct = true; },
                           .engines = sim::replica_disk::engines::never}};
  for (std::size_t i = 0; i < 3; ++i) chain.disk(i).capacity().resize(100'000);
  const machines::log_append plan = chain.plan_of({std::string(1000, 'x')});
  std::uint64_t count = 0;
  while (count < 200 && !chain.execute(plan).error) ++count;
  REQUIRE(chain.execute(plan).error == errc::disk_full);
  chain.erase_up_to(count);
  chain.world.run_for(2s);
  CHECK(chain.execute(plan).first == count + 1);
}

TEST_CASE("replicas and learners report each committed append to their logs", "[replication][window]") {
  chain_with_window chain{{.length = 2, .spares = 1, .wanted = 3, .runs_for = 1s, .unreachable = 2}};
  REQUIRE(chain.replica(2).core().status().role == role::learner);
  for (std::size_t i = 0; i < 3; ++i) chain.set_log(i, true);
  chain.append({"a", "b"});
  chain.put("k", "v");
  chain.append({"c"});
  chain.erase_up_to(2);
  machines::log_append plan = chain.plan_of({"d"});
  plan.stored = 3;
  plan.stored_in = chain.newest().epoch;
  plan.kept_weight = 1;
  chain.execute(plan);
  chain.world.run_for(50ms);
  for (std::size_t i = 0; i < 3; ++i)
    CHECK(chain.notices[i] == std::vector<std::string>{"1-2 ab", "1-3 c", "3-3", "4-4 d"});
}

TEST_CASE("a machine is complete if its files reach the window, also at a passive replica", "[replication][window]") {
  const auto engines = GENERATE(sim::replica_disk::engines::never, sim::replica_disk::engines::always);
  chain_with_window chain{{.sync_takes_max = 2ms, .engines = engines}};
  const auto state_with = [&](std::optional<machines::position> reached) {
    chain.set_log(1, true, reached);
    return chain.machine_of(1);
  };
  CHECK_FALSE(state_with({}));
  chain.append({"a", "b"});
  CHECK(state_with(machines::position{}) == machine_state::complete);
  chain.append({"c"});
  chain.erase_up_to(2);
  chain.world.run_for(2s);
  for (std::size_t i = 0; i < 3; ++i) chain.crash(i);
  chain.restart(1);
  chain.world.run_for(1ms);
  REQUIRE(chain.replica(1).core().is_passive());
  CHECK(chain.machine_of(1) == machine_state::absent);
  CHECK(state_with({}) == machine_state::catching_up);
  CHECK(state_with({{chain.log_id, 0, 1}}) == machine_state::catching_up);
  CHECK(state_with({{chain.log_id, 0, 2}}) == machine_state::complete);
  CHECK(state_with({{5, 0, 2}}) == machine_state::catching_up);
}

TEST_CASE("a replica warns once if it runs no log for ten seconds", "[replication][window]") {
  chain_with_window chain{{.length = 2}};
  chain.set_log(0, false);
  chain.set_log(1, false);
  chain.append({"a"});
  chain.world.run_for(9s);
  CHECK(chain.warnings.empty());
  chain.set_log(1, true);
  chain.world.run_for(12s);
  CHECK(chain.warnings[0].size() == 1);
  CHECK(chain.warnings[1].empty());
}

TEST_CASE("a restart of the chain warns at a node without a complete machine", "[replication][window]") {
  const bool is_complete = GENERATE(false, true);
  chain_with_window chain;
  chain.append({"a"});
  chain.set_log(0, true, is_complete ? std::optional{machines::position{}} : std::nullopt);
  for (const std::size_t other : {1U, 2U}) chain.world.hold(chain.host(0), chain.host(other));
  chain.say_failed(1, 0);
  REQUIRE(chain.becomes({1, 2}));
  chain.crash(1);
  chain.crash(2);
  chain.world.run_for(2s);
  CHECK(chain.change(0, view_change::restart(), 10s) == std::error_code{});
  const auto names_loss = [](const std::string& text) { return text.starts_with("a restart of the chain"); };
  CHECK(std::ranges::count_if(chain.warnings[0], names_loss) == (is_complete ? 0 : 1));
}

TEST_CASE("the plan, the query and the rows of the window keep their bytes", "[replication][window]") {
  using namespace std::string_view_literals;
  CHECK(encode_plan(machines::log_append{2, true, {3, 4}, "\1x", 5, 6, 7, 8}).text() == "\11\1\2\3\4\5\6\7\10\2\1x");
  CHECK(encode_query(query_of({{1, 2, 3}, 4, 5})).text() == "\4\1\2\3\4\5");
  chain_with_window chain{{.length = 1}};
  chain.append({"a", "b", "c"});
  const auto row = [&](std::string_view name) { return chain.read(std::string{reserved_prefix}.append(name), 0); };
  const auto of_format_1 = "M\0\0\0\0\0\0\0\2\3\1\272\1\1\1\0"sv;
  CHECK(row("w") == std::string{of_format_1}.append("\1M\0\0\0\0\0\0\0\1"sv));
  CHECK(decode_window_bounds(as_bytes(of_format_1)).value().last.index == 3);
  CHECK(row("e") == "\2\0\0\0\0\0\0\0\1\0\0\0\0\0\0\0"sv);
  CHECK(row("b\0\0\0\0\0\0\0\1"sv).ends_with("\1a\1b\1c"));
}
