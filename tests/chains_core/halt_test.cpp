// When the core of a node halts, and what it keeps.
#include "artillery/node/types.hpp"
#include "catch.hpp"
#include "chains/core.hpp"
#include "chains/reports.hpp"
#include "replication/views/next_view.hpp"
#include "worlds/chains/ideal_fleet.hpp"

namespace artillery::chains {
namespace {

using Catch::Contains;

/// The table and the members of three nodes with one chain, at the time of a snapshot.
struct snapshot_site {
  snapshot_site() {
    for (int i = 0; i < 3; ++i) fleet.add();
    REQUIRE(fleet.settle());
    table = fleet.table();
    members = fleet.members();
    first = rows().view_of(0);
  }
  [[nodiscard]] table_rows rows() const { return decode_rows(table.read({}).rows, {}); }
  void choose(const std::optional<replication::view>& next) {
    table_update update;
    update.replace_view(0, rows().views.at(0), next.value());
    REQUIRE(table.write(update.finish()));
  }
  void restart_at_tail() { choose(alone(first, first.replicas.back())); }

  sim::ideal_fleet fleet{1, 3};
  sim::ideal_table table;
  std::vector<membership::member> members;
  replication::view first;
};

/// A core whose replica has one record, written `epochs_ahead` views after the snapshot.
struct driven_node {
  driven_node(snapshot_site& in, std::size_t position, std::uint64_t epochs_ahead, bool has_disk = true)
      : site{in},
        node{{.id = in.first.replicas.at(position).id.node,
              .lease = in.first.lease,
              .replace_after = std::chrono::hours{1},
              .has_root = false,
              .stores_objects = has_disk},
             {in.rows().cluster.id, {0}},
             detail::random{1}} {
    copy.self = in.first.replicas.at(position).id;
    copy.stored_epoch = copy.last_epoch = in.first.epoch + epochs_ahead;
    copy.last = 1;
    copy.has_copy = true;
  }

  /// Runs for two simulated seconds, and returns the remark of the status.
  std::string run() {
    for (int i = 0; i < 20; ++i) {
      now.now += std::chrono::milliseconds{100};
      node.set_members(site.members, now.now);
      if (!now.replicas.empty()) node.ask({1, 0, copy.self, replication::authority_read{1}}, copy.stored_epoch);
      output out;
      node.update(now, out);
      for (const any_action& each : out.actions) std::visit([this](const auto& what) { perform(what); }, each);
    }
    return node.status(now.now).remark;
  }
  void perform(const action::read_table& what) { node.on_reply(what.request, site.table.read(what.keys)); }
  void perform(const action::write_table& what) {
    node.on_reply(what.request, {.applied = site.table.write(what.what)});
  }
  void perform(const action::store_cluster& /*what*/) { node.on_cluster_stored({}, now.now); }
  void perform(const action::start_replica& /*what*/) { now.replicas[0] = {copy}; }
  void perform(const action::erase_replica& /*what*/) {
    now.replicas.clear();
    was_closed = true;
  }
  void perform(const action::answer_replica& what) { got_view = got_view || what.answer; }
  void perform(const action::set_tag& what) {
    std::ranges::find(site.members, copy.self.node, &membership::member::id)
        ->tags[std::string{node_config::chains_tag}] = "1 " + what.rest;
  }
  void perform(const action::retire& /*what*/) { is_retired = !is_retired; }  // only changes cause this action
  void perform(const auto& /*what*/) {}

