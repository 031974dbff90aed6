// Tests nodes whose objects are in a storage engine.
#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <variant>
#include <vector>

#include "artillery/node.hpp"
#include "artillery/node/backup.hpp"
#include "artillery/replication/engine.hpp"
#include "catch.hpp"
#include "node/storing_nodes.hpp"
#include "replication/map_engine.hpp"

using namespace artillery;
using namespace node_world;

namespace {

struct engines {
  storing_nodes of;
  std::vector<std::shared_ptr<map_engine>> each;

  explicit engines(std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) each.push_back(std::make_shared<map_engine>());
  }
  watched& start(std::size_t index) {
    return of.start(std::string(1, static_cast<char>('a' + index)), each.size(),
                    std::make_shared<replication::engine_store>(each[index]));
  }
};

}  // namespace

TEST_CASE("nodes with engines continue after a restart of all, without a new copy", "[node][engine]") {
  engines with{3};
  std::vector<watched*> three;
  for (std::size_t i = 0; i < 3; ++i) three.push_back(&with.start(i));
  for (int i = 0; i < 100; ++i) with.of.put(*three[0], "k" + std::to_string(i % 40), "v" + std::to_string(i));
  // An engine is cleared before its first batch. So each of them must have one before the restart.
  for (const auto& each : with.each) REQUIRE(with.of.all.until([&] { return each->last_applied().seq >= 100; }));
  std::vector<int> clears;
  for (std::size_t i = 0; i < 3; ++i) {
    with.of.kill(*three[i]);
    clears.push_back(with.each[i]->clears());
  }
  for (std::size_t i = 0; i < 3; ++i) three[i] = &with.start(i);
  CHECK(with.of.read(*three[1], "k39") == "v79");
  with.of.put(*three[1], "k39", "new");
  CHECK(with.of.read(*three[2], "k39") == "new");
  for (std::size_t i = 0; i < 3; ++i) CHECK(with.each[i]->clears() == clears[i]);
}

TEST_CASE("a node with an engine that was away while others wrote gets no new copy", "[node][engine]") {
  engines with{3};
  std::vector<watched*> three;
  for (std::size_t i = 0; i < 3; ++i) three.push_back(&with.start(i));
  with.of.put(*three[0], "k", "before");
  for (const auto& each : with.each) REQUIRE(with.of.all.until([&] { return each->last_applied().seq >= 1; }));
  const std::size_t away = GENERATE(0U, 1U, 2U);
  with.of.kill(*three[away]);
  const int clears = with.each[away]->clears();
  const std::uint64_t had = with.each[away]->last_applied().seq;
  for (int i = 0; i < 20; ++i) with.of.put(*three[(away + 1) % 3], "k", "missed " + std::to_string(i));
  with.start(away);
  REQUIRE(with.of.all.until([&] { return with.each[away]->last_applied().seq >= had + 20; }));
  CHECK(with.each[away]->fetch("k").value == bytes{"missed 19"});
  CHECK(with.each[away]->clears() == clears);
}

TEST_CASE("a node refuses an engine whose directory is missing, and a directory whose engine is missing",
          "[node][engine]") {
  engines with{1};
  watched& first = with.start(0);
  with.of.put(first, "k", "v");
  REQUIRE(with.of.all.until([&] { return with.each[0]->last_applied().seq > 0; }));
  with.of.kill(first);
  watched& elsewhere = with.of.start("other", 1, std::make_shared<replication::engine_store>(with.each[0]));
  REQUIRE(with.of.all.until([&] { return elsewhere.ended.has_value(); }));
  CHECK(*elsewhere.ended == errc::foreign_data);
  CHECK(with.each[0]->size() == 1);
}

TEST_CASE("a node with an engine that ended while it set its damaged log aside gets a copy from the chain",
          "[node][engine]") {
  engines with{3};
  std::vector<watched*> three;
  for (std::size_t i = 0; i < 3; ++i) three.push_back(&with.start(i));
  for (int i = 0; i < 50; ++i) with.of.put(*three[0], "k" + std::to_string(i), "v");
  REQUIRE(with.of.all.until([&] { return with.each[1]->last_applied().seq > 0; }));
  with.of.kill(*three[1]);
  with.of.move_log_aside("b");
  watched& again = with.start(1);
  REQUIRE(with.of.all.until([&] { return again.node->status().replica.role == replication::role::tail; }));
  CHECK(with.of.read(again, "k49") == "v");
}

TEST_CASE("an engine whose log is damaged is saved before a new chain empties it", "[node][engine]") {
  engines with{2};
  std::vector<watched*> two{&with.start(0), &with.start(1)};
  with.of.put(*two[0], "k", "v");
  REQUIRE(with.of.all.until([&] { return with.each[1]->fetch("k").value.has_value(); }));
  for (watched* one : two) with.of.kill(*one);
  for (const char* name : {"a", "b"}) with.of.damage(name);
  with.each[0] = std::make_shared<map_engine>();
  two = {&with.start(0), &with.start(1)};
  watched& asked = *two[GENERATE(0U, 1U)];
  REQUIRE(with.of.all.until([&] { return asked.node->status().chain == chain_state::conflict; }));
  std::optional<std::error_code> restarted;
  asked.node->async_change_chain(replication::view_change::restart(),
                                 [&](std::error_code error) { restarted = error; });
  REQUIRE(with.of.all.until([&] { return restarted.has_value(); }));
  REQUIRE_FALSE(*restarted);
  REQUIRE(with.of.all.until([&] { return !two[1]->node->status().replica.alarms.empty(); }));
  REQUIRE(with.of.all.until([&] { return two[1]->node->status().replica.view.replicas.size() == 2; }));
  REQUIRE(with.of.all.until([&] { return !with.each[1]->fetch("k").value; }));
  for (watched* one : two) with.of.kill(*one);

  const std::string file = with.of.folder("saved.backup");
  for (const auto& each : std::filesystem::directory_iterator{with.of.folder("b/chain")}) {
    if (each.path().filename().string().starts_with("aside-"))
      REQUIRE_FALSE(back_up_directory(each.path(), file).error);
  }
  REQUIRE_FALSE(restore_backup(file, with.of.folder("reader")).error);
  CHECK(with.of.read(with.of.start("reader", 1), "k") == "v");
}

