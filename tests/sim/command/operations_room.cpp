#include "operations_room.hpp"

#include "worlds/nodes/node_hosts.hpp"
#include "worlds/operations/expected_failures.hpp"
#include "worlds/operations/operations_world.hpp"
#include "worlds/operations/plan.hpp"

namespace simulator {

room operations_room() {
  namespace sim = artillery::sim;
  namespace operations = sim::operations;
  room made{.name = "operations",
            .run = operations::run_seed,
            .operations = {"operations"},
            .head = {{"cluster_hours", {"cluster_seconds"}, 3600, 1}},
            .floors = {{"leaves", 1800}, {"drained", 380}, {"recoveries", 55}, {"floods_judged", 15}}};
  made.describe = [](std::uint64_t seed, const sim::run_options& options) {
    return describe(operations::plan_of(seed, options));
  };
  made.describes_all = true;
  made.words = [](std::uint64_t seed, const sim::run_options& options) -> room_words {
    return {
        .name_of = [shards = operations::plan_of(seed, options).shards](
                       sim::host which) { return sim::name_of_node_host(which, operations::plan::hosts_max, shards); },
        .text_of = [](const auto& what) { return std::to_string(what.message.size()) + " bytes"; }};
  };
  for (const operations::expected_failure& each : operations::expected_failures())
    made.expected.push_back({std::string{each.name}, std::string{each.cause}, each.seed});
  return made;
}

}  // namespace simulator
