// Tests that nodes with directories have the chain's data again after a restart.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <future>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "artillery/node.hpp"
#include "catch.hpp"
#include "net/detached_calls.hpp"
#include "node/storing_nodes.hpp"

using namespace artillery;
using namespace node_world;

namespace {

bool has_reported(const watched& one, replication::event::kind what) {
  return std::any_of(one.events.begin(), one.events.end(), [what](const node_event& each) {
    const auto* of_replica = std::get_if<replication::event>(&each);
    return of_replica != nullptr && of_replica->what == what;
  });
}

std::pair<std::error_code, forced_chain> force(storing_nodes& of, watched& at) {
  return of.all.result_of<forced_chain>([&](auto done) { at.node->async_force_chain(std::move(done)); });
}

}  // namespace

TEST_CASE("a node that is a chain of its own has its data after a restart", "[node][storage]") {
  storing_nodes of;
  for (int life = 0; life < 3; ++life) {
    watched& one = of.start("a", 1);
    of.put(one, "k" + std::to_string(life), "v");
    for (int i = 0; i <= life; ++i) CHECK(of.read(one, "k" + std::to_string(i)) == "v");
    of.kill(one);
  }
}

TEST_CASE("each replica logs only what is appended, and has the whole value after a restart", "[node][storage]") {
  storing_nodes of;
  std::vector<watched*> three;
  for (const char* name : {"a", "b", "c"}) three.push_back(&of.start(name, 3));
  of.put(*three[0], "other", "v");
  std::string whole;
  std::size_t ended = 0;
  constexpr std::size_t appends = 200;
  const std::string part(1000, 'x');
  for (std::size_t i = 0; i < appends; ++i) {
    whole += part;
    three[0]->node->async_transact(replication::transaction{}.append("k", part), call_options{30s},
                                   [&](std::error_code error, auto&&...) { ended += error ? 0U : 1U; });
  }
  REQUIRE(of.all.until([&] { return ended == appends; }, 30s));
  for (watched* one : three) of.kill(*one);
  for (const char* name : {"a", "b", "c"}) {
    std::ifstream log{of.folder(name) + "/chain/log-0000000000000001", std::ios::binary};
    const auto logged = static_cast<std::size_t>(std::count(std::istreambuf_iterator<char>{log}, {}, 'x'));
    CHECK(logged >= whole.size());
    CHECK(logged < 2 * whole.size());
  }
  three = {&of.start("a", 3), &of.start("b", 3), &of.start("c", 3)};
  for (watched* one : three) CHECK(of.read(*one, "k") == whole);
}

