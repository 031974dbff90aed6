// What a node decides and advises while it looks for its chain, or has lost it.

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "catch.hpp"
#include "node/chain_tags.hpp"
#include "node/diagnosis/diagnosis.hpp"
#include "node/procedures/chain_contact.hpp"
#include "node/procedures/formation.hpp"
#include "node/procedures/recover_procedure.hpp"
#include "replication/views/epoch_layout.hpp"
#include "surveyed_step.hpp"

namespace artillery::detail::returning_node_tests {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;

constexpr std::uint64_t own_genesis = 7;

replication::member listed(std::uint64_t low) {
  return {{{0, low}, low}, endpoint::v4(10, 0, 0, static_cast<std::uint8_t>(low), 7000)};
}

/// Returns a view whose replicas are also its voters.
replication::view view_of(std::initializer_list<std::uint64_t> lows) {
  replication::view chain;
  chain.epoch = 5;
  chain.leases = replication::lease_mode::timed;
  for (const std::uint64_t low : lows) chain.replicas.push_back(listed(low));
  chain.voters = chain.replicas;
  return chain;
}

/// The procedures of node 1, which starts with the facts that are set before its first update.
struct returning_node {
  node_settings settings{.id = {0, 1}, .name = "n1", .cluster = {}, .expect = 3, .settle = 400ms};
  node_facts facts;
  std::uint64_t stored_genesis = 0;
  std::optional<formation> chain;
  chain_contact contact;
  diagnosis found;
  force_procedure force{{}};
  recover_procedure recover{{}};
  succession successor{{}};
  membership::tag_map tags;
  peer_survey survey;
  node_output out;

  returning_node() {
    facts.now = time_point{1h};
    facts.self.at = facts.replica_at = facts.voter_at = listed(1).at;
    facts.replica.self = listed(1).id;
    meet(1, 0);
  }

  /// Adds a member that belongs to the chain with this genesis; 0: to none.
  membership::member& meet(std::uint64_t low, std::uint64_t genesis = own_genesis) {
    membership::member& added = facts.members.emplace_back();
    added.id = {0, low};
    added.name = "n" + std::to_string(low);
    added.tags["replica"] = to_string(replica_tag{listed(low).at, low, 3, 7001});
    if (genesis != 0) added.tags["chain"] = to_string(chain_tag{{}, genesis});
    return added;
  }
  /// The node's voter has accepted this view, and its register has reached the chain.
  void vote_for(const replication::view& accepted) {
    facts.votes.genesis = facts.votes.voted_genesis = own_genesis;
    facts.votes.epoch = accepted.epoch;
    facts.votes.has_served = true;
    for (const replication::member& each : accepted.voters) facts.votes.voters.push_back(each.id.node);
  }

  /// Updates the procedures after this time. Returns the remark of the status.
  std::string after(duration time) {
    facts.now += time;
    out = {};
    surveyed_step step{settings, facts, out, survey};
    if (!chain) chain.emplace(step, joined_chain{stored_genesis, {}});
    successor.describe(step);
    chain->update(step);
    static_cast<void>(contact.update(step, *chain));
    recover.update(step, {true, false, true, force, successor});
    static_cast<void>(force.update(step, successor, true, false));
    found.update({chain->bootstrap(), {}, {}, {}, {}, false, false, {}}, step);
    tags = chain->tags(step);
    return found.remark();
  }

  template <class Action>
  [[nodiscard]] const Action* did() const {
    for (const node_action& each : out.actions) {
      if (const auto* action = std::get_if<Action>(&each)) return action;
    }
    return nullptr;
  }

