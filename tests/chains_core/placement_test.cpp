// The planner with ideal chains.
#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

#include "artillery/node/types.hpp"
#include "catch.hpp"
#include "chains/diagnosis.hpp"
#include "chains/knobs.hpp"
#include "chains/operator_calls.hpp"
#include "chains/pending_changes.hpp"
#include "chains/placement/fitness_watch.hpp"
#include "chains/placement/move_watch.hpp"
#include "chains/placement/placement.hpp"
#include "chains/reports.hpp"
#include "chains/resize_checks.hpp"
#include "worlds/chains/ideal_fleet.hpp"
#include "worlds/chains/placement_rules.hpp"

namespace {

using artillery::node_id;
using artillery::chains::host_fitness;
using artillery::sim::ideal_fleet;
using Catch::Contains;

std::vector<node_id> add_nodes(ideal_fleet& fleet, std::size_t count, std::size_t zones = 0) {
  std::vector<node_id> added;
  added.reserve(count);
  for (std::size_t i = 0; i < count; ++i) added.push_back(fleet.add(zones == 0 ? "" : "z" + std::to_string(i % zones)));
  return added;
}

void require_rest(ideal_fleet& fleet) {
  REQUIRE(fleet.settle());
  REQUIRE(artillery::sim::broken_rule_of_placement(fleet.rows(), fleet.present()) == "");
}

/// Returns the texts of all findings but notices.
std::string advice_of(const ideal_fleet& fleet) {
  const auto known = artillery::chains::status_of(fleet.settings(), fleet.rows(), fleet.hosts(), nullptr, fleet.now());
  std::string all;
  for (const artillery::finding& each : known.health.findings) {
    if (each.severity != artillery::finding_severity::notice) all += each.text();
  }
  return all;
}

}  // namespace

TEST_CASE("after any additions, drains and losses, the planner rests and its rules hold", "[chains][placement]") {
  const std::uint64_t seed = GENERATE(range(1U, 25U));
  CAPTURE(seed);
  artillery::detail::random random{seed};
  const auto draw = [&random](std::size_t low, std::size_t high) {
    return static_cast<std::size_t>(random.between(low, high));
  };
  const std::size_t chains = draw(1, 24);
  const std::size_t copies = draw(2, 3);
  const std::size_t zones = seed % 2 == 0 ? 0 : draw(2, 4);
  const std::size_t needed = std::max<std::size_t>(artillery::chains::nodes_needed(chains, copies), 4);
  ideal_fleet fleet{chains, copies};
  std::vector<node_id> usable = add_nodes(fleet, needed + draw(0, 8), zones);
  require_rest(fleet);
  for (int round = 0; round < 4; ++round) {
    random.shuffle(usable);
    if (usable.size() > needed) {
      fleet.set_draining(usable.back(), true);
      for (std::size_t ticks = draw(0, 15); ticks != 0; --ticks) fleet.tick();
      const std::size_t then = draw(0, 2);
      if (then == 0) fleet.set_draining(usable.back(), false);
      if (then != 0) usable.pop_back();
    }
    if (usable.size() > needed && copies == 3 && random.chance(1, 2)) {
      fleet.set_present(usable.back(), false);
      usable.pop_back();
    }
    for (const node_id& each : add_nodes(fleet, draw(0, 2), zones)) usable.push_back(each);
    require_rest(fleet);
    const auto [least, most] =
        std::ranges::minmax(usable, {}, [&](const node_id& each) { return fleet.replicas_at(each); });
    if (zones == 0) CHECK(fleet.replicas_at(most) <= fleet.replicas_at(least) + 1);
  }
}

TEST_CASE("16 chains grow from one node to twelve, and shrink to one", "[chains][placement][resize]") {
  ideal_fleet fleet{16, 1};
  const auto pending = [&] { return pending_changes(fleet.settings(), fleet.rows(), fleet.hosts(), fleet.now()); };
  const node_id first = fleet.add("z0");
  require_rest(fleet);
  const std::vector<node_id> others = add_nodes(fleet, 11, 3);
  for (const std::size_t copies : {3U, 5U, 2U, 1U}) {
    fleet.resize(copies);
    CHECK(pending() != "");
    require_rest(fleet);
    CHECK(pending() == "");
  }
  for (const node_id& each : others) fleet.set_draining(each, true);
  CHECK(pending() != "");
  require_rest(fleet);
  CHECK(fleet.replicas_at(first) == 16);
}

