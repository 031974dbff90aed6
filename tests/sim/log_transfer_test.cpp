// Transfers of snapshots between simulated nodes.
#include "sim/log_scene.hpp"
#include "worlds/log/transfer_trial.hpp"

namespace artillery::log_scenarios {
namespace {

/// A chain whose snapshots take four seconds to send. Node 3 needs one.
struct transfer_scene : log_scene {
  static constexpr std::uint64_t size = 16384;

  explicit transfer_scene(log_kind kind = log_kind::on_disk, std::optional<duration> timeout = {})
      : log_scene{kind, [timeout](sim::machine& each) {
                    if (timeout) each.log.config.snapshot_timeout = *timeout;
                    each.log.snapshot_padding = size;
                    each.log.config.snapshot_bytes_per_second = size / 4;
                  }} {
    converge();
    write_past_trim(0);
  }

  const sim::transfer_checks& counts() { return cluster.checks_of_log().transfers(); }
  std::uint64_t written() {
    return status(0).snapshots_written + status(1).snapshots_written + status(2).snapshots_written;
  }
  /// Returns the donor.
  std::size_t send_half() {
    cluster.start(at(3));
    await([this] { return status(3).snapshot_bytes_received > size / 2; });
    return counts().last_donor();
  }
  bool has_snapshot(std::size_t node) { return std::ranges::count(disk(node).files.names(), "snapshot") != 0; }
};

TEST_CASE("a disturbed transfer of a snapshot sends few bytes twice", "[log][sim]") {
  const std::size_t fault = GENERATE(range(std::size_t{0}, sim::transfer_faults));
  CAPTURE(fault);
  transfer_scene scene;
  sim::transfer_trial{scene.world, scene.cluster, scene.users, {&scene.at(0), &scene.at(1), &scene.at(2)}}.run(
      scene.at(2), static_cast<sim::transfer_fault>(fault));
  CHECK(scene.cluster.count_of("transfers_disturbed") == 1);
  scene.converge();
}

TEST_CASE("a snapshot is sent although it was written without any sign of progress", "[log][sim]") {
  transfer_scene scene;
  for (std::size_t i = 0; i < 3; ++i) scene.at(i).ailments.snapshot_takes = 40s;
  scene.cluster.start(scene.at(3));
  scene.converge();
  CHECK(scene.written() <= 3);
}

TEST_CASE("a transfer changes its donor only when that stays away", "[log][sim]") {
  transfer_scene scene;
  const std::size_t donor = scene.send_half();
  scene.cluster.kill(scene.at(donor), false);
  scene.await_problem(3, "The transfer resumes if it returns");
  scene.world.run_for(15s);
  CHECK(scene.counts().last_donor() == donor);
  scene.converge();
  CHECK(scene.status(3).problem.empty());
}

TEST_CASE("a donor keeps its snapshot for a missing receiver, within limits", "[log][sim]") {
  transfer_scene scene;
  const std::size_t donor = scene.send_half();
  scene.cluster.kill(scene.at(3), false);
  scene.write(0, 250);
  scene.world.run_for(10s);
  CHECK(scene.has_snapshot(donor));
  SECTION("it returns, and catches up") {
    scene.cluster.start(scene.at(3));
    scene.converge();
    CHECK(scene.written() == 1);
    scene.world.run_for(6s);
  }
  SECTION("it stays away") {
    scene.world.run_for(20s);
  }
  SECTION("the entries exceed the limit for catching up") {
    for (int i = 0; i < 70; ++i) REQUIRE(!scene.answer(scene.users.submit(scene.at(0), 1000)).error);
    scene.world.run_for(1s);
  }
  SECTION("the disk becomes full") {
    scene.with_core(donor, [](auto& core) { core.measured({.free = 1000}); });
    scene.world.run_for(1s);
  }
  CHECK(!scene.has_snapshot(donor));
}

TEST_CASE("a missing receiver gives way to replicas that need a newer snapshot", "[log][sim]") {
  transfer_scene scene{log_kind::on_disk, 10min};
  const std::size_t donor = scene.send_half();
  scene.cluster.kill(scene.at(3), false);
  const std::uint64_t next = scene.status(donor).applied + 1;
  for (std::size_t i = 0; i < 3; ++i) scene.at(i).ailments.throws_at = i == donor ? 0 : next;
  scene.write(donor, 1);
  scene.world.run_for(20s);
  CHECK(scene.written() == 1);
  scene.world.run_for(100s);
  for (std::size_t i = 0; i < 3; ++i) CHECK(scene.status(i).applied == next);
}

TEST_CASE("two receivers share one snapshot, and the rate of its donor", "[log][sim]") {
  transfer_scene scene;
  const std::size_t second = (scene.send_half() + 1) % 3;
  const time_point began = scene.world.now();
  scene.restart(second, [&] { scene.disk(second) = {.is_damaged = true}; });
  scene.converge();
  CHECK(scene.written() == 1);
  CHECK(scene.counts().sent() == 2 * scene.counts().last_size());
  CHECK(scene.world.now() - began > 5s);
  CHECK(scene.world.now() - began < 9s);
}

TEST_CASE("the leader writes a snapshot only if no other node does", "[log][sim]") {
  const std::size_t leader = GENERATE(0U, 1U, 2U);
  const bool others_fail = GENERATE(false, true);
  transfer_scene scene;
  REQUIRE(!scene.answer(scene.users.lead(scene.at(leader))).error);
  scene.world.run_for(2s);
  for (std::size_t i = 0; i < 3; ++i) scene.at(i).ailments.throws = others_fail && i != leader;
  CHECK((scene.send_half() == leader) == others_fail);
}

TEST_CASE("a snapshot is written on request, once for each index", "[log][sim]") {
  log_scene scene{GENERATE(log_kind::in_memory, log_kind::on_disk)};
  const auto request = [&] { return scene.answer(scene.users.snapshot(scene.at(0))); };
  CHECK(request().result.index == 0);
  scene.write(0, 3);
  CHECK(request().result.index == 3);
  scene.world.run_for(1s);
  CHECK(request().result.index == 3);
  CHECK(scene.status(0).snapshots_written == 1);
  scene.write(0, 1);
  scene.at(0).ailments.throws = true;
  CHECK(request().error == errc::machine_failed);
  CHECK(scene.status(0).problem.find("simulated fault") != std::string::npos);
  scene.at(0).ailments = {};
  CHECK(request().result.index == 4);
}

TEST_CASE("a log without a state machine refuses to write a snapshot", "[log][sim]") {
  log_scene scene{log_kind::alone};
  CHECK(scene.answer(scene.users.snapshot(scene.at(0))).error == errc::invalid_argument);
}

}  // namespace
}  // namespace artillery::log_scenarios
