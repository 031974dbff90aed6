#include "node/procedures/chain_bootstrap.hpp"

#include <algorithm>
#include <string>
#include <vector>

#include "artillery/membership/types.hpp"
#include "catch.hpp"
#include "node/bootstrapping_nodes.hpp"

using namespace tests;

TEST_CASE("a node with expect 1 forms its chain at once, without other nodes", "[node][bootstrap]") {
  bootstrapping_nodes all{1};
  const auto a = all.start(1);
  CHECK(all[a].state() == chain_state::formed);
  CHECK_FALSE(all[a].chain());
  CHECK(all[a].remark().empty());
  CHECK(all[a].tags().count("chain") == 0);
  CHECK_FALSE(all[a].next_deadline());
}

TEST_CASE("three nodes with expect 3 form one chain, ordered by node id", "[node][bootstrap]") {
  bootstrapping_nodes all{3};
  const auto c = all.start(30);
  const auto a = all.start(10);
  const auto b = all.start(20);
  all.meet({a, b, c});
  for (const auto each : {a, b, c}) {
    CHECK(all.chain_of(each) == ids({10, 20, 30}));
    CHECK(all[each].belongs());
    CHECK(all[each].state() == chain_state::formed);
    CHECK(all[each].founders().empty());
    CHECK_FALSE(all[each].conflict());
    CHECK(all[each].tags().at("chain") == "genesis 00000000000003e9");
  }
  REQUIRE(all[c].reachable().size() == 3);
  CHECK(all[c].reachable()[2].at == endpoint::v4(127, 0, 0, 1, 7000));
}

TEST_CASE("a node proposes a chain only after the set of members has been stable for the settle time",
          "[node][bootstrap]") {
  bootstrapping_nodes all{2};
  const auto a = all.start(1);
  const auto b = all.start(2);
  const auto c = all.start(3);
  all.show(a, c);
  REQUIRE(all[a].next_deadline() == all.now + settle);
  all.pass(settle - 1ns);
  CHECK(all[a].tags().count("chain") == 0);
  all.show(a, b);  // a new member restarts the waiting time
  all.pass(settle - 1ns);
  CHECK(all[a].tags().count("chain") == 0);
  all.pass(1ns);
  CHECK(all[a].tags().at("chain") == "00000000000003e8,00000000000003e9");
  CHECK(all[a].state() == chain_state::confirming);
  CHECK(all[a].remark() == "waiting for confirmation by 00000000 (if this lasts, see the status there)");
}

TEST_CASE("a node that still has a vote for an earlier chain waits for that chain, and founds no other one",
          "[node][bootstrap]") {
  bootstrapping_nodes all{3};
  const auto a = all.start_with_vote(10);
  const auto b = all.start(20);
  const auto c = all.start(30);
  all.meet({a, b, c});
  CHECK(all[a].waits_for_own_chain());
  CHECK(all[a].tags().at("chain") == "waits");
  for (const auto each : {a, b, c}) CHECK_FALSE(all[each].chain());

  all[a].replace(77, all.now);  // an operator forces a new chain there
  all.meet({a, b, c});
  for (const auto each : {a, b, c}) CHECK(all[each].chain() == 77);
}

TEST_CASE("a chain is founded only after all its nodes have confirmed the same list of nodes", "[node][bootstrap]") {
  bootstrapping_nodes all{3};
  const auto a = all.start(1);
  const auto b = all.start(2);
  const auto c = all.start(3);
  for (const auto each : {b, c}) all.show(a, each);
  all.pass(settle);
  for (const auto other : {a, c}) all.show(b, other);
  all.show(a, b);
  CHECK(all[a].state() == chain_state::confirming);
  CHECK(all[b].state() == chain_state::confirming);
  for (const auto other : {a, b}) all.show(c, other);
  CHECK(all[c].state() == chain_state::formed);  // all three have confirmed and voted
  CHECK(all[a].state() == chain_state::confirming);
  all.show(a, c);  // a learns of the chain from its own voter
  CHECK(all[a].state() == chain_state::formed);
  CHECK(all[a].belongs());
}