TEST_CASE("a shrink drops absent nodes first, and keeps the only copy on a disk", "[chains][placement][resize]") {
  ideal_fleet fleet{1, 3};
  const std::vector<node_id> all = add_nodes(fleet, 3);
  require_rest(fleet);
  const std::size_t durable = GENERATE(0U, 1U, 2U);
  fleet.change_row(all[durable], [](auto& row) { row.free_bytes = 1U << 30U; });
  fleet.set_present(all[(durable + 1) % 3], false);
  fleet.resize(1);
  require_rest(fleet);
  CHECK(fleet.replicas_at(all[durable]) == 1);
}

TEST_CASE("a shrink ends although the node that should keep the copy fails", "[chains][placement][resize]") {
  ideal_fleet fleet{1, 2};
  add_nodes(fleet, 2);
  require_rest(fleet);
  fleet.resize(1);
  fleet.tick();
  fleet.set_present(fleet.rows().wanted_of(0).nodes.front(), false);
  REQUIRE(fleet.settle());
  CHECK(pending_changes(fleet.settings(), fleet.rows(), fleet.hosts(), fleet.now()) == "");
}

TEST_CASE("the only copy does not stay on a full disk", "[chains][placement][resize]") {
  const bool shrinks = GENERATE(false, true);
  ideal_fleet fleet{1, shrinks ? 2U : 1U};
  const std::vector<node_id> all = add_nodes(fleet, 2);
  require_rest(fleet);
  const node_id full = fleet.rows().wanted_of(0).nodes.front();
  for (const node_id& each : all)
    fleet.change_row(each, [&](auto& row) { row.free_bytes = each == full ? 0 : 1U << 30U; });
  shrinks ? fleet.resize(1) : fleet.set_fitness(full, host_fitness::unfit);
  REQUIRE(fleet.settle());
  CHECK(fleet.replicas_at(full) == 0);
}

TEST_CASE("balancing does not move the only copy from a disk into memory", "[chains][placement][resize]") {
  ideal_fleet fleet{4, 2};
  const node_id durable = add_nodes(fleet, 2).front();
  require_rest(fleet);
  fleet.change_row(durable, [](auto& row) { row.free_bytes = 1U << 30U; });
  fleet.resize(1);
  REQUIRE(fleet.settle());
  CHECK(fleet.replicas_at(durable) == 4);
}

TEST_CASE("balancing does not move the last durable copy of several into memory", "[chains][placement]") {
  ideal_fleet fleet{4, 2};
  const node_id durable = add_nodes(fleet, 2).front();
  require_rest(fleet);
  fleet.change_row(durable, [](auto& row) { row.free_bytes = 1U << 30U; });
  add_nodes(fleet, 2);
  REQUIRE(fleet.settle());
  CHECK(fleet.replicas_at(durable) == 4);
}

TEST_CASE("a resize is refused for too few nodes, for replicas_min, and for an older release", "[chains][resize]") {
  ideal_fleet fleet{4, 3};
  const std::vector<node_id> all = add_nodes(fleet, 4);
  require_rest(fleet);
  artillery::chains::host_list hosts = fleet.hosts();
  const auto refusal = [&](std::size_t copies) {
    return check_resize(copies, fleet.settings(), fleet.rows(), hosts).reason;
  };
  CHECK(refusal(4) == "");
  fleet.set_draining(all[0], true);
  CHECK_THAT(refusal(4), Contains("need 4, and 3 are present"));
  fleet.change_row(all[1], [](auto& row) { row.replicas_min = 2; });
  CHECK_THAT(refusal(1), Contains("`replicas_min` is 2"));
  auto members = fleet.members();
  members[2].tags["chains"] = "4 7001 1 1";
  hosts.update(members, 4, fleet.now());
  CHECK_THAT(refusal(2), Contains("cannot resize: n3"));
}