  snapshot_site& site;
  core node;
  replication::replica_status copy;
  facts now{.now = site.fleet.now(), .port = 7001};
  bool got_view = false;
  bool was_closed = false;
  bool is_retired = false;
};

TEST_CASE("a record of a lost view halts its node, and the stale node that restarted the chain", "[chains][guard]") {
  snapshot_site site;
  site.restart_at_tail();
  const int later_views = GENERATE(0, 3);
  for (int i = 0; i < later_views; ++i) site.choose(in_use(site.rows().view_of(0), replication::storage_mode::disk));
  driven_node stale{site, 2, 0};
  driven_node fuller{site, 0, 1};
  CHECK_THAT(stale.run(), !Contains("went back"));
  CHECK_THAT(fuller.run(), Contains("this node has stored writes") && Contains("artillery recover"));
  CHECK_FALSE(fuller.got_view);
  CHECK_THAT(stale.run(), Contains(site.fleet.hosts().name_of(fuller.copy.self.node) + " has stored writes"));

  SECTION("a rebuild warns if both have written") {
    host_list hosts;
    hosts.update(site.members, 1, {});
    census found{.table = site.rows()};
    for (const driven_node* each : {&stale, &fuller})
      found.nodes[each->copy.self.node].copies[0].last = {site.first.epoch + 1, 1};
    output out;
    request_id next = 1;
    const rebuild_plan plan = plan_rebuild(found, {}, hosts, 1, {site.fleet.settings(), stale.now, out, next});
    CHECK_THAT(plan.report.warnings.at(1), Contains("shard 0 may have writes from before"));
  }
}

TEST_CASE("a node returns to a chain that has restarted without it", "[chains][guard]") {
  snapshot_site site;
  site.restart_at_tail();
  driven_node dropped{site, 0, 1};
  SECTION("it has only seen the view that dropped it") {
    --dropped.copy.last_epoch;
  }
  SECTION("it has later records under a new name, as from a backup") {
    ++dropped.copy.self.incarnation;
  }
  CHECK_THAT(dropped.run(), !Contains("went back"));
  CHECK(dropped.got_view);
}

TEST_CASE("a write that was only committed in a lost view halts the nodes, too", "[chains][guard]") {
  snapshot_site site;
  site.choose(in_use(site.first, replication::storage_mode::disk));
  site.first = site.rows().view_of(0);
  driven_node stale{site, 2, 0};
  driven_node fuller{site, 0, 0};
  stale.copy.is_passive = fuller.copy.is_passive = true;
  fuller.copy.last = fuller.copy.commit = 2;
  ++fuller.copy.stored_epoch;
  auto restart = alone(site.first, site.first.replicas.back());
  bool halts = false;
  SECTION("the restart lacks the write") {
    halts = true;
  }
  SECTION("not if the restart has the write") {
    stale.copy.last = 2;
  }
  SECTION("not if the write is uncommitted") {
    fuller.copy.commit = 1;
  }
  SECTION("not if only the restarting disk went back") {
    --fuller.copy.stored_epoch;
  }
  SECTION("not under a new name") {
    ++fuller.copy.self.incarnation;
  }
  SECTION("not after an operator's restart") {
    restart = begun_again(site.first, site.first.replicas.back(), true);
  }
  stale.run();
  stale.node.ask({2, 0, stale.copy.self, replication::authority_cas{2, site.first.epoch, restart.value()}}, 0);
  stale.run();
  REQUIRE(site.rows().view_of(0).replicas.size() == 1);

  for (driven_node* each : {&fuller, &stale}) CHECK((each->run().find("went back") != std::string::npos) == halts);
  CHECK(fuller.got_view != halts);
}

TEST_CASE("a halted node stops a stale one only if that reads an older table, too", "[chains][guard]") {
  snapshot_site site;
  driven_node witness{site, 0, 0};
  site.choose(in_use(site.first, replication::storage_mode::disk));
  witness.run();
  const sim::ideal_table intact = std::exchange(site.table, site.fleet.table());
  REQUIRE_THAT(witness.run(), Contains("went back in time"));
  const bool is_intact = GENERATE(false, true);
  if (is_intact) site.table = intact;
  driven_node other{site, 2, 0};
  other.run();
  CHECK(other.node.is_formed() == is_intact);
  CHECK(other.got_view == is_intact);
}

TEST_CASE("a replica in memory outlasts a halt, and the rebuilt chain continues with it", "[chains][rebuild]") {
  snapshot_site site;
  driven_node holder{site, 0, 0, false};
  std::erase_if(site.members, [&](const auto& each) { return each.id != holder.copy.self.node; });
  holder.run();
  site.table = {};
  REQUIRE_THAT(holder.run(), Contains("is empty"));
  if (GENERATE(false, true)) site.table = site.fleet.table();
  holder.got_view = false;
  holder.run();
  CHECK_FALSE(holder.got_view);

  holder.node.rebuild(1, {.is_confirmed = true});
  for (int i = 0; i < 2; ++i) holder.run();
  const replication::view rebuilt = site.rows().view_of(0);
  REQUIRE(rebuilt.replicas.size() == 1);
  CHECK(rebuilt.replicas.front().id == holder.copy.self);
  CHECK(rebuilt.storage == replication::storage_mode::memory);
  CHECK(holder.got_view);
  CHECK_FALSE(holder.was_closed);
}

TEST_CASE("a node that a second rebuild has halted does not resume in the table of the first", "[chains][rebuild]") {
  snapshot_site site;
  driven_node late{site, 1, 0, false};
  driven_node holder{site, 0, 0, false};
  const std::vector<membership::member> all = site.members;
  std::erase_if(site.members, [&](const auto& each) { return each.id != holder.copy.self.node; });
  holder.run();
  site.table = {};
  holder.run();
  holder.node.rebuild(1, {.is_confirmed = true});
  for (int i = 0; i < 2; ++i) holder.run();
  REQUIRE(site.rows().cluster.is_rebuilt());

  site.members = all;
  const bool is_halted = GENERATE(false, true);
  membership::query asked;
  asked.topic = survey_topic;
  asked.payload = encode_question({is_halted ? site.rows().cluster.id : 0});
  output out;
  late.node.on_event(asked, out);
  late.run();
  CHECK(late.node.is_formed() != is_halted);
}

TEST_CASE("a dropped copy is available for a restart if the chain's replicas do not answer", "[chains][placement]") {
  snapshot_site site;
  site.fleet.add();
  REQUIRE(site.fleet.settle());
  site.table = site.fleet.table();
  site.members = site.fleet.members();
  const replication::view chain = site.rows().view_of(0);
  for (const membership::member& each : site.members) {
    if (!lists(chain, each.id)) site.first.replicas.front().id.node = each.id;
  }
  driven_node dropped{site, 0, 0, false};
  dropped.copy.view = chain;
  dropped.copy.is_redundant = true;
  dropped.run();
  REQUIRE(dropped.is_retired);

  for (int i = 0; i < 4; ++i) dropped.run();
  CHECK_FALSE(dropped.is_retired);
  CHECK_FALSE(dropped.was_closed);
}

TEST_CASE("the rows of a shard that the cluster does not have are ignored", "[chains]") {
  snapshot_site site;
  table_update update;
  update.replace_wanted(1, {}, site.rows().wanted_of(0).nodes);
  update.replace_view(1, {}, site.first);
  REQUIRE(site.table.write(update.finish()));
  const table_rows rows = site.rows();
  CHECK(rows.wanted.size() == 1);
  CHECK(rows.views.size() == 1);
  CHECK(rows.unreadable.empty());
}

}  // namespace
}  // namespace artillery::chains