TEST_CASE("a node that missed a confirmation founds the chain, too, if its own voter took part in the founding",
          "[node][bootstrap]") {
  bootstrapping_nodes all{2};
  const auto a = all.start(1);
  const auto b = all.start(2);
  all.show(a, b);
  all.pass(settle);
  REQUIRE(all[a].state() == chain_state::confirming);
  // The other node has confirmed the list and founded the chain before its tags arrived here.
  membership::tag_map tags = all[b].tags();
  tags["chain"] = "genesis 000000000000002a";
  all.replicas_answer = false;
  all.show_tags(a, 2, tags);
  CHECK(all[a].founders().empty());
  all[a].voted(43, all.now);  // for another chain
  CHECK(all[a].founders().empty());
  all[a].voted(42, all.now);
  REQUIRE(all[a].founders().size() == 2);
  CHECK(all[a].founders()[1].replica.id.node == all.id(b));
}

TEST_CASE("a node with the vote of an interrupted bootstrap reports another chain", "[node][bootstrap]") {
  bootstrapping_nodes all{2};
  const auto a = all.start(1);
  const auto b = all.start(2);
  const auto late = all.start(3);
  all.meet({a, b});
  all[late].voted(42, all.now);
  all.meet({a, b, late});
  CHECK(all.chain_of(late).empty());
  REQUIRE(all[late].conflict());
  CHECK_THAT(all[late].remark(), Catch::Contains("belongs to another chain"));
}

TEST_CASE("nodes beyond the expected number become clients of the chain", "[node][bootstrap]") {
  bootstrapping_nodes all{3};
  const auto d = all.start(40);
  const auto a = all.start(10);
  const auto b = all.start(20);
  const auto c = all.start(30);
  all.meet({a, b, c, d});
  CHECK(all.chain_of(d) == ids({10, 20, 30}));
  CHECK_FALSE(all[d].belongs());
  CHECK(all[d].tags().empty());
  CHECK(all[d].reachable().size() == 3);
}

TEST_CASE("a node that joins after the chain was founded becomes a client, even with a lower id", "[node][bootstrap]") {
  bootstrapping_nodes all{3};
  const auto b = all.start(20);
  const auto c = all.start(30);
  const auto d = all.start(40);
  all.meet({b, c, d});
  const auto a = all.start(10);
  all.meet({a, b, c, d});
  CHECK(all.chain_of(a) == ids({20, 30, 40}));
  CHECK_FALSE(all[a].belongs());
  CHECK_FALSE(all[a].conflict());
}

TEST_CASE("a node with expect 0 becomes a client of the chain", "[node][bootstrap]") {
  bootstrapping_nodes all{2};
  const auto reader = all.start(1, 0);
  const auto a = all.start(2);
  const auto b = all.start(3);
  CHECK(all[reader].tags().empty());
  all.meet({reader, a, b});
  CHECK(all.chain_of(reader) == ids({2, 3}));
  CHECK_FALSE(all[reader].belongs());
}

TEST_CASE("nodes with a different expect value are reported, and use the chain that the others found",
          "[node][bootstrap]") {
  bootstrapping_nodes all{2};
  const auto a = all.start(1);
  const auto alone = all.start(2, 1);
  const auto many = all.start(3, 3);
  all.meet({a, many});
  const replica_tag empty{.at = endpoint::v4(127, 0, 0, 1, 1), .incarnation = 7, .expect = 1, .is_empty = true};
  all.show_tags(a, 2, {{"replica", to_string(empty)}});
  CHECK_FALSE(all[a].chain());
  CHECK(all[a].remark() == "waiting for 1 more: 1 of the expected 2 nodes are known; " +
                               to_short_string(all.id(alone)) + " expects 1, " + to_short_string(all.id(many)) +
                               " expects 3: give all nodes of the chain the same `expect`, or run `artillery "
                               "resize 2` at a node that expects 1");
  CHECK(all[many].remark().find(to_short_string(all.id(a)) + " expects 2") != std::string::npos);
  CHECK_FALSE(all[alone].chain());
  const auto b = all.start(4);
  all.meet({a, many, b});
  CHECK(all.chain_of(a) == ids({1, 4}));
  CHECK(all[many].chain() == all[a].chain());
}

