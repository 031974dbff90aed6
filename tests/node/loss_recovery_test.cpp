#include "node/procedures/loss_recovery.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <string>
#include <variant>

#include "catch.hpp"
#include "node/chain_tags.hpp"
#include "surveyed_step.hpp"

namespace artillery::detail::loss_recovery_tests {
namespace {

using Catch::Contains;
using membership::member_state;

/// Node 1 was the only replica of a chain in memory, and has restarted. Nodes 1 to 3 vote, and node 4 is a spare.
struct restarted_replica {
  node_settings settings{.id = {0, 1}, .name = "n1", .cluster = {}, .expect = 3};
  node_facts facts;
  peer_survey survey;
  loss_recovery recovery;
  std::map<std::uint64_t, peer_report> reports;        ///< of the nodes that answer
  std::map<std::uint64_t, std::string> older_answers;  ///< on the topic of copies, from nodes that send no report

  restarted_replica() {
    facts.now = time_point{std::chrono::hours{1}};
    facts.replica.self = {settings.id, 9};
    replication::view& chain = facts.replica.view;
    chain.epoch = 5;
    for (std::uint64_t i = 1; i <= 4; ++i) {
      membership::member& added = facts.members.emplace_back();
      added.id = {0, i};
      added.name = "n" + std::to_string(i);
      added.tags["replica"] = to_string(replica_tag{endpoint::v4(127, 0, 0, 1, 7000), 9, 3, 7001});
      if (i < 4) chain.voters.push_back({{added.id, 1}, {}});
      reports[i] = {.view_epoch = chain.epoch, .can_host = true};
    }
    chain.replicas = {chain.voters.front()};
  }
  /// Runs for a few seconds, and returns whether the node has restarted the chain.
  bool restarts() {
    for (int i = 0; i < 40; ++i, facts.now += std::chrono::milliseconds{100}) {
      node_output out;
      {
        surveyed_step step{settings, facts, out, survey};
        recovery.update(step, true);
      }
      for (const node_action& each : out.actions) {
        if (std::holds_alternative<action::change_view>(each)) return true;
        if (const auto* read = std::get_if<action::read_register>(&each))
          recovery.on_reply({read->reply, {}, facts.replica.view});
        if (const auto* asked = std::get_if<action::ask_members>(&each)) answer(*asked);
      }
    }
    return false;
  }
  void answer(const action::ask_members& asked) {
    node_reply reply{asked.reply};
    for (const node_id& who : asked.members) {
      if (older_answers.contains(who.low)) {
        reply.answers.emplace_back(who, asked.topic == node_config::copy_topic ? older_answers.at(who.low) : "");
      } else if (reports.contains(who.low)) {
        reply.answers.emplace_back(who, encode_peer_report(reports.at(who.low)).text());
      }
    }
    survey.on_reply(reply);
  }
  [[nodiscard]] std::string explanation() const { return recovery.conflict().value_or(chain_conflict{}).explanation; }
};

TEST_CASE("a chain in memory begins again when all its nodes report that they have no copy", "[node][lives]") {
  restarted_replica all;
  SECTION("one runs an older release") {
    all.older_answers[3] = "none 5";
  }
  SECTION("the spare has left") {
    all.facts.members.back().state = member_state::left;
  }
  CHECK(all.restarts());
}

TEST_CASE("a copy that a node kept when the chain dropped it prevents an empty restart", "[node][lives]") {
  restarted_replica all;
  SECTION("it runs this release") {
    all.reports[4].last = {4, 9};
  }
  SECTION("it runs an older release") {
    all.older_answers[4] = "7 9";
  }
  CHECK_FALSE(all.restarts());
  CHECK_THAT(all.explanation(), Contains("with an older copy: n4"));
}

TEST_CASE("a node that may have a copy prevents an empty restart, even after it is forgotten", "[node][lives]") {
  restarted_replica all;
  SECTION("it does not answer") {
    all.reports.erase(4);
  }
  SECTION("it has failed") {
    all.facts.members.back().state = member_state::failed;
  }
  SECTION("it knows another view") {
    all.reports[4].view_epoch = 6;
  }
  SECTION("it cannot read its disk") {
    all.reports[4].is_blocked = true;
  }
  SECTION("it runs an older release, and has just started") {
    all.older_answers[4] = "none 0";
  }
  CHECK_FALSE(all.restarts());
  CHECK_THAT(all.explanation(), Contains("whether they have a copy: n4"));
  all.facts.members.pop_back();
  CHECK_FALSE(all.restarts());
}

TEST_CASE("a node answers that it has no copy only if it serves none and has read its disk", "[node][lives]") {
  replication::replica_status here;
  here.view.epoch = 5;
  CHECK_FALSE(answer_on_copy("", here));
  CHECK(answer_on_copy("epoch", here) == "none 5");
  here.role = replication::role::head;
  CHECK(answer_on_copy("epoch", here) == "0 0");
  here.last = 3;
  here.last_epoch = 4;
  CHECK(answer_on_copy("", here) == "0 3");
  CHECK(answer_on_copy("version", here) == "0 3@4");
  here.disk_remark = "reading the data from disk: 40 %";
  CHECK(answer_on_copy("epoch", here) == "none 0");
}

}  // namespace
}  // namespace artillery::detail::loss_recovery_tests
