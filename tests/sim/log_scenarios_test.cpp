// The replicated log at whole nodes, in virtual time. The checks of `./dev sim nodes` run beside each scenario.
#include "sim/log_scene.hpp"

namespace artillery::log_scenarios {

TEST_CASE("after a power cut, only machines in memory load a snapshot", "[log][sim]") {
  const log_kind kind = GENERATE(log_kind::in_memory, log_kind::on_disk);
  log_scene scene{kind};
  scene.write_past_trim(0);
  scene.write(1, 5);
  scene.restart_all();
  scene.converge();
  for (std::size_t i = 0; i < 3; ++i) {
    CHECK(scene.status(i).applied == 255);
    CHECK(scene.status(i).snapshots_loaded == (kind == log_kind::in_memory ? 1U : 0U));
  }
}

TEST_CASE("entries in flight are applied once and in order when any replica fails", "[log][sim]") {
  const std::size_t victim = GENERATE(0U, 1U, 2U);
  log_scene scene{log_kind::in_memory};
  // The chain is busy by then. The silent head of an idle one is replaced only at about the timeout of the entries.
  scene.world.schedule(scene.world.now() + 80ms, [&] { scene.cluster.kill(scene.at(victim), true); });
  scene.write((victim + 1) % 3, 100);
  REQUIRE(scene.at(victim).process == nullptr);
  scene.converge();
  CHECK(scene.status((victim + 2) % 3).applied == 100);
}

TEST_CASE("an entry in flight succeeds only when replicas_min replicas have it", "[log][sim]") {
  const std::size_t victim = GENERATE(0U, 1U, 2U);
  const bool is_replaced = GENERATE(false, true);
  const std::size_t writer = (victim + 1) % 3;
  log_scene scene{log_kind::in_memory, [](sim::machine& each) { each.config.replicas_min = 3; }};
  scene.converge();
  scene.write(writer, 100);
  scene.cluster.kill(scene.at(victim), false);
  const auto call = scene.users.submit(scene.at(writer));
  scene.await([&] { return scene.cluster.checks().newest_view().replicas.size() == 2; });
  if (is_replaced) scene.cluster.start(scene.at(3));
  const sim::log_answer got = scene.answer(call);
  CHECK(!got.error == is_replaced);
  CHECK(got.result.value.has_value() == is_replaced);
}

TEST_CASE("a barrier needs no message under a lease, and does not pass without one", "[log][sim]") {
  const std::size_t node = GENERATE(0U, 1U, 2U);
  log_scene scene{log_kind::in_memory};
  scene.write(0, 3);
  scene.converge();
  scene.cluster.partition({node});
  CHECK(scene.answer(scene.users.barrier(scene.at(node))).result.index == 3);
  CHECK(!scene.answer(scene.users.try_barrier(scene.at(node))).error);
  scene.await([&] { return scene.cluster.checks().newest_view().replicas.size() == 2; });
  scene.write((node + 1) % 3, 1);
  CHECK(scene.answer(scene.users.try_barrier(scene.at(node))).error == errc::busy);
  CHECK(scene.answer(scene.users.barrier(scene.at(node))).error == errc::timed_out);
}

TEST_CASE("a barrier waits for the machine of its node", "[log][sim]") {
  log_scene scene{log_kind::in_memory};
  scene.at(1).ailments.entry_takes = 1s;
  scene.write(0, 1);
  CHECK(scene.answer(scene.users.try_barrier(scene.at(1))).error == errc::busy);
  CHECK(!scene.answer(scene.users.barrier(scene.at(1))).error);
  CHECK(scene.status(1).applied == 1);
}

TEST_CASE("an idle log takes a few steps a second, and leaves its disk alone", "[log][sim]") {
  log_scene scene{log_kind::in_memory};
  scene.write_past_trim(0);
  scene.world.run_for(3s);
  const std::uint64_t steps = scene.log(0).steps();
  const std::uint64_t operations = scene.disk(0).files.operations();
  scene.world.run_for(10s);
  CHECK(scene.log(0).steps() - steps < 100);
  CHECK(scene.disk(0).files.operations() == operations);
}

TEST_CASE("a node with a lost directory joins by a snapshot while writes go on", "[log][sim]") {
  log_scene scene{GENERATE(log_kind::in_memory, log_kind::on_disk)};
  scene.write_past_trim(0);
  scene.cluster.lose_directory(scene.at(2));
  scene.cluster.start(scene.at(2));
  for (int left = 500; left > 0 && scene.status(2).state != machine_state::complete; --left) scene.write(0, 3);
  CHECK(scene.status(2).state == machine_state::complete);
  scene.converge();
  CHECK(scene.status(2).snapshots_loaded == 1);
}

TEST_CASE("a spare node submits entries, and reads those of others", "[log][sim]") {
  log_scene scene{log_kind::on_disk};
  scene.write_past_trim(0);
  scene.cluster.start(scene.at(3));
  scene.converge();
  REQUIRE(scene.status(3).others.size() == 3);
  scene.write(3, 10);
  scene.write(0, 1);
  CHECK(scene.answer(scene.users.barrier(scene.at(3))).result.index == 261);
  CHECK(scene.answer(scene.users.read(scene.at(3), 261)).entries.size() == 1);
}

TEST_CASE("a load that a crash interrupts is repeated", "[log][sim]") {
  const bool is_own_snapshot = GENERATE(false, true);
  log_scene scene{log_kind::in_memory};
  scene.write_past_trim(0);
  scene.cluster.kill(scene.at(2), false);
  scene.at(2).log.kind = log_kind::on_disk;
  if (!is_own_snapshot) scene.disk(2) = {};
  scene.cluster.start(scene.at(2));
  scene.await([&] { return scene.log(2).workers().is_loading(); });
  scene.cluster.kill(scene.at(2), true);
  scene.cluster.start(scene.at(2));
  scene.converge();
  CHECK(scene.status(2).snapshots_loaded == 1);
}

TEST_CASE("a slow machine slows the writers, without a timeout or a change of the chain", "[log][sim]") {
  log_scene scene{log_kind::on_disk};
  const std::uint64_t epoch = scene.epoch();
  scene.at(2).ailments.entry_takes = 50ms;
  for (int round = 0; round < 20; ++round) {
    scene.write(0, 20);
    REQUIRE(scene.status(2).state == machine_state::complete);
    REQUIRE(scene.status(0).applied - scene.status(2).applied < 80);
  }
  scene.write(2, 10);
  CHECK(scene.epoch() == epoch);
}

TEST_CASE("a machine that hangs or throws blocks neither writers nor trimming, and returns", "[log][sim]") {
  const bool hangs = GENERATE(false, true);
  log_scene scene{log_kind::on_disk};
  const std::uint64_t epoch = scene.epoch();
  scene.at(2).ailments = {.hangs = hangs, .throws = !hangs};
  scene.write(0, 1);
  scene.await_problem(2, hangs ? "stalls after entry 0" : "failed at entry 1");
  CHECK(scene.status(2).state == (hangs ? machine_state::stalled : machine_state::failed));
  CHECK(scene.answer(scene.users.barrier(scene.at(2))).error == (hangs ? errc::timed_out : errc::machine_failed));
  const sim::log_answer own = scene.answer(scene.users.submit(scene.at(2)));
  CHECK((own.result.index == 2 && !own.result.value && !own.result.problem.empty()));
  scene.write(0, 250);
  scene.await([&] { return scene.status(0).first > 100 && scene.status(1).first > 100; });
  scene.at(2).ailments = {};
  scene.converge();
  CHECK(scene.status(2).snapshots_loaded == (hangs ? 0U : 1U));
  CHECK(scene.epoch() == epoch);
}

TEST_CASE("a snapshot that never ends is reported, and another node supplies one", "[log][sim]") {
  log_scene scene{log_kind::on_disk};
  scene.write_past_trim(0);
  for (std::size_t i = 0; i < 3; ++i) scene.at(i).ailments.snapshot_takes = 1h;
  scene.cluster.start(scene.at(3));
  scene.await([&] {
    return (scene.status(0).problem + scene.status(1).problem + scene.status(2).problem)
        .starts_with("write_snapshot or save has made no progress");
  });
  for (std::size_t i = 0; i < 3; ++i) scene.at(i).ailments = {};
  scene.converge();
}

TEST_CASE("a node whose log has a full disk says so, leaves the chain, and returns", "[log][sim]") {
  log_scene scene{log_kind::in_memory};
  scene.disk(2).files.set_capacity(300);
  scene.write_past_trim(0);
  scene.await_problem(2, "Free space");
  CHECK(scene.status(2).state == machine_state::stalled);
  CHECK(scene.replicas() == 2);
  const std::uint64_t epoch = scene.epoch();
  scene.world.run_for(20s);
  CHECK(scene.epoch() == epoch);
  scene.disk(2).files.set_capacity({});
  scene.converge();
  scene.await([&] { return scene.replicas() == 3; });
}

TEST_CASE("an entry at which all machines throw is named and kept", "[log][sim]") {
  log_scene scene{log_kind::in_memory};
  for (sim::machine& each : scene.cluster.machines()) each.ailments.throws_at = 4;
  scene.write(0, 3);
  CHECK(scene.answer(scene.users.submit(scene.at(0))).result.index == 4);
  scene.world.run_for(1s);
  const sim::log_answer refused = scene.answer(scene.users.submit(scene.at(1)));
  CHECK(refused.error == errc::machine_failed);
  CHECK(refused.result.problem.find("at entry 4") != std::string::npos);
  CHECK(scene.answer(scene.users.read(scene.at(2), 4)).entries.size() == 1);
  for (sim::machine& each : scene.cluster.machines()) each.ailments = {};
  scene.restart_all();
  scene.converge();
  CHECK(scene.status(0).applied == 4);
}

TEST_CASE("a divergence is reported until the machine is replaced", "[log][sim]") {
  log_scene scene{log_kind::on_disk};
  scene.at(2).ailments.diverges = true;
  scene.write(0, 7);
  for (std::size_t i = 0; i < 3; ++i) scene.await_problem(i, "after entry 7, this state machine differs");
  scene.cluster.kill(scene.at(2), false);
  scene.at(2).ailments = {};
  scene.disk(2) = {};
  scene.cluster.start(scene.at(2));
  scene.await([&] { return scene.status(0).diverged_at == 0 && scene.status(1).diverged_at == 0; });
}

TEST_CASE("a machine that differs from most others supplies no snapshot", "[log][sim]") {
  log_scene scene{log_kind::on_disk};
  const std::size_t wrong = GENERATE(0U, 1U);
  scene.at(wrong).ailments.diverges = true;
  scene.write(0, 7);
  scene.await_problem(wrong, "differs from that of most replicas");
  scene.at(2).ailments.throws = true;
  scene.write(1 - wrong, 1);
  scene.await_problem(2, "failed at entry 8");
  scene.at(2).ailments = {};
  scene.await([&] { return scene.status(2).snapshots_loaded == 1; });
  CHECK(scene.status(wrong).snapshots_written == 0);
}

TEST_CASE("a machine that differs from most others is no copy, and blocks nobody", "[log][sim]") {
  log_scene scene{log_kind::on_disk};
  scene.at(2).ailments.diverges = true;
  scene.write(0, 7);
  scene.await_problem(2, "differs from that of most replicas");
  scene.write_past_trim(0);
  CHECK(scene.status(2).state == machine_state::failed);
  CHECK(scene.at(2).process->status().replica.machine == machine_state::catching_up);  // for can-stop and leaving
  CHECK(scene.at(0).process->status().replica.machine == machine_state::complete);
}

TEST_CASE("a spare whose machine stalls leaves only after a replica is complete", "[log][sim]") {
  log_scene scene{log_kind::on_disk};
  scene.cluster.start(scene.at(3));
  scene.write(0, 3);
  scene.converge();
  for (sim::machine& each : scene.cluster.machines()) each.ailments.hangs = true;
  REQUIRE(!scene.answer(scene.users.submit(scene.at(0))).error);
  for (std::size_t i = 0; i < 4; ++i) scene.await_problem(i, "stalls after entry 3");
  scene.world.run_for(1s);
  scene.at(3).process->leave();
  scene.world.run_for(10s);
  CHECK(scene.at(3).process != nullptr);
  scene.at(0).ailments = {};
  scene.await([&] { return scene.at(3).process == nullptr; });
}

TEST_CASE("a log without machines is read, followed and trimmed", "[log][sim]") {
  log_scene scene{log_kind::alone};
  const auto follower = scene.users.read(scene.at(1), 250);
  scene.write(0, 250);
  CHECK(scene.answer(follower).entries.at(0).index == 250);
  scene.cluster.start(scene.at(3));
  CHECK(scene.answer(scene.users.read(scene.at(3), 0)).entries.at(0).index == 1);
  const std::uint64_t size = scene.status(1).disk_bytes;
  CHECK(scene.answer(scene.users.trim(scene.at(3), 252)).error == errc::future_version);
  CHECK(!scene.answer(scene.users.trim(scene.at(3), 200)).error);
  CHECK(scene.answer(scene.users.read(scene.at(3), 199)).error == errc::compacted);
  scene.await([&] { return scene.status(1).disk_bytes < size / 3; });
  scene.restart_all();
  CHECK(scene.answer(scene.users.read(scene.at(1), 0)).entries.at(0).index == 200);
}

TEST_CASE("the journal of a spare with a slow machine is bounded", "[log][sim]") {
  log_scene scene{log_kind::on_disk};
  scene.at(3).log.config.kept_bytes = 1024;
  scene.cluster.start(scene.at(3));
  scene.converge();
  scene.at(3).ailments.entry_takes = 1s;
  for (int round = 0; round < 80; ++round) {
    REQUIRE(!scene.answer(scene.users.submit(scene.at(0), 400)).error);
    scene.world.run_for(50ms);
    REQUIRE(scene.status(3).disk_bytes < 20'000);
  }
  scene.at(3).ailments = {};
  scene.converge();
}

TEST_CASE("a stuck backup fails, and releases the files", "[log][sim]") {
  log_scene scene{log_kind::on_disk};
  scene.write(0, 1);
  scene.begin_backup(0);
  for (int round = 0; round < 90; ++round) REQUIRE(!scene.answer(scene.users.submit(scene.at(0), 400)).error);
  scene.await([&] { return scene.status(0).first > 2; });
  sim::logs::backup_group next;
  scene.with_core(0, [](auto& core) { core.backup().ask(2, sim::logs::backup_window{}); });
  scene.with_core(0, [&](auto& core) { next = core.backup().take_answer().value().group; });
  CHECK(next.error == errc::would_overflow);
  CHECK(next.problem.find("raise kept_bytes") != std::string::npos);
}

TEST_CASE("a node does not wait for a donor whose backup holds an older snapshot", "[log][sim]") {
  log_scene scene{log_kind::on_disk};
  scene.write(0, 1);
  scene.converge();
  for (std::size_t i = 0; i < 2; ++i) scene.begin_backup(i);
  scene.at(2).ailments.throws_at = 2;
  scene.write(0, 1);
  scene.await_problem(2, "failed at entry 2");
  scene.world.run_for(3s);
  const std::size_t released = GENERATE(0U, 1U);
  scene.with_core(released, [](auto& core) { core.hold_files(false); });
  scene.converge();
}

TEST_CASE("a new node says that all others refuse it a snapshot", "[log][sim]") {
  log_scene scene{log_kind::on_disk};
  scene.write_past_trim(0);
  scene.world.run_for(2s);
  for (std::size_t i = 0; i < 3; ++i) scene.at(i).ailments.throws = true;
  scene.cluster.start(scene.at(3));
  scene.await_problem(3, "the other nodes refuse it");
  for (std::size_t i = 0; i < 3; ++i) scene.at(i).ailments = {};
  scene.converge();
  CHECK(scene.status(3).problem.empty());
}

TEST_CASE("a slow write of the journal causes no snapshot", "[log][sim]") {
  log_scene scene{log_kind::in_memory};
  scene.write(2, 1);
  scene.at(2).ailments.disk_takes = 4s;
  scene.write(2, 1);
  scene.await_problem(2, "longer than apply_timeout");
  scene.at(2).ailments = {};
  scene.converge();
  CHECK(scene.status(2).snapshots_written == 0);
}

// --- bad input ---

TEST_CASE("an old machine with a new directory ends its log, and keeps its state", "[log][sim]") {
  log_scene scene{log_kind::on_disk};
  scene.write(0, 5);
  scene.disk(3) = {.written = {3, 9}};
  scene.cluster.start(scene.at(3));
  scene.await_problem(3, "directory has no files of a log");
  CHECK(scene.log(3).core().ending()->error == errc::foreign_data);
  CHECK(scene.disk(3).written == sim::hashed_state{3, 9});
  CHECK(scene.disk(3).files.names().empty());  // so the next start ends, too
}

TEST_CASE("a whole journal replaces a damaged snapshot", "[log][sim]") {
  log_scene scene{log_kind::in_memory};
  scene.write(0, 3);
  scene.converge();
  for (std::size_t i = 0; i < 3; ++i) scene.begin_backup(i);
  for (std::size_t i = 0; i < 3; ++i) scene.disk(i).files.damage("snapshot", 100);
  scene.restart_all();
  scene.converge();
  CHECK(scene.status(0).snapshots_loaded == 0);
}

TEST_CASE("an entry above the limit and a trim beside machines are refused", "[log][sim]") {
  log_scene scene{log_kind::in_memory};
  CHECK(scene.answer(scene.users.submit(scene.at(0), replication::entry_size_max)).error == errc::too_large);
  CHECK(scene.answer(scene.users.trim(scene.at(0), 1)).error == errc::invalid_argument);
  CHECK(scene.answer(scene.users.submit(scene.at(0))).result.index == 1);
}

TEST_CASE("a machine with an index beyond the log ends its log, and keeps its state", "[log][sim]") {
  log_scene scene{log_kind::on_disk};
  scene.write(0, 5);
  scene.cluster.kill(scene.at(2), false);
  scene.disk(2) = {.written = {9, 9}};
  scene.cluster.start(scene.at(2));
  scene.await_problem(2, "entries up to 9, but the chain's log ends at 5");
  CHECK(scene.log(2).core().ending()->error == errc::foreign_data);
  scene.write_past_trim(0);
  CHECK(scene.disk(2).written == sim::hashed_state{9, 9});
}

TEST_CASE("machines with an index before the log say so, until one of them has its data again", "[log][sim]") {
  log_scene scene{log_kind::on_disk};
  scene.write_past_trim(0);
  scene.kill_all();
  const sim::hashed_state saved = scene.disk(0).written;
  for (std::size_t i = 0; i < 3; ++i) scene.disk(i).written = {};
  scene.restart_all();
  scene.await_problem(1, "lacks entry 1, which lies before the start of the log");
  scene.kill_all();
  scene.disk(0).written = saved;
  scene.restart_all();
  scene.converge();
}

TEST_CASE("a snapshot that is cut or damaged at all nodes reaches no machine", "[log][sim]") {
  const bool is_cut = GENERATE(false, true);
  log_scene scene{log_kind::in_memory};
  scene.write_past_trim(0);
  scene.cluster.kill(scene.at(2), false);
  for (std::size_t i = 0; i < 3; ++i)
    is_cut ? scene.disk(i).files.truncate("snapshot", 100) : scene.disk(i).files.damage("snapshot", 45);
  bool is_reported = false;
  scene.world.watch(
      [&](const sim::trace_event& what) { is_reported |= what.text.find("damaged") != std::string_view::npos; });
  scene.cluster.start(scene.at(2));
  scene.converge();
  scene.world.watch({});
  CHECK(is_reported);
  CHECK(scene.status(2).snapshots_loaded == 1);
}

TEST_CASE("a node without a machine is named, and blocks nobody", "[log][sim]") {
  const log_kind kind = GENERATE(log_kind::none, log_kind::alone);
  log_scene scene{log_kind::on_disk};
  scene.write(0, 5);
  scene.cluster.kill(scene.at(2), false);
  scene.at(2).log.kind = kind;
  scene.cluster.start(scene.at(2));
  if (kind == log_kind::alone) scene.await_problem(2, "has state machines: give this node one");
  scene.world.run_for(5s);
  CHECK(std::ranges::count(scene.status(0).others, machine_state::absent, &replication::machine_status::state) == 1);
  scene.write_past_trim(0);
}

TEST_CASE("the checks find an append that was committed without its predecessor", "[log]") {
  sim::world world{1};
  sim::node_cluster cluster{world, std::vector<node_config>(1), detail::random{1}};
  sim::log_checks& checks = cluster.checks_of_log();
  const auto commit = [&](const sim::logs::position& previous, std::uint64_t number) {
    const bytes packed = sim::logs::pack_entries(std::vector{bytes{std::to_string(number)}});
    checks.on_batch(sim::logs::make_batch(previous, 1, {7, number}, packed).value(), 1);
  };
  checks.on_append({.origin = {7, 3}, .after = 2});
  commit({7, 0, 0}, 1);
  commit({7, 1, 1}, 3);
  checks.finish();
  CHECK_THAT(cluster.checks().violations().at(0), Catch::Contains("without its predecessor"));
}

}  // namespace artillery::log_scenarios