TEST_CASE("a restarted node finds its former chain but no longer belongs to it", "[node][bootstrap]") {
  bootstrapping_nodes all{3};
  const auto a = all.start(1);
  const auto b = all.start(2);
  const auto c = all.start(3);
  all.meet({a, b, c});
  const auto again = all.start(2);
  all.meet({a, again, c});
  CHECK(all[a].chain() == all[b].chain());
  CHECK_FALSE(all[again].belongs());
  CHECK(all[again].chain() == all[a].chain());
  CHECK(all[again].reachable().size() == 2);
  CHECK(all[a].reachable().size() == 2);
}

TEST_CASE("a node that fails before confirming the list causes a conflict, which restarting all nodes resolves",
          "[node][bootstrap]") {
  bootstrapping_nodes all{3};
  const auto a = all.start(1);
  const auto b = all.start(2);
  const auto c = all.start(3);
  for (const auto each : {b, c}) all.show(a, each);
  all.pass(settle);
  all.show(b, a);
  all.show(b, c);
  all.show(a, b);
  all.mark(a, c, member_state::failed);
  CHECK_FALSE(all[a].conflict());  // not yet: a confirmation may still arrive
  all.pass(settle);
  REQUIRE(all[a].conflict());
  CHECK(all[a].conflict()->why == chain_conflict::reason::member_lost);
  CHECK(all[a].conflict()->nodes == ids({1, 2}));
  CHECK(all[a].state() == chain_state::conflict);

  const auto a2 = all.start(1);
  const auto c2 = all.start(3);
  all.meet({a2, b, c2});
  CHECK_FALSE(all[a2].chain());
  const auto b2 = all.start(2);
  all.meet({a2, b2, c2});
  CHECK(all.chain_of(a2) == ids({1, 2, 3}));
  CHECK_FALSE(all[a2].conflict());
}

TEST_CASE("a conflict over a node wrongly reported as failed ends when the node confirms the list",
          "[node][bootstrap]") {
  bootstrapping_nodes all{2};
  const auto a = all.start(1);
  const auto b = all.start(2);
  all.show(a, b);
  all.pass(settle);
  all.mark(a, b, member_state::failed);
  all.pass(settle);
  REQUIRE(all[a].conflict());
  all.show(b, a);
  all.show(a, b);
  CHECK(all[a].state() == chain_state::formed);
  CHECK_FALSE(all[a].conflict());
}

TEST_CASE("of two proposed lists, the nodes choose the one that all its nodes can still confirm", "[node][bootstrap]") {
  bootstrapping_nodes all{3};
  const auto a = all.start(1);
  const auto b = all.start(2);
  const auto c = all.start(3);
  const auto d = all.start(4);
  for (const auto other : {b, c}) all.show(a, other);
  for (const auto other : {c, d}) all.show(b, other);
  all.pass(settle);  // a proposes {a b c}; b, which has not seen a, proposes {b c d}
  all.meet({a, b, c, d});
  for (const auto each : {a, b, c, d}) CHECK(all.chain_of(each) == ids({2, 3, 4}));
  CHECK_FALSE(all[a].belongs());
}

