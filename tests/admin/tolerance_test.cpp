#include "admin/reports/tolerance.hpp"

#include <cstddef>
#include <cstdint>

#include "catch.hpp"

namespace {

using artillery::finding_code;
using artillery::node_id;
using artillery::admin::cluster_state;
using artillery::admin::failures_tolerated;

node_id node_number(std::size_t number) {
  return {0, number + 1};
}

cluster_state chain_of(std::size_t replicas, std::size_t voters) {
  cluster_state state;
  artillery::replication::view& chain = state.chain.emplace();
  for (std::size_t i = 0; i < 7; ++i) {
    state.members.emplace_back().id = node_number(i);
    if (i < replicas) chain.replicas.push_back({{node_number(i), 1}, {}});
    if (i < voters) chain.voters.push_back({{node_number(i), 1}, {}});
  }
  return state;
}

}  // namespace

TEST_CASE("a chain tolerates as many failures as leave a majority and enough replicas", "[admin][status]") {
  CHECK(failures_tolerated(chain_of(1, 1)) == 0);
  CHECK(failures_tolerated(chain_of(2, 2)) == 0);
  CHECK(failures_tolerated(chain_of(2, 3)) == 1);
  CHECK(failures_tolerated(chain_of(2, 5)) == 1);
  CHECK(failures_tolerated(chain_of(3, 0)) == 0);  // without voters, the view never changes
  CHECK(failures_tolerated(chain_of(5, 5)) == 2);
  cluster_state strict = chain_of(5, 5);
  strict.replicas_min = 4;
  CHECK(failures_tolerated(strict) == 1);
  CHECK(failures_tolerated({}) == 0);
  cluster_state apart = chain_of(3, 3);
  apart.health.findings.push_back(
      {.code = artillery::finding_code::stop_unsafe, .severity = artillery::finding_severity::warning});
  CHECK(failures_tolerated(apart) == 0);
}

TEST_CASE("a node that is suspected, silent or broken counts as a failure", "[admin][status]") {
  cluster_state state = chain_of(3, 5);
  SECTION("suspected") {
    state.members[0].state = artillery::membership::member_state::suspect;
  }
  SECTION("silent in the survey") {
    state.figures.push_back({.id = node_number(4)});
  }
  SECTION("without its vote") {
    state.health.findings.push_back({.code = finding_code::vote_lost, .node = node_number(4)});
  }
  SECTION("with a failed state machine") {
    state.health.findings.push_back({.code = finding_code::state_machine_failed, .node = node_number(0)});
  }
  CHECK(failures_tolerated(state) == 1);
}

TEST_CASE("three replicas tolerate no failure while one of their disks is full", "[admin][status]") {
  cluster_state state = chain_of(3, 3);
  state.health.findings.push_back({.code = finding_code::disk_blocked, .node = node_number(2), .chain = 1});
  state.shards.chains = {{.view = *state.chain, .copies = 3}, {.view = *chain_of(2, 0).chain, .copies = 2}};
  CHECK(failures_tolerated(state) == 0);
  state.shards.chains[0] = state.shards.chains[1];  // the idle shard has dropped it, too
  CHECK(failures_tolerated(state) == 1);
}

TEST_CASE("the weakest shard or the root decides how many failures a cluster tolerates", "[admin][status]") {
  cluster_state state = chain_of(5, 5);
  state.shards.chains.assign(4, {.view = *chain_of(3, 0).chain, .copies = 3});
  CHECK(failures_tolerated(state) == 2);
  state.health.findings.push_back({.code = finding_code::replica_failed, .node = node_number(1), .chain = 2});
  CHECK(failures_tolerated(state) == 1);
  state.chain.reset();  // as with etcd
  CHECK(failures_tolerated(state) == 1);
  state.chain = chain_of(1, 1).chain;
  CHECK(failures_tolerated(state) == 0);
}
