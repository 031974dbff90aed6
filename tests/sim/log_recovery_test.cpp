// State machines that have thrown, and journals that were cut short, recover without an operator.
#include "sim/log_scene.hpp"

namespace artillery::log_scenarios {

namespace {

using sim::recovery_kind;

auto recovering(recovery_kind how) {
  return [how](sim::machine& each) { each.log.recovery = how; };
}

void set_disks_full(log_scene& scene, bool are_full) {
  for (sim::machine& each : scene.cluster.machines()) {
    each.ailments.lacks_space = are_full;
    each.directory.entries.files.set_capacity(are_full ? std::optional<std::uint64_t>{0} : std::nullopt);
  }
}

/// Leaves node 2 stopped, with a journal that has lost the entries of its newest epoch.
void cut_journal_before_view_change(log_scene& scene) {
  scene.write(0, 5);
  scene.world.run_for(2s);
  sim::simulated_files& files = scene.disk(2).files;
  const std::string name = sim::logs::journal_segment{1, 1}.name();
  const std::uint64_t size = files.size(name);
  const std::uint64_t epoch = scene.epoch();
  scene.restart(1);
  scene.await([&] { return scene.epoch() > epoch && scene.replicas() == 3; });
  scene.converge();
  for (int i = 0; i < 3; ++i) scene.write(0, 1);
  scene.world.run_for(2s);
  if (scene.at(2).log.kind == log_kind::in_memory) scene.begin_backup(2);  // writes a snapshot
  scene.cluster.kill(scene.at(2), false);
  scene.disk(2).is_damaged = true;
  files.truncate(name, size);
}

void use_one_segment(sim::machine& each) {
  each.log.config.kept_bytes = 1'000'000;
  each.log.has_digest = false;
}

}  // namespace

TEST_CASE("all machines continue when their full disks have space again", "[log][sim]") {
  const log_kind kind = GENERATE(log_kind::in_memory, log_kind::on_disk);
  const recovery_kind how = GENERATE(recovery_kind::last_entry, recovery_kind::last_sync);
  log_scene scene{kind, recovering(how)};
  scene.write_past_trim(0);
  set_disks_full(scene, true);
  CHECK(!scene.answer(scene.users.submit(scene.at(0))).result.value);
  scene.world.run_for(20s);
  for (std::size_t i = 0; i < 3; ++i) CHECK(scene.barrier(i) == errc::machine_failed);
  set_disks_full(scene, false);
  scene.converge();
  scene.write(1, 1);
  CHECK(scene.answer(scene.users.barrier(scene.at(2))).result.index == 252);
  scene.await([&] { return scene.status(0).problem.empty(); });
}

TEST_CASE("a single node continues after an exception, also at its start", "[log][sim]") {
  log_scene scene{GENERATE(log_kind::in_memory, log_kind::on_disk), [](sim::machine& each) {
                    each.log.recovery = recovery_kind::last_sync;
                    each.config.expect = each.index == 0 ? 1 : 0;
                    if (each.index != 0) each.log.kind = log_kind::none;
                  }};
  scene.write_past_trim(0);
  scene.at(0).ailments.lacks_space = true;
  scene.answer(scene.users.submit(scene.at(0)));
  if (GENERATE(false, true)) scene.restart(0);
  scene.world.run_for(5s);
  CHECK(scene.barrier(0) == errc::machine_failed);
  scene.at(0).ailments = {};
  scene.converge();
  scene.write(0, 1);
}

TEST_CASE("a machine that recovers needs no snapshot of another node", "[log][sim]") {
  log_scene scene{log_kind::on_disk, recovering(recovery_kind::last_entry)};
  scene.at(2).ailments.throws_at = 2;
  scene.write(0, 3);
  scene.await_problem(2, "failed at entry 2");
  const bool is_transient = GENERATE(false, true);
  if (is_transient) scene.at(2).ailments = {};
  scene.converge();
  CHECK(scene.status(2).snapshots_loaded == (is_transient ? 0U : 1U));
}

TEST_CASE("an entry at which all machines always throw stays reported, and is seldom retried", "[log][sim]") {
  const recovery_kind how = GENERATE(recovery_kind::none, recovery_kind::last_sync);
  log_scene scene{log_kind::on_disk, recovering(how)};
  for (sim::machine& each : scene.cluster.machines()) each.ailments.throws_at = 4;
  scene.write(0, 3);
  scene.answer(scene.users.submit(scene.at(0)));
  for (int left = 30'000; left > 0 && scene.status(0).state == machine_state::failed; --left) scene.world.run_for(1ms);
  CHECK(scene.status(0).state == machine_state::failed);
  CHECK_THAT(scene.status(0).problem, Catch::Contains("at entry 4"));
  CHECK(!scene.log(0).core().ending());
  CHECK(scene.log(0).workers().recoveries() == (how == recovery_kind::none ? 1U : 5U));
}

TEST_CASE("logs whose machines cannot recover from full disks end when a restart helps", "[log][sim]") {
  log_scene scene{log_kind::on_disk};
  scene.write(0, 3);
  set_disks_full(scene, true);
  scene.answer(scene.users.submit(scene.at(0)));
  scene.world.run_for(15s);
  CHECK(!scene.log(0).core().ending());
  set_disks_full(scene, false);
  for (std::size_t i = 0; i < 3; ++i) scene.await_problem(i, "Restart this program");
  CHECK(scene.log(0).core().ending().value().error == errc::machine_failed);
  scene.restart_all();
  scene.converge();
  CHECK(scene.status(0).applied == 4);
}

TEST_CASE("a machine whose load has thrown loads the same snapshot again", "[log][sim]") {
  log_scene scene{log_kind::on_disk, recovering(recovery_kind::last_entry)};
  scene.write_past_trim(0);
  scene.cluster.start(scene.at(3));
  scene.await([&] { return scene.log(3).workers().is_loading(); });
  scene.at(3).ailments.throws = true;
  scene.await_problem(3, "load_snapshot threw");
  scene.at(3).ailments = {};
  scene.cluster.partition({3});
  scene.await([&] { return scene.status(3).snapshots_loaded == 1; });
  CHECK(scene.log(3).workers().recoveries() == 0);
}

TEST_CASE("a machine that recovers to a wrong state serves nothing", "[log][sim]") {
  log_scene scene{log_kind::on_disk, [](sim::machine& each) {
                    each.log.recovery = recovery_kind::last_sync;
                    each.log.stores_history = true;
                  }};
  scene.at(2).ailments.throws_at = 4;
  scene.write(0, 4);
  scene.await_problem(2, "failed at entry 4");
  scene.at(2).ailments = {};
  sim::hashed_state& reopened = scene.disk(2).synced = scene.disk(2).written;
  const bool is_foreign = GENERATE(false, true);
  if (is_foreign)
    reopened.history =
        sim::logs::history_id{sim::logs::history_id::from_text(reopened.history).log, sim::foreign_epoch, 1}.text();
  else
    reopened.flaw = 1;
  for (int left = 3000; left > 0 && scene.status(2).state != machine_state::complete; --left) scene.world.run_for(1ms);
  CHECK_THAT(scene.status(2).problem, Catch::Contains(is_foreign ? "its history id shows" : "differs from that"));
  CHECK(scene.barrier(2));
}

TEST_CASE("a journal that has lost a change of the view is completed again", "[log][sim]") {
  log_scene scene{GENERATE(log_kind::in_memory, log_kind::on_disk), use_one_segment};
  cut_journal_before_view_change(scene);
  const bool has_window_passed = GENERATE(false, true);
  if (has_window_passed) {
    scene.await([&] { return scene.replicas() == 2; });
    scene.write(0, 100);
  }
  scene.cluster.start(scene.at(2));
  scene.converge();
  scene.write(2, 1);
  CHECK(scene.status(0).snapshots_written + scene.status(1).snapshots_written == 0);
}

TEST_CASE("a short journal does not admit a machine with other entries than the chain's", "[log][sim]") {
  log_scene scene{log_kind::on_disk, use_one_segment};
  cut_journal_before_view_change(scene);
  scene.await([&] { return scene.replicas() == 2; });
  scene.write(0, 5);
  scene.disk(2).written = {10, 9};  // the chain's entry 10 is of a view that this node has never seen
  scene.cluster.start(scene.at(2));
  scene.await_problem(2, "the chain was continued without the last of them, or the state machine's data is a copy");
  CHECK(scene.disk(2).written == sim::hashed_state{10, 9});
  scene.cluster.checks_of_log().forget_suspects();
}

}  // namespace artillery::log_scenarios