TEST_CASE("a node gets only as many replicas as its disk holds", "[chains][placement]") {
  constexpr std::uint64_t size = 100U << 20U;
  ideal_fleet fleet{8, 3};
  const std::vector<node_id> all = add_nodes(fleet, 3);
  require_rest(fleet);
  const auto report_sizes = [](auto& row) {
    for (std::size_t chain = 0; chain < 8; ++chain) row.data_bytes[chain] = size;
  };
  for (const node_id& each : all) fleet.change_row(each, report_sizes);
  const node_id small = fleet.add();
  fleet.tick();
  fleet.change_row(small, [](auto& row) { row.free_bytes = 15 * size / 4; });
  REQUIRE(fleet.settle());
  CHECK(fleet.replicas_at(small) == 2);

  const node_id large = fleet.add();
  fleet.tick();
  fleet.change_row(large, report_sizes);
  fleet.set_present(all[0], false);
  REQUIRE(fleet.settle());
  CHECK(fleet.replicas_at(small) == 2);
  CHECK(fleet.replicas_at(large) >= 6);
}

TEST_CASE("a stalled move waits until another node can take it", "[chains][placement]") {
  ideal_fleet fleet{1, 2};
  add_nodes(fleet, 2);
  require_rest(fleet);
  for (const node_id& each : add_nodes(fleet, 2)) {
    fleet.tick();
    fleet.change_row(each, [](auto& row) { row.stalls[0] = artillery::chains::stall_cause::unreachable; });
  }
  fleet.resize(3);
  REQUIRE(fleet.settle());
  CHECK_THAT(advice_of(fleet), Contains("makes no progress: the shard's tail cannot connect to"));
  fleet.add();
  require_rest(fleet);
  CHECK_THAT(advice_of(fleet), Contains("was abandoned") && !Contains("makes no progress"));
}

TEST_CASE("a slow copy has not stalled, but one that stops or keeps starting over has", "[chains][placement]") {
  using artillery::chains::stall_cause;
  artillery::time_point now{};
  artillery::chains::copy_progress progress{now};
  artillery::replication::learner_status learner{};
  const auto stall_within_hour = [&](auto change) {
    std::optional<stall_cause> cause;
    for (std::uint64_t second = 0; second < 3600 && !cause; ++second) {
      change(second);
      cause = progress.update(&learner, false, now += std::chrono::seconds{1});
    }
    return cause;
  };
  SECTION("slow") {
    CHECK_FALSE(stall_within_hour([&](auto second) { learner.objects_sent = second / 20; }));
    learner.has_checkpoint = true;
    CHECK_FALSE(stall_within_hour([&](auto second) { learner.lag = 9000 - second; }));
    CHECK(stall_within_hour([&](auto) { ++learner.lag; }) == stall_cause::not_caught_up);
  }
  SECTION("starting over") {
    CHECK(stall_within_hour([&](auto second) { learner.objects_sent = second % 20; }) == stall_cause::copy_stopped);
  }
  SECTION("reading its disk") {
    CHECK_FALSE(progress.update(nullptr, true, now += std::chrono::minutes{20}));
    CHECK(progress.update(nullptr, false, now += std::chrono::minutes{1}) == stall_cause::no_request);
  }
}

TEST_CASE("a node that returns in time keeps its replicas", "[chains][placement]") {
  ideal_fleet fleet{6, 3};
  const node_id away = add_nodes(fleet, 6).front();
  require_rest(fleet);
  fleet.set_present(away, false);
  for (int tick = 0; tick < 10; ++tick) fleet.tick();
  CHECK_THAT(advice_of(fleet), Contains("these nodes are absent, and are replaced in ") && Contains("n1"));
  fleet.set_present(away, true);
  require_rest(fleet);
  CHECK(fleet.moves() == 0);
  CHECK(advice_of(fleet).empty());
}

