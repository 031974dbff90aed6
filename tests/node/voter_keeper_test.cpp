#include "node/procedures/voter_keeper.hpp"

#include <algorithm>

#include "catch.hpp"
#include "node/chain_tags.hpp"
#include "node/procedures/replace_procedure.hpp"
#include "surveyed_step.hpp"

namespace artillery::detail::voter_tests {
namespace {

using namespace std::chrono_literals;
using membership::member_state;
using replication::view_change;

node_id id(char name) {
  return {1, static_cast<std::uint64_t>(name)};
}

std::vector<replication::member> nodes(std::string_view names) {
  std::vector<replication::member> all;
  for (const char each : names)
    all.push_back({{id(each), 1}, endpoint::v4(10, 0, 0, static_cast<std::uint8_t>(each), 7000)});
  return all;
}

/// Node a, in a cluster of the nodes a to f. A text lists nodes by their names.
struct voting_node {
  node_settings settings;
  node_facts facts;
  replication::view& chain = facts.replica.view;
  std::string staying;
  node_id nominee;
  peer_survey survey;
  voter_keeper keeper;
  replace_procedure replace;
  node_output out;

  voting_node(std::string_view replicas, std::string_view voters, std::size_t size = 3) {
    settings.id = id('a');
    settings.expect = size;
    settings.stores_objects = true;
    for (const replication::member& each : nodes("abcdef")) {
      membership::member& one = facts.members.emplace_back();
      one.id = each.id.node;
      one.at = each.at;
      one.tags = {{"replica", to_string(replica_tag{one.at, 1, size, 7001})}, {"chain", to_string(chain_tag{{}, 99})}};
    }
    facts.self = member('a');
    facts.replica.self = {id('a'), 1};
    facts.replica.role = replication::role::head;
    chain.storage = replication::storage_mode::disk;
    adopt(replicas, voters);
  }
  void adopt(std::string_view replicas, std::string_view voters) {
    ++chain.epoch;
    chain.replicas = nodes(replicas);
    chain.voters = nodes(voters);
  }
  membership::member& member(char name) { return *std::ranges::find(facts.members, id(name), &membership::member::id); }
  void set(std::string_view names, member_state state) {
    for (const char each : names) member(each).state = state;
  }
  void remove_directories(std::string_view names) {
    for (const char each : names)
      member(each).tags["replica"] = to_string(replica_tag{member(each).at, 1, 3, 7001, true, false});
  }
  void set_zones(std::string_view zones) {
    for (std::size_t i = 0; i < zones.size(); ++i) facts.members[i].tags["zone"] = zones.substr(i, 1);
  }
  template <class Action>
  [[nodiscard]] const Action* find() const {
    for (const node_action& each : out.actions) {
      if (const auto* found = std::get_if<Action>(&each)) return found;
    }
    return nullptr;
  }
  /// Updates the procedures after this time. Returns the voters that they propose.
  std::string after(duration time) {
    facts.now += time;
    out = {};
    {
      surveyed_step step{settings, facts, out, survey};
      for (const char each : staying) step.confirmed_staying.push_back(id(each));
      replace.update(step, true);
      keeper.update(step);
      nominee = step.nominee;
    }
    std::string names;
    if (const auto* change = find<action::change_voter>()) {
      for (const replication::member& each : change->what.to) names += static_cast<char>(each.id.node.low);
    }
    std::ranges::sort(names);
    return names;
  }
  void end_hand_over(std::error_code error = {}) {
    keeper.on_reply({{ticket::owner::voters}, error});
    CHECK(after(0s).empty());
  }
  /// Lets these nodes answer the next question as healthy ones. Returns the change of the view that follows.
  std::optional<view_change> change_if_healthy(std::string_view names) {
    after(5s);
    const auto* const asked = find<action::ask_members>();
    if (asked == nullptr) return std::nullopt;
    node_reply reply{asked->reply};
    const bytes answer = encode_peer_report({.can_host = true,
                                             .is_sound = true,
                                             .is_durable = true,
                                             .keeps_vote = true,
                                             .epoch = chain.epoch,
                                             .has_size = true});
    for (const char each : names) reply.answers.emplace_back(id(each), answer.text());
    survey.on_reply(reply);
    after(0s);
    const auto* const change = find<action::change_view>();
    return change == nullptr ? std::nullopt : std::optional{change->what};
  }
};

TEST_CASE("a vote follows the replica at once", "[node][voters]") {
  voting_node a{"abd", "abc"};
  SECTION("the voter runs as a spare") {}
  SECTION("it has failed") {
    a.set("c", member_state::failed);
  }
  SECTION("membership has forgotten it") {
    a.facts.members.erase(a.facts.members.begin() + 2);
  }
  SECTION("it has lost its directory") {
    a.facts.votes.lost = {{id('c'), 1}};
  }
  SECTION("it runs as a client") {
    a.member('c').tags.clear();
  }
  CHECK(a.after(0s) == "abd");
}

TEST_CASE("a spare takes the vote of an absent node after it has answered its nomination", "[node][voters]") {
  voting_node a{"ab", "abc"};
  a.set("cef", member_state::failed);
  a.member('d').tags.clear();
  const bool has_directory = GENERATE(true, false);
  const auto answer = [&](bool stays) {
    node_reply reply{a.find<action::ask_members>()->reply};
    const peer_report of_d{.can_host = stays, .is_sound = true, .keeps_vote = has_directory, .voter_port = 7001};
    reply.answers.emplace_back(id('d'), encode_peer_report(of_d).text());
    a.survey.on_reply(reply);
    return a.after(1ms);
  };
  CHECK(a.after(1s).empty());
  CHECK(answer(true).empty());
  CHECK(a.nominee == (has_directory ? id('d') : node_id{}));
  if (!has_directory) return;
  CHECK(a.after(1ms).empty());
  const bool stays = GENERATE(true, false);
  CHECK(answer(stays) == (stays ? "abd" : ""));
  CHECK(a.nominee == (stays ? id('d') : node_id{}));
}

TEST_CASE("a voter that cannot write for replace_after hands its vote over", "[node][voters]") {
  voting_node a{"bac", "abc"};
  a.facts.votes.voted_genesis = 99;
  a.facts.votes.votes = false;
  a.after(0s);
  SECTION("to the node that has taken its replica") {
    a.adopt("bcd", "abc");
    a.facts.replica.role = replication::role::none;
  }
  SECTION("to a spare, which the tail must admit first") {
    a.facts.now += 10min;
    a.change_if_healthy("d");
    REQUIRE(a.find<action::send_message>() != nullptr);
    CHECK(a.find<action::send_message>()->to == id('c'));
    a.adopt("bacd", "abc");
  }
  CHECK(a.after(1min) == "bcd");
}

TEST_CASE("an absent voter keeps its vote", "[node][voters]") {
  voting_node a{"abd", "abc"};
  a.set("c", member_state::failed);
  SECTION("while the chain still uses its replica") {
    a.adopt("abcd", "abc");
  }
  SECTION("without a successor") {
    a.adopt("ab", "abc");
  }
  SECTION("while the successor is suspected") {
    a.set("d", member_state::suspect);
  }
  SECTION("if replacement is off") {
    a.settings.replace_voters = false;
  }
  SECTION("if another node is the head") {
    a.adopt("bad", "abc");
  }
  SECTION("beside a replica of 0.1") {
    a.facts.replica.without_storage = {{id('b'), 1}};
  }
  SECTION("if most votes would be in memory") {
    a.remove_directories("bd");
  }
  a.after(0s);
  CHECK(a.after(10min).empty());
}

TEST_CASE("voters are swapped one at a time, and another successor follows a failure", "[node][voters]") {
  voting_node a{"abcef", "abcxy", 5};
  CHECK(a.after(0s) == "abcex");
  CHECK(a.after(1min).empty());
  a.end_hand_over(errc::timed_out);
  CHECK(a.after(1s) == "abcfx");
  a.adopt("abcef", "abcfx");
  a.end_hand_over();
  CHECK(a.after(1s) == "abcef");
}

TEST_CASE("a vote that must go moves at once", "[node][voters]") {
  voting_node a{"abd", "abc"};
  a.settings.replace_voters = false;
  CHECK(a.after(1h).empty());
  SECTION("from a removed node") {
    a.chain.kept_out = {id('c')};
  }
  SECTION("from a drained node") {
    a.facts.drained = {id('c')};
  }
  SECTION("from a node without a directory that has left") {
    a.settings.replace_voters = true;
    a.remove_directories("abcd");
    a.set("c", member_state::left);
  }
  CHECK(a.after(0s) == "abd");
}

TEST_CASE("the voters grow in odd steps, and shrink only for a confirmed resize", "[node][voters]") {
  CHECK(voting_node{"ab", "a"}.after(0s).empty());
  CHECK(voting_node{"abc", "a"}.after(0s) == "abc");
  CHECK(voting_node{"abcd", "a", 5}.after(0s) == "abc");
  CHECK(voting_node{"abcd", "abc", 4}.after(0s) == "abcd");
  voting_node a{"abcdef", "abcde"};
  CHECK(a.after(1h).empty());
  a.staying = "abf";
  REQUIRE(a.after(0s) == "abf");
  CHECK(a.find<action::change_voter>()->what.answers_min == 3);
}

TEST_CASE("a vote leaves a zone that holds a majority", "[node][voters]") {
  voting_node a{"bca", "abc"};
  a.set_zones("112233");
  a.facts.replica.candidates = nodes("def");
  CHECK_FALSE(a.change_if_healthy("d"));
  CHECK(a.change_if_healthy("df") == view_change{view_change::kind::add, id('f'), a.chain.epoch});
  a.adopt("abcf", "abc");
  a.settings.replace_voters = false;
  CHECK(a.after(0s).empty());
  a.settings.replace_voters = true;
  CHECK(a.after(0s) == "acf");
}

TEST_CASE("a voter gets a replica again if one zone has all of them", "[node][voters]") {
  voting_node a{"bca", "bde"};
  a.set_zones("111231");
  a.facts.replica.candidates = nodes("ef");
  CHECK(a.change_if_healthy("ef") == view_change{view_change::kind::add, id('e'), a.chain.epoch});
  a.adopt("bcae", "bde");
  CHECK(a.change_if_healthy("bce") == view_change::withdraw(a.chain.epoch));
}

TEST_CASE("a replica withdraws after its vote has moved, once the others are complete", "[node][voters]") {
  CHECK_FALSE(voting_node{"bcda", "bcd"}.change_if_healthy("bcd"));  // an operator has added it
  voting_node a{"bacd", "abc"};
  CHECK_FALSE(a.change_if_healthy("bcd"));
  a.adopt("bacd", "bcd");
  CHECK_FALSE(a.change_if_healthy("bc"));
  a.facts.replica.has_log_entries = true;
  CHECK_FALSE(a.change_if_healthy("bcd"));
  a.facts.replica.has_log_entries = false;
  CHECK(a.change_if_healthy("bcd") == view_change::withdraw(a.chain.epoch));
}

TEST_CASE("a spare node that replaces a voter gets a copy, then the vote, and leaves a spare", "[node][voters]") {
  voting_node a{"abc", "abc"};
  a.replace.begin({7, id('b'), id('e'), 1min}, a.facts.now);
  CHECK(a.after(0s).empty());
  REQUIRE(a.find<action::send_message>() != nullptr);
  CHECK(a.find<action::send_message>()->to == id('c'));
  a.adopt("abce", "abc");
  CHECK(a.after(1s) == "ace");
  a.adopt("abce", "ace");
  a.replace.on_reply({{ticket::owner::replace, 7}, {}, a.chain});
  a.after(0s);
  CHECK(a.find<action::change_view>()->what == view_change::remove(id('b')));
  a.adopt("ace", "ace");
  a.chain.kept_out = {id('b')};
  a.after(0s);
  CHECK(a.find<action::change_view>()->what == view_change::readmit(id('b')));
  a.chain.kept_out.clear();
  a.after(0s);
  CHECK_FALSE(a.out.results.at(0).error);
}

TEST_CASE("the named successor of a lost node takes the place that a spare has filled", "[node][voters]") {
  voting_node a{"abc", "abc"};
  a.after(0s);
  a.adopt("abde", "abd");
  a.replace.begin({7, id('c'), id('e'), 1min}, a.facts.now);
  CHECK(a.after(0s) == "abe");
}

TEST_CASE("a replacement that would give no vote is refused", "[node][voters]") {
  voting_node a{"abcd", "abc"};
  a.facts.drained = {id('e')};
  const std::string pair = GENERATE("dd", "xf", "bc", "be");
  a.replace.begin({7, id(pair[0]), id(pair[1]), 1min}, a.facts.now);
  CHECK(a.after(0s).empty());
  CHECK(a.out.results.at(0).error == errc::invalid_argument);
}

TEST_CASE("a drained node can renew its lost vote", "[node][voters]") {
  voting_node a{"abc", "abc"};
  a.facts.drained = {id('c')};
  a.facts.votes.lost = {{id('c'), 1}};
  a.replace.begin({7, id('c'), id('c'), 1min}, a.facts.now);
  CHECK(a.after(0s) == "abc");
  CHECK(a.out.results.empty());
}

TEST_CASE("a finished replacement can be repeated, also if neither node votes", "[node][voters]") {
  voting_node a{"abd", "abc"};
  a.settings.replace_voters = false;
  a.replace.begin({7, id('e'), id(GENERATE('b', 'd')), 1min}, a.facts.now);
  a.after(0s);
  CHECK(a.out.actions.empty());
  CHECK_FALSE(a.out.results.at(0).error);
}

TEST_CASE("the tail serves only current requests of members", "[node][voters]") {
  voting_node a{"bca", "abc"};
  const auto serves = [&](char from, const std::string& text) {
    membership::message request;
    request.origin = id(from);
    request.payload = bytes{text};
    a.replace.on_request(request);
    a.after(0s);
    return a.find<action::change_view>() != nullptr;
  };
  CHECK(serves('b', "1 add " + to_string(id('e'))));
  CHECK(serves('f', "1 add " + to_string(id('e'))));
  CHECK_FALSE(serves('z', "1 add " + to_string(id('e'))));
  CHECK_FALSE(serves('b', "0 add " + to_string(id('e'))));
  CHECK_FALSE(serves('b', "1 add"));
}

}  // namespace
}  // namespace artillery::detail::voter_tests
