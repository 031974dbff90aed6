#include <algorithm>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "artillery/node.hpp"
#include "catch.hpp"
#include "node/node_world.hpp"
#include "support/scratch_directory.hpp"

// Tests nodes that leave, on real sockets: the other nodes keep the data.

using namespace artillery;
using namespace node_world;
using replication::strong;
using replication::view_change;

namespace {

class town {
public:
  world all;

  watched& start(const std::string& name, std::size_t expect = 3) {
    node_config config = all.config(expect);
    config.name = name;
    config.directory = scratch_.file(name);
    return all.start(config);
  }
  std::vector<watched*> start_three() {
    std::vector<watched*> three;
    for (const char* name : {"a", "b", "c"}) three.push_back(&start(name));
    REQUIRE(
        all.until([&] { return std::all_of(three.begin(), three.end(), [](auto* one) { return is_whole(*one); }); }));
    return three;
  }
  static bool is_whole(const watched& at) {
    const auto chain = at.node->chain();
    return chain && chain->replicas.size() == 3 && at.node->status().replica.role != replication::role::none;
  }
  std::error_code put(watched& at, const std::string& key, const std::string& value) {
    return all
        .result_of<replication::write_result>(
            [&](auto done) { at.node->async_put(key, value, call_options{15s}, std::move(done)); })
        .first;
  }
  std::string read(watched& at, const std::string& key) {
    auto [error, result] = all.result_of<replication::read_result>(
        [&](auto done) { at.node->async_read(key, strong, call_options{15s}, std::move(done)); });
    return error ? error.message() : result.found() ? std::string{result.value->text()} : "absent";
  }
  bool can_stop(watched& at) {
    auto [error, missing] =
        all.result_of<std::string>([&](auto done) { at.node->async_can_stop(300ms, std::move(done)); });
    return !error && missing.empty();
  }
  std::error_code leave(watched& at, leave_options how) {
    return all.error_of([&](auto done) { at.node->async_leave("", how, std::move(done)); });
  }
  /// Removes the two other nodes from the chain for good. Then only `at` has the data, while all voters are present.
  void isolate(watched& at, const std::vector<watched*>& nodes) {
    for (watched* other : nodes) {
      if (other == &at) continue;
      const node_id id = other->node->self().id;
      REQUIRE_FALSE(all.error_of([&](auto done) {
        at.node->async_change_chain(view_change::remove(id), call_options{15s}, std::move(done));
      }));
    }
    REQUIRE(at.node->chain()->replicas.size() == 1);
  }

private:
  support::scratch_directory scratch_;
};

}  // namespace

