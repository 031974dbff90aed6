// The exits from a poisoned log (L10, L14), and streamed snapshots (L6). Each scenario fails with the mutant of its
// rule.
#include <optional>
#include <string>

#include "log/mutant.hpp"
#include "sim/log_scene.hpp"
#include "sim/planting.hpp"

namespace artillery::log_scenarios {
namespace {

using sim::logs::log_mutation;

/// The scenario returns whether the rule holds.
void check_needs(log_mutation mistake, const std::function<bool()>& scenario) {
  CHECK(scenario());
  const planting planted{mistake};
  CHECK_FALSE(scenario());
}

void set_to_database(sim::machine& each) {
  each.log.make_database();
}

/// The state is in memory.
void set_to_recover(sim::machine& each) {
  each.log.recovery = sim::recovery_kind::last_entry;
  each.log.has_digest = false;
}

/// Restarts each of the first three processes that dies. Returns how often the first one did.
int restart_dying(log_scene& scene, duration time) {
  int deaths = 0;
  for (const time_point end = scene.world.now() + time; scene.world.now() < end; scene.world.run_for(100ms)) {
    for (std::size_t node = 0; node < 3; ++node) {
      if (!scene.log(node).workers().has_died()) continue;
      scene.restart(node);
      if (node == 0) ++deaths;
    }
  }
  return deaths;
}

/// All state machines fail at the entry `poison`, which has others before and after it.
struct poisoned_scene : log_scene {
  explicit poisoned_scene(const std::function<void(sim::machine&)>& prepare = set_to_database, bool dies = false)
      : log_scene{log_kind::in_memory, prepare} {
    converge();
    write_past_trim(0);
    poison = status(0).committed + 3;
    for (sim::machine& each : cluster.machines()) each.ailments = {.throws_at = poison, .dies = dies};
    for (int i = 0; i < 6; ++i) users.submit(at(0));
    world.run_for(1s);
  }

  [[nodiscard]] bool is_stopped(std::size_t node) { return status(node).stopped_at == poison; }
  void await_stop() {
    await([this] { return is_stopped(0) && is_stopped(1) && is_stopped(2); });
  }
  sim::log_answer skip(std::size_t node, duration timeout = 30s) {
    return answer(users.skip(at(node), poison, timeout));
  }
  [[nodiscard]] bool is_skipped() { return cluster.checks_of_log().is_skipped(poison); }
  int supervise(duration time) { return restart_dying(*this, time); }
  /// Starts node 3 as a follower.
  void add_follower() {
    at(3).config.expect = 0;
    cluster.start(at(3));
  }
  /// Waits until a replica has committed the hold of the entry.
  sim::log_users::outcome hold(std::size_t node, duration timeout = 30s) {
    sim::log_users::outcome call = users.skip(at(node), poison, timeout);
    REQUIRE(world.run_until([&] { return log(2).has_seen_hold(); }, 10s));
    return call;
  }