TEST_CASE("a node that missed more than the others keep in memory gets it from a disk", "[node][storage]") {
  storing_nodes of;
  std::vector<watched*> three;
  for (const char* name : {"a", "b", "c"}) three.push_back(&of.start(name, 3));
  of.put(*three[0], "k", "v");
  of.kill(*three[2]);
  const std::string value(500'000, 'x');
  for (int i = 0; i < 30; ++i) of.put(*three[0], "k" + std::to_string(i), value);
  for (watched* one : {three[0], three[1]}) of.kill(*one);
  std::promise<void> name_server;  // look-ups that hang until the end of the test do not delay the reads
  const auto look_up = [answer = name_server.get_future().share()] { answer.wait(); };
  for (std::size_t i = 0; i < net::detached_calls::threads_max; ++i)
    REQUIRE_FALSE(net::detached_calls::run(net::strand{of.all.context.get_executor()}, look_up, [] {}));
  three = {&of.start("a", 3), &of.start("b", 3), &of.start("c", 3)};
  REQUIRE(of.all.until(
      [&] {
        return three[2]->node->status().replica.role != replication::role::none &&
               three[2]->node->status().replica.commit > 30;
      },
      30s));
  CHECK(of.read(*three[2], "k0") == value);
  std::uint64_t from_disk = 0;
  for (const watched* one : three) {
    one->node->metrics([&](std::string_view name, std::uint64_t count) {
      if (name == "replication.records_from_disk") from_disk += count;
    });
  }
  CHECK(from_disk >= 10);
}

TEST_CASE("a node whose data on disk was damaged sets it aside, and gets a copy from the chain", "[node][storage]") {
  storing_nodes of;
  std::vector<watched*> three;
  for (const char* name : {"a", "b", "c"}) three.push_back(&of.start(name, 3));
  for (int i = 0; i < 50; ++i) of.put(*three[0], "k" + std::to_string(i), "v");
  of.kill(*three[1]);
  of.damage("b");
  watched& again = of.start("b", 3);
  REQUIRE(of.all.until([&] { return again.node->status().replica.role == replication::role::tail; }));
  CHECK(has_reported(again, replication::event::kind::data_set_aside));
  CHECK(of.read(again, "k49") == "v");
}

TEST_CASE("a node that is left alone of its chain, and restarts, can force a new chain with the data on its disk",
          "[node][storage][force]") {
  storing_nodes of;
  std::vector<watched*> three;
  for (const char* name : {"a", "b", "c"}) three.push_back(&of.start(name, 3));
  for (int i = 0; i < 20; ++i) of.put(*three[0], "k" + std::to_string(i), "v");
  for (watched* one : three) of.kill(*one);

  watched& left = of.start("a", 3);
  watched& fresh = of.start("d", 3);
  watched& other = of.start("e", 3);
  for (const watched* one : {&fresh, &other}) REQUIRE(of.all.until([&] { return one->node->status().members == 3; }));
  REQUIRE(
      of.all.until([&] { return left.node->status().chain_remark.find("2 of its 3 voters") != std::string::npos; }));
  CHECK_THAT(left.node->status().chain_remark,
             Catch::Contains("with the same directories") && Catch::Contains("artillery recover"));
  CHECK(left.node->status().chain == chain_state::waiting);

  const auto [error, made] = force(of, left);
  INFO(error.message());
  REQUIRE_FALSE(error);
  for (int i = 0; i < 20; ++i) CHECK(of.read(left, "k" + std::to_string(i)) == "v");
  of.put(left, "after", "on");
  for (watched* one : {&fresh, &other}) {
    REQUIRE(of.all.until([&] { return one->node->status().replica.role != replication::role::none; }));
    CHECK(of.read(*one, "after") == "on");
  }
}

TEST_CASE("a restarted node forces no chain if another voter knows a later view without it", "[node][storage][force]") {
  storing_nodes of;
  of.all.timings = timing_preset::lan;  // with a sanitizer, one thread is too slow for five nodes with `local` timings
  std::vector<watched*> five;
  for (const char* name : {"a", "b", "c", "d", "e"}) five.push_back(&of.start(name, 5));
  REQUIRE(of.all.until([&] { return have_formed_chain(five); }));
  of.put(*five[1], "k", "old");
  of.kill(*five[0]);
  REQUIRE(of.all.until([&] { return five[4]->node->chain()->replicas.size() == 4; }));
  of.put(*five[1], "k", "new");
  for (std::size_t i = 1; i < five.size(); ++i) of.kill(*five[i]);

  watched& outdated = of.start("a", 5);
  watched& complete = of.start("e", 5);
  REQUIRE(of.all.until([&] { return outdated.node->status().members == 2 && complete.node->status().members == 2; }));
  CHECK(force(of, outdated).first == errc::stale_epoch);
  REQUIRE_FALSE(force(of, complete).first);
  CHECK(of.read(complete, "k") == "new");
}

TEST_CASE("a node whose disk fails goes on without its replica, and still votes", "[node][storage]") {
  storing_nodes of;
  std::vector<watched*> three;
  for (const char* name : {"a", "b", "c"}) three.push_back(&of.start(name, 3));
  watched& broken = *three[1];
  of.put(broken, "before", "1");
  of.break_disk("b");
  of.put(broken, "during", "2");
  REQUIRE(of.all.until([&] { return has_reported(broken, replication::event::kind::disk_failed); }));
  const node_status status = broken.node->status();
  CHECK(status.running);
  CHECK(status.replica.disk_failed);
  REQUIRE_FALSE(status.warnings.empty());
  CHECK(status.warnings.front().find("cannot be written") != std::string::npos);
  CHECK(of.read(broken, "before") == "1");
  CHECK(of.read(broken, "during") == "2");

  REQUIRE(of.all.until([&] { return three[0]->node->chain()->replicas.size() == 2; }));
  of.kill(*three[0]);  // only the broken node's vote makes a majority now
  of.put(broken, "after", "3");
  CHECK(of.read(*three[2], "after") == "3");
  CHECK_FALSE(broken.ended);
}

TEST_CASE("a node that starts with a long log reports its progress, and other work of its thread goes on",
          "[node][storage]") {
  storing_nodes of;
  watched& one = of.start("a", 1);
  std::size_t written = 0;
  for (std::size_t wanted = 500; wanted <= 4000; wanted += 500) {
    for (std::size_t i = written; i < wanted; ++i) {
      one.node->async_put("k" + std::to_string(i), "v", call_options{15s},
                          [&written](std::error_code error, const replication::write_result&) {
                            if (!error) ++written;
                          });
    }
    REQUIRE(of.all.until([&] { return written == wanted; }));
  }
  of.kill(one);
  watched& again = of.start("a", 1);
  std::set<std::string> remarks;
  REQUIRE(of.all.until([&] {
    const node_status status = again.node->status();
    remarks.insert(status.replica.disk_remark);
    return status.replica.role == replication::role::single;
  }));
  CHECK(std::any_of(remarks.begin(), remarks.end(),
                    [](const std::string& each) { return each.starts_with("reading the data from disk"); }));
  CHECK(of.read(again, "k3999") == "v");
}