TEST_CASE("a node with the last complete copy leaves after another node has received the data", "[node][leave]") {
  town here;
  const auto three = here.start_three();
  for (int i = 0; i < 50; ++i) REQUIRE_FALSE(here.put(*three[0], "k" + std::to_string(i), std::string(10'000, 'v')));
  REQUIRE_FALSE(here.put(*three[0], "k", "kept"));
  for (watched* one : {three[0], three[1]}) one->node.reset();
  watched& a = here.start("a");
  watched& b = here.start("b");
  // Both nodes are back, but have no data yet.
  REQUIRE_FALSE(here.leave(*three[2], leave_options{15s}));
  REQUIRE(here.all.until([&] { return three[2]->ended.has_value(); }));
  const std::vector<artillery::finding> left = three[2]->node->status().health.findings;
  REQUIRE(left.size() == 1);
  CHECK(left.front().code == artillery::finding_code::not_running);
  CHECK(here.read(a, "k") == "kept");
  CHECK(here.read(b, "k49") == std::string(10'000, 'v'));
  CHECK_FALSE(here.put(a, "k", "on"));
}

TEST_CASE("a node that is restarted in order again and again returns to the chain without a pause", "[node][leave]") {
  town here;
  const auto three = here.start_three();
  watched* restarted = three[2];
  for (int times = 0; times < 4; ++times) {
    REQUIRE_FALSE(here.leave(*restarted, leave_options{15s}));
    REQUIRE(here.all.until([&] { return restarted->ended.has_value(); }));
    restarted->node.reset();
    restarted = &here.start("c");
    REQUIRE(here.all.until([&] { return town::is_whole(*restarted); }));
    for (const watched* one : {three[0], three[1]}) CHECK(one->node->status().replica.readmissions.empty());
  }
}

TEST_CASE("a node in memory refuses to leave for a restart, and keeps serving", "[node][leave]") {
  town here;
  watched& lone = here.all.start(here.all.config(1));
  REQUIRE_FALSE(here.put(lone, "k", "kept"));
  CHECK(here.leave(lone, leave_options{15s}.restart(true)) == artillery::errc::invalid_argument);
  CHECK(here.read(lone, "k") == "kept");
  CHECK_FALSE(here.leave(lone, leave_options{15s}));
}

TEST_CASE("when two replicas leave at the same time, the third node keeps the data", "[node][leave]") {
  town here;
  const auto three = here.start_three();
  REQUIRE_FALSE(here.put(*three[0], "k", "kept"));
  three[0]->node.reset();
  watched& a = here.start("a");
  std::optional<std::error_code> first;
  std::optional<std::error_code> second;
  three[1]->node->async_leave("", leave_options{15s}, [&](std::error_code error) { first = error; });
  three[2]->node->async_leave("", leave_options{15s}, [&](std::error_code error) { second = error; });
  REQUIRE(here.all.until([&] { return first && second; }));
  CHECK_FALSE(*first);
  CHECK_FALSE(*second);
  // Two of three voters are gone, so writes are impossible. The copy still exists.
  CHECK(a.node->status().replica.commit > 0);
}

TEST_CASE("a cluster shuts down within seconds when all nodes leave at the same time", "[node][leave]") {
  town here;
  const auto three = here.start_three();
  REQUIRE_FALSE(here.put(*three[0], "k", "v"));
  for (watched* one : three) one->node->async_leave([](std::error_code) {});
  CHECK(here.all.until([&] { return std::all_of(three.begin(), three.end(), [](auto* one) { return one->ended; }); },
                       4s));
}

TEST_CASE("a node with the only copy fails to leave in time and keeps serving, unless the leave is forced",
          "[node][leave]") {
  town here;
  const auto three = here.start_three();
  watched& holder = *three[1];
  here.isolate(holder, three);
  REQUIRE_FALSE(here.put(holder, "k", "v"));
  std::optional<std::error_code> left;
  holder.node->async_leave("", leave_options{500ms}, [&](std::error_code error) { left = error; });
  REQUIRE(here.all.until([&] { return !holder.node->status().leave_remark.empty(); }));
  CHECK_THAT(holder.node->status().leave_remark, Catch::Contains("has the only copy"));
  REQUIRE(here.all.until([&] { return left.has_value(); }));
  CHECK(*left == errc::last_copy);
  CHECK(holder.node->status().leave_remark.empty());
  CHECK_FALSE(here.put(holder, "k", "on"));
  CHECK(here.read(*three[0], "k") == "on");

  // A forced leave succeeds, and the data is lost.
  CHECK_FALSE(here.leave(holder, leave_options{}.force()));
  REQUIRE(here.all.until([&] { return holder.ended.has_value(); }));
  CHECK_FALSE(*holder.ended);
}

TEST_CASE("a node that is still starting refuses to leave, and can leave once it has started", "[node][leave]") {
  town here;
  watched& early = here.start("a");
  CHECK(here.leave(early, leave_options{}) == errc::not_running);
  REQUIRE(here.all.until([&] { return early.last<node_started>() != nullptr; }));
  CHECK_FALSE(here.leave(early, leave_options{}));
}

TEST_CASE("the io_context runs out of work after its only node has left", "[node][leave]") {
  town here;
  watched& alone = here.start("a", 1);
  REQUIRE(here.all.until([&] { return alone.last<node_started>() != nullptr; }));
  CHECK_FALSE(here.leave(alone, leave_options{}));
  here.all.context.restart();
  here.all.context.run_for(3s);
  CHECK(here.all.context.stopped());
}

TEST_CASE("nodes report that one of them can be stopped only while all replicas have a complete copy",
          "[node][leave]") {
  town here;
  const auto three = here.start_three();
  const auto all_agree = [&](const std::vector<watched*>& nodes) {
    return here.all.until(
        [&] { return std::all_of(nodes.begin(), nodes.end(), [&](auto* one) { return here.can_stop(*one); }); });
  };
  REQUIRE(all_agree(three));
  three[2]->node.reset();
  // Membership has not detected the failure yet.
  CHECK_FALSE(here.can_stop(*three[0]));
  CHECK_FALSE(here.can_stop(*three[1]));
  watched& again = here.start("c");
  REQUIRE(here.all.until([&] { return here.can_stop(*three[0]); }));
  // Its replica has the copy by now. `node::chain` may still be empty, until the node's client has had an answer.
  const replication::replica_status returned = again.node->status().replica;
  CHECK(returned.view.replicas.size() == 3);
  CHECK(returned.role == replication::role::tail);
  CHECK(all_agree({three[0], three[1], &again}));
}

TEST_CASE("watches that are busy while their node leaves all end with the same error", "[node][leave]") {
  constexpr std::size_t count = 50;
  town here;
  const auto three = here.start_three();
  std::deque<replication::watch> watches;
  std::vector<std::error_code> endings;
  std::function<void(replication::watch&)> follow = [&](replication::watch& one) {
    one.async_next([&](std::error_code error, const auto&) { error ? endings.push_back(error) : follow(one); });
  };
  bool is_writing = true;
  std::function<void()> write = [&] {
    three[1]->node->async_put("k", "v", [&](std::error_code error, const auto&) {
      is_writing = !error && endings.size() < count;
      if (is_writing) write();
    });
  };
  while (watches.size() < count) follow(watches.emplace_back(three[0]->node->watch({}, {})));
  write();

  CHECK_FALSE(here.leave(*three[0], leave_options{}));
  CHECK(here.all.until([&] { return endings.size() == count && !is_writing; }));
  CHECK(endings == std::vector<std::error_code>(count, errc::not_running));
}
