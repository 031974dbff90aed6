#include "health/chains_host.hpp"
#include "node/diagnosis/finding_codec.hpp"
#include "sim/log_scene.hpp"

namespace artillery::health_tests {
namespace {

using Catch::Contains;
using log_scenarios::log_scene;

node_status surveyed_status(log_scene& scene, std::size_t node) {
  bool has_ended = false;
  scene.at(node).process->survey([&has_ended](const detail::call_result&) { has_ended = true; });
  scene.await([&] { return has_ended; });
  return scene.at(node).process->status();
}

TEST_CASE("a node without a replica shows that all state machines have failed, and why", "[health]") {
  log_scene scene{sim::log_kind::in_memory};
  scene.at(3).config.expect = 0;
  scene.at(3).log.kind = sim::log_kind::none;
  scene.cluster.start(scene.at(3));
  scene.write(0, 3);
  scene.world.run_for(3s);
  CHECK(surveyed_status(scene, 3).health.findings.empty());

  for (sim::machine& each : scene.cluster.machines()) each.ailments.throws_at = 4;
  scene.users.submit(scene.at(0));
  scene.world.run_for(2s);
  CHECK_FALSE(scene.at(0).process->health().is_ready());
  const node_status seen = surveyed_status(scene, 3);
  CHECK_THAT(seen.write_remark, Contains("have failed"));
  REQUIRE(seen.warnings.size() == 3);
  CHECK_THAT(seen.warnings.front(), Contains("at entry 4") && !Contains("Wait for it"));
  CHECK(seen.replicas.front().machine == replication::machine_state::failed);

  // Without another call, the node stays unready until the repair.
  scene.world.run_for(20s);
  CHECK_FALSE(scene.at(3).process->health().is_ready());
  for (std::size_t i = 0; i < 3; ++i) scene.restart(i, [&] { scene.at(i).ailments = {}; });
  scene.converge();
  scene.await([&] { return scene.at(3).process->health().findings.empty(); });
}

TEST_CASE("a cluster that needs no chain is healthy, and a client of a missing chain is not", "[health]") {
  log_scene scene{sim::log_kind::none, [](sim::machine& each) {
                    if (each.index < 3) each.config.expect = 0;
                    each.config.needs_chain = each.index != 0;
                  }};
  const node_status content = scene.at(0).process->status();
  CHECK(content.health.is_healthy());
  CHECK(content.health.is_ready());
  CHECK(content.stop_remark.empty());
  CHECK_FALSE(scene.at(1).process->health().is_ready());
  CHECK_THAT(scene.at(1).process->status().write_remark, Catch::StartsWith("no chain is in force; "));

  // A node that waits for its chain shows that the cluster is meant to have one.
  scene.cluster.start(scene.at(3));
  scene.await([&] { return !scene.at(0).process->health().is_ready(); });
}

TEST_CASE("a cluster that needs no chain stays healthy after a job with a chain of its own has left", "[health]") {
  log_scene scene{sim::log_kind::none, [](sim::machine& each) {
                    each.config.needs_chain = each.index == 3;
                    each.config.expect = each.index == 3 ? 1 : 0;
                  }};
  scene.cluster.start(scene.at(3));
  scene.await([&] { return scene.at(0).process->status().chain == chain_state::formed; });
  scene.cluster.stop(scene.at(3));
  scene.world.run_for(10s);
  CHECK(surveyed_status(scene, 0).health.is_healthy());
  CHECK(scene.at(0).process->health().is_ready());
}

TEST_CASE("chains whose replicas have all restarted without data are unavailable, though their nodes are present",
          "[health]") {
  chains_host host;
  for (auto& [chain, own] : host.facts.replicas) own.status.role = replication::role::none;
  CHECK(host.health_after(1s).is_ready());  // another replica may be about to drop this one
  const health_report health = host.health_after(3s);
  CHECK_FALSE(health.is_ready());
  CHECK_THAT(host.core->status(host.facts.now).remark, Contains("no replica serves shards 0, 1, 2, 3"));
  const auto elsewhere = detail::decode_findings(detail::encode_findings(health.findings, host.settings.id), {1, 1});
  CHECK_FALSE(health_report{elsewhere.value()}.is_ready());

  for (auto& [chain, own] : host.facts.replicas) own.status.role = replication::role::head;
  CHECK(host.health_after(1s).findings.empty());
}

TEST_CASE("the damaged log of a data chain is a warning until its replica has a new copy, and then a notice",
          "[health]") {
  chains_host host;
  host.facts.replicas[2].had_damaged_log = true;
  CHECK_FALSE(host.health_after(1s).is_healthy());
  host.facts.replicas[2].status.has_copy = true;
  const health_report repaired = host.health_after(1s);
  CHECK(repaired.is_healthy());
  CHECK(repaired.find(finding_code::data_damaged) != nullptr);
}

TEST_CASE("a node that misses other members does not make the rest unready", "[health]") {
  chains_host host{4};
  for (std::size_t i = 1; i < 4; ++i) host.fail(i);
  const health_report health = host.health_after(5s);
  CHECK_FALSE(health.is_ready());
  const bytes answer = detail::encode_findings(health.findings, host.settings.id);
  CHECK(health_report{detail::decode_findings(answer, host.settings.id).value()}.is_ready());
}

TEST_CASE("a table that refuses writes is named before a node is stopped", "[health]") {
  chains_host host;
  const replication::version before = host.table.newest();
  host.run_for(1min);
  CHECK(host.why_not_to_stop().empty());
  CHECK(host.table.newest() == before);

  host.write_error = "mvcc: database space exceeded";
  CHECK_THAT(host.why_not_to_stop(), Contains(host.write_error));
  CHECK(host.health_after(5s).is_ready());  // complete chains need no write to the table
  CHECK_THAT(host.core->status(host.facts.now).warnings.at(0), Contains(host.write_error));

  host.fail(2);
  const finding first = host.health_after(1s).findings.at(0);
  CHECK(first.code == finding_code::table_refuses_writes);
  CHECK(first.stops_writes);

  host.write_error.clear();
  CHECK(host.health_after(3s).is_ready());
}

TEST_CASE("the advice for too few replicas names drain if a present node can take them", "[health]") {
  const std::size_t nodes = GENERATE(3U, 4U);
  chains_host host{nodes};
  host.settings.replicas_min = 2;
  host.fail(1);
  host.fail(2);
  const health_report health = host.health_after(1s);
  REQUIRE(health.find(finding_code::too_few_replicas) != nullptr);
  CHECK(Contains("artillery drain").match(health.find(finding_code::too_few_replicas)->remedy) == (nodes == 4));
}

TEST_CASE("alarms and errors of a replica reach other nodes with their text, and stop no calls there", "[health]") {
  chains_host host;
  host.facts.replicas[3].status.alarms = {"see aside-7"};
  host.facts.replicas[3].failure = "Corruption: bad block";
  const bytes answer = detail::encode_findings(host.health_after(1s).findings, host.settings.id);
  const health_report seen{detail::decode_findings(answer, host.settings.id).value()};
  REQUIRE(seen.findings.size() == 2);
  CHECK_THAT(seen.findings[0].text(), Contains("shard 3 at this node has ended: Corruption: bad block"));
  CHECK_THAT(seen.findings[1].text(), Contains("see aside-7"));
  CHECK(seen.findings[1].node == host.settings.id);
  CHECK(seen.findings[1].chain == 3U);
  CHECK(seen.is_ready());
  // The empty answer is that of an older release.
  for (std::size_t size = 0; size < answer.size(); ++size)
    CHECK_FALSE(detail::decode_findings(answer.slice(0, size), {}));
}

}  // namespace
}  // namespace artillery::health_tests
