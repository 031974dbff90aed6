// L13: nodes with `expect` 0 that run a log.
#include "sim/log_scene.hpp"

namespace artillery::log_scenarios {
namespace {

/// Node 3 is a follower, once it is started.
struct follower_scene : log_scene {
  explicit follower_scene(
      log_kind kind, const std::function<void(sim::machine&)>& prepare = [](sim::machine&) {})
      : log_scene{kind, [&](sim::machine& each) {
                    if (each.index == 3) each.config.expect = 0;
                    prepare(each);
                  }} {
    converge();
  }
  void start_follower() {
    cluster.start(at(3));
    converge();
  }
  duration time_of(const std::function<void()>& action) {
    const time_point began = world.now();
    action();
    return world.now() - began;
  }
  bool follower_reports(finding_code code) {
    return std::ranges::count(at(3).process->health().findings, code, &finding::code) > 0;
  }
};

}  // namespace

TEST_CASE("an idle follower or spare takes few steps, and applies a new entry at once", "[log][follower]") {
  const std::size_t expect = GENERATE(0U, 3U);
  follower_scene scene{GENERATE(log_kind::alone, log_kind::in_memory)};
  scene.at(3).config.expect = expect;
  scene.write(0, 1);
  scene.start_follower();
  for (std::uint64_t index = 2; index < 6; ++index) {
    const std::uint64_t steps = scene.log(3).steps();
    scene.world.run_for(5300ms);
    CHECK(scene.log(3).steps() - steps < 100);
    scene.write(0, 1);
    CHECK(scene.time_of([&] { scene.await([&] { return scene.status(3).applied == index; }); }) < 50ms);
  }
}

TEST_CASE("a wait for an index ends when it is applied, or times out", "[log][follower]") {
  follower_scene scene{log_kind::on_disk};
  scene.start_follower();
  sim::machine& at = scene.at(GENERATE(1U, 3U));
  CHECK(scene.answer(scene.users.wait_applied(at, 1)).error == errc::timed_out);
  at.ailments.hangs = true;
  const auto wait = scene.users.wait_applied(at, 2);
  scene.write(0, 2);
  scene.world.run_for(1s);
  CHECK_FALSE(wait->has_value());
  at.ailments = {};
  CHECK(scene.answer(wait).result.index == 2);
  CHECK(scene.answer(scene.users.wait_applied(at, 1)).result.index == 2);
}

TEST_CASE("a follower can be the only writer, and takes the place of no replica", "[log][follower]") {
  follower_scene scene{log_kind::on_disk};
  scene.write_past_trim(0);
  scene.start_follower();
  CHECK(scene.status(3).snapshots_loaded == 1);
  scene.cluster.kill(scene.at(GENERATE(0U, 1U, 2U)), true);
  scene.await([&] { return scene.status(3).others.size() == 2; });
  scene.write_past_trim(3);
  scene.world.run_for(20s);
  CHECK(scene.replicas() == 2);
}

TEST_CASE("a follower sees who leads, and cannot lead", "[log][follower]") {
  follower_scene scene{log_kind::in_memory};
  scene.start_follower();
  scene.world.run_for(1s);
  CHECK(scene.answer(scene.users.lead(scene.at(3))).error == errc::invalid_configuration);
  const std::uint64_t term = scene.answer(scene.users.lead(scene.at(1))).result.index;
  scene.world.run_for(100ms);
  CHECK(scene.status(3).term == term);
  CHECK(scene.status(3).leader == scene.at(1).directory.id);
  CHECK_FALSE(scene.answer(scene.users.resign(scene.at(1), term, scene.at(3).directory.id)).error);
  scene.world.run_for(100ms);
  CHECK_FALSE(scene.status(3).leader);
  CHECK(scene.answer(scene.users.lead(scene.at(0))).result.index > term);
}

TEST_CASE("a follower that diverges is outvoted, and the replicas notice nothing", "[log][follower]") {
  follower_scene scene{log_kind::on_disk};
  scene.start_follower();
  scene.at(3).ailments.diverges = true;
  scene.write(0, 20);
  scene.await([&] { return scene.status(3).state == machine_state::failed; });
  CHECK(scene.answer(scene.users.wait_applied(scene.at(3), 1)).error == errc::machine_failed);
  CHECK(scene.follower_reports(finding_code::state_machine_failed));
  scene.write_past_trim(0);
  for (std::size_t i = 0; i < 3; ++i) CHECK(scene.status(i).problem.empty());
}

TEST_CASE("replicas compute a digest for a follower only if their writers do not wait for it", "[log][follower]") {
  const bool resumes = GENERATE(false, true);
  follower_scene scene{log_kind::in_memory, [resumes](sim::machine& each) {
                         each.log.digest_takes = 500ms;
                         each.log.resumes_digests = resumes;
                         each.log.config.digest_interval = 100'000;
                       }};
  const std::size_t writers = GENERATE(1U, 3U);
  for (std::size_t i = 0; i < writers; ++i) scene.keep_writing(i);
  scene.world.run_for(8s);
  const duration before = scene.log(0).workers().digests().total();
  scene.cluster.start(scene.at(3));
  if (resumes || writers == 1) {
    scene.await([&] { return scene.status(3).state == machine_state::complete; });
  } else {
    scene.await_problem(3, "call resume_applying");
    CHECK(scene.status(3).state == machine_state::catching_up);
  }
  scene.world.run_for(1s);
  CHECK((scene.log(0).workers().digests().total() > before) == resumes);
}

TEST_CASE("a donor rewrites a snapshot that a follower calls damaged, and stays complete", "[log][follower]") {
  follower_scene scene{log_kind::in_memory};
  scene.write_past_trim(0);
  sim::simulated_files files = scene.disk(0).files;
  const auto stored = sim::logs::disk_worker{files, scene.at(0).log.config}.run(sim::logs::disk::open{}).stored;
  const bytes claim = sim::logs::encode_peer_message({.what = sim::logs::peer_message::kind::damaged,
                                                      .from = {.log = stored.last.log, .is_follower = true},
                                                      .snapshot = stored.snapshot.value()});
  const std::uint64_t written = scene.status(0).snapshots_written;
  scene.at(0).ailments.snapshot_takes = 1s;
  scene.log(0).begin([claim](auto& core, auto, const auto& step) { core.called(UINT64_MAX, claim, step); }, {});
  scene.world.run_for(500ms);
  CHECK(scene.status(0).state == machine_state::complete);
  scene.world.run_for(5s);
  CHECK(scene.status(0).snapshots_written == written + 1);
}

TEST_CASE("a follower that is cut off says so, and passes no barrier", "[log][follower]") {
  follower_scene scene{log_kind::in_memory};
  scene.start_follower();
  scene.world.run_for(1s);
  scene.cluster.partition({3});
  scene.write_past_trim(0);
  CHECK(scene.barrier(3) == errc::timed_out);
  CHECK(scene.follower_reports(finding_code::log_problem));
  for (std::size_t i = 0; i < 3; ++i) scene.restart(i);
  scene.cluster.heal();
  scene.converge();
  CHECK(scene.status(3).problem.empty());
}

TEST_CASE("a follower of the wrong kind cannot begin the log", "[log][follower]") {
  follower_scene scene{log_kind::in_memory};
  scene.at(3).log.kind = log_kind::alone;
  scene.cluster.start(scene.at(3));
  CHECK(scene.answer(scene.users.submit(scene.at(3))).error == errc::not_running);
  scene.await_problem(3, "give this node one");
  scene.write(0, 1);
}

TEST_CASE("a follower stops if a forced chain lacks its entries", "[log][follower]") {
  const bool loses_entries = GENERATE(false, true);
  follower_scene scene{log_kind::on_disk};
  scene.write(0, 5);
  scene.start_follower();
  scene.cluster.kill(scene.at(0), false);
  if (loses_entries) scene.write(1, 5);
  scene.converge();
  for (const std::size_t each : {1U, 2U}) scene.cluster.kill(scene.at(each), false);
  scene.cluster.start(scene.at(0));
  scene.world.run_for(20s);
  scene.at(0).process->force(true, [](const auto& result) { CHECK_FALSE(result.error); });
  scene.world.run_for(5s);
  scene.write(0, 10);
  if (loses_entries) {
    scene.await([&] { return scene.log(3).core().ending().has_value(); });
    CHECK(scene.log(3).core().ending()->error == errc::foreign_data);
  } else {
    scene.converge();
  }
}

}  // namespace artillery::log_scenarios