  std::uint64_t poison = 0;
};

}  // namespace

TEST_CASE("L14: after a skip all nodes continue, also after restarts, and a new node joins", "[log]") {
  poisoned_scene scene;
  scene.await_stop();
  CHECK_THAT(scene.status(1).problem, Catch::Contains("artillery log skip " + std::to_string(scene.poison)));
  CHECK(scene.answer(scene.users.read(scene.at(1), scene.poison)).entries.at(0).index == scene.poison);
  REQUIRE_FALSE(scene.skip(1).error);
  scene.converge();
  CHECK(scene.status(2).skipped == std::vector{scene.poison});
  CHECK_FALSE(scene.skip(0).error);
  scene.restart_all();
  scene.cluster.start(scene.at(3));
  scene.converge();
  scene.write(3, 3);
  scene.converge();
  CHECK(scene.log(3).workers().state() == scene.log(0).workers().state());
  CHECK_FALSE(scene.cluster.checks_of_log().is_overruled(scene.log(0).workers().state()));
}

TEST_CASE("L14: a skip of an applied, a later or an unknown entry is refused", "[log]") {
  poisoned_scene scene;
  scene.await_stop();
  const auto refusal = [&](std::uint64_t index) { return scene.answer(scene.users.skip(scene.at(0), index)); };
  CHECK_THAT(refusal(scene.poison - 1).result.problem, Catch::Contains("has applied entry"));
  CHECK_THAT(refusal(scene.poison + 1).result.problem,
             Catch::Contains("one has stopped at entry " + std::to_string(scene.poison)));
  CHECK(refusal(scene.poison + 100).error == errc::future_version);
  CHECK(refusal(0).error == errc::future_version);
  CHECK(scene.status(0).skipped.empty());
  CHECK(scene.is_stopped(0));
}

TEST_CASE("L14: a silent node prevents a skip until it is removed", "[log][mutants]") {
  check_needs(log_mutation::skip_ignores_silence, [] {
    poisoned_scene scene;
    scene.await_stop();
    scene.cluster.kill(scene.at(2), false);
    scene.await([&] { return scene.replicas() == 2; });
    const sim::log_answer refused = scene.skip(0, 10s);
    if (!refused.error) return false;
    CHECK(refused.error == errc::timed_out);
    CHECK_THAT(refused.result.problem, Catch::Contains("n2") && Catch::Contains("does not answer"));
    scene.cluster.start(scene.at(2));
    CHECK_FALSE(scene.skip(0).error);
    scene.converge();
    return true;
  });
}

TEST_CASE("L14: a skip waits for a call that may still apply the entry", "[log][mutants]") {
  check_needs(log_mutation::skip_ignores_open_call, [] {
    poisoned_scene scene;
    scene.await_stop();
    scene.at(2).ailments = {.entry_takes = 15s};
    scene.world.run_for(9s);
    const sim::log_answer answer = scene.skip(0);
    if (answer.error) CHECK_THAT(answer.result.problem, Catch::Contains("has applied entry"));
    return !scene.is_skipped();
  });
}

TEST_CASE("L14: only a node that has recorded the hold has confirmed it", "[log][mutants]") {
  check_needs(log_mutation::skip_needs_no_hold, [] {
    poisoned_scene scene{set_to_recover};
    scene.await_stop();
    scene.at(1).ailments.disk_takes = 2s;
    const sim::log_users::outcome call = scene.hold(0);
    scene.world.run_for(1s);
    const bool waits = !scene.is_skipped();
    CHECK_FALSE(scene.answer(call).error);
    return waits;
  });
}

TEST_CASE("L14: a state in memory that restarts without its chain still skips the entry", "[log][mutants]") {
  check_needs(log_mutation::restart_forgets_skips, [] {
    poisoned_scene scene{set_to_recover};
    scene.await_stop();
    for (std::size_t node = 0; node < 3; ++node)  // so that no snapshot follows the skip
      scene.restart(node, [&] { scene.at(node).log.config.kept_bytes = 1'000'000; });
    scene.await([&] { return scene.is_stopped(0) && scene.replicas() == 3; });
    REQUIRE_FALSE(scene.skip(0).error);
    scene.converge();
    scene.world.run_for(2s);
    scene.kill_all();
    scene.at(0).ailments = {};
    scene.cluster.start(scene.at(0));
    scene.await([&] { return scene.status(0).applied > scene.poison; });
    return !scene.cluster.checks_of_log().is_overruled(scene.log(0).workers().state());
  });
}

TEST_CASE("L14: a follower that has applied the entry prevents a skip, or is refused if it was away",
          "[log][mutants]") {
  check_needs(log_mutation::applied_skip_serves, [] {
    poisoned_scene scene{[](sim::machine& each) {
      each.log.make_database();
      each.log.has_digest = false;
    }};
    scene.await_stop();
    scene.at(3).ailments = {};
    scene.disk(3) = scene.disk(0);
    scene.add_follower();
    scene.await([&] { return scene.status(3).applied > scene.poison; });
    CHECK_THAT(scene.skip(0).result.problem, Catch::Contains("has applied entry"));
    scene.world.run_for(2s);
    scene.cluster.kill(scene.at(3), false);
    REQUIRE_FALSE(scene.skip(0).error);
    scene.converge();
    scene.cluster.start(scene.at(3));
    scene.world.run_for(5s);
    if (!scene.barrier(3)) return false;
    CHECK_THAT(scene.status(3).problem, Catch::Contains("skipped that entry while this node was away"));
    return true;
  });
}

TEST_CASE("L14: a follower that has failed prevents a skip", "[log]") {
  poisoned_scene scene;
  scene.await_stop();
  scene.add_follower();
  scene.world.run_for(5s);
  scene.cluster.kill(scene.at(3), false);
  scene.world.run_for(20s);
  CHECK_THAT(scene.skip(0).result.problem, Catch::Contains("does not answer") && Catch::Contains("artillery forget"));
}

TEST_CASE("L14: a node gets a snapshot from after a skip only once it has recorded that skip", "[log][mutants]") {
  check_needs(log_mutation::donor_ignores_skips, [] {
    poisoned_scene scene;
    scene.await_stop();
    REQUIRE_FALSE(scene.skip(0).error);
    scene.converge();
    REQUIRE_FALSE(scene.answer(scene.users.snapshot(scene.at(0))).error);
    sim::logs::peer_message request{.what = sim::logs::peer_message::kind::snapshot, .index = 1};
    request.from.self.id.node = scene.at(3).directory.id;
    request.from.log = scene.log(0).core().stored_position().value().log;
    request.from.skips.emplace();
    const std::uint64_t before = scene.cluster.checks_of_log().transfers().sent();
    scene.log(0).notify([&](sim::logs::log_core& core, const sim::logs::log_context& at) {
      core.called(UINT32_MAX, encode_peer_message(request), at);
    });
    scene.world.run_for(1s);
    return scene.cluster.checks_of_log().transfers().sent() == before;
  });
}

TEST_CASE("L14: the other nodes release the hold of a node that has crashed", "[log][mutants]") {
  check_needs(log_mutation::hold_never_ends, [] {
    poisoned_scene scene;
    scene.await_stop();
    static_cast<void>(scene.hold(0));
    scene.cluster.kill(scene.at(0), false);
    scene.world.run_for(2s);
    for (sim::machine& each : scene.cluster.machines()) each.ailments = {};
    scene.world.run_for(45s);
    CHECK_FALSE(scene.is_skipped());
    return scene.status(1).applied > scene.poison;
  });
}

TEST_CASE("L10: nodes pause before an entry that keeps ending their processes, so it can be skipped",
          "[log][mutants]") {
  const bool is_database = GENERATE(true, false);
  check_needs(log_mutation::forgets_fatal_entry, [is_database] {
    poisoned_scene scene{is_database ? set_to_database : [](sim::machine&) {}, true};
    const int deaths = scene.supervise(40s);
    if (deaths > 4) return false;
    scene.await_stop();
    CHECK_THAT(scene.status(0).problem, Catch::Contains("ended twice while applying it"));
    // The next start tries it once, as for a corrected program.
    scene.restart(0);
    CHECK(scene.supervise(10s) == 1);
    REQUIRE_FALSE(scene.skip(1).error);
    CHECK(scene.supervise(1s) == 0);
    scene.converge();
    return true;
  });
}

TEST_CASE("L6: a node that needs a snapshot does not keep ending the processes of its donors", "[log][mutants]") {
  check_needs(log_mutation::forgets_fatal_snapshot, [] {
    log_scene scene{log_kind::on_disk, [](sim::machine& each) { each.log.config.snapshot_timeout = 10min; }};
    scene.converge();
    scene.write_past_trim(0);
    for (std::size_t node = 0; node < 3; ++node) scene.at(node).ailments.dies_in_snapshot = true;
    scene.cluster.start(scene.at(3));
    const std::uint64_t starts = scene.cluster.count_of("starts");
    restart_dying(scene, 60s);
    if (scene.cluster.count_of("starts") > starts + 9) return false;  // three at each donor
    CHECK_THAT(scene.status(0).problem, Catch::Contains("keeps ending while its state machine writes a snapshot"));
    scene.write(0, 1);
    scene.at(0).ailments = {};
    scene.restart(0);
    scene.converge();
    return true;
  });
}

TEST_CASE("L6: a transfer starts again at once if a donor that streams returns at another address", "[log][mutants]") {
  check_needs(log_mutation::keeps_donor_address, [] {
    constexpr std::uint64_t size = 16384;
    log_scene scene{log_kind::on_disk, [](sim::machine& each) {
                      each.log.make_database();
                      each.log.streams = true;
                      each.log.snapshot_padding = size;
                      each.log.config.snapshot_bytes_per_second = size / 4;
                    }};
    scene.converge();
    scene.write_past_trim(0);
    scene.cluster.start(scene.at(3));
    scene.await([&] { return scene.status(3).snapshot_bytes_received > size / 2; });
    CHECK(scene.status(3).activity == "receives a snapshot");
    const std::size_t donor = scene.cluster.checks_of_log().transfers().last_donor();
    scene.write(donor, 1);  // so that the next snapshot differs
    scene.restart(donor, [&] {
      ++scene.at(donor).address;
      scene.world.run_for(5s);
    });
    return scene.world.run_until([&] { return scene.status(3).snapshots_loaded == 1; }, 15s);
  });
}

TEST_CASE("L10: a node whose process ends at an entry that the others apply loads a snapshot", "[log]") {
  poisoned_scene scene{set_to_database, true};
  for (const std::size_t node : {1U, 2U}) scene.at(node).ailments = {};
  CHECK(scene.supervise(40s) <= 5);
  scene.converge();
  CHECK(scene.status(0).snapshots_loaded == 1);
}

TEST_CASE("L10: a state machine that cannot recover names the entry at its next start, and confirms a skip when paused",
          "[log]") {
  poisoned_scene scene{[](sim::machine& each) { each.log.kind = log_kind::on_disk; }};
  for (std::size_t node = 0; node < 3; ++node) scene.restart(node);
  scene.await_stop();
  CHECK_THAT(scene.skip(0, 5s).result.problem,
             Catch::Contains("log_config::pause_at set to " + std::to_string(scene.poison)));
  for (sim::machine& each : scene.cluster.machines()) each.log.config.pause_at = scene.poison;
  scene.restart_all();
  scene.await_stop();
  CHECK(scene.barrier(0) == errc::machine_failed);
  CHECK_THAT(scene.status(0).problem, Catch::Contains("by log_config::pause_at"));
  REQUIRE_FALSE(scene.skip(0).error);
  scene.converge();
}

TEST_CASE("L14: a poisoned log has a backup, with the state before the entry", "[log]") {
  const bool streams = GENERATE(true, false);
  poisoned_scene scene{[streams](sim::machine& each) {
    each.log.make_database();
    each.log.streams = streams;
  }};
  scene.await_stop();
  scene.world.run_for(2s);
  for (int i = 0; i < 2; ++i) {
    scene.begin_backup(1);
    scene.world.run_for(20s);
    CHECK(scene.log(1).core().held_files().value().snapshot.value().at.index == scene.poison - 1);
    scene.with_core(1, [](sim::logs::log_core& core) { core.hold_files(false); });
    scene.world.run_for(20s);
  }
  REQUIRE_FALSE(scene.skip(0).error);
  scene.converge();
}

TEST_CASE("L6: a donor without room for a copy streams its database, and forgets that snapshot at a restart",
          "[log][mutants]") {
  check_needs(log_mutation::stream_outlasts_start, [] {
    log_scene scene{log_kind::on_disk, [](sim::machine& each) {
                      each.log.make_database();
                      each.log.streams = true;
                      each.log.snapshot_padding = 40'000;
                    }};
    scene.write_past_trim(0);
    for (std::size_t node = 0; node < 3; ++node) scene.disk(node).files.set_capacity(20'000);
    scene.cluster.start(scene.at(3));
    scene.converge();
    CHECK(scene.status(3).snapshots_loaded == 1);
    REQUIRE_FALSE(scene.answer(scene.users.snapshot(scene.at(0))).error);
    scene.restart(0);
    scene.world.run_for(1s);
    return !sim::logs::has_file(scene.disk(0).files, "snapshot");
  });
}

}  // namespace artillery::log_scenarios
