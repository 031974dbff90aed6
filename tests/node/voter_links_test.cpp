#include "node/survey/voter_links.hpp"

#include <algorithm>
#include <functional>
#include <string_view>

#include "catch.hpp"
#include "node/life_cycle/witnesses.hpp"

namespace artillery::detail::voter_link_tests {
namespace {

using namespace std::chrono_literals;

node_id id(char name) {
  return {1, static_cast<std::uint64_t>(name)};
}

/// The voters a, b and c, and the spare d. One of them asks.
struct linked_nodes {
  node_settings settings;
  node_facts facts;
  voter_links links;
  std::function<bool(char, char)> passes = [](char, char) { return true; };
  std::string_view older;
  int rounds = 0;

  explicit linked_nodes(char self) {
    settings.id = id(self);
    settings.expect = 3;
    facts.now = time_point{1h};
    facts.replica.view.epoch = 1;
    for (const char each : std::string_view{"abcd"}) {
      facts.members.emplace_back().id = id(each);
      if (each != 'd') facts.replica.view.voters.push_back({{id(each), 1}, {}});
    }
  }

  void cut(char one, char other) {
    passes = [=](char from, char to) { return std::minmax(from, to) != std::minmax(one, other); };
  }

  [[nodiscard]] std::string answer_of(char witness) const {
    if (older.contains(witness)) return {};
    std::vector<node_id> reached;
    for (const char each : std::string_view{"abc"}) {
      if (each != witness && passes(witness, each)) reached.push_back(id(each));
    }
    return std::string{witnesses::question_about(reached, {}).text()};  // an answer has the same form
  }

  void update() {
    node_output out;
    node_step step{settings, facts, out};
    links.update(step);
    for (const auto& each : out.actions) {
      const auto& asked = std::get<action::ask_members>(each);
      node_reply reply{asked.reply};
      for (const char who : std::string_view{"abc"}) {
        if (std::ranges::count(asked.members, id(who)) != 0 && passes(static_cast<char>(settings.id.low), who))
          reply.answers.emplace_back(id(who), answer_of(who));
      }
      ++rounds;
      links.on_reply(std::move(reply));
    }
  }

  std::set<voter_links::link> check() {
    rounds = 0;
    facts.now += 1s;
    for (links.begin(); links.is_open();) update();
    return links.cut();
  }
};

TEST_CASE("any node finds a cut link between two voters, and its repair", "[node][voters]") {
  linked_nodes at{GENERATE('a', 'b', 'c', 'd')};
  CHECK(at.check().empty());
  CHECK(at.rounds == 1);
  at.cut('a', 'b');
  CHECK(at.check() == std::set<voter_links::link>{{id('a'), id('b')}});
  at.cut('a', 'd');
  CHECK(at.check().empty());
}

TEST_CASE("a cut link between voters is forgotten without further questions", "[node][voters]") {
  linked_nodes at{'c'};
  at.cut('a', 'b');
  REQUIRE_FALSE(at.check().empty());
  at.rounds = 0;
  at.facts.now += 1min;
  at.update();
  CHECK(at.links.cut().empty());
  CHECK(at.rounds == 0);
}

TEST_CASE("a silent voter or lost probes are no cut link", "[node][voters]") {
  linked_nodes at{'c'};
  at.passes = [](char from, char to) { return from != 'a' && to != 'a'; };
  CHECK(at.check().empty());
  at.passes = [&at](char from, char to) {
    return from == 'c' || to == 'c' || at.rounds == voter_links::rounds_max - 1;
  };
  CHECK(at.check().empty());
  CHECK(at.rounds == voter_links::rounds_max);
}

TEST_CASE("a link to a voter of an older release is tested from its other end", "[node][voters]") {
  linked_nodes at{'c'};
  at.older = "ab";
  CHECK(at.check().empty());
  at.older = "a";
  CHECK(at.check().empty());
  at.cut('a', 'b');
  CHECK(at.check().size() == 1);
}

}  // namespace
}  // namespace artillery::detail::voter_link_tests