TEST_CASE("confirmed lists that exclude each other are reported as a conflict with the nodes to restart",
          "[node][bootstrap]") {
  bootstrapping_nodes all{3};
  const auto a = all.start(1);
  const auto b = all.start(2);
  const auto c = all.start(3);
  const auto d = all.start(4);
  for (const auto other : {b, c}) all.show(a, other);
  for (const auto other : {c, d}) all.show(b, other);
  for (const auto other : {a, b}) all.show(c, other);
  all.pass(settle);
  all.show(c, a);  // c confirms {a b c} before it learns that b has proposed {b c d}
  all.meet({a, b, c, d});
  for (const auto each : {a, b, c, d}) {
    CHECK_FALSE(all[each].chain());
    REQUIRE(all[each].conflict());
    CHECK(all[each].conflict()->why == chain_conflict::reason::contradiction);
    CHECK(all[each].conflict()->nodes == ids({1, 2, 3}));
    CHECK(all[each].remark() == all[each].conflict()->explanation);
  }
  const auto a2 = all.start(1);
  const auto b2 = all.start(2);
  const auto c2 = all.start(3);
  all.meet({a2, b2, c2, d});
  for (const auto each : {a2, b2, c2, d}) CHECK(all.chain_of(each) == ids({1, 2, 3}));
  CHECK_FALSE(all[d].conflict());
}

TEST_CASE("two partitions that each founded a chain report a conflict once they can reach each other",
          "[node][bootstrap]") {
  bootstrapping_nodes all{2};
  for (std::uint64_t id = 1; id <= 5; ++id) all.start(id);
  all.meet({0, 1});
  all.meet({2, 3});
  CHECK(all.chain_of(0) == ids({1, 2}));
  CHECK(all.chain_of(3) == ids({3, 4}));
  all.meet({0, 1, 2, 3, 4});
  for (std::size_t each = 0; each < 5; ++each) {
    REQUIRE(all[each].conflict());
    CHECK(all[each].conflict()->why == chain_conflict::reason::two_chains);
    CHECK(all[each].conflict()->nodes == ids({1, 2, 3, 4}));
  }
  CHECK(all[0].state() == chain_state::formed);
  CHECK(all[0].remark() == all[0].conflict()->explanation);  // as long as it lasts
  CHECK(all.chain_of(0) == ids({1, 2}));                     // chains in force stay in force
  CHECK(all.chain_of(3) == ids({3, 4}));
  CHECK_FALSE(all[4].chain());  // a client that finds both chains at once uses neither
  CHECK(all[4].state() == chain_state::conflict);
}

TEST_CASE("a client switches to a forced chain once no other node of the lost chain is present", "[node][bootstrap]") {
  bootstrapping_nodes all{3};
  for (std::uint64_t id = 1; id <= 4; ++id) all.start(id);
  all.meet({0, 1, 2, 3});
  const auto lost = all[0].chain();
  REQUIRE(all[3].chain() == lost);
  all[0].replace(77, all.now);
  CHECK(all[0].chain() == 77U);
  CHECK(all[0].tags().at("chain") == "genesis 000000000000004d");
  REQUIRE(all[0].reachable().size() == 1);  // only the node itself
  // While a node of the lost chain is present, the client keeps using that chain. Both nodes report that there are two
  // chains.
  for (const std::size_t each : {1U, 2U, 3U}) all.show(each, 0);
  CHECK(all[3].chain() == lost);
  all.pass(settle);
  REQUIRE(all[3].conflict());
  CHECK(all[3].conflict()->why == chain_conflict::reason::two_chains);
  for (const std::size_t gone : {1U, 2U}) all.mark(3, gone, member_state::failed);
  CHECK(all[3].chain() == 77U);
  CHECK_FALSE(all[3].conflict());
  CHECK(all[3].remark().empty());
  CHECK_FALSE(all[3].belongs());
}

TEST_CASE("a spare does not return from a forced chain to the one that it has left", "[node][bootstrap]") {
  bootstrapping_nodes all{2};
  for (std::uint64_t id = 1; id <= 3; ++id) all.start(id);
  all.meet({0, 1, 2});
  all[0].replace(77, all.now);
  all.mark(2, 1, member_state::failed);
  all.show(2, 0);
  REQUIRE(all[2].chain() == 77U);

  all.mark(2, 0, member_state::failed);
  all.show(2, 1);
  all.pass(settle);
  CHECK(all[2].chain() == 77U);
  CHECK_THAT(all[2].remark(), Catch::Contains("has left the chain"));
}

