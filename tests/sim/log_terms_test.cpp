// Conditional entries and leadership (L11), at simulated nodes.
#include <array>

#include "sim/log_scene.hpp"

namespace artillery::log_scenarios {
namespace {

/// Node `first` leads, and has appended an entry.
struct led_scene : log_scene {
  explicit led_scene(log_kind kind = log_kind::on_disk, std::size_t first = 0)
      : log_scene{kind}, term{term_of(users.lead(at(first)))}, deposed{users.wait_deposed(at(first), term)} {
    REQUIRE_FALSE(submit(first, term));
  }

  std::uint64_t term_of(const sim::log_users::outcome& call) {
    const sim::log_answer got = answer(call);
    REQUIRE_FALSE(got.error);
    return got.result.index;
  }
  std::error_code submit(std::size_t node, std::uint64_t in) {
    return answer(users.submit_with(at(node), {.term = in})).error;
  }
  sim::log_users::outcome candidate(std::size_t node) {
    auto call = users.lead(at(node));
    world.run_for(100ms);
    REQUIRE_FALSE(call->has_value());
    return call;
  }
  /// Only a busy chain has short leases, and so a fast failover.
  void make_busy(std::size_t node) {
    for (const time_point until = world.now() + 3s; world.now() < until; world.run_for(10ms)) submit(node, term);
  }
  /// Returns the time until this candidate has committed an entry.
  std::chrono::milliseconds takeover(std::size_t node, const sim::log_users::outcome& call) {
    const time_point began = world.now();
    const std::uint64_t next = term_of(call);
    CHECK(next > term);
    CHECK_FALSE(submit(node, next));
    return std::chrono::ceil<std::chrono::milliseconds>(world.now() - began);
  }

