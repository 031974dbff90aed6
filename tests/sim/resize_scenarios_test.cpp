#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "catch.hpp"
#include "node/chain_lives.hpp"
#include "worlds/nodes/cluster_changes.hpp"

// Each call of `cluster_changes` waits for the chain to settle, and checks its size, its voters and its data.

namespace artillery::resize_scenarios {
namespace {

using namespace std::chrono_literals;

struct setup {
  std::size_t first = 3;
  std::size_t hosts = 3;
  bool replace_voters = true;
  std::string_view zones{};  ///< a letter for each host

  [[nodiscard]] std::vector<node_config> nodes() const {
    std::vector<node_config> all(hosts);
    for (std::size_t i = 0; i < hosts; ++i) {
      all[i].name = all[i].directory = "n" + std::to_string(i);
      all[i].expect = i < first ? first : 3;
      all[i].replace_after = 5s;
      all[i].replace_voters = replace_voters;
      if (!zones.empty()) all[i].tags["zone"] = zones.substr(i, 1);
    }
    return all;
  }
};

struct resize_scene {
  explicit resize_scene(const setup& how) : cluster{world, how.nodes(), detail::random{1}} { changes.bootstrap(); }
  resize_scene(const resize_scene&) = delete;
  resize_scene& operator=(const resize_scene&) = delete;
  ~resize_scene() {
    cluster.checks().finish();
    CHECK(cluster.checks().violations() == std::vector<std::string>{});
    cut_power();
  }

  void cut_power() {
    for (sim::machine& each : cluster.machines()) cluster.kill(each, true);
  }
  /// Returns the numbers of the machines that vote, such as "012".
  std::string voters() {
    std::string numbers;
    for (const sim::machine& each : cluster.machines()) {
      if (detail::lists_node(cluster.checks().newest_view().voters, each.directory.id))
        numbers += std::to_string(each.index);
    }
    return numbers;
  }

  sim::world world{1};
  sim::node_cluster cluster;
  sim::node_load load{world, cluster.machines(), cluster.checks(), detail::random{2}};
  sim::cluster_changes changes{world, cluster, load, detail::random{3}};
};

TEST_CASE("a lone node grows to five and shrinks to one, whose spares are switched off at once", "[resize]") {
  resize_scene scene{{.first = 1, .hosts = 5}};
  scene.changes.ask_for_invalid_sizes();
  scene.changes.resize(3);
  scene.changes.resize(5);
  scene.changes.shrink_and_switch_off(3);
  scene.changes.shrink_and_switch_off(1);
  CHECK(scene.cluster.count_of("spares_switched_off") == 4);
}

TEST_CASE("a lone node that restarts with expect 3 grows through a power cut", "[resize]") {
  resize_scene scene{{.first = 1}};
  scene.changes.fault = [&] { scene.cut_power(); };
  scene.changes.grow_by_restart(3);
  CHECK(scene.voters() == "012");
}

TEST_CASE("one of two simultaneous resizes wins, and a later one can be undone", "[resize]") {
  resize_scene scene{{}};
  scene.changes.resize_twice(1, 2);
  scene.changes.resize_and_undo(3);
  CHECK(scene.voters().size() < 3);
}

TEST_CASE("a chain outlives all its original nodes without a command, and they return as spares", "[resize]") {
  resize_scene scene{{.hosts = 6}};
  for (int i = 0; i < 3; ++i) scene.changes.lose_voters(1);
  scene.cut_power();
  scene.changes.start_all_machines();
  CHECK(scene.voters() == "345");
  CHECK(scene.cluster.count_of("voters_replaced") == 0);
}

TEST_CASE("rolling reboots beside a spare node move no vote", "[resize]") {
  resize_scene scene{{.hosts = 4}};
  scene.changes.start_all_machines();
  for (sim::machine& each : scene.cluster.machines()) {
    scene.cluster.stop(each);
    scene.world.run_for(3s);
    scene.changes.start_all_machines();
  }
  CHECK(scene.voters() == "012");
}

TEST_CASE("without replace_voters, a lost voter waits for the operator", "[resize]") {
  resize_scene scene{{.hosts = 4, .replace_voters = false}};
  scene.changes.lose_voters(1);
  CHECK(scene.cluster.count_of("voters_replaced") == 1);
}

TEST_CASE("votes leave a zone that holds their majority, and then rest", "[resize]") {
  resize_scene scene{{.hosts = 4, .zones = "aabc"}};
  scene.changes.start_all_machines();
  scene.changes.checks_of_size().check_rest();
  CHECK(scene.voters().ends_with("23"));
}

}  // namespace
}  // namespace artillery::resize_scenarios
