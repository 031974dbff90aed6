// Scenarios with databases on disk. Each holds, and fails with the mutants of its rule.
#include <string>

#include "log/mutant.hpp"
#include "sim/log_scene.hpp"
#include "sim/planting.hpp"
#include "worlds/log/adoption_story.hpp"

namespace artillery::log_scenarios {
namespace {

using sim::logs::log_mutation;

/// A scenario returns what has gone wrong, or an empty text.
void check_finds(log_mutation mistake, const std::function<std::string()>& scenario, const std::string& symptom) {
  CHECK(scenario() == "");
  const planting planted{mistake};
  CHECK_THAT(scenario(), Catch::Contains(symptom));
}

/// Node 0 writes all the time, so no digest is due. No journal has the first entries.
struct busy_scene : log_scene {
  explicit busy_scene(const std::function<void(sim::machine&)>& prepare = [](sim::machine&) {})
      : log_scene{log_kind::on_disk, [&](sim::machine& each) {
                    each.log.config.digest_interval = 100'000;
                    each.log.recovery = sim::recovery_kind::last_entry;
                    prepare(each);
                  }} {
    write_past_trim(0);
    world.run_for(2s);
    keep_writing(0);
    world.run_for(100ms);
  }

  void await_copy(std::size_t node) {
    await([&] { return status(node).snapshots_loaded == 1 && status(node).state == machine_state::complete; });
  }
  /// Lets the nodes hash at the same indexes.
  void compare_often(std::initializer_list<std::size_t> nodes) {
    for (const std::size_t each : nodes) {
      restart(each, [&] { at(each).log.config.digest_interval = 10; });
      await([&] { return status(each).state != machine_state::catching_up; });
    }
    world.run_for(5s);
  }
  /// Returns the first violation that the simulator's checks have found.
  std::string violation() {
    expects_violations = !cluster.checks().violations().empty();
    return expects_violations ? cluster.checks().violations().front() : "";
  }
};

/// Node 1 diverges, and node 3 copies it to replace node 2. Only node 0 is right.
void copy_wrong_donor(busy_scene& scene) {
  scene.at(1).ailments.diverges = true;
  scene.cluster.kill(scene.at(2), false);
  scene.world.run_for(1s);
  REQUIRE_FALSE(scene.answer(scene.users.snapshot(scene.at(1))).error);
  scene.cluster.start(scene.at(3));
  scene.await_copy(3);
  REQUIRE(scene.disk(3).written.flaw != 0);
}

std::string copy_serves_beside_right_replica() {
  busy_scene scene;
  copy_wrong_donor(scene);
  scene.await([&] { return scene.replicas() == 3 && scene.status(0).diverged_at != 0; });
  scene.world.run_for(5s);
  if (!scene.violation().empty()) return scene.violation();
  CHECK_FALSE(scene.barrier(0));
  CHECK_THAT(scene.status(0).problem, Catch::Contains("most nodes may be wrong"));

  // The operator empties the two wrong nodes, one after the other.
  for (const std::size_t node : {1U, 3U}) {
    scene.restart(node, [&] {
      scene.at(node).ailments = {};
      scene.disk(node).written = scene.disk(node).synced = {};
      scene.disk(node).files.remove("snapshot");
    });
    scene.world.run_for(10s);
    if (scene.disk(node).written.flaw != 0) return "an emptied node has copied a wrong state again";
  }
  scene.await_copy(1);
  scene.await_copy(3);
  return scene.violation();
}

std::string all_restart_after_wrong_copy() {
  busy_scene scene;
  copy_wrong_donor(scene);
  scene.await([&] { return scene.replicas() == 3; });
  scene.compare_often({3, 1, 0});
  return scene.violation();
}

/// Nodes 1 and 2 are copies of node 0. Then one of the three diverges.
std::string grown_chain_outvotes(std::size_t wrong) {
  busy_scene scene{[](sim::machine& each) { each.log.resumes_digests = true; }};
  for (const std::size_t node : {1U, 2U})
    scene.restart(node, [&] { scene.disk(node).written = scene.disk(node).synced = {}; });
  scene.at(2).ailments.hangs = true;  // so that it gets a later snapshot
  scene.await_copy(1);
  scene.world.run_for(7s);
  scene.at(2).ailments = {};
  scene.await_copy(2);
  scene.world.run_for(5s);
  scene.restart(wrong, [&] { scene.disk(wrong).written.flaw = 9; });
  scene.world.run_for(10s);
  return scene.disk(wrong).is_outvoted ? scene.violation() : "a wrong node is not outvoted";
}

/// The engine of node 2 fails for some time. A snapshot would take minutes.
std::string fault_of(duration length) {
  log_scene scene{log_kind::on_disk, [](sim::machine& each) {
                    each.log.recovery = sim::recovery_kind::last_entry;
                    each.log.config.snapshot_bytes_per_second = 1024;
                    each.log.snapshot_padding = 200'000;
                  }};
  scene.at(2).ailments.lacks_space = true;
  scene.write(0, 20);
  scene.world.run_for(length);
  const bool has_asked = scene.status(2).snapshot_bytes_received != 0;
  // Each retry interrupts the transfer, so this needs pauses between them.
  if (length > 30s) CHECK(scene.status(2).snapshot_bytes_received > 4096);
  scene.at(2).ailments = {};
  scene.world.run_for(10s);
  if (scene.status(2).state != machine_state::complete) return "it waits for the snapshot";
  CHECK(scene.status(2).snapshots_loaded == 0);
  return has_asked == (length > 30s) ? "" : "it has fetched a part of a snapshot";
}

std::string backup_at_leader() {
  log_scene scene{log_kind::on_disk, [](sim::machine& each) {
                    each.log.resumes_applying = false;
                    each.log.config.snapshot_timeout = 10min;
                  }};
  const std::uint64_t term = scene.answer(scene.users.lead(scene.at(0))).result.index;
  scene.users.lead(scene.at(1));
  scene.answer(scene.users.submit_with(scene.at(0), {.term = term}));
  scene.at(0).ailments.snapshot_takes = 20s;
  scene.with_core(0, [](sim::logs::log_core& core) { core.hold_files(true); });
  scene.users.submit_with(scene.at(0), {.term = term});
  scene.await([&] { return scene.log(0).core().held_files().has_value(); });
  return scene.answer(scene.users.submit_with(scene.at(0), {.term = term})).error ? "the leader is deposed" : "";
}

/// Node 2 falls behind, and ends while it loads a snapshot. `meanwhile` may change its database.
void interrupt_load(log_scene& scene, const std::function<void(sim::hashed_state&)>& meanwhile) {
  scene.write(0, 5);
  scene.converge();
  sim::hashed_state database = scene.disk(2).written;
  scene.cluster.kill(scene.at(2), false);
  scene.write_past_trim(0);
  scene.cluster.start(scene.at(2));
  scene.await([&] { return scene.log(2).workers().is_loading(); });
  meanwhile(database);
  scene.restart(2, [&] { scene.disk(2).written = scene.disk(2).synced = database; });
}

void set_to_load_atomically(sim::machine& each) {
  each.log.make_database();
}

void give_other_history(sim::hashed_state& database) {
  using sim::logs::history_id;
  database.history = history_id{history_id::from_text(database.history).log, sim::foreign_epoch, 1}.text();
}

std::string database_swapped_during_load() {
  log_scene scene{log_kind::on_disk, set_to_load_atomically};
  interrupt_load(scene, give_other_history);
  scene.world.run_for(5s);
  scene.expects_violations = scene.disk(2).written.index != 5;
  if (scene.expects_violations) return scene.cluster.checks().violations().at(0);
  CHECK_THAT(scene.status(2).problem, Catch::Contains("not those of this chain"));
  return "";
}

void set_to_adopt(sim::machine& each) {
  each.log.config.adopt = each.log.reports_data = each.log.stores_history = true;
}

void give_database(log_scene& scene, std::size_t node, const sim::hashed_state& content) {
  scene.restart(node, [&] {
    sim::import_database(scene.at(node), content, scene.cluster.checks_of_log());
    scene.at(node).log.adopts = false;
  });
}

std::string setting_at_empty_nodes() {
  log_scene scene{log_kind::on_disk, set_to_adopt};
  scene.expects_violations = scene.status(0).committed != 0;
  return scene.expects_violations ? "an empty database was adopted" : "";
}

}  // namespace

TEST_CASE("L7: an unfinished load does not replace a database of another history", "[log][mutants]") {
  check_finds(log_mutation::replaces_unchecked, database_swapped_during_load, "another history");
}

TEST_CASE("L7: an unfinished load replaces the node's own database once the chain has checked it", "[log]") {
  log_scene scene{log_kind::on_disk, set_to_load_atomically};
  interrupt_load(scene, [](sim::hashed_state&) {});
  scene.converge();
  CHECK(scene.status(2).snapshots_loaded == 1);
  CHECK(scene.status(2).snapshot_bytes_received == 0);
}

TEST_CASE("L7: a database that waits for its check does not displace the journal or the snapshot", "[log]") {
  log_scene scene{log_kind::on_disk, set_to_load_atomically};
  interrupt_load(scene, [&](sim::hashed_state& database) {
    scene.cluster.kill(scene.at(2), false);
    scene.world.run_for(2min);  // its donor gives up
    scene.write_past_trim(0);
    give_other_history(database);
    database.index = 10'000;
    scene.at(2).ailments.hangs = true;  // until the chain has checked the journal
  });
  scene.world.run_for(1s);
  scene.at(2).ailments = {};
  scene.await_problem(2, "not those of this chain");
  scene.world.run_for(1s);
  const std::vector<std::string> files = scene.disk(2).files.names();
  CHECK(std::ranges::none_of(files, [](const std::string& name) { return name.ends_with("10001"); }));
  CHECK(std::ranges::count(files, "snapshot.unloaded") == 1);
}

TEST_CASE("a node does not report the log as lost while the others are still starting", "[log]") {
  log_scene scene{log_kind::on_disk};
  scene.write_past_trim(0);
  scene.kill_all();
  scene.disk(2).written = scene.disk(2).synced = {};
  scene.disk(2).files.remove("snapshot");
  for (const std::size_t each : {0U, 1U}) {
    scene.at(each).ailments.hangs = true;
    scene.at(each).log.config.snapshot_timeout = 10min;
  }
  scene.restart_all();
  scene.await_problem(2, "no node offers");
  CHECK_FALSE(scene.status(2).lacks_donor);
}

TEST_CASE("L8: a copy does not help its donor to outvote the right replica", "[log][mutants]") {
  check_finds(log_mutation::copy_is_witness, copy_serves_beside_right_replica, "outvoted by copies");
}

TEST_CASE("L8: a wrong donor and its copy supply no further snapshot", "[log][mutants]") {
  const auto spreads = [] {
    busy_scene scene;
    copy_wrong_donor(scene);
    scene.await([&] { return scene.replicas() == 3 && scene.status(0).diverged_at != 0; });
    scene.world.run_for(3s);
    scene.disk(2).written = scene.disk(2).synced = {};
    scene.cluster.start(scene.at(2));
    scene.world.run_for(10s);
    return std::string{scene.disk(2).written.flaw == 0 ? "" : "the wrong state spreads"};
  };
  check_finds(log_mutation::copies_end_contest, spreads, "spreads");
}

TEST_CASE("L8: a copy stays a copy across restarts", "[log][mutants]") {
  check_finds(log_mutation::restart_forgets_copy, all_restart_after_wrong_copy, "outvoted by copies");
}

TEST_CASE("L8: copies of one node outvote a later divergence, also under load", "[log][mutants]") {
  check_finds(log_mutation::copy_never_votes, [] { return grown_chain_outvotes(0); }, "not outvoted");
}

TEST_CASE("L8: two copies soon compare their digests, so that either can be outvoted", "[log][mutants]") {
  check_finds(log_mutation::copies_never_meet, [] { return grown_chain_outvotes(2); }, "not outvoted");
}

TEST_CASE("L10: a short fault costs no snapshot", "[log][mutants]") {
  check_finds(log_mutation::fault_takes_snapshot, [] { return fault_of(3s); }, "a part of a snapshot");
}

TEST_CASE("L10: a state machine is retried while a snapshot arrives", "[log][mutants]") {
  check_finds(log_mutation::transfer_stops_retries, [] { return fault_of(40s); }, "waits for the snapshot");
}

TEST_CASE("L10: the status names the exact entry of a group that has failed", "[log][mutants]") {
  const auto names_entry = [] {
    log_scene scene{log_kind::on_disk, [](sim::machine& each) {
                      each.log.recovery = sim::recovery_kind::last_entry;
                      each.log.config.digest_interval = 100'000;
                      each.ailments.throws_at = 5;
                    }};
    for (int i = 0; i < 9; ++i) scene.users.submit(scene.at(0));
    scene.world.run_for(900ms);
    return scene.status(2).problem.contains("failed at entry 5:") ? "" : scene.status(2).problem;
  };
  check_finds(log_mutation::retries_same_group, names_entry, "failed at one of the entries");
}

TEST_CASE("L11: terms increase after a chain in memory has restarted", "[log][mutants]") {
  const auto leads_often = [] {
    log_scene scene{log_kind::in_memory, [](sim::machine& each) { each.config.store_objects = false; }};
    std::uint64_t term = 0;
    for (std::size_t i = 0; i < 30; ++i) {
      term = scene.answer(scene.users.lead(scene.at(i % 3))).result.index;
      scene.answer(scene.users.resign(scene.at(i % 3), term));
    }
    scene.restart_all();
    const std::uint64_t next = scene.answer(scene.users.lead(scene.at(0))).result.index;
    scene.expects_violations = next <= term;
    return std::string{next > term ? "" : "the term goes back"};
  };
  check_finds(log_mutation::term_outruns_epoch, leads_often, "goes back");
}

TEST_CASE("L7: a database that lacks the history id of its node is refused", "[log][mutants]") {
  const auto gets_other_database = [] {
    log_scene scene{log_kind::on_disk, [](sim::machine& each) { each.log.stores_history = true; }};
    scene.write(0, 3);
    scene.world.run_for(2s);
    scene.restart(2, [&] { scene.disk(2).written = scene.disk(2).synced = {1, 99}; });
    scene.world.run_for(3s);
    const bool is_refused = scene.status(2).problem.contains("no history id");
    scene.expects_violations = !is_refused;
    return std::string{is_refused && scene.disk(2).written == sim::hashed_state{1, 99} ? "" : "it is used"};
  };
  check_finds(log_mutation::takes_missing_history, gets_other_database, "it is used");
}

TEST_CASE("L12: barriers and entries wait for an adopter whose files and database open slowly", "[log][mutants]") {
  const auto reads_early = [] {
    log_scene scene{log_kind::on_disk, [](sim::machine& each) {
                      set_to_adopt(each);
                      if (each.index != 0) return;
                      each.ailments = {.disk_takes = 5s, .hangs = true};
                      each.directory.entries.written = each.directory.entries.synced = each.log.imported = {0, 7};
                    }};
    scene.cluster.checks_of_log().on_import(sim::adopted_state({0, 7}));
    for (int i = 0; i < 2; ++i) {
      if (!scene.barrier(1)) return std::string{"a barrier passes"};
      CHECK(scene.answer(scene.users.submit(scene.at(2))).error == errc::timed_out);
    }
    scene.at(0).ailments = {};
    scene.await([&] { return scene.status(1).applied == 1; });
    CHECK_FALSE(scene.barrier(1));
    CHECK(scene.log(1).workers().state() == sim::adopted_state({0, 7}));
    return std::string{};
  };
  check_finds(log_mutation::barrier_ignores_adopter, reads_early, "a barrier passes");
}

TEST_CASE("L11: a backup does not depose the leader", "[log][mutants]") {
  check_finds(log_mutation::backup_deposes_leader, backup_at_leader, "deposed");
}

TEST_CASE("L12: the setting adopts no empty database", "[log][mutants]") {
  check_finds(log_mutation::setting_adopts_any, setting_at_empty_nodes, "empty database");
}

TEST_CASE("L12: with the setting at all nodes, an adoption resumes after a power cut at any step", "[log]") {
  log_scene scene{log_kind::on_disk, set_to_adopt};
  give_database(scene, 1, {0, 7});
  for (std::uint64_t steps = 0; scene.status(1).state != machine_state::complete; ++steps) {
    REQUIRE(steps < 100);
    scene.cluster.kill(scene.at(1), true);
    scene.cluster.start(scene.at(1));
    scene.world.run_until([&] { return scene.log(1).answered_in() != 0; }, 20s);
    scene.world.run_until([&, last = scene.log(1).steps() + steps] { return scene.log(1).steps() >= last; }, 1s);
  }
  scene.restart_all();
  scene.converge();
  CHECK(scene.log(2).workers().state() == sim::adopted_state({0, 7}));
}

TEST_CASE("L12: the setting refuses a database untouched once the log has begun, and can stay set", "[log]") {
  log_scene scene{log_kind::on_disk, set_to_adopt};
  scene.write(0, 3);
  give_database(scene, 3, {0, 7});
  scene.await_problem(3, "was not adopted: the chain's log already has entries up to 3");
  CHECK(scene.disk(3).written == sim::hashed_state{0, 7});
  CHECK(scene.disk(3).written.history.empty());
  scene.restart(3, [&] {
    scene.disk(3).written = scene.disk(3).synced = {};
    scene.disk(3).is_irreplaceable = false;
  });
  scene.converge();
}

TEST_CASE("L12: the setting does not adopt a database with a marker", "[log]") {
  log_scene scene{log_kind::on_disk, set_to_adopt};
  give_database(scene, 0, {GENERATE(1U, 40U), 7});
  scene.await([&] { return scene.log(0).core().ending().has_value(); });
  CHECK(scene.log(0).core().ending().value().error == errc::foreign_data);
  CHECK(scene.status(1).committed == 0);
}

}  // namespace artillery::log_scenarios