TEST_CASE("a node that has lost its directory is replaced at once by its namesake", "[chains][placement]") {
  ideal_fleet fleet{2, 3};
  const node_id former = add_nodes(fleet, 3).front();
  require_rest(fleet);
  const node_id next = fleet.reimage(former);
  for (int tick = 0; tick < 10; ++tick) fleet.tick();
  CHECK(fleet.replicas_at(next) == 2);
}

TEST_CASE("a chain that lacks replicas_min waits for an absent node only briefly", "[chains][placement]") {
  ideal_fleet fleet{1, 3};
  const node_id away = add_nodes(fleet, 3).front();
  require_rest(fleet);
  const auto is_replaced = [&fleet](artillery::time_point overdue_before) {
    return artillery::chains::placement{fleet.rows(), fleet.hosts(), artillery::time_point::min(), overdue_before}
        .next_move()
        .has_value();
  };
  fleet.add();
  fleet.set_present(away, false);
  for (int tick = 0; tick < 3; ++tick) fleet.tick();
  CHECK_FALSE(is_replaced(fleet.now()));
  fleet.change_row(away, [](artillery::chains::node_row& row) { row.replicas_min = 3; });
  CHECK(is_replaced(fleet.now()));
  CHECK_FALSE(is_replaced(fleet.now() - artillery::chains::knobs::unfit_patience.value()));
}

TEST_CASE("of two simultaneous drains that leave too few nodes, only one is stored", "[chains][placement]") {
  ideal_fleet fleet{2, 3};
  const std::vector<node_id> all = add_nodes(fleet, 4);
  require_rest(fleet);
  const artillery::chains::facts now{fleet.now()};
  artillery::chains::output out;
  artillery::chains::request_id next_request = 1;
  artillery::chains::step at{fleet.settings(), now, out, next_request};
  artillery::chains::operator_calls calls;
  artillery::chains::table_copy copy;
  for (const std::size_t each : {0U, 1U})
    calls.begin(each + 1, {artillery::chains::operator_calls::kind::drain, artillery::time_point::max(), all[each]});
  calls.update(copy, fleet.hosts(), {}, at);
  copy.flush(artillery::chains::table_copy::interest::bystander, at);
  const artillery::chains::request_id read = std::get<artillery::chains::action::read_table>(out.actions.at(0)).request;
  REQUIRE(copy.on_read(read, fleet.table().read({}), &fleet.rows(), at));
  out = {};
  calls.update(copy, fleet.hosts(), {}, at);
  artillery::sim::ideal_table table = fleet.table();
  CHECK(table.write(std::get<artillery::chains::action::write_table>(out.actions.at(0)).what));
  CHECK_FALSE(table.write(std::get<artillery::chains::action::write_table>(out.actions.at(1)).what));
}

TEST_CASE("a drain is not finished while its node keeps a copy of a shard whose replicas are silent",
          "[chains][placement]") {
  namespace chains = artillery::chains;
  ideal_fleet fleet{1, 3};
  const std::vector<node_id> all = add_nodes(fleet, 4);
  require_rest(fleet);
  fleet.set_draining(all[0], true);
  require_rest(fleet);
  const chains::facts now{fleet.now()};
  const auto pending_if = [&](const chains::node_report& of_drained) {
    chains::output out;
    chains::request_id next_request = 1;
    chains::step at{fleet.settings(), now, out, next_request};
    chains::operator_calls calls;
    chains::table_copy copy;
    calls.begin(1, {chains::operator_calls::kind::check_settled, artillery::time_point::max()});
    calls.update(copy, fleet.hosts(), {}, at);
    copy.flush(chains::table_copy::interest::bystander, at);
    REQUIRE(copy.on_read(std::get<chains::action::read_table>(out.actions.at(0)).request, fleet.table().read({}),
                         &fleet.rows(), at));
    calls.update(copy, fleet.hosts(), {}, at);
    calls.on_answers(1, {}, {{all[0], chains::encode_report(of_drained)}});
    calls.update(copy, fleet.hosts(), {}, at);
    return out.results.at(0).text;
  };
  CHECK(pending_if({}).empty());
  CHECK_THAT(pending_if({{.chain = 0, .last = artillery::replication::version{2, 9}}}),
             Contains("keeps its copy of shard 0"));
}

