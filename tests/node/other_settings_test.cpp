// No empty chain begins beside data that has other settings.
#include <string>
#include <vector>

#include "catch.hpp"
#include "node/bootstrapping_nodes.hpp"
#include "node/directory_check.hpp"

using namespace tests;

TEST_CASE("nodes found no chain beside a member that may hold data", "[node][bootstrap]") {
  const std::string run = "127.0.0.1:1 0000000000000042 ";
  const std::vector<std::pair<membership::tag_map, bool>> members{
      {{{"replica", run + "1 0"}}, true},
      {{{"replica", run + "1 00"}}, false},
      {{{"replica", run + "5 2 00112233"}}, true},
      {{{"replica", run + "5 2"}, {"chain", "waits"}}, true},
      {{{"replica", run + "5 2"}}, false},
      {{{"chain", "stored"}}, true},
      {{{"root", run + "3 2"}, {"root-list", "genesis 000000000000002a"}, {"chains", "4 9 0 1"}}, true},
      {{{"chains", "1 9 77 1"}}, true},
      {{{"chains", "4 9 0 1 55"}}, true},
      {{{"chains", "4 9 0 1"}}, false},
      {{{"chains", "4 0 77 1"}}, false},
      {{{"chains", "of a user"}, {"root", "likewise"}}, false}};
  for (const auto& [tags, holds_data] : members) {
    CAPTURE(tags.begin()->second);
    // The node that proposes may run an older release, which ignores that member.
    for (const std::size_t observer : {0U, 1U}) {
      bootstrapping_nodes all{2};
      all.start(1);
      all.start(2);
      all.show_tags(observer, 9, tags);
      all.meet({0, 1});
      CHECK(all[observer].chain().has_value() != holds_data);
      CHECK(all[observer].remark().starts_with("no new chain is founded") == holds_data);
    }
  }
}

TEST_CASE("nodes wait for a lone node that has stopped, until its backup is restored", "[node][bootstrap]") {
  bootstrapping_nodes all{2};
  const auto lone = all.start(9, 1);
  const auto a = all.start(1);
  const auto b = all.start(2);
  all.meet({lone, a, b});
  for (const auto each : {a, b}) all.mark(each, lone, member_state::left);
  all.meet({a, b});
  CHECK_THAT(all[a].remark(), Catch::Contains("absent now") && Catch::Contains("artillery restore"));
  CHECK(all[a].other_expectations().empty());

  all.meet({a, b, all.start_restored(8, 0x00112233)});
  CHECK(all.chain_of(b) == ids({1, 8}));
}

TEST_CASE("a client stays with a lone node that restarts beside a shared chain", "[node][bootstrap]") {
  bootstrapping_nodes all{2};
  const auto client = all.start(1, 0);
  const auto lone = all.start(2, 1);
  all.show(client, lone);
  const auto used = all[client].chain();
  const auto a = all.start(3);
  all.meet({a, all.start(4), client});
  REQUIRE(all[a].belongs());
  CHECK(all[client].chain() == used);
  all.mark(client, lone, member_state::left);
  CHECK(all[client].chain() == used);
  all.show(client, all.start(2, 1));
  REQUIRE(all[client].reachable().size() == 1);
  CHECK(all[client].reachable().front().id.node == all.id(lone));
}

TEST_CASE("two chains of different sizes are a conflict", "[node][bootstrap]") {
  bootstrapping_nodes all{2};
  all.meet({all.start(1), all.start(2)});
  all.meet({all.start(3, 3), all.start(4, 3), all.start(5, 3)});
  all.meet({0, 1, 2, 3, 4});
  for (const std::size_t each : {0U, 4U}) CHECK_THAT(all[each].remark(), Catch::StartsWith("there are two chains"));
}

TEST_CASE("a node refuses settings that would hide the data in its directory", "[node][bootstrap]") {
  const auto objection = [](std::size_t expect, const directory_contents& found, bool stores_objects = true) {
    node_settings settings;
    settings.expect = expect;
    settings.stores_objects = stores_objects;
    return objection_to_directory(settings, found, "d");
  };
  CHECK_THAT(objection(3, {.has_lone_data = true}), Catch::Contains("former `expect`"));
  CHECK_THAT(objection(1, {.has_shared_data = true}), Catch::Contains("former `expect`"));
  CHECK_THAT(objection(1, {.was_in_chain = true}), Catch::Contains("former `expect`"));
  CHECK_THAT(objection(1, {.has_lone_data = true}, false), Catch::Contains("--in-memory"));
  CHECK_THAT(objection(3, {.has_shared_data = true}, false), Catch::Contains("--in-memory"));
  CHECK(objection(3, {.has_shared_data = true, .was_in_chain = true}, false).empty());
  for (const std::size_t expect : {0U, 1U, 3U}) {
    CHECK(objection(expect, {}).empty());
    CHECK(objection(expect, {true, true, true}).empty());
  }
}