TEST_CASE("a node refuses an engine with objects that no chain wrote", "[node][engine]") {
  engines with{1};
  if (GENERATE(false, true)) {  // it has run without an engine before
    watched& plain = with.of.start("a", 1);
    for (const char* value : {"1", "2"}) with.of.put(plain, "other", value);
    with.of.kill(plain);
  }
  with.each[0]->write(std::vector<replication::object>{{"k", {.version = {}, .value = "v"}}}, {});
  watched& only = with.start(0);
  REQUIRE(with.of.all.until([&] { return only.ended.has_value(); }));
  CHECK(*only.ended == errc::foreign_data);
  CHECK(with.each[0]->size() == 1);
}

TEST_CASE("a node refuses a log that is shorter than what its engine has", "[node][engine]") {
  engines with{1};
  const auto write = [&with](const std::string& value) {
    watched& only = with.start(0);
    with.of.put(only, "k", value);
    REQUIRE(with.of.all.until([&] { return with.each[0]->fetch("k").value == bytes{value}; }));
    with.of.kill(only);
  };
  write("old");
  const std::string log = with.of.folder("a") + "/chain";
  std::filesystem::copy(log, log + ".old");
  write("new");
  std::filesystem::remove_all(log);
  std::filesystem::rename(log + ".old", log);
  watched& again = with.start(0);
  REQUIRE(with.of.all.until([&] { return again.ended.has_value(); }));
  CHECK(*again.ended == errc::damaged_data);
  CHECK(with.each[0]->fetch("k").value == bytes{"new"});
}

TEST_CASE("a full disk of an engine, or a used-up quota, is reported once, and so is its end", "[node][engine]") {
  engines with{1};
  watched& only = with.start(0);
  with.of.put(only, "k", "v");
  const auto reports = [&only](replication::event::kind what) {
    return std::count_if(only.events.begin(), only.events.end(), [what](const node_event& each) {
      const auto* of_chain = std::get_if<replication::event>(&each);
      return of_chain != nullptr && of_chain->what == what;
    });
  };
  with.each[0]->fail_with({EDQUOT, std::generic_category()});
  with.of.put(only, "k", "waits");
  REQUIRE(with.of.all.until([&] { return with.each[0]->failures() >= 2; }));
  with.each[0]->fail_with({});
  REQUIRE(with.of.all.until([&] { return reports(replication::event::kind::disk_free) == 1; }));
  CHECK(reports(replication::event::kind::disk_full) == 1);
  CHECK(with.each[0]->fetch("k").value == bytes{"waits"});
}

TEST_CASE("after a barrier, each engine has what any node has acknowledged", "[node][engine]") {
  engines with{3};
  const std::vector<watched*> three{&with.start(0), &with.start(1), &with.start(2)};
  const auto pass = [&](std::size_t at) {
    if (three[at]->node->try_engine_barrier()) return;
    REQUIRE_FALSE(with.of.all.error_of([&](auto done) { three[at]->node->async_engine_barrier(15s, done); }));
  };
  pass(0);  // waits for the chain
  for (std::size_t i = 0; i < 18; ++i) {
    with.of.put(*three[i / 3 % 3], "k", std::to_string(i));
    pass(i % 3);
    CHECK(with.each[i % 3]->fetch("k").value == bytes{std::to_string(i)});
  }
  for (watched* one : three) CHECK(with.of.all.until([&] { return one->node->try_engine_barrier(); }));
}

TEST_CASE("a barrier fails without an engine, without a chain, and after the end", "[node][engine]") {
  engines with{3};
  const auto error_at = [&](watched& one) {
    CHECK_FALSE(one.node->try_engine_barrier());
    return with.of.all.error_of([&](auto done) { one.node->async_engine_barrier(50ms, done); });
  };
  watched& plain = with.of.start("plain", 1);
  CHECK(error_at(plain) == errc::invalid_configuration);
  with.of.kill(plain);  // otherwise the next node could find its chain
  watched& alone = with.start(0);
  CHECK(error_at(alone) == errc::timed_out);
  REQUIRE(with.of.all.until([&] { return alone.last<node_started>() != nullptr; }));
  REQUIRE_FALSE(with.of.all.error_of([&](auto done) { alone.node->async_leave("", leave_options{}, done); }));
  REQUIRE(with.of.all.until([&] { return alone.ended.has_value(); }));
  CHECK(error_at(alone) == errc::not_running);
}

TEST_CASE("a barrier at a spare node fails without waiting for its timeout", "[node][engine]") {
  engines with{2};
  const std::vector<watched*> two{&with.start(0), &with.start(1)};
  REQUIRE(with.of.all.until([&] { return have_formed_chain(two); }));
  watched& spare =
      with.of.start("spare", 2, std::make_shared<replication::engine_store>(std::make_shared<map_engine>()));
  CHECK(with.of.all.error_of([&](auto done) { spare.node->async_engine_barrier(15s, done); }) == errc::not_serving);
}
