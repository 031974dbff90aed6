// Tests how nodes find each other again after a restart, by the addresses in their directories.
#include <algorithm>
#include <fstream>
#include <map>
#include <string>

#include "artillery/node.hpp"
#include "catch.hpp"
#include "node/node_world.hpp"
#include "support/scratch_directory.hpp"

using namespace artillery;
using namespace node_world;

namespace {

/// Nodes that find others only through seeds, and keep their addresses.
class remembering_nodes {
public:
  watched& start(const std::string& name, const endpoint& seed = {}) {
    node_config config = all.config(0);
    config.name = name;
    config.discover = false;
    config.directory = scratch_.file(name);
    if (!seed.is_none()) config.seeds = {seed};
    if (const auto known = places_.find(name); known != places_.end()) config.bind = known->second;
    watched& one = all.start(config);
    REQUIRE(all.until([&] { return one.node->status().running && !one.node->status().membership.is_none(); }));
    places_[name] = one.node->status().membership;
    return one;
  }
  [[nodiscard]] const endpoint& place(const std::string& name) const { return places_.at(name); }
  /// Whether the directory of one node has the address of another.
  [[nodiscard]] bool remembers(const std::string& name, const std::string& other) const {
    std::ifstream in{scratch_.file(name) + "/members"};
    const std::string text{std::istreambuf_iterator<char>{in}, {}};
    return text.find(to_string(place(other)) + "\n") != std::string::npos;
  }
  /// Ends the process of a node, as far as others can see.
  void crash(watched& one) {
    one.node.reset();
    REQUIRE(all.until([&] { return one.ended.has_value(); }));
  }

  world all;

private:
  support::scratch_directory scratch_;
  std::map<std::string, endpoint> places_;
};

bool is_together(const watched& a, const watched& b) {
  const auto sees_another = [](const watched& one) {
    const auto members = one.node->members();
    return std::count_if(members.begin(), members.end(),
                         [](const auto& each) { return each.state == membership::member_state::alive; }) == 2;
  };
  return sees_another(a) && sees_another(b);
}

}  // namespace

TEST_CASE("nodes that restart at the same time find each other again, although their seed is gone for good",
          "[node][restart]") {
  remembering_nodes at;
  watched& seed = at.start("seed");
  watched& a = at.start("a", at.place("seed"));
  watched& b = at.start("b", at.place("seed"));
  REQUIRE(at.all.until([&] { return at.remembers("a", "b") && at.remembers("b", "a"); }));
  SECTION("after a crash") {
    at.crash(seed);
    at.crash(a);
    at.crash(b);
  }
  SECTION("after all have left") {
    int over = 0;
    for (watched* one : {&seed, &a, &b}) one->node->async_leave([&](std::error_code) { ++over; });
    REQUIRE(at.all.until([&] { return over == 3; }));
    for (watched* one : {&seed, &a, &b}) at.crash(*one);
  }
  const watched& a_again = at.start("a", at.place("seed"));
  const watched& b_again = at.start("b", at.place("seed"));
  CHECK(at.all.until([&] { return is_together(a_again, b_again); }));
}

TEST_CASE("a node forgets the address of a member that has left", "[node][restart]") {
  remembering_nodes at;
  at.start("a");
  watched& b = at.start("b", at.place("a"));
  REQUIRE(at.all.until([&] { return at.remembers("a", "b"); }));
  CHECK_FALSE(at.all.error_of([&](auto done) { b.node->async_leave(std::move(done)); }));
  CHECK(at.all.until([&] { return !at.remembers("a", "b"); }));
  CHECK(at.remembers("b", "a"));
}