TEST_CASE("nobody is advised to drain an absent node that has the only copy of a shard", "[chains][placement]") {
  ideal_fleet fleet{4, 1};
  const node_id away = add_nodes(fleet, 4).front();
  require_rest(fleet);
  fleet.set_present(away, false);
  fleet.tick();
  const auto known = artillery::chains::status_of(fleet.settings(), fleet.rows(), fleet.hosts(), nullptr, fleet.now());
  const artillery::finding* const absent = known.health.find(artillery::finding_code::nodes_absent);
  REQUIRE(absent != nullptr);
  CHECK_THAT(absent->text(), Contains("have the only copies") && !Contains("drain"));
}

TEST_CASE("nodes that miss a survey are no evidence of lost copies", "[chains][placement]") {
  using enum artillery::finding_code;
  ideal_fleet fleet{1, 3};
  const std::vector<node_id> all = add_nodes(fleet, 3);
  require_rest(fleet);
  const auto health_after = [&](const artillery::chains::node_report& only_answer) {
    const artillery::chains::survey_answers answers{{all[0], only_answer}};
    return artillery::chains::status_of(fleet.settings(), fleet.rows(), fleet.hosts(), &answers, fleet.now()).health;
  };
  const artillery::health_report one_serves = health_after({{.chain = 0, .epoch = fleet.rows().view_of(0).epoch}});
  CHECK(one_serves.find(copies_missing) != nullptr);
  CHECK(one_serves.find(single_copy) == nullptr);
  const artillery::health_report none_serves = health_after({});
  REQUIRE(none_serves.find(chain_unavailable) != nullptr);
  CHECK_THAT(none_serves.find(chain_unavailable)->remedy, Contains("have not answered") && !Contains("artillery"));
}

TEST_CASE("no recovery is advised for a shard that restarts from its disks", "[chains][placement]") {
  ideal_fleet fleet{1, 1};
  const node_id only = add_nodes(fleet, 1).front();
  require_rest(fleet);
  const bool is_returning = GENERATE(false, true);
  const bool is_reading = GENERATE(false, true);
  const artillery::chains::survey_answers answers{
      {only, {{.chain = 0, .is_reading = is_reading, .is_returning = is_returning}}}};
  const auto known = artillery::chains::status_of(fleet.settings(), fleet.rows(), fleet.hosts(), &answers, fleet.now());
  const artillery::finding* const outage = known.health.find(artillery::finding_code::chain_unavailable);
  REQUIRE(outage != nullptr);
  CHECK(outage->remedy.contains("`artillery recover`") == (!is_returning && !is_reading));
}

TEST_CASE("repairs go on while a third of the nodes is absent", "[chains][placement]") {
  ideal_fleet fleet{6, 3};
  const std::vector<node_id> all = add_nodes(fleet, 6);
  require_rest(fleet);
  const std::size_t lost = fleet.replicas_at(all[0]) + fleet.replicas_at(all[1]);
  for (const node_id& each : {all[0], all[1]}) fleet.set_present(each, false);
  fleet.tick();
  CHECK_THAT(advice_of(fleet), Contains("a third of the nodes") && Contains("artillery drain"));
  require_rest(fleet);
  CHECK(fleet.moves() == lost);
}

TEST_CASE("no node gets more than 16 replicas, even if chains then lack copies", "[chains][placement]") {
  ideal_fleet fleet{32, 3};
  const std::vector<node_id> all = add_nodes(fleet, 6);
  require_rest(fleet);
  fleet.set_present(all[0], false);
  REQUIRE(fleet.settle());
  for (const node_id& each : all) CHECK(fleet.replicas_at(each) == 16);
  CHECK_THAT(advice_of(fleet), Contains("too few nodes: all copies need 6, and 5 are present"));
  fleet.add();
  require_rest(fleet);
}

