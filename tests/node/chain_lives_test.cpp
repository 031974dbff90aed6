#include "node/chain_lives.hpp"
#include "node/diagnosis/chain_health.hpp"

#include <string>
#include <vector>

#include "catch.hpp"
#include "node/chain_role.hpp"
#include "node/chain_tags.hpp"

using namespace artillery;
using namespace artillery::detail;
using membership::member_state;

namespace {

node_id id(std::uint64_t low) {
  return {0, low};
}

/// A member whose tags announce that it hosts a replica.
membership::member host(std::uint64_t low, std::uint64_t incarnation, member_state state = member_state::alive) {
  membership::member made;
  made.id = id(low);
  made.name = std::string(1, static_cast<char>('a' + low - 1));
  made.state = state;
  made.tags["replica"] = to_string(replica_tag{endpoint::v4(127, 0, 0, 1, 7000), incarnation, 3, 7001});
  made.tags["chain"] = to_string(chain_tag{{}, 99});
  return made;
}

replication::member listed(std::uint64_t low, std::uint64_t incarnation) {
  return {{id(low), incarnation}, endpoint::v4(127, 0, 0, 1, 7000)};
}

replication::view chain_of(std::vector<replication::member> replicas) {
  replication::view view;
  view.epoch = 1;
  view.replicas = std::move(replicas);
  for (std::uint64_t low = 1; low <= 3; ++low) view.voters.push_back({{id(low), 7}, endpoint::v4(127, 0, 0, 1, 7001)});
  return view;
}

/// The members as node a sees them. The replica of a has incarnation 1000.
chain_lives seen(const std::vector<membership::member>& members) {
  return chain_lives{members, {id(1), 1000}};
}

}  // namespace

TEST_CASE("the vote of a member that is reached at another address than the published one is there, too",
          "[node][lives]") {
  membership::member moved = host(2, 2000);
  moved.at = endpoint::v4(127, 0, 0, 1, 7946);
  moved.reached_at = endpoint::v4(10, 2, 0, 2, 7946);
  const auto voters = seen({host(1, 1000), moved}).voters();
  REQUIRE(voters.size() == 2);
  CHECK(voters[0].at == endpoint::v4(127, 0, 0, 1, 7001));
  CHECK(voters[1].at == endpoint::v4(10, 2, 0, 2, 7001));
  CHECK(seen({host(1, 1000), moved}).replica_at(id(2)) == endpoint::v4(10, 2, 0, 2, 7000));
}

TEST_CASE("a replica counts as restarted if its node now has a higher incarnation, and as away if the node failed",
          "[node][lives]") {
  const chain_lives lives = seen({host(1, 1000), host(2, 2000), host(3, 3000, member_state::failed)});
  CHECK(lives.fate_of({id(1), 1000}) == replica_fate::here);
  CHECK(lives.fate_of({id(1), 900}) == replica_fate::restarted);
  CHECK(lives.fate_of({id(2), 2000}) == replica_fate::here);
  CHECK(lives.fate_of({id(2), 2001}) == replica_fate::here);  // removed once, and added again in the same process
  CHECK(lives.fate_of({id(2), 1500}) == replica_fate::restarted);
  CHECK(lives.fate_of({id(3), 3000}) == replica_fate::away);
  CHECK(lives.fate_of({id(4), 1}) == replica_fate::away);
}

TEST_CASE("the data of a chain is lost when every replica has restarted or is gone", "[node][lives]") {
  const replication::view chain = chain_of({listed(1, 500), listed(2, 600), listed(3, 700), listed(4, 800)});
  CHECK_FALSE(find_lost_copies(chain, seen({host(1, 1000), host(2, 2000), host(3, 700)})));
  const auto lost = find_lost_copies(chain, seen({host(1, 1000), host(2, 2000), host(3, 700, member_state::left)}));
  REQUIRE(lost);
  CHECK(*lost == lost_copies{{id(1), id(2)}, {id(3)}, {id(4)}});
  CHECK_FALSE(find_lost_copies({}, seen({})));
}

TEST_CASE("a node that reaches no majority of the voters does not call the data lost", "[node][lives]") {
  const replication::view chain = chain_of({listed(2, 2000), listed(3, 3000)});
  const auto gone = [](std::uint64_t low) { return host(low, low * 1000, member_state::failed); };
  CHECK_FALSE(find_lost_copies(chain, seen({host(1, 1000), gone(2), gone(3)})));
  CHECK_FALSE(find_lost_copies(chain, chain_lives{{gone(1), gone(2), gone(3)}, {id(9), 0}}));
  CHECK(find_lost_copies(chain, seen({host(1, 1000), host(2, 2500), gone(3)})));
}

