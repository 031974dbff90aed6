#include <algorithm>
#include <chrono>
#include <cstddef>
#include <string>
#include <system_error>
#include <vector>

#include "catch.hpp"
#include "worlds/nodes/life_checks.hpp"
#include "worlds/nodes/node_process.hpp"

namespace artillery::sim::life_cycle_scenarios {
namespace {

using namespace std::chrono_literals;

std::vector<node_config> default_nodes(std::size_t count) {
  std::vector<node_config> all(count);
  for (std::size_t i = 0; i < count; ++i) {
    all[i].name = all[i].directory = "n" + std::to_string(i);
    all[i].expect = 3;
  }
  return all;
}

/// The first three machines are the replicas and voters. Further ones are spares.
struct life_scene {
  explicit life_scene(std::size_t count) : cluster{where, default_nodes(count), detail::random{1}} {
    for (machine& each : machines) {
      cluster.start(each);
      if (each.index >= 2 && each.index + 1 < count) where.run_for(3s);
    }
    checks.await_rest(3);
  }
  life_scene(const life_scene&) = delete;
  life_scene& operator=(const life_scene&) = delete;
  ~life_scene() {
    cluster.checks().finish();
    CHECK(cluster.checks().violations() == std::vector<std::string>{});
    for (machine& each : machines) cluster.kill(each, true);
  }

  /// Drains these machines at the same time, each at its own node. Returns the number of successes.
  std::ptrdiff_t drain(const std::vector<std::size_t>& some) {
    std::vector<std::error_code> errors;
    for (const std::size_t each : some) {
      machines[each].process->drain(machines[each].directory.id, {},
                                    [&errors](const detail::call_result& result) { errors.push_back(result.error); });
    }
    REQUIRE(where.run_until([&] { return errors.size() == some.size(); }, 30s));
    return std::ranges::count(errors, std::error_code{});
  }
  std::error_code drain_at(machine& caller, const node_id& which, const drain_options& how) {
    std::optional<std::error_code> error;
    caller.process->drain(which, how, [&error](const detail::call_result& result) { error = result.error; });
    REQUIRE(where.run_until([&] { return error.has_value(); }, 30s));
    return error.value();
  }

  world where{1};
  node_cluster cluster;
  std::vector<machine>& machines = cluster.machines();
  node_load load{where, machines, cluster.checks(), detail::random{2}};
  life_checks checks{where, cluster, {&load}};
};

TEST_CASE("of two simultaneous drains with one successor, one is refused", "[life]") {
  life_scene scene{4};
  CHECK(scene.drain({0, 1}) == 1);
  CHECK(scene.checks.await_rest(3));
}

TEST_CASE("a client drains a replica, and admits it again", "[life]") {
  life_scene scene{5};
  machine& client = scene.machines.back();
  scene.cluster.stop(client);
  scene.cluster.lose_directory(client);
  client.config.expect = 0;
  scene.cluster.start(client);
  REQUIRE(scene.checks.await_service("N5", 10s));
  const node_id replica = scene.cluster.checks().newest_view().replicas.at(GENERATE(0U, 2U)).id.node;

  CHECK(scene.drain_at(client, client.directory.id, {}) == errc::unknown_member);
  machine& spare = scene.machines[3];
  spare.speaks_0_4 = true;
  CHECK(scene.drain_at(client, replica, {}) == errc::unsupported_version);
  CHECK(scene.checks.await_rest(3));
  spare.speaks_0_4 = false;

  CHECK_FALSE(scene.drain_at(client, replica, {}));
  CHECK(scene.checks.await_rest(3));
  CHECK(scene.cluster.checks().newest_view().kept_out == std::vector{replica});
  CHECK_FALSE(scene.drain_at(client, replica, {.undo = true}));
  CHECK(scene.cluster.checks().newest_view().kept_out.empty());
}

TEST_CASE("a stopped node can be drained after a spare has taken its place", "[life]") {
  life_scene scene{4};
  machine& gone = scene.machines[2];
  scene.cluster.stop(gone);
  REQUIRE(scene.checks.await_rest(3));
  CHECK_FALSE(scene.drain_at(scene.machines[0], gone.directory.id, {}));
  CHECK(scene.cluster.checks().newest_view().kept_out == std::vector{gone.directory.id});
  CHECK(scene.drain_at(scene.machines[0], node_id{7, 7}, {}) == errc::unknown_member);
}

TEST_CASE("a cluster can drain more hosts than a view has room for", "[life]") {
  life_scene scene{4};
  machine& spare = scene.machines.back();
  for (std::size_t i = 0; i < replication::view_replicas_max + 2; ++i) {
    REQUIRE(scene.drain({spare.index}) == 1);
    scene.cluster.stop(spare);
    scene.cluster.lose_directory(spare);
    scene.cluster.start(spare);
    scene.checks.await_service("N5", 10s);
  }
}

TEST_CASE("a chain serves under each one-way partition that leaves two nodes connected", "[life]") {
  // One bit for each direction between two of three machines.
  const auto bit = [](std::size_t from, std::size_t to) { return 1U << (2 * from + (to + 2 - from) % 3); };
  for (unsigned cuts = 1; cuts < 64; ++cuts) {
    const auto is_whole = [&](std::size_t at) { return (cuts & (bit(at, (at + 1) % 3) | bit((at + 1) % 3, at))) == 0; };
    if (!is_whole(0) && !is_whole(1) && !is_whole(2)) continue;
    INFO("cuts " << cuts);
    life_scene scene{3};
    scene.cluster.checks().on_partition(true);
    for (std::size_t from = 0; from < 3; ++from) {
      for (const std::size_t to : {(from + 1) % 3, (from + 2) % 3}) {
        if ((cuts & bit(from, to)) != 0) scene.cluster.hosts().cut(from, to);
      }
    }
    const time_point since = scene.where.now() + 1s;
    const auto serves = [&](const machine& at) { return scene.load.served_since(at.index) >= since; };
    CHECK(scene.where.run_until([&] { return std::ranges::any_of(scene.machines, serves); }, 30s));
  }
}

}  // namespace
}  // namespace artillery::sim::life_cycle_scenarios
