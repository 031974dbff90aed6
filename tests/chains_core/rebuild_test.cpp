// The decisions of a rebuild. `./dev sim chains` runs its steps.
#include "artillery/error.hpp"
#include "catch.hpp"
#include "chains/diagnosis.hpp"
#include "chains/rebuild/rebuild_plan.hpp"
#include "chains/reports.hpp"
#include "chains/table/table_guard.hpp"
#include "worlds/chains/ideal_fleet.hpp"

namespace artillery::chains {
namespace {

using Catch::Contains;

/// Three halted nodes with equal copies of two chains, and an empty table outside.
struct halted_fleet {
  halted_fleet() {
    REQUIRE(fleet.settle());
    own.id = a;
    own.has_root = false;
    const stored_copy copy{true, false, {5, 10}, 5};
    for (const node_id& each : {a, b, c})
      found.nodes[each] = {.cluster = fleet.rows().cluster.id,
                           .seen = seen_table{},
                           .has_halted = true,
                           .copies = {{0, copy}, {1, copy}}};
  }

  [[nodiscard]] std::string objection() const {
    auto first = objection_to_nodes(found, fleet.hosts(), own);
    if (!first) first = objection_to_loss(found, {}, at);
    return first ? first->text : "";
  }
  [[nodiscard]] rebuild_plan plan() const { return plan_rebuild(found, fleet.rows(), fleet.hosts(), 1, at); }
  /// All nodes use this table, and none is halted.
  void serve_with(const table_rows& table) {
    found.table = table;
    for (auto& [id, node] : found.nodes)
      node = {.cluster = table.cluster.id, .seen = seen_table{table.cluster.id}, .copies = node.copies};
  }
  /// Commits a rebuild over the rows of the former table.
  [[nodiscard]] table_rows rebuilt() const {
    sim::ideal_table table = fleet.table();
    const table_write commit = commit_of(plan(), found, fleet.rows());
    REQUIRE(table.write(commit));
    REQUIRE_FALSE(table.write(commit));
    return decode_rows(table.read({}).rows, {});
  }