TEST_CASE("any node can be stopped safely while all replicas and voters are available", "[node][lives]") {
  const replication::view chain = chain_of({listed(1, 1000), listed(2, 2000), listed(3, 3000)});
  CHECK(why_not_to_stop(chain, 3, seen({host(1, 1000), host(2, 2000), host(3, 3000)})).empty());
}

TEST_CASE("no node can be stopped safely while a replica or voter is missing, and the reason names it",
          "[node][lives]") {
  const auto whole = chain_of({listed(1, 1000), listed(2, 2000), listed(3, 3000)});
  const auto missing = [&](const replication::view& chain, const std::vector<membership::member>& members) {
    return why_not_to_stop(chain, 3, seen(members));
  };
  CHECK_THAT(missing(whole, {host(1, 1000), host(2, 2000), host(3, 3000, member_state::suspect)}),
             Catch::Contains("c (") && Catch::Contains("is a replica of the chain and is not available"));
  CHECK_THAT(missing(whole, {host(1, 1000), host(2, 2001), host(3, 3001)}),
             Catch::StartsWith("only a (") && Catch::Contains("has a complete copy"));

  replication::view fed = chain_of({listed(1, 1000), listed(2, 2000)});
  fed.learners = {listed(3, 3000)};
  CHECK_THAT(missing(fed, {host(1, 1000), host(2, 2000), host(3, 3000)}), Catch::Contains("needs a complete copy"));

  // Node c has just started, and the chain has not admitted it yet.
  const auto short_of_one = chain_of({listed(1, 1000), listed(2, 2000)});
  const std::vector<membership::member> three{host(1, 1000), host(2, 2000), host(3, 3000)};
  CHECK_THAT(missing(short_of_one, three), Catch::StartsWith("c (") && Catch::Contains("needs a complete copy"));
  replication::view barred = short_of_one;
  barred.kept_out = {id(3)};
  CHECK(missing(barred, three).empty());

  // Two replicas are enough for the data. Without the third voter, however, no other node may stop.
  CHECK_THAT(missing(short_of_one, {host(1, 1000), host(2, 2000)}), Catch::Contains("2 of its 3 voters"));
}

TEST_CASE("the only replica of a chain cannot be stopped without data loss", "[node][lives]") {
  replication::view alone;
  alone.epoch = 1;
  alone.replicas = {listed(1, 1000)};
  CHECK_THAT(why_not_to_stop(alone, 1, seen({host(1, 1000)})), Catch::StartsWith("only a ("));
}

TEST_CASE("a voter that returns at a different address is available there", "[node][lives]") {
  const replication::view chain = chain_of({listed(1, 1000), listed(2, 2000), listed(3, 3000)});
  membership::member moved = host(3, 3000);
  moved.tags["replica"] = to_string(replica_tag{endpoint::v4(127, 0, 0, 9, 7000), 3000, 3, 7002});
  const chain_lives lives = seen({host(1, 1000), host(2, 2000, member_state::failed), moved});
  CHECK(lives.voters() == std::vector<replication::voter_address>{{id(1), endpoint::v4(127, 0, 0, 1, 7001)},
                                                                  {id(3), endpoint::v4(127, 0, 0, 9, 7002)}});
  CHECK(explain_lost_majority(chain, lives, true).empty());
  CHECK(why_not_to_stop(chain, 3, seen({host(1, 1000), host(2, 2000), moved})).empty());
}

TEST_CASE("a lost majority of voters is reported together with the repair command", "[node][lives]") {
  const replication::view chain = chain_of({listed(1, 1000), listed(2, 2000), listed(3, 3000)});
  const auto told = [&](member_state second, member_state third) {
    return explain_lost_majority(chain, seen({host(1, 1000), host(2, 2000, second), host(3, 3000, third)}), true);
  };
  CHECK(told(member_state::alive, member_state::failed).empty());
  CHECK(told(member_state::suspect, member_state::failed).empty());
  CHECK_THAT(told(member_state::left, member_state::left),
             Catch::StartsWith("no majority") && Catch::Contains("so writes and strong reads") &&
                 Catch::Contains("have left or failed") && Catch::Contains("artillery recover"));
  // It has just started, and knows no others yet.
  CHECK(explain_lost_majority(chain, seen({host(1, 1000)}), true).empty());
}

TEST_CASE("voters that run without their votes count as missing, and the advice covers the loss of all copies",
          "[node][lives]") {
  const replication::view chain = chain_of({listed(1, 1000), listed(2, 2000), listed(3, 3000)});
  const chain_lives lives{{host(1, 1000), host(2, 2000), host(3, 3000)}, {id(1), 1000}, {}, {{id(2), 7}, {id(3), 7}}};
  CHECK_FALSE(has_majority(chain, lives));
  CHECK_THAT(explain_lost_majority(chain, lives, false),
             Catch::Contains("has lost its vote") && Catch::Contains("empty directories"));
}

