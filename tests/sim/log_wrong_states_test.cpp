// State machines that have diverged, or that are of another history, serve nothing and lose nothing.
#include "sim/log_scene.hpp"

namespace artillery::log_scenarios {

namespace {

void outvote(log_scene& scene, std::size_t node) {
  scene.at(node).ailments.diverges = true;
  scene.write(0, 7);
  scene.await([&] { return scene.disk(node).is_outvoted; });
  scene.at(node).ailments = {};
}

}  // namespace

TEST_CASE("an outvoted machine serves nothing, also after a restart", "[log][sim]") {
  log_scene scene{log_kind::on_disk};
  outvote(scene, 2);
  scene.write_past_trim(0);
  if (GENERATE(false, true)) scene.restart(2);
  CHECK(scene.barrier(2) == errc::machine_failed);
  CHECK(scene.answer(scene.users.submit(scene.at(2))).error == errc::machine_failed);
  CHECK(scene.answer(scene.users.read(scene.at(2), 0)).error == errc::machine_failed);
  CHECK(scene.status(2).diverged_at == 7);
  CHECK(scene.disk(2).written.index == 7);

  SECTION("it is emptied, and loads a snapshot") {
    scene.restart(2, [&] { scene.disk(2).written = scene.disk(2).synced = {}; });
    scene.converge();
    CHECK(scene.status(2).snapshots_loaded == 1);
    scene.await([&] { return !sim::logs::has_file(scene.disk(2).files, "diverged"); });
  }
  SECTION("an operator corrects its data, and clears the verdict") {
    scene.restart(2, [&] {
      scene.disk(2).written.flaw = 0;
      scene.disk(2).files.remove("diverged");
      scene.disk(2).is_outvoted = false;
    });
    scene.converge();
    CHECK(scene.status(2).snapshots_loaded == 0);
  }
  CHECK(!scene.barrier(2));
  scene.await([&] { return scene.status(0).problem.empty(); });
}

TEST_CASE("an outvoted machine in memory does not load its own snapshot again", "[log][sim]") {
  log_scene scene{log_kind::in_memory, [](sim::machine& each) { each.log.config.digest_interval = 1000; }};
  scene.at(2).ailments.diverges = true;
  scene.write_past_trim(0);
  scene.await([&] { return scene.disk(2).is_outvoted; });
  scene.restart(2, [&] { scene.at(2).ailments = {}; });
  scene.converge();
  CHECK(scene.log(2).workers().state().flaw == 0);
}

TEST_CASE("two machines that differ give no verdict, and no snapshot that would decide", "[log][sim]") {
  log_scene scene{log_kind::on_disk};
  scene.cluster.kill(scene.at(2), false);
  scene.at(1).ailments.diverges = true;
  scene.await([&] { return scene.replicas() == 2; });
  scene.write_past_trim(0);
  scene.cluster.start(scene.at(2));
  scene.await_problem(2, "the other nodes refuse it");
  CHECK(scene.status(0).state == machine_state::complete);
  scene.restart(0);
  scene.world.run_for(10s);
  CHECK(scene.status(2).snapshots_loaded == 0);
  scene.restart(1, [&] {
    scene.at(1).ailments = {};
    scene.disk(1).written = scene.disk(1).synced = {};
  });
  scene.converge();
}

TEST_CASE("a rolling upgrade to another version of the digest is no divergence", "[log][sim]") {
  log_scene scene{log_kind::on_disk};
  for (std::size_t i = 0; i < 3; ++i) {
    scene.restart(i, [&] { scene.at(i).log.digest_version = 2; });
    scene.converge();
    scene.write(i, 25);
    scene.world.run_for(3s);
    for (std::size_t each = 0; each < 3; ++each) CHECK(scene.status(each).problem == "");
  }
  outvote(scene, 1);
}

TEST_CASE("a machine is compared before it serves, also under load", "[log][sim]") {
  const bool was_changed = GENERATE(false, true);
  log_scene scene{log_kind::on_disk, [](sim::machine& each) {
                    each.log.config.digest_interval = 100'000;
                    each.log.config.kept_bytes = 1'000'000;
                  }};
  scene.write(0, 5);
  if (GENERATE(false, true)) scene.keep_writing(0);
  scene.world.run_for(1s);
  scene.restart(2, [&] { scene.disk(2).written.flaw = was_changed ? 1 : 0; });
  const auto entry = scene.users.submit(scene.at(2));
  CHECK(scene.barrier(2) == (was_changed ? errc::machine_failed : std::error_code{}));
  CHECK(scene.answer(entry).result.value.has_value() == !was_changed);
  CHECK(!scene.barrier(1));
}

TEST_CASE("a log does not begin while the machines have different initial data", "[log][sim]") {
  log_scene scene{log_kind::on_disk,
                  [](sim::machine& each) { each.directory.entries.written.flaw = each.index == 0 ? 1 : 0; }};
  for (std::size_t i = 0; i < 3; ++i) {
    CHECK(scene.barrier(i) == errc::machine_failed);
    CHECK_THAT(scene.answer(scene.users.submit(scene.at(i))).result.problem, Catch::Contains("the same initial data"));
  }
  CHECK(!scene.disk(0).is_outvoted);
  for (std::size_t i = 1; i < 3; ++i) scene.restart(i, [&] { scene.disk(i).written.flaw = 1; });
  scene.converge();
  scene.write(0, 20);
}

TEST_CASE("a new node with rows that were never entries keeps them, and disturbs nobody", "[log][sim]") {
  log_scene scene{log_kind::on_disk};
  scene.write_past_trim(0);
  scene.restart_all();
  scene.converge();
  scene.disk(3).written.flaw = 1;
  scene.cluster.start(scene.at(3));
  scene.await_problem(3, "before the first entry");
  scene.write_past_trim(0);
  CHECK(scene.barrier(3) == errc::machine_failed);
  CHECK(scene.disk(3).written.index == 0);
}

TEST_CASE("an existing database acquires a history id, and one of another history is refused", "[log][sim]") {
  log_scene scene{log_kind::on_disk, [](sim::machine& each) { each.log.has_digest = false; }};
  scene.write(0, 5);
  scene.converge();
  scene.restart(2, [&] { scene.at(2).log.stores_history = true; });
  scene.await([&] { return !scene.disk(2).written.history.empty(); });
  sim::hashed_state copy = scene.disk(2).written;
  scene.write(0, 5);
  scene.world.run_for(2s);
  const auto put_back = [&] { scene.restart(2, [&] { scene.disk(2).written = scene.disk(2).synced = copy; }); };
  put_back();
  CHECK(!scene.barrier(2));

  copy.history =
      sim::logs::history_id{sim::logs::history_id::from_text(copy.history).log, sim::foreign_epoch, 1}.text();
  put_back();
  scene.await_problem(2, "its history id shows");
  CHECK(scene.log(2).core().ending()->error == errc::foreign_data);
  CHECK(scene.disk(2).written == copy);
}

}  // namespace artillery::log_scenarios
