// One node that hangs, or whose state machine is slow or broken, does not hold up the log.
#include "node/chain_lives.hpp"
#include "sim/log_scene.hpp"

namespace artillery::log_scenarios {

TEST_CASE("the first entry takes under two seconds when the head of an idle chain hangs", "[log][sim]") {
  log_scene scene{log_kind::on_disk};
  std::size_t head = 0;
  while (scene.at(head).process->status().replica.role != replication::role::head) ++head;
  const std::size_t writer = (head + GENERATE(1U, 2U)) % 3;
  const bool has_session = GENERATE(false, true);
  scene.write(has_session ? writer : head, 1);
  scene.world.run_for(10s);
  scene.at(head).process->modules().pause();
  const time_point began = scene.world.now();
  scene.write(writer, 1);
  CHECK(scene.world.now() - began < 1500ms);
  scene.at(head).process->modules().resume();
  scene.converge();
}

TEST_CASE("the writers go on without a very slow state machine, until it has recovered", "[log][sim]") {
  log_scene scene{log_kind::on_disk};
  scene.at(2).ailments.entry_takes = GENERATE(200ms, 2000ms);
  scene.keep_writing(0);
  scene.await_problem(2, "the state machine is slow");
  CHECK(scene.status(2).state == machine_state::stalled);
  const std::uint64_t before = scene.status(0).applied;
  scene.world.run_for(5s);
  CHECK(scene.status(0).applied > before + 200);
  scene.at(2).ailments = {};
  scene.await([&] { return scene.status(2).state == machine_state::complete && scene.replicas() == 3; });
}

TEST_CASE("two slow state machines of three keep counting", "[log][sim]") {
  log_scene scene{log_kind::on_disk};
  scene.at(1).ailments.entry_takes = 100ms;
  scene.at(2).ailments.entry_takes = 200ms;
  scene.keep_writing(0);
  CHECK_FALSE(scene.world.run_until([&] { return !scene.status(2).problem.empty(); }, 15s));
}

TEST_CASE("a spare replaces a replica whose state machine throws, hangs or is slow", "[log][sim]") {
  log_scene scene{log_kind::on_disk};
  scene.cluster.start(scene.at(3));
  scene.write(0, 3);
  scene.converge();
  SECTION("throws") {
    scene.at(2).ailments.throws = true;
  }
  SECTION("hangs") {
    scene.at(2).ailments.hangs = true;
  }
  SECTION("is slow") {
    scene.at(2).ailments.entry_takes = 2s;
  }
  for (int left = 40; left > 0; --left) {
    scene.users.submit(scene.at(0));
    scene.world.run_for(700ms);
    REQUIRE(scene.replicas() >= 3);
  }
  CHECK(scene.replicas() == 3);
  CHECK_FALSE(detail::lists_node(scene.cluster.checks().newest_view().replicas, scene.at(2).directory.id));
}

}  // namespace artillery::log_scenarios
