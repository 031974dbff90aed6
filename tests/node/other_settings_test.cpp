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
      CHECK(all[observer].remark().starts_with("no new chain is bootstrapped") == holds_data);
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
  CHECK_THAT(all[a].remark(), Catch::Contains("absent now") && Catch::Contains("artillery resize 2"));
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

TEST_CASE("waiting nodes and clients follow a lone node that shares its chain", "[node][bootstrap]") {
  const std::string run = "127.0.0.1:1 0000000000000042 ";
  bootstrapping_nodes all{3};
  const auto client = all.start(1, 0);
  const auto host = all.start(2);
  for (const auto each : {client, host}) all.show_tags(each, 9, {{"replica", run + "1 0"}});
  CHECK_FALSE(all[host].chain());
  // The news of a node that has joined may arrive first.
  const std::string genesis = "genesis 0000000000000007";
  all.show_tags(client, 8, {{"replica", "127.0.0.1:2 0000000000000043 3 2"}, {"chain", genesis}});
  CHECK(all[client].chain() == 0x42);
  for (const auto each : {client, host}) {
    all.show_tags(each, 9, {{"replica", run + "2 1"}, {"chain", genesis}});
    CHECK(all[each].chain() == 7);
  }
  CHECK(all[client].private_name() == 0x42);
}

TEST_CASE("the directory decides whether a chain is private, and no settings hide its data", "[node][bootstrap]") {
  const auto plan = [](std::size_t expect, const directory_contents& found, bool stores_objects = true) {
    node_settings settings;
    settings.expect = expect;
    settings.stores_objects = stores_objects;
    return plan_directory(settings, found, "d");
  };
  const directory_contents released{.has_lone_folder = true, .has_lone_data = true};
  const directory_contents lone{.has_data = true, .is_marked = true, .was_lone = true};
  for (const std::size_t expect : {1U, 3U}) {
    CHECK(plan(expect, {}).is_private == (expect == 1));
    CHECK(plan(expect, released).adopts_lone_folder);
    for (const directory_contents& each : {released, lone}) {
      CHECK(plan(expect, each).is_private);
      CHECK_THAT(plan(expect, each, false).objection, Catch::Contains("--in-memory"));
    }
    for (const directory_contents& empty : {directory_contents{.has_lone_folder = true}, {.is_marked = true}}) {
      CHECK(plan(expect, empty).is_private == (expect == 1));
      CHECK(plan(expect, empty).drops_empty_log == (expect != 1));
    }
    for (const bool has_second_log : {false, true}) {
      const directory_plan chosen = plan(expect, {true, true, has_second_log, true});
      CHECK(chosen.is_private == (expect == 1));
      CHECK(chosen.sets_chain_aside == (expect == 1));
      CHECK(chosen.sets_lone_folder_aside == (expect != 1));
    }
    const directory_contents just_shared{.has_data = true, .was_in_chain = true, .is_marked = true};
    const directory_contents lost_vote{.has_data = true, .was_lone = true};
    const directory_contents stray_start{.has_lone_folder = true, .has_data = true, .was_in_chain = true};
    for (const directory_contents& each : {just_shared, lost_vote, stray_start}) {
      const directory_plan shared = plan(expect, each);
      CHECK_FALSE((shared.is_private || shared.sets_chain_aside || shared.drops_empty_log));
      CHECK(shared.objection.empty());
    }
  }
  CHECK_THAT(plan(1, {.has_data = true}).objection, Catch::Contains("former `expect`"));
  CHECK_THAT(plan(3, {.has_data = true}, false).objection, Catch::Contains("--in-memory"));
  CHECK(plan(3, {.has_data = true, .was_in_chain = true}, false).objection.empty());
  CHECK_FALSE(plan(0, released).adopts_lone_folder);
}