TEST_CASE("chains are founded on the fewest nodes that have room for them", "[chains][placement]") {
  const std::size_t chains = GENERATE(16U, 21U, 26U, 37U, 48U);
  const std::size_t zones = GENERATE(0U, 2U, 3U, 4U);
  CAPTURE(chains, zones);
  ideal_fleet fleet{chains, 3};
  add_nodes(fleet, artillery::chains::nodes_needed(chains, 3), zones);
  require_rest(fleet);
}

TEST_CASE("the fewest nodes that have room for all copies get them", "[chains][placement]") {
  const std::size_t chains = GENERATE(18U, 21U, 26U);
  const std::size_t zones = GENERATE(0U, 2U, 3U);
  const std::size_t leaving = GENERATE(0U, 1U, 2U);
  CAPTURE(chains, zones, leaving);
  ideal_fleet fleet{chains, 3};
  const std::vector<node_id> all = add_nodes(fleet, artillery::chains::nodes_needed(chains, 3) + 1, zones);
  require_rest(fleet);
  SECTION("after a loss") {
    fleet.set_present(all[leaving], false);
  }
  SECTION("after a drain") {
    fleet.set_draining(all[leaving], true);
  }
  SECTION("after a resize") {
    fleet.resize(1);
    fleet.set_draining(all[leaving], true);
    require_rest(fleet);
    fleet.resize(3);
  }
  require_rest(fleet);
}

TEST_CASE("a full node makes room for a replica that cannot join its chain", "[chains][placement]") {
  ideal_fleet fleet{17, 3};
  const std::vector<node_id> full = add_nodes(fleet, 2, 2);
  const std::vector<node_id> roomy{fleet.add("z2"), fleet.add("z2")};
  const node_id sick = fleet.add("z2");
  require_rest(fleet);
  artillery::chains::table_rows rows = fleet.rows();
  for (auto& [chain, wanted] : rows.wanted) {
    wanted.nodes = chain < 16 ? std::vector{full[0], full[1], roomy[chain % 2]} : std::vector{roomy[0], roomy[1], sick};
    for (std::size_t place = 0; place < 3; ++place)
      rows.views.at(chain).view.replicas.at(place).id.node = wanted.nodes[place];
  }
  rows.views.at(16).view.replicas.pop_back();
  SECTION("its node has trouble") {
    fleet.set_fitness(sick, host_fitness::cannot_join);
  }
  SECTION("its copy has stalled") {
    rows.nodes.at(sick).stalls[16] = artillery::chains::stall_cause::unreachable;
  }

  artillery::chains::placement loads{rows, fleet.hosts(), fleet.now(), fleet.now()};
  const auto displacement = loads.next_move();
  REQUIRE(displacement);
  loads.begin(*displacement);
  const auto replacement = loads.next_move();
  REQUIRE(replacement);
  CHECK(replacement->chain == 16);
  CHECK(std::ranges::count(replacement->nodes, sick) == 0);
}

TEST_CASE("a full node makes room for a chain that is too large for the other nodes", "[chains][placement]") {
  ideal_fleet fleet{32, 1};
  const std::vector<node_id> full = add_nodes(fleet, 2);
  require_rest(fleet);
  const node_id leaving = fleet.rows().wanted_of(0).nodes.front();
  const node_id staying = leaving == full[0] ? full[1] : full[0];
  fleet.change_row(leaving, [](auto& row) { row.data_bytes[0] = 1U << 30U; });
  const node_id small = fleet.add();
  fleet.tick();
  fleet.change_row(small, [](auto& row) { row.free_bytes = 100U << 20U; });

  fleet.set_draining(leaving, true);

  require_rest(fleet);
  CHECK(fleet.rows().wanted_of(0).has(staying));
}

TEST_CASE("chains wait for enough nodes, and say how many", "[chains][diagnosis]") {
  ideal_fleet fleet{4, 3};
  add_nodes(fleet, 2);
  REQUIRE(fleet.settle());
  CHECK(advice_of(fleet) == "waiting for more nodes: 4 shards with 3 copies need 3, and 2 are present");
}

