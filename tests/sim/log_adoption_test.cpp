// L12: a log that begins with an existing database.
#include "sim/log_scene.hpp"
#include "worlds/log/adoption_story.hpp"

namespace artillery::log_scenarios {
namespace {

void restart_with_database(log_scene& scene, std::size_t node, const sim::hashed_state& content) {
  scene.restart(node, [&] { sim::import_database(scene.at(node), content, scene.cluster.checks_of_log()); });
}

std::error_code adoption_at(log_scene& scene, std::size_t node) {
  scene.await([&] { return scene.log(node).adopted().has_value(); });
  return scene.log(node).adopted()->error;
}

void give_rows(log_scene& scene, std::size_t node) {
  scene.disk(node).written = scene.disk(node).synced = {0, 99};
  scene.disk(node).is_irreplaceable = true;
}

}  // namespace

TEST_CASE("an adoption resumes after a power cut at any step", "[sim][log][adoption]") {
  const log_kind kind = GENERATE(log_kind::in_memory, log_kind::on_disk);
  log_scene scene{kind, [](sim::machine& each) { each.log.stores_history = true; }};
  restart_with_database(scene, 0, {0, 7});
  for (std::uint64_t steps = 0; !scene.log(0).adopted(); ++steps) {
    REQUIRE(steps < 100);
    scene.cluster.kill(scene.at(0), true);
    scene.cluster.start(scene.at(0));
    scene.world.run_until([&] { return scene.log(0).answered_in() != 0; }, 20s);
    scene.world.run_until([&, last = scene.log(0).steps() + steps] { return scene.log(0).steps() >= last; }, 1s);
  }
  CHECK_FALSE(adoption_at(scene, 0));
  scene.at(0).log.adopts = false;
  scene.restart_all();
  scene.converge();
  CHECK(scene.log(2).workers().state() == sim::adopted_state({0, 7}));
}

TEST_CASE("an adoption ends the refusal of different initial data", "[sim][log][adoption]") {
  log_scene scene{log_kind::on_disk,
                  [](sim::machine& each) { each.directory.entries.written.hash = each.index == 0 ? 7 : 0; }};
  scene.await_problem(1, "call async_adopt");
  restart_with_database(scene, 0, {0, 7});
  CHECK_FALSE(adoption_at(scene, 0));
  scene.converge();
  scene.write(1, 3);
  CHECK(scene.status(1).problem.empty());
}

TEST_CASE("an adopted state does not replace the rows of another node", "[sim][log][adoption]") {
  log_scene scene{log_kind::on_disk};
  scene.restart(2, [&] { give_rows(scene, 2); });
  restart_with_database(scene, 0, {40, 7});
  CHECK_FALSE(adoption_at(scene, 0));
  scene.await_problem(2, "must begin empty");
  scene.world.run_for(3s);
  scene.restart(2, [&] { scene.disk(2) = {}; });
  scene.converge();

  give_rows(scene, 3);
  scene.cluster.start(scene.at(3));
  scene.await_problem(3, "snapshot.unloaded");
  CHECK(scene.barrier(3) == errc::machine_failed);
  scene.restart(3, [&] {
    scene.disk(3).is_irreplaceable = false;
    scene.disk(3).files.append("snapshot.unloaded", {});
  });
  scene.converge();
}

TEST_CASE("a state machine that reports unreplicated data is refused without any digest", "[sim][log][adoption]") {
  log_scene scene{log_kind::on_disk, [](sim::machine& each) {
                    each.log.reports_data = true;
                    each.log.has_digest = false;
                  }};
  scene.restart(2, [&] { give_rows(scene, 2); });
  scene.await_problem(2, "never replicated");
  SECTION("it keeps its rows while another node adopts, and joins once it is empty") {
    restart_with_database(scene, 0, {0, 7});
    CHECK_FALSE(adoption_at(scene, 0));
    scene.restart(2, [] {});
    scene.await_problem(2, "never replicated");
    CHECK(scene.disk(2).written.hash == 99);
    scene.restart(2, [&] { scene.disk(2) = {}; });
  }
  SECTION("it can still be adopted") {
    restart_with_database(scene, 2, {0, 99});
    CHECK_FALSE(adoption_at(scene, 2));
  }
  scene.converge();
}

TEST_CASE("a snapshot repairs a new state machine that fails at its start only if it is empty",
          "[sim][log][adoption]") {
  log_scene scene{log_kind::on_disk, [](sim::machine& each) { each.log.reports_data = true; }};
  scene.write(0, 3);
  const bool has_rows = GENERATE(false, true);
  if (has_rows) give_rows(scene, 3);
  scene.at(3).ailments.throws = true;
  scene.cluster.start(scene.at(3));
  scene.await_problem(3, has_rows ? "no snapshot replaces it" : "with a snapshot of another node");
  scene.at(3).ailments = {};
  if (!has_rows) return scene.converge();
  scene.world.run_for(10s);
  scene.restart(3, [] {});
  scene.await_problem(3, "never replicated");
  CHECK(scene.disk(3).written.hash == 99);
}

TEST_CASE("the rows of an interrupted load are not unreplicated data", "[sim][log][adoption]") {
  log_scene scene{log_kind::on_disk, [](sim::machine& each) { each.log.reports_data = true; }};
  restart_with_database(scene, 0, {0, 7});
  CHECK_FALSE(adoption_at(scene, 0));
  scene.converge();
  scene.cluster.start(scene.at(3));
  scene.await([&] { return sim::logs::has_file(scene.disk(3).files, "snapshot.unloaded"); });
  scene.cluster.kill(scene.at(3), false);
  scene.disk(3).written = scene.disk(3).synced = {0, 99};
  scene.cluster.start(scene.at(3));
  scene.converge();
  CHECK(scene.log(3).workers().state() == sim::adopted_state({0, 7}));
}

TEST_CASE("entries wait until an adopted state has replicas_min copies", "[sim][log][adoption]") {
  log_scene scene{log_kind::on_disk, [](sim::machine& each) { each.config.replicas_min = 2; }};
  scene.at(1).ailments.hangs = scene.at(2).ailments.hangs = true;
  restart_with_database(scene, 0, {40, 7});
  CHECK_FALSE(adoption_at(scene, 0));
  const sim::log_answer early = scene.answer(scene.users.submit(scene.at(0)));
  CHECK(early.error == errc::timed_out);
  CHECK(early.result.problem.find("replicas_min is 2") != std::string::npos);
  scene.at(1).ailments = scene.at(2).ailments = {};
  scene.converge();
  scene.write(0, 1);
}

TEST_CASE("a follower adopts nothing, and keeps its database", "[sim][log][adoption]") {
  log_scene scene{log_kind::on_disk, [](sim::machine& each) { each.config.expect = each.index == 3 ? 0 : 3; }};
  scene.write(0, 1);
  restart_with_database(scene, 3, {0, 7});
  CHECK(adoption_at(scene, 3) == errc::invalid_configuration);
  scene.restart(3, [&] { scene.at(3).log.adopts = false; });
  scene.await_problem(3, "was not adopted");
}

TEST_CASE("without a directory, the history id records an adoption and a refusal", "[sim][log][adoption]") {
  log_scene scene{log_kind::on_disk, [](sim::machine& each) {
                    each.log.stores_history = true;
                    if (each.index == 3) each.config.directory.clear();
                  }};
  const bool is_late = GENERATE(false, true);
  if (is_late) scene.write(0, 1);
  restart_with_database(scene, 3, {0, 7});
  CHECK(static_cast<bool>(adoption_at(scene, 3)) == is_late);
  scene.restart(3, [&] { scene.at(3).log.adopts = !is_late; });
  if (is_late) return scene.await_problem(3, "was not adopted");
  CHECK_FALSE(adoption_at(scene, 3));
  scene.converge();
}

}  // namespace artillery::log_scenarios