  std::uint64_t term;
  sim::log_users::outcome deposed;
};

}  // namespace

TEST_CASE("of two entries after the same index, one is appended", "[log][terms]") {
  log_scene scene{log_kind::in_memory};
  const std::array calls{scene.users.submit_with(scene.at(0), {.after = 0}),
                         scene.users.submit_with(scene.at(1), {.after = 0})};
  const auto plain = scene.users.submit(scene.at(1));
  const std::array errors{scene.answer(calls[0]).error, scene.answer(calls[1]).error};
  CHECK(std::ranges::count(errors, make_error_code(errc::log_moved)) == 1);
  CHECK(scene.answer(plain).result.index == 2);
}

TEST_CASE("only the leader appends, each node names it, and any node trims", "[log][terms]") {
  led_scene scene{log_kind::alone};
  CHECK(scene.submit(0, 0) == errc::not_leader);
  CHECK(scene.submit(1, scene.term) == errc::not_leader);
  CHECK(scene.answer(scene.users.resign(scene.at(1), scene.term)).error == errc::not_leader);
  CHECK_FALSE(scene.answer(scene.users.trim(scene.at(2), 2)).error);
  for (int i = 0; i < 300; ++i) scene.users.submit_with(scene.at(0), {.term = scene.term});
  CHECK_FALSE(scene.submit(0, scene.term));
  CHECK(scene.cluster.checks_of_log().pipelined().sent > 0);
  scene.cluster.start(scene.at(3));
  scene.converge();
  for (std::size_t i = 0; i < 4; ++i) CHECK(scene.status(i).leader == scene.at(0).directory.id);
}

TEST_CASE("a cancelled entry ends its term after the earlier ones, and the leader can continue", "[log][terms]") {
  led_scene scene;
  scene.candidate(1);
  const auto before = scene.users.submit_with(scene.at(0), {.term = scene.term});
  scene.log(0).cancel(scene.users.begin_submit(scene.at(0), 30, {}, {.term = scene.term}));
  CHECK(scene.submit(0, scene.term) == errc::not_leader);
  CHECK_FALSE(scene.answer(before).error);
  CHECK(scene.deposed->has_value());
  scene.takeover(0, scene.users.lead(scene.at(0)));
}

TEST_CASE("a leader hands over to its successor, after its open entries", "[log][terms]") {
  const auto successor = GENERATE(std::size_t{1}, std::size_t{2});
  led_scene scene;
  const std::array calls{scene.candidate(1), scene.candidate(2)};
  const auto open = scene.users.submit_with(scene.at(0), {.term = scene.term});
  const auto resigned = scene.users.resign(scene.at(0), scene.term, scene.at(successor).directory.id);
  scene.users.lead(scene.at(0));
  CHECK_FALSE(scene.answer(resigned).error);
  CHECK_FALSE(open->value().error);
  CHECK(scene.takeover(successor, calls.at(successor - 1)) <= 100ms);
}

TEST_CASE("a candidate replaces an idle leader that hangs, within the timeout of a call", "[log][terms]") {
  const auto first = GENERATE(std::size_t{0}, std::size_t{1}, std::size_t{2});
  const std::size_t next = (first + 1) % 3;
  led_scene scene{log_kind::on_disk, first};
  const auto call = scene.candidate(next);
  scene.world.run_for(10s);
  scene.at(first).process->modules().pause();
  CHECK(scene.takeover(next, call) < 3500ms);
}

TEST_CASE("a successor that is no candidate, or no replica, delays nobody", "[log][terms]") {
  const bool exists = GENERATE(true, false);
  const auto next = GENERATE(std::size_t{0}, std::size_t{1});
  led_scene scene;
  scene.users.resign(scene.at(0), scene.term, exists ? scene.at(2).directory.id : node_id{1, 1});
  CHECK(scene.takeover(next, scene.users.lead(scene.at(next))) <= 100ms);
}

TEST_CASE("a candidate replaces a killed leader at any place of the chain, and stays when that returns",
          "[log][terms]") {
  const auto first = GENERATE(std::size_t{0}, std::size_t{1}, std::size_t{2});
  const std::size_t next = (first + 1) % 3;
  led_scene scene{log_kind::on_disk, first};
  const auto call = scene.candidate(next);
  scene.make_busy(first);
  scene.cluster.kill(scene.at(first), false);
  CHECK(scene.takeover(next, call) < 500ms);
  scene.cluster.start(scene.at(first));
  scene.users.lead(scene.at(first));
  scene.world.run_for(10s);
  CHECK_FALSE(scene.submit(next, scene.term_of(call)));
}

TEST_CASE("a leader whose node leaves hands over", "[log][terms]") {
  const auto first = GENERATE(std::size_t{0}, std::size_t{1}, std::size_t{2});
  const std::size_t next = (first + 1) % 3;
  led_scene scene{log_kind::on_disk, first};
  const auto call = scene.candidate(next);
  scene.make_busy(first);
  scene.at(first).process->leave();
  const time_point began = scene.world.now();
  // A simulated log checks the view only at a step, or every 100 ms.
  for (int i = 0; i < 3; ++i) scene.with_core(next, [](auto&) {});
  scene.takeover(next, call);
  CHECK(scene.world.now() - began <= 100ms);
}

TEST_CASE("a candidate replaces a busy leader that hangs", "[log][terms]") {
  const auto first = GENERATE(std::size_t{0}, std::size_t{1}, std::size_t{2});
  const std::size_t next = (first + 1) % 3;
  led_scene scene{log_kind::on_disk, first};
  const auto call = scene.candidate(next);
  scene.make_busy(first);
  scene.at(first).process->modules().pause();
  CHECK(scene.takeover(next, call) < 1s);
}

TEST_CASE("a term survives the failure of each other replica, with entries in flight", "[log][terms]") {
  const auto lost = GENERATE(std::size_t{0}, std::size_t{1}, std::size_t{2});
  const std::size_t first = (lost + 1) % 3;
  led_scene scene{log_kind::in_memory, first};
  scene.candidate((lost + 2) % 3);
  for (int i = 0; i < 20; ++i) scene.users.submit_with(scene.at(first), {.term = scene.term});
  scene.world.run_for(1ms);
  scene.cluster.kill(scene.at(lost), true);
  scene.world.run_for(10s);
  CHECK_FALSE(scene.submit(first, scene.term));
}

TEST_CASE("a leader that was deposed while paused appends nothing", "[log][terms]") {
  led_scene scene;
  const auto call = scene.candidate(1);
  scene.at(0).process->modules().pause();
  const auto late = scene.users.submit_with(scene.at(0), {.term = scene.term});
  scene.term_of(call);
  scene.at(0).process->modules().resume();
  CHECK(scene.answer(late).error == errc::not_leader);
  scene.answer(scene.deposed);
  CHECK(scene.status(1).committed == 1);
}

TEST_CASE("a leader that cannot serve is notified and replaced", "[log][terms]") {
  led_scene scene;
  const auto call = scene.candidate(1);
  SECTION("it is isolated") {
    scene.cluster.partition({0});
  }
  SECTION("its state machine throws or hangs") {
    (GENERATE(true, false) ? scene.at(0).ailments.throws : scene.at(0).ailments.hangs) = true;
    scene.users.submit_with(scene.at(0), {.term = scene.term});
  }
  scene.world.run_for(5500ms);
  CHECK(scene.deposed->has_value());
  CHECK(scene.status(0).leader != scene.at(0).directory.id);
  CHECK(scene.takeover(1, call) <= 100ms);
}

TEST_CASE("a leader whose snapshot blocks its entries gives way, but only to a candidate", "[log][terms]") {
  log_scene scene{log_kind::in_memory, [](sim::machine& each) {
                    each.log.resumes_applying = false;
                    each.log.config.snapshot_timeout = 10min;
                  }};
  const std::uint64_t term = scene.answer(scene.users.lead(scene.at(0))).result.index;
  scene.at(0).ailments.snapshot_takes = 5min;
  sim::log_answer last{.result = {.value = bytes{}}};
  for (int i = 0; i < 200 && last.result.value; ++i)
    last = scene.answer(scene.users.submit_with(scene.at(0), {.term = term}));
  REQUIRE_FALSE(last.error);
  REQUIRE_FALSE(last.result.value.has_value());
  CHECK(scene.log(0).core().is_leading());
  const auto next = scene.users.lead(scene.at(1));
  scene.world.run_for(100ms);
  CHECK(next->has_value());
}

TEST_CASE("a term does not outlast the run of its leader", "[log][terms]") {
  led_scene scene;
  scene.restart_all();
  CHECK(scene.submit(0, scene.term) == errc::not_leader);
  scene.takeover(1, scene.users.lead(scene.at(1)));
}

}  // namespace artillery::log_scenarios