  /// Returns the plan of a recovery at a copy with ten records, if node 2 answers with this report.
  recovery_report plan_recovery(const peer_report& other) {
    facts.replica.has_copy = true;
    facts.replica.last_epoch = 5;
    facts.replica.last = 10;
    recover.begin({.call = 9}, facts.now);
    after(0s);
    REQUIRE(did<action::ask_members>());
    node_reply reply{did<action::ask_members>()->reply};
    reply.answers.emplace_back(node_id{0, 2}, encode_peer_report(other).text());
    survey.on_reply(reply);
    after(0s);
    return out.results.at(0).recovery;
  }
};

// --- finding the chain ---

TEST_CASE_METHOD(returning_node, "a node that has drawn the incarnation of another one takes a new one",
                 "[node][bootstrap]") {
  meet(2, 0).tags["replica"] = to_string(replica_tag{listed(2).at, 1, 3, 7001});
  after(0s);
  after(1s);
  CHECK(did<action::rename_replica>());
  facts.replica.self.incarnation = 9;
  after(1s);
  CHECK(parse_replica_tag(tags.at("replica")).value().incarnation == 9);
}

TEST_CASE_METHOD(returning_node, "a node without a vote publishes the new name of its replica", "[node][bootstrap]") {
  settings.has_directory = true;
  stored_genesis = own_genesis;
  after(0s);
  facts.replica.view = view_of({1, 2, 3});
  facts.replica.self.incarnation = 9;  // its copy does not count, and only the name shows that to the others
  after(0s);
  CHECK(parse_replica_tag(tags.at("replica")).value().incarnation == 9);
}

TEST_CASE_METHOD(returning_node, "a founder that has voted before it knew the others learns the voters from the view",
                 "[node][bootstrap]") {
  meet(2);
  facts.votes.voted_genesis = own_genesis;
  facts.client_view = view_of({1, 2, 3});
  after(0s);
  REQUIRE(did<action::use_voters>());
  CHECK(did<action::use_voters>()->voters.size() == 3);
}

TEST_CASE_METHOD(returning_node, "a node without a replica binds its client to the chain that it has found",
                 "[node][bootstrap]") {
  settings.expect = 0;
  meet(2);
  facts.client_view = view_of({2, 3, 4});
  after(0s);
  CHECK(did<action::bind_client>());
}

TEST_CASE_METHOD(returning_node, "a client follows a lone node whose view never changes to another address",
                 "[node][bootstrap]") {
  settings.expect = 0;
  meet(2, 0).tags["replica"] = to_string(replica_tag{listed(2).at, 2, 1});
  after(0s);
  facts.client_view = view_of({2});
  facts.client_view.leases = replication::lease_mode::endless;
  facts.members.back().tags["replica"] = to_string(replica_tag{listed(9).at, 2, 1});
  after(0s);
  REQUIRE(did<action::start_client>());
  CHECK(did<action::start_client>()->contacts == std::vector{listed(9).at});
}

// --- advice ---

TEST_CASE_METHOD(returning_node, "a node whose chain does not answer names the nodes of another one", "[node][lives]") {
  vote_for(view_of({1, 2, 3}));
  meet(4, own_genesis + 1);
  after(0s);
  CHECK_THAT(after(1s), Contains("n4"));
}

TEST_CASE_METHOD(returning_node, "voters that were lost before a restart of all nodes count as missing",
                 "[node][lives]") {
  facts.replica.view = view_of({1, 2, 3});
  vote_for(facts.replica.view);
  CHECK_THAT(after(0s), !Contains("artillery recover"));
  CHECK_THAT(after(10s), Contains("no majority") && Contains("artillery recover"));
}

TEST_CASE_METHOD(returning_node, "the next voters of an unfinished hand-over need a majority, too", "[node][lives]") {
  facts.replica.view = view_of({1});
  replication::view next = view_of({1, 2, 3});
  ++next.epoch;
  vote_for(next);
  for (const std::uint64_t low : {2U, 3U}) meet(low).state = membership::member_state::failed;
  CHECK_THAT(after(0s), Contains("n2") && Contains("n3"));
  CHECK(found.code() == finding_code::no_majority);
}

TEST_CASE_METHOD(returning_node, "a node with a copy advises the recovery if the chain that it finds does not answer",
                 "[node][lives]") {
  stored_genesis = own_genesis;
  facts.replica.has_copy = true;
  facts.replica.last = 10;
  meet(2);
  SECTION("no node knows a view") {}
  SECTION("the view has lost its majority") {
    facts.client_view = view_of({2, 3, 4});
    for (const std::uint64_t low : {3U, 4U}) meet(low).state = membership::member_state::failed;
  }
  SECTION("it was a voter before the present ones") {
    vote_for(view_of({3}));
  }
  CHECK_THAT(after(0s), Contains("artillery recover"));
}

// --- recoveries ---

TEST_CASE_METHOD(returning_node, "a recovery is referred to a fuller copy, but not to a restored backup",
                 "[node][force]") {
  const std::uint32_t restored = GENERATE(0U, 1U);
  meet(2, 0).tags["replica"] = to_string(replica_tag{listed(2).at, 2, 3, 7001, true, true, restored});
  CHECK(plan_recovery({.last = {6, 20}, .commit = 20}).fuller_copy.is_none() == (restored != 0));
}

TEST_CASE_METHOD(returning_node, "a stopped node names a way out if the fuller copy keeps serving", "[node][force]") {
  successor = succession{{.is_stopped = true}};
  meet(2);
  CHECK_THAT(plan_recovery({.epoch = 6, .last = {6, 20}, .commit = 20}).explanation, Contains("empty directory"));
}

TEST_CASE_METHOD(returning_node, "a force after a restore does not begin above the mark of the restore",
                 "[node][force]") {
  facts.replica.has_copy = true;
  facts.replica.last_epoch = 5;
  facts.replica.stored_epoch = replication::epoch_of_restored(200);  // far ahead of the time of day
  force.begin({.call = 9, .accepts_older_copy = true});
  after(0s);
  REQUIRE(did<action::force_from_copy>());
  CHECK(did<action::force_from_copy>()->copy.basis.epoch == 5);
}

}  // namespace
}  // namespace artillery::detail::returning_node_tests