TEST_CASE("too few zones are reported, and a new zone gets a copy of each chain", "[chains][diagnosis]") {
  ideal_fleet fleet{4, 3};
  add_nodes(fleet, 4, 2);
  require_rest(fleet);
  CHECK_THAT(advice_of(fleet), Contains("too few zones: the nodes are in 2"));
  const node_id third = fleet.add("z2");
  require_rest(fleet);
  CHECK(fleet.replicas_at(third) == 4);
  CHECK(advice_of(fleet).empty());
}

TEST_CASE("nodes with another number of chains are named, and get no replicas", "[chains][diagnosis]") {
  artillery::membership::member other;
  other.id = {7, 7};
  other.name = "eight";
  other.tags[std::string{artillery::node_config::chains_tag}] = "8 7001 0 1";
  artillery::chains::host_list hosts;
  hosts.update({other}, 4, {});
  CHECK_FALSE(hosts.is_present(other.id));
  const auto known = artillery::chains::status_of({.id = {1, 1}, .count = 4}, {}, hosts, nullptr, {});
  const artillery::finding* const found = known.health.find(artillery::finding_code::settings_differ);
  REQUIRE(found != nullptr);
  CHECK_THAT(found->text(),
             Contains("disagree on the number of shards") && Contains("this node has 4, but eight has 8"));
}

TEST_CASE("the fewest copies are those of the chain with the most absent nodes", "[chains][diagnosis]") {
  ideal_fleet fleet{8, 3};
  const auto fewest = [&] { return artillery::chains::fewest_copies(fleet.settings(), fleet.rows(), fleet.hosts()); };
  add_nodes(fleet, 9);
  CHECK(fewest() == 0);  // no chain is founded
  require_rest(fleet);
  CHECK(fewest() == 3);

  const std::size_t chain = GENERATE(0U, 3U, 7U);
  const auto replicas = fleet.rows().view_of(chain).replicas;
  for (std::size_t absent = 1; absent <= replicas.size(); ++absent) {
    fleet.set_present(replicas[absent - 1].id.node, false);
    fleet.tick();
    CHECK(fewest() == 3 - absent);
  }
}

TEST_CASE("a drain does not wait for an absent node that shares a chain with the drained one", "[chains][placement]") {
  ideal_fleet fleet{8, 3};
  add_nodes(fleet, 8, 0);
  require_rest(fleet);
  const std::vector<node_id> partners = fleet.rows().wanted_of(0).nodes;
  fleet.set_present(partners[0], false);
  fleet.tick();
  REQUIRE(fleet.rows().wanted_of(0).has(partners[0]));

  fleet.set_draining(partners[1], true);
  const artillery::time_point soon = fleet.now() + ideal_fleet::replace_after / 2;
  while (fleet.now() < soon) fleet.tick();
  CHECK_FALSE(fleet.rows().wanted_of(0).has(partners[0]));
}

TEST_CASE("a node that was about to hand over its replicas replaces a lost one", "[chains][placement]") {
  const std::size_t chains = GENERATE(4U, 5U, 6U, 8U);
  const std::size_t stays = GENERATE(0U, 1U, 2U, 3U);
  CAPTURE(chains, stays);
  ideal_fleet fleet{chains, 3};
  const std::vector<node_id> all = add_nodes(fleet, 4, 0);
  require_rest(fleet);
  fleet.set_draining(all[stays], true);
  fleet.tick();

  fleet.set_present(all[(stays + 1) % all.size()], false);
  fleet.set_draining(all[stays], false);

  require_rest(fleet);
  CHECK(fleet.replicas_at(all[stays]) == chains);
}

