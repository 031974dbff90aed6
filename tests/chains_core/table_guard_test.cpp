#include "chains/table/table_guard.hpp"

#include "artillery/error.hpp"
#include "catch.hpp"
#include "chains/table/table_authority.hpp"

namespace {

using artillery::chains::table_guard;
using artillery::chains::table_rows;
using Catch::Contains;

/// A node with two chains, whose directory names the cluster 7.
struct guarded_node {
  std::string check(artillery::chains::request_id request, const table_rows& rows, std::uint64_t source = 0) {
    return guard.check(request, rows, source, at);
  }

  artillery::chains::settings own{.id = {1, 1}, .count = 2};
  artillery::chains::facts facts{};
  artillery::chains::output out{};
  artillery::chains::request_id next_request = 3;  // the requests 1 and 2 are under way
  artillery::chains::step at{own, facts, out, next_request};
  table_guard guard{7};
};

table_rows table_after(std::uint64_t changes, std::uint64_t epoch) {
  table_rows rows{.cluster = {.id = 7, .count = 2, .copies = 3}, .changed = {1, changes}};
  rows.views[0].view.epoch = epoch;
  rows.writes["changed"] = {rows.changed};
  return rows;
}

}  // namespace

TEST_CASE("an older answer stops a node only if its read was sent after the newer one arrived", "[chains][guard]") {
  guarded_node node;
  CHECK(node.check(2, table_after(9, 5)).empty());
  CHECK(node.check(1, table_after(8, 4)).empty());
  CHECK_THAT(node.check(3, table_after(8, 5)), Contains("went back in time") && Contains("nothing was deleted"));
  CHECK_THAT(node.check(3, table_after(10, 4)), Contains("the epoch 4 for shard 0, but this node has seen 5"));
}

TEST_CASE("later writes do not hide that the table went back in time", "[chains][guard]") {
  guarded_node node;
  table_rows rows = table_after(9, 5);
  rows.writes["wanted/1"] = {{1, 9}};
  REQUIRE(node.check(2, rows).empty());
  SECTION("another write has got the version of the lost one") {
    rows.writes["changed"].checksum = 1;
  }
  SECTION("other rows were written more often") {
    rows = table_after(12, 6);
    rows.writes["wanted/1"] = {{1, 4}};
  }
  CHECK_THAT(node.check(3, rows), Contains("went back in time"));
}

TEST_CASE("a node stops at a table that is older than its disk", "[chains][guard]") {
  guarded_node node;
  node.guard.note_epoch(0, 6, node.at);
  CHECK_THAT(node.check(3, table_after(1, 5)), Contains("went back in time"));
  CHECK(node.guard.check_whole(3, table_after(1, 6), {0}).empty());
  CHECK_THAT(node.guard.check_whole(3, table_after(1, 6), {0, 1}), Contains("it lacks shard 1"));
}

TEST_CASE("a node stops at a table that is not its own, and names the cause", "[chains][guard]") {
  guarded_node node;
  CHECK_THAT(node.check(1, {}), Contains("is empty"));
  CHECK_THAT(node.check(1, {.cluster = {8, 2, 3}}), Contains("another cluster"));
  CHECK_THAT(node.check(1, {.cluster = {7, 4, 3}}), Contains("has 4 shards, but this node is configured for 2"));
  CHECK_THAT(node.check(1, table_after(1, 1), 99), Contains("another etcd cluster"));
  CHECK_THAT(node.check(1, {.unreadable = "view/0"}), Contains("view/0") && Contains("cannot be read"));
}

TEST_CASE("a node stops when the table reports that it went back, but not when it is silent", "[chains][guard]") {
  CHECK_THAT(table_guard::check_error({artillery::errc::table_mismatch, "its revision fell"}),
             Contains("its revision fell"));
  CHECK(table_guard::check_error({artillery::errc::timed_out, "no answer"}).empty());
}

TEST_CASE("a view that no node could read is never written", "[chains][guard]") {
  guarded_node node;
  artillery::replication::view without_address;
  without_address.epoch = 2;
  without_address.replicas = {{{node.own.id, 1}, {}}};
  artillery::chains::table_authority authority;
  authority.ask({9, 0, {}, artillery::replication::authority_cas{1, 1, without_address}}, node.at);
  REQUIRE(node.out.actions.size() == 1);
  CHECK_FALSE(std::get<artillery::chains::action::answer_replica>(node.out.actions.front()).answer);
}