TEST_CASE("a node with data of a lost chain names the forced one, even if it has reached its own before",
          "[node][bootstrap]") {
  bootstrapping_nodes all{2};
  all.meet({all.start(1), all.start(2)});
  const auto bound = all.start(3, 2, 0, earlier_chain{all[0].chain().value(), true});
  all.show(bound, 0);
  all.mark(bound, 0, member_state::failed);
  all[1].replace(77, all.now);
  all.show(bound, 1);
  all.pass(settle);
  CHECK(all[bound].conflict().value().nodes == ids({2}));
}

TEST_CASE("a node that has learned the voters of a lost chain takes part in no bootstrap", "[node][bootstrap]") {
  bootstrapping_nodes all{2};
  for (std::uint64_t id = 1; id <= 4; ++id) all.start(id);
  all.meet({0, 1});
  all.replicas_answer = false;
  all.show(2, 0);
  all[2].knows_voters();
  all.mark(2, 0, member_state::failed);
  all.meet({2, 3});
  CHECK(all[2].waits_for_own_chain());
  CHECK_FALSE(all[3].chain());
}

TEST_CASE("a client whose chain failed completely switches to the new chain of the restarted nodes",
          "[node][bootstrap]") {
  bootstrapping_nodes all{2};
  for (std::uint64_t id = 1; id <= 3; ++id) all.start(id);
  all.meet({0, 1, 2});
  CHECK(all[2].chain() == 1000);
  all.mark(2, 0, member_state::failed);
  all.mark(2, 1, member_state::failed);
  CHECK(all[2].state() == chain_state::formed);
  CHECK(all[2].reachable().empty());
  const auto a2 = all.start(1);
  const auto b2 = all.start(2);
  all.meet({a2, b2, 2});
  CHECK(all[2].chain() == 1003);
  CHECK(all[2].reachable().size() == 2);
}

TEST_CASE("nodes that find only a chain whose replicas have all failed form a new chain", "[node][bootstrap]") {
  bootstrapping_nodes all{2};
  const auto a = all.start(1);
  const auto b = all.start(2);
  const auto reader = all.start(9, 0);
  all.meet({a, b, reader});
  all.replicas_answer = false;  // both replicas have failed, but no node has noticed yet
  const auto c = all.start(3);
  const auto d = all.start(4);
  for (const auto fresh : {c, d}) {
    for (const auto dead : {a, b}) all.show(fresh, dead);
    CHECK(all[fresh].is_unconfirmed());
    CHECK(all[fresh].state() == chain_state::waiting);
    CHECK(all[fresh].remark() == "found a chain; waiting for one of its replicas to answer");
    CHECK(all[fresh].tags().count("replica") == 1);
  }
  for (const auto observer : {c, d, reader}) {
    for (const auto dead : {a, b}) all.mark(observer, dead, member_state::failed);
  }
  CHECK_FALSE(all[c].chain());
  CHECK(all.chain_of(reader) == ids({1, 2}));  // a node does not forget a chain that it has used
  all.meet({c, d, reader});
  CHECK(all.chain_of(c) == ids({3, 4}));
  CHECK(all.chain_of(reader) == ids({3, 4}));
  CHECK(all[reader].is_unconfirmed());
}

TEST_CASE("malformed tags of other members are counted and ignored", "[node][bootstrap]") {
  bootstrapping_nodes all{2};
  const auto a = all.start(1);
  const auto b = all.start(2);
  all.show_tags(a, 7, {{"replica", "nonsense"}});
  all.show_tags(a, 8, {{"replica", "127.0.0.1:1 0000000000000042 2 5"}, {"chain", "nonsense"}});
  all.show_tags(a, 9,
                {{"replica", "127.0.0.1:1 0000000000000043 2 5"},
                 {"chain", "0000000000000044,0000000000000045"}});          // a list without the node itself
  all.show_tags(a, 10, {{"replica", "127.0.0.1:1 00000000000003e8 2 5"}});  // the incarnation of a
  CHECK(all[a].malformed() == 4);
  CHECK_THAT(all[a].remark(), Catch::StartsWith("waiting for 1 more: 1 of the expected 2 nodes are known"));
  all.meet({a, b});
  CHECK(all.chain_of(a) == ids({1, 2}));
}