TEST_CASE("a spare gets a remedy for the loss of the only node of its chain", "[node][lives]") {
  replication::view shrunk = chain_of({listed(2, 2000)});
  shrunk.voters = shrunk.replicas;
  const chain_lives lives = seen({host(1, 1000), host(2, 2000, member_state::failed)});
  CHECK_THAT(explain_lost_majority(shrunk, lives, true), Catch::Contains("artillery recover"));
  CHECK_THAT(explain_lost_majority(shrunk, lives, false), Catch::Contains("empty directories"));
}

TEST_CASE("a missing voter is named with its remedy, even if membership has forgotten it", "[node][lives]") {
  replication::view chain = chain_of({listed(1, 1000), listed(2, 2000), listed(3, 3000)});
  chain.replicas = {listed(1, 1000), listed(2, 2000), listed(4, 4000)};  // another node has replaced the replica only
  CHECK_THAT(why_not_to_stop(chain, 3, seen({host(1, 1000), host(2, 2000), host(4, 4000)})),
             Catch::Contains("2 of its 3 voters") && Catch::Contains("00000000 has left or failed") &&
                 Catch::Contains("artillery drain"));
}

TEST_CASE("without a majority, a chain that lost no replica still answers writes", "[node][lives]") {
  const replication::view rest = chain_of({listed(1, 1000)});
  const chain_lives lives = seen({host(1, 1000), host(2, 2000, member_state::left), host(3, 3000, member_state::left)});
  CHECK_THAT(explain_lost_majority(rest, lives, true), Catch::Contains("so strong reads are not answered"));
}

TEST_CASE("a node that reaches no other node of its chain is told to check its own network first", "[node][lives]") {
  const replication::view chain = chain_of({listed(1, 1000), listed(2, 2000), listed(3, 3000)});
  const std::vector<membership::member> others{host(2, 2000, member_state::failed),
                                               host(3, 3000, member_state::failed)};
  const std::string at_replica = explain_lost_majority(chain, seen(others), true);
  CHECK_THAT(at_replica, Catch::StartsWith("this node reaches no other node of its chain") &&
                             Catch::Contains("check the network of this host") && Catch::Contains("artillery recover"));
  std::vector<membership::member> all = others;
  all.push_back(host(1, 1000, member_state::failed));
  const std::string at_client = explain_lost_majority(chain, chain_lives{all, {id(9), 0}}, false);
  CHECK_THAT(at_client, Catch::Contains("check the network of this host") && !Catch::Contains("artillery recover"));
  const std::string at_dropped_copy = explain_lost_majority(chain, chain_lives{all, {id(9), 0}}, true);
  CHECK_THAT(at_dropped_copy, Catch::Contains("artillery recover") && !Catch::Contains("empty directories"));
}

TEST_CASE("the role of an earlier process of a node is not that of the present one", "[node][lives]") {
  const replication::view chain = chain_of({listed(1, 1000), listed(2, 2000)});
  CHECK(role_in(chain, {id(1), 1000}) == replication::role::head);
  CHECK(role_in(chain, {id(1), 1001}) == replication::role::none);
}

TEST_CASE("voters without a directory are named before they stop, and their votes are called lost afterwards",
          "[node][lives]") {
  const replication::view chain = chain_of({listed(1, 1000), listed(2, 2000), listed(3, 3000)});
  const auto without_directory = [](std::uint64_t low, member_state state) {
    membership::member made = host(low, 1000 * low, state);
    made.tags["replica"] = to_string(replica_tag{endpoint::v4(127, 0, 0, 1, 7000), 1000 * low, 3, 7001, true, false});
    return made;
  };
  const chain_lives before = seen({host(1, 1000), host(2, 2000), without_directory(3, member_state::alive)});
  CHECK(why_not_to_stop(chain, 3, before).empty());
  CHECK_THAT(explain_votes_without_directory(chain, before),
             Catch::StartsWith("c (") && Catch::Contains("its vote on the chain is lost when it stops") &&
                 Catch::Contains("--dir"));
  CHECK(explain_votes_without_directory(chain, seen({host(1, 1000), host(2, 2000), host(3, 3000)})).empty());

  // Another node has taken the place of the replica, but not that of the voter.
  const replication::view after = chain_of({listed(1, 1000), listed(2, 2000), listed(4, 4000)});
  const chain_lives now = seen({host(1, 1000), host(2, 2000), without_directory(3, member_state::left), host(4, 4000)});
  CHECK_THAT(why_not_to_stop(after, 3, now), Catch::Contains("c (") && Catch::Contains("its vote is lost") &&
                                                 Catch::Contains("--dir") &&
                                                 !Catch::Contains("restart with the same data directory"));
}
