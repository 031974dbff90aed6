// No acknowledged entry is lost through stalls, full disks, damage or a leave.
#include "sim/log_scene.hpp"

namespace artillery::log_scenarios {

TEST_CASE("two stalled machines have all entries after the third node is lost", "[log][sim]") {
  log_scene scene{GENERATE(log_kind::in_memory, log_kind::on_disk)};
  scene.at(1).ailments.hangs = scene.at(2).ailments.hangs = true;
  scene.write_past_trim(0);
  CHECK(scene.replicas() == 3);
  scene.cluster.lose_directory(scene.at(0));
  scene.at(1).ailments = scene.at(2).ailments = {};
  scene.converge();
  CHECK(scene.status(1).applied == 250);
  CHECK(!scene.barrier(2));
}

TEST_CASE("writers wait for a replica that cannot store entries if the chain needs its copy", "[log][sim]") {
  const bool has_agent = GENERATE(false, true);
  log_scene scene{log_kind::on_disk, [&](sim::machine& each) {
                    if (has_agent && each.index == 1) each.log.kind = log_kind::none;
                  }};
  scene.write(0, 1);
  scene.converge();
  for (const std::size_t node : {1U, 2U}) scene.disk(node).files.set_capacity(0);
  sim::log_answer last;
  for (int left = 100; left > 0 && !last.error; --left) last = scene.answer(scene.users.submit(scene.at(0)));
  CHECK_THAT(last.result.problem, Catch::Contains("Not all replicas have stored"));
  CHECK(scene.replicas() >= (has_agent ? 3U : 2U));
  for (const std::size_t node : {1U, 2U}) scene.disk(node).files.set_capacity({});
  scene.write_past_trim(0);
  scene.converge();
}

TEST_CASE("a replica whose machine hangs for good leaves the chain before its journal fills the disk", "[log][sim]") {
  log_scene scene{log_kind::on_disk};
  scene.at(2).ailments.hangs = true;
  if (GENERATE(false, true)) scene.restart(2);
  scene.world.run_for(5s);
  for (int round = 0; round < 12; ++round) scene.write(0, 100);
  CHECK(scene.replicas() == 2);
  CHECK(scene.status(2).disk_bytes < 20 * scene.at(2).log.config.kept_bytes);
  scene.at(2).ailments = {};
  scene.converge();
  scene.await([&] { return scene.replicas() == 3; });
}

TEST_CASE("journals with damage in different places repair each other", "[log][sim]") {
  const log_kind kind = GENERATE(log_kind::alone, log_kind::in_memory);
  const std::uint64_t kept_bytes = GENERATE(32'000U, 1'000'000U);  // several files, or one
  log_scene scene{kind, [&](sim::machine& each) { each.log.config.kept_bytes = kept_bytes; }};
  scene.write(0, 250);
  scene.world.run_for(2s);
  scene.kill_all();
  for (std::size_t i = 0; i < 3; ++i) scene.damage_entry(i, 100 + 50 * i);
  scene.restart_all();
  for (std::size_t i = 0; i < 3; ++i) CHECK(scene.readable(i) == 250);
  scene.converge();
  for (std::size_t i = 0; i < 3; ++i) CHECK(sim::intact_entries(scene.disk(i).files).size() == 250);
}

TEST_CASE("a lost file of a journal is fetched again", "[log][sim]") {
  log_scene scene{log_kind::alone};
  scene.write(0, 250);
  const std::size_t file = GENERATE(0U, 5U);
  scene.restart(1, [&] { scene.disk(1).files.remove(scene.disk(1).files.names().at(file)); });
  CHECK(scene.readable(1) == 250);
  scene.converge();
}

TEST_CASE("an entry that is damaged in all journals costs no other entry", "[log][sim]") {
  log_scene scene{log_kind::alone};
  for (int round = 0; round < 150; ++round) scene.write(0, 1);
  for (std::size_t i = 0; i < 3; ++i) scene.damage_entry(i, 100);
  CHECK(scene.readable(0) == 99);
  CHECK(scene.answer(scene.users.read(scene.at(0), 100)).error == errc::damaged_data);
  CHECK(scene.answer(scene.users.read(scene.at(0), 101)).entries.at(0).index == 101);
  scene.await_problem(0, "trim the log past the damage");
  CHECK(!scene.answer(scene.users.trim(scene.at(0), 101)).error);
  scene.converge();
}

TEST_CASE("a machine takes a snapshot if no journal has its damaged entry", "[log][sim]") {
  log_scene scene{log_kind::on_disk};
  scene.at(2).ailments.hangs = true;
  scene.write_past_trim(0);
  scene.damage_entry(2, 100);
  scene.at(2).ailments = {};
  scene.converge();
  CHECK(scene.status(2).snapshots_loaded == 1);
}

TEST_CASE("entries are refused while no machine can ever apply them", "[log][sim]") {
  log_scene scene{log_kind::in_memory};
  scene.write_past_trim(0);
  scene.kill_all();
  for (std::size_t i = 0; i < 3; ++i) scene.disk(i).files.damage("snapshot", 100);
  scene.restart_all();
  CHECK(scene.answer(scene.users.submit(scene.at(0))).error);
  scene.await_problem(0, "restore a backup");
  CHECK(scene.answer(scene.users.submit(scene.at(0))).error == errc::machine_failed);
  CHECK(scene.status(0).committed == 250);
}

TEST_CASE("a spare with the only copy stays, although its log has not opened its files", "[log][sim]") {
  log_scene scene{log_kind::on_disk, [](sim::machine& each) {
                    if (each.index != 3) each.log.kind = log_kind::none;
                  }};
  scene.cluster.start(scene.at(3));
  scene.write(3, 3);
  scene.restart(3, [&] { scene.at(3).ailments.disk_takes = 1h; });
  scene.world.run_for(5s);
  scene.at(3).process->leave();
  scene.world.run_for(10s);
  CHECK(scene.at(3).process != nullptr);
}

}  // namespace artillery::log_scenarios