TEST_CASE("a proposed list that is not sorted by node id is not confirmed", "[node][bootstrap]") {
  bootstrapping_nodes all{2};
  const auto b = all.start(2);
  all.show_tags(b, 1,
                {{"replica", "127.0.0.1:1 0000000000000001 2 5"}, {"chain", "00000000000003e8,0000000000000001"}});
  all.pass(settle);
  CHECK(all[b].tags().count("chain") == 0);
  all.show_tags(b, 1,
                {{"replica", "127.0.0.1:1 0000000000000001 2 5"}, {"chain", "0000000000000001,00000000000003e8"}});
  CHECK(all[b].tags().count("chain") == 1);
}

TEST_CASE("a node that ended before the chain was founded is named", "[node][bootstrap]") {
  bootstrapping_nodes all{2};
  const auto a = all.start(1);
  const auto b = all.start(std::uint64_t{2} << 32U);
  all.show(a, b);
  all.pass(settle);
  REQUIRE(all[a].state() == chain_state::confirming);
  all.mark(a, b, member_state::failed);
  all.pass(settle);
  REQUIRE(all[a].conflict());
  CHECK(all[a].conflict()->why == chain_conflict::reason::member_lost);
  CHECK(all[a].remark().find("but " + to_short_string(all.id(b)) + " of that list left, failed") != std::string::npos);
}

TEST_CASE("a client uses the only node that is a chain of its own", "[node][bootstrap]") {
  bootstrapping_nodes all{1};
  const auto client = all.start(1, 0);
  const auto server = all.start(2, 1);
  all.show(client, server);
  CHECK(all[client].state() == chain_state::formed);
  REQUIRE(all[client].reachable().size() == 1);
  CHECK(all[client].reachable().front().id.node == all.id(server));
  const auto before = all[client].chain();

  const auto again = all.start(2, 1);  // the server is restarted
  all.show(client, again);
  CHECK(all[client].chain() != before);
  CHECK(all[client].state() == chain_state::formed);

  const auto other = all.start(3, 1);  // the client stays with the first one
  all.show(client, other);
  CHECK(all[client].reachable().front().id.node == all.id(server));
  CHECK_FALSE(all[client].conflict());
}

TEST_CASE("a client of several nodes that are chains of their own uses none, and names them", "[node][bootstrap]") {
  chain_bootstrap client{{{{node_id{0, 1}, 1}, endpoint::v4(10, 0, 0, 1, 7000)}, 0, 0, settle}};
  std::vector<membership::member> singles(2);
  for (std::uint64_t i = 0; i < 2; ++i) {
    singles[i].id = node_id{0, 2 + i};
    singles[i].name = i == 0 ? "server" : "other";
    singles[i].tags["replica"] = to_string(replica_tag{endpoint::v4(10, 0, 0, 2, 7000), 100 + i, 1, 0});
  }
  client.observe(singles, time_point{1h});
  CHECK_FALSE(client.chain());
  CHECK_FALSE(client.conflict());
  CHECK(client.remark().find("server (00000000) and other (00000000) each keep their data") != std::string::npos);
}

TEST_CASE("a client prefers a chain of several nodes to a node that is a chain of its own", "[node][bootstrap]") {
  bootstrapping_nodes all{2};
  const auto client = all.start(1, 0);
  const auto alone = all.start(2, 1);
  const auto a = all.start(3);
  const auto b = all.start(4);
  all.show(client, a);
  all.show(client, alone);
  CHECK_FALSE(all[client].chain());  // the others are about to form a chain
  all.meet({a, b});
  all.show(client, a);
  CHECK(all.chain_of(client) == ids({3, 4}));
  all.mark(client, a, member_state::failed);
  CHECK(all.chain_of(client) == ids({3, 4}));  // not the other data
}
