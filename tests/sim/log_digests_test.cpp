// Digests of a large database take long. They must neither stop the reads nor miss a divergence.
#include "sim/log_scene.hpp"
#include "worlds/log/digest_trial.hpp"

namespace artillery::log_scenarios {

namespace {

/// Each node needs a little longer than the one before it.
auto hashing_for(duration takes, bool resumes = true) {
  return [=](sim::machine& each) {
    each.log.digest_takes = takes + takes / 8 * static_cast<int>(each.index);
    each.log.resumes_digests = each.log.digest_reports_progress = resumes;
  };
}

bool is_hashing(log_scene& scene, std::size_t node) {
  return scene.log(node).workers().digests().is_running();
}

/// The digests of the empty state machines were quick, so the next ones begin as soon as the log is idle.
void begin_long_digests(log_scene& scene) {
  for (sim::machine& each : scene.cluster.machines()) hashing_for(40s)(each);
  scene.write(0, 5);
  scene.await([&] { return is_hashing(scene, 0) && is_hashing(scene, 1) && is_hashing(scene, 2); });
  scene.world.run_for(10ms);
}

}  // namespace

TEST_CASE("all nodes answer while all of them hash, and then outvote a wrong one", "[log][sim]") {
  log_scene scene{log_kind::on_disk};
  scene.at(2).ailments.diverges = true;
  begin_long_digests(scene);
  scene.world.run_for(6s);  // beyond `snapshot_timeout`
  for (std::size_t i = 0; i < 3; ++i) {
    scene.write(i, 12);
    CHECK(!scene.barrier((i + 1) % 3));
    CHECK(is_hashing(scene, i));
    CHECK(scene.status(i).problem == "");
  }
  scene.await([&] { return scene.disk(2).is_outvoted; });
  CHECK(scene.status(2).diverged_at == 5);
}

TEST_CASE("slow digests rest under load, and still meet at one index", "[log][sim]") {
  log_scene scene{log_kind::on_disk, hashing_for(2s)};
  scene.converge();
  const std::vector<sim::machine*> nodes{&scene.at(0), &scene.at(1), &scene.at(2)};
  sim::digest_trial{scene.world, nodes, scene.users, scene.cluster.checks_of_log()}.run();
  scene.await([&] { return scene.disk(2).is_outvoted; });
}

TEST_CASE("slow digests meet between rare entries", "[log][sim]") {
  log_scene scene{log_kind::on_disk, hashing_for(300ms)};
  scene.at(2).ailments.diverges = true;
  for (int i = 0; i < 9; ++i) {
    scene.write(0, 1);
    if (!scene.disk(2).is_outvoted) scene.world.run_for(5s);
  }
  CHECK(scene.disk(2).is_outvoted);
}

TEST_CASE("a node with a slow digest is compared at its start, while another one answers", "[log][sim]") {
  const bool resumes = GENERATE(true, false);
  const bool was_changed = GENERATE(false, true);
  log_scene scene{log_kind::on_disk, [&](sim::machine& each) {
                    hashing_for(2s, resumes)(each);
                    each.log.config.digest_interval = 100'000;
                    each.log.config.kept_bytes = 1'000'000;
                  }};
  scene.converge();
  scene.write(2, 5);
  scene.restart(2, [&] { scene.disk(2).written.flaw = was_changed ? 1 : 0; });
  const machine_state expected = was_changed ? machine_state::failed : machine_state::complete;
  const auto is_compared = [&] { return scene.status(2).state == expected && scene.status(2).applied > 5; };
  for (int i = 0; i < 100 && !is_compared(); ++i) {
    scene.users.submit(scene.at(0));
    scene.world.run_for(200ms);
    const auto answering = std::ranges::count_if(std::vector{0U, 1U}, [&](std::size_t node) {
      return scene.status(node).applied + 2 >= scene.cluster.checks_of_log().newest().index;
    });
    REQUIRE(answering >= (resumes ? 2 : 1));
  }
  CHECK(is_compared());
}

TEST_CASE("the receiver of a snapshot hashes it only once, also under load", "[log][sim]") {
  log_scene scene{log_kind::on_disk, [](sim::machine& each) {
                    hashing_for(500ms)(each);
                    each.log.config.digest_interval = 100'000;
                  }};
  scene.write_past_trim(0);
  scene.keep_writing(0);
  scene.cluster.start(scene.at(3));
  scene.await([&] { return scene.status(3).snapshots_loaded == 1; });
  const duration before = scene.log(3).workers().digests().total();
  scene.await([&] { return scene.status(3).state == machine_state::complete; });
  CHECK(scene.log(3).workers().digests().total() - before < 1s);
}

TEST_CASE("idle nodes take turns with long digests that do not resume applying", "[log][sim]") {
  log_scene scene{log_kind::on_disk, hashing_for(1s, false)};
  scene.at(2).ailments.diverges = true;
  scene.write(0, 5);
  scene.world.run_for(90s);
  int most = 0;
  scene.await([&] {
    most = std::max(most, int{is_hashing(scene, 0)} + int{is_hashing(scene, 1)} + int{is_hashing(scene, 2)});
    return scene.disk(2).is_outvoted;
  });
  CHECK(most == 1);
}

TEST_CASE("the repair of a state machine cancels its digest, and waits for it", "[log][sim]") {
  log_scene scene{log_kind::on_disk};
  scene.at(2).log.recovery = GENERATE(sim::recovery_kind::none, sim::recovery_kind::last_entry);
  begin_long_digests(scene);
  scene.at(2).log.digest_reports_progress = false;
  scene.at(2).ailments.throws_at = 6;
  scene.write(0, 1);
  scene.await_problem(2, "compute_digest has made no progress");
  scene.at(2).ailments = {};
  scene.at(2).log.digest_reports_progress = true;
  scene.world.run_for(2s);
  CHECK(scene.log(2).workers().recoveries() + scene.status(2).snapshots_loaded > 0);
  for (sim::machine& each : scene.cluster.machines()) each.log.digest_takes = {};
  scene.converge();
}

TEST_CASE("a digest that throws beside apply fails its state machine", "[log][sim]") {
  log_scene scene{log_kind::on_disk};
  scene.at(2).log.recovery = sim::recovery_kind::last_entry;
  begin_long_digests(scene);
  scene.at(2).ailments.entry_takes = 1s;
  scene.write(0, 1);
  scene.world.run_for(100ms);
  scene.at(2).ailments.throws = true;
  scene.await([&] { return !is_hashing(scene, 2); });
  scene.at(2).ailments = {};
  scene.await_problem(2, "after entry 6: digest threw");
  for (sim::machine& each : scene.cluster.machines()) each.log.digest_takes = {};
  scene.converge();
}

}  // namespace artillery::log_scenarios