  sim::ideal_fleet fleet{2, 3};
  node_id a = fleet.add();
  node_id b = fleet.add();
  node_id c = fleet.add();
  settings own = fleet.settings();
  facts now{};
  output out{};
  request_id next_request = 1;
  step at{own, now, out, next_request};
  census found{.table = table_rows{}};
};

TEST_CASE("a rebuilt chain continues from the latest epoch, and then from the most records", "[chains][rebuild]") {
  halted_fleet all;
  all.found.nodes[all.a].copies[0].last = {5, 99};
  all.found.nodes[all.b].copies[0].last = {6, 11};
  all.found.nodes[all.b].copies[1].last = {5, 11};
  CHECK(all.objection().empty());
  CHECK(all.plan().sources.at(0).nodes == std::vector{all.b, all.a, all.c});
  CHECK(all.plan().report.chains.at(1).holder == all.b);
  CHECK(all.plan().report.warnings.empty());
}

TEST_CASE("a rebuild warns of missing nodes, missing copies and chains that begin empty", "[chains][rebuild]") {
  halted_fleet all;
  all.found.nodes.erase(all.c);
  for (auto& [id, node] : all.found.nodes) node.copies.erase(1);
  const std::vector<std::string> warnings = all.plan().report.warnings;
  REQUIRE(warnings.size() == 3);
  CHECK_THAT(warnings[0], Contains("may have later writes: " + all.fleet.hosts().name_of(all.c)));
  CHECK_THAT(warnings[1], Contains("may lack acknowledged writes: 0"));
  CHECK_THAT(warnings[2], Contains("begin empty: 1"));
}

TEST_CASE("a rebuild is refused with its cause", "[chains][rebuild]") {
  constexpr std::uint64_t foreign = std::uint64_t{1} << 40U;
  const auto after = [](auto change) {
    halted_fleet all;
    change(all, all.found.nodes[all.b]);
    return all.objection();
  };
  CHECK_THAT(after([](auto& all, auto&) { all.serve_with(all.fleet.rows()); }), Contains("is intact"));
  CHECK_THAT(after([](auto& all, auto&) { all.found.older = {all.b}; }), Contains("Upgrade them"));
  CHECK_THAT(after([](auto& all, auto&) { all.found.silent = {all.b}; }), Contains("do not answer"));
  CHECK_THAT(after([](auto& all, auto&) { all.found.table.reset(); }), Contains("Start etcd first"));
  CHECK_THAT(after([](auto& all, auto& b) { all.found.table->cluster = {b.cluster + foreign, 2, 3}; }),
             Contains("placement table belongs to another cluster"));
  CHECK_THAT(after([](auto&, auto& b) { b.cluster += foreign; }), Contains("another cluster than those of"));
  CHECK_THAT(after([](auto&, auto& b) { b.seen = seen_table{b.cluster}; }), Contains("reads another placement table"));
  CHECK_THAT(after([](auto&, auto& b) { b.copies[1].has_failed = true; }), Contains("chains/1"));
  CHECK_THAT(after([](auto&, auto& b) { b.copies[1].is_read = false; }), Contains("still reads"));
}

TEST_CASE("a silent root is replaced only if it is lost", "[chains][rebuild]") {
  halted_fleet all;
  all.own.has_root = true;
  all.found.table.reset();
  CHECK_THAT(all.objection(), Contains("the root answers"));
  for (auto& [id, node] : all.found.nodes) node.seen.reset();
  CHECK_THAT(all.objection(), Contains("Wait for it"));
  all.now.root.is_lost = true;
  CHECK(all.objection().empty());
  all.now.root.may_lack_key = true;
  CHECK_THAT(all.objection(), Contains("--other-clusters"));
}

TEST_CASE("an unfinished rebuild hides the old views, and is repeated only if a source is lost", "[chains][rebuild]") {
  halted_fleet all;
  const table_rows table = all.rebuilt();
  CHECK(table.views.empty());
  CHECK(table.wanted.empty());
  all.serve_with(table);
  CHECK_THAT(all.objection(), Contains("has been rebuilt"));
  all.found.nodes.erase(table.sources.at(1).nodes.front());
  CHECK(all.objection().empty());
}

TEST_CASE("a node follows only a table that was rebuilt from its own", "[chains][rebuild]") {
  const halted_fleet all;
  const table_rows table = all.rebuilt();
  table_guard guard{all.fleet.rows().cluster.id};
  CHECK_FALSE(guard.adopt_rebuilt(table, 99, true, all.at));  // a copy in another etcd
  CHECK(guard.adopt_rebuilt(table, 0, true, all.at));
  CHECK_FALSE(guard.adopt_rebuilt(table, 0, true, all.at));
  CHECK_FALSE(guard.check(1, all.fleet.rows(), 0, all.at).empty());
  CHECK_FALSE(table_guard{table.cluster.id + 2}.adopt_rebuilt(table, 0, true, all.at));
}

TEST_CASE("a second rebuild is advised only if a holder is away, or lacks its copy", "[chains][rebuild]") {
  halted_fleet all;
  const table_rows table = all.rebuilt();
  const auto advice = [&](const std::set<std::size_t>& dead) {
    const status known = status_of(all.own, table, all.fleet.hosts(), nullptr, all.fleet.now(), dead);
    REQUIRE(known.health.find(finding_code::chains_not_formed) != nullptr);
    return known.health.find(finding_code::chains_not_formed)->text();
  };
  CHECK_THAT(advice({}), Contains("Wait") && !Contains("artillery recover"));
  CHECK_THAT(advice({0}), Contains("lost records") && Contains("`artillery recover`"));
  all.fleet.set_present(table.sources[0].nodes.front(), false);
  all.fleet.tick();
  CHECK_THAT(advice({}), Contains("Start") && Contains("`artillery recover`"));
}

TEST_CASE("the answer of an older release is no inventory", "[chains][rebuild]") {
  CHECK_FALSE(decode_inventory(encode_report({})));
  CHECK_FALSE(decode_inventory(encode_report({{.chain = 1}})));
  CHECK(decode_inventory(encode_inventory({})));
}

TEST_CASE("the remedy for lost chains has the id of each node and the number of each chain", "[chains][rebuild]") {
  halted_fleet all;
  for (const node_id& each : {all.a, all.b, all.c}) all.fleet.set_present(each, false);
  all.fleet.tick();
  const status known = status_of(all.own, all.fleet.rows(), all.fleet.hosts(), nullptr, all.fleet.now());
  REQUIRE(known.health.find(finding_code::chain_unavailable) != nullptr);
  CHECK_THAT(known.health.find(finding_code::chain_unavailable)->remedy,
             Contains("`artillery drain " + to_string(all.b) + " --no-wait`") && Contains("`artillery recover`") &&
                 Contains("`artillery restore FILE --shard 1`"));
}

}  // namespace
}  // namespace artillery::chains