TEST_CASE("a lost node is replaced by one that still has the replica, if all others are busy", "[chains][placement]") {
  ideal_fleet fleet{6, 3};
  const std::vector<node_id> all = add_nodes(fleet, 7);
  require_rest(fleet);
  artillery::chains::table_rows rows = fleet.rows();
  fleet.set_present(all[6], false);
  fleet.tick();

  // Nodes 4 and 5 were handing over two chains each to node 6.
  const std::vector<std::vector<std::size_t>> wanted{{0, 1, 6}, {0, 1, 6}, {2, 3, 6}, {2, 3, 6}, {4, 0, 1}, {5, 2, 3}};
  const std::vector<std::vector<std::size_t>> held{{0, 1, 4}, {0, 1, 4}, {2, 3, 5}, {2, 3, 5}, {4, 0, 1}, {5, 2, 3}};
  for (std::size_t chain = 0; chain < wanted.size(); ++chain) {
    for (std::size_t place = 0; place < 3; ++place) {
      rows.wanted.at(chain).nodes.at(place) = all[wanted[chain][place]];
      rows.views.at(chain).view.replicas.at(place).id.node = all[held[chain][place]];
    }
  }

  const auto next = artillery::chains::placement{rows, fleet.hosts(), fleet.now()}.next_move();
  REQUIRE(next);
  CHECK(std::ranges::count(next->nodes, all[held.at(next->chain).back()]) == 1);
}

TEST_CASE("replicas leave a node with lasting trouble, and return after its rest", "[chains][placement]") {
  const std::size_t copies = GENERATE(2U, 3U);
  const std::size_t zones = GENERATE(0U, 3U);
  ideal_fleet fleet{8, copies};
  const node_id sick = add_nodes(fleet, 4, zones)[1];
  // It is alone in its zone. While its replicas still serve, they do not move into the zone of another copy.
  const std::size_t staying = copies == zones ? 8 : 0;
  require_rest(fleet);
  const std::uint64_t before = fleet.moves();
  fleet.set_fitness(sick, host_fitness::cannot_join);
  REQUIRE(fleet.settle());
  fleet.set_fitness(sick, host_fitness::unfit);
  CHECK(fleet.plan().empty());
  CHECK(fleet.moves() == before);
  for (const host_fitness each : {host_fitness::unfit, host_fitness::resting}) {
    fleet.set_fitness(sick, each);
    REQUIRE(fleet.settle());
    CHECK(fleet.replicas_at(sick) == staying);
  }
  fleet.set_fitness(sick, host_fitness::fit);
  require_rest(fleet);
}

TEST_CASE("nothing moves if no node is fit, or if all replicas of a chain have trouble", "[chains][placement]") {
  ideal_fleet fleet{1, 2};
  const std::vector<node_id> nodes = add_nodes(fleet, 3);
  require_rest(fleet);
  const node_id sound = nodes[GENERATE(0U, 1U, 2U)];
  for (const node_id& each : nodes) fleet.set_fitness(each, each == sound ? host_fitness::fit : host_fitness::unfit);
  REQUIRE(fleet.settle());
  CHECK(fleet.moves() == 0);
}

TEST_CASE("a node rests longer after each lasting trouble", "[chains][placement]") {
  using namespace std::chrono_literals;
  const artillery::chains::settings settings{};
  artillery::chains::facts facts{};
  artillery::chains::output out;
  artillery::chains::request_id request = 1;
  artillery::chains::fitness_watch watch;
  auto& replica = facts.replicas[0].status;
  const auto after = [&](artillery::duration time, const char* disk_remark) {
    facts.now += time;
    replica.disk_remark = disk_remark;
    artillery::chains::step at{settings, facts, out, request};
    return watch.update(at);
  };
  CHECK(after(0s, "reading") == host_fitness::fit);
  replica.view.epoch = 2;
  CHECK(after(0s, "full") == host_fitness::cannot_join);
  CHECK(after(1s, "") == host_fitness::fit);
  replica.role = artillery::replication::role::head;
  for (const auto rest : {10min, 20min}) {
    CHECK(after(0s, "full") == host_fitness::unfit);
    CHECK(after(11s, "") == host_fitness::resting);
    CHECK(after(rest - 1s, "") == host_fitness::resting);
    CHECK(after(1s, "") == host_fitness::fit);
  }
}
