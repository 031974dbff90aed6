#include "artillery/membership/owners.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/random.hpp"
#include "catch.hpp"

namespace artillery::membership::owners_test {
namespace {

member with_number(std::uint64_t number, tag_map tags = {}) {
  member one;
  one.id = {number, 100 + number};
  one.name = std::to_string(number);
  one.tags = std::move(tags);
  return one;
}

/// The members of the test vectors in artillery/membership/owners.hpp.
std::vector<member> documented_members() {
  return {with_number(1, {{"zone", "a"}}),
          with_number(2, {{"zone", "a"}, {"weight", "2"}}),
          with_number(3, {{"zone", "a"}, {"weight", "5"}}),
          with_number(4, {{"zone", "b"}, {"weight", "1"}}),
          with_number(5, {{"zone", "b"}, {"weight", "10"}}),
          with_number(6)};
}

std::string ranking(const std::vector<member>& members, std::string_view key, const owner_options& options = {}) {
  std::string names;
  for (const member& each : owners_of(members, key, SIZE_MAX, options)) names += (names.empty() ? "" : " ") + each.name;
  return names;
}

std::string rankings(const std::vector<member>& members, int keys) {
  std::string all;
  for (int key = 0; key < keys; ++key) all += ranking(members, std::to_string(key));
  return all;
}

}  // namespace

// Never change the expectations of the first two tests: members of all releases must compute the same owners.

TEST_CASE("keys have the owners that artillery/membership/owners.hpp shows", "[membership][owners]") {
  const auto members = documented_members();
  const auto in_three_ways = [&](std::string_view key) {
    return ranking(members, key) + " | " + ranking(members, key, {.zone_tag = ""}) + " | " +
           ranking(members, key, {.weight_tag = "", .zone_tag = ""});
  };
  CHECK(in_three_ways("") == "5 3 6 1 4 2 | 5 3 1 6 4 2 | 1 6 5 3 4 2");
  CHECK(in_three_ways("leader") == "5 2 6 3 4 1 | 5 2 3 1 6 4 | 5 2 1 6 3 4");
  CHECK(in_three_ways("user/42") == "4 6 3 5 2 1 | 4 5 6 3 2 1 | 4 6 5 2 1 3");
  CHECK(in_three_ways(std::string_view{"\x00\xff\x80", 3}) == "5 1 6 2 4 3 | 5 1 2 3 4 6 | 1 5 2 3 4 6");
  CHECK(detail::hash_name(rankings(members, 2'000)) == 0xf845f64cb5280e66U);
}

TEST_CASE("the last bit of a cost decides between owners, and the draw breaks a tie", "[membership][owners]") {
  constexpr std::uint32_t first_cost = 2'164'568'443;
  constexpr std::uint32_t second_cost = 1'294'255'664;
  const auto with_weights = [](std::uint32_t first, std::uint32_t second) {
    return ranking(
        {with_number(1, {{"weight", std::to_string(first)}}), with_number(2, {{"weight", std::to_string(second)}})},
        "k11");
  };
  CHECK(with_weights(first_cost, second_cost) == "2 1");
  CHECK(with_weights(first_cost + 1, second_cost) == "1 2");
}

TEST_CASE("neither the order of the members nor the count changes the order of owners", "[membership][owners]") {
  auto members = documented_members();
  detail::random random{1};
  for (int i = 0; i < 200; ++i) {
    const std::string key = std::to_string(i);
    auto expected = owners_of(documented_members(), key, members.size());
    expected.resize(random.below(members.size() + 1));
    std::swap(members.front(), members[1 + random.below(members.size() - 1)]);
    REQUIRE(owners_of(members, key, expected.size()) == expected);
  }
}

TEST_CASE("only present members with all tags and a weight own keys", "[membership][owners]") {
  std::vector members{with_number(1, {{"disk", "ssd"}, {"role", "db"}, {"share", "0"}})};
  CHECK(ranking(members, "k", {.tags = {{"role", "db"}}}) == "1");
  CHECK(ranking(members, "k", {.tags = {{"role", "db"}, {"disk", "hdd"}}}).empty());
  CHECK(ranking(members, "k", {.tags = {{"rack", ""}}}).empty());
  CHECK(ranking(members, "k", {.weight_tag = "share"}).empty());
  for (const auto state : {member_state::suspect, member_state::failed, member_state::left}) {
    members.front().state = state;
    CHECK(ranking(members, "k").empty() == (state != member_state::suspect));
  }
  CHECK(ranking({}, "k").empty());
}

TEST_CASE("an invalid weight counts as 1", "[membership][owners]") {
  const auto with_weight = [](const char* text) {
    return rankings({with_number(1), with_number(2, {{"weight", text}})}, 50);
  };
  for (const char* text : {"", "-9", "+9", " 9", "9 ", "0.5", "0x9", "9e3", "heavy", "4294967296"}) {
    CAPTURE(text);
    CHECK(with_weight(text) == with_weight("1"));
  }
  CHECK(with_weight("010") == with_weight("10"));
  CHECK(with_weight("4294967295") != with_weight("1"));
}

TEST_CASE("a member owns a share of the keys that is proportional to its weight", "[membership][owners]") {
  const auto members = documented_members();
  constexpr std::array weights{1, 2, 5, 1, 10, 1};
  std::array<int, weights.size()> owned{};
  for (int key = 0; key < 20'000; ++key) ++owned.at(owners_of(members, std::to_string(key)).at(0).id.high - 1);
  for (std::size_t i = 0; i < weights.size(); ++i) {
    CHECK(owned[i] > weights[i] * 920);
    CHECK(owned[i] < weights[i] * 1'080);
  }
}

TEST_CASE("a member that joins moves keys only to itself", "[membership][owners]") {
  const auto before = documented_members();
  auto after = before;
  after.push_back(with_number(7, {{"weight", "3"}, {"zone", "b"}}));
  for (int key = 0; key < 1'000; ++key) {
    const auto owners = owners_of(after, std::to_string(key));
    if (owners.at(0) != after.back()) REQUIRE(owners == owners_of(before, std::to_string(key)));
  }
}

TEST_CASE("a zone gets a second owner only when all zones have one", "[membership][owners]") {
  for (int key = 0; key < 100; ++key) {
    std::string zones;
    for (const member& each : owners_of(documented_members(), std::to_string(key), 6))
      zones += each.tags.empty() ? "-" : each.tags.at("zone");
    REQUIRE(std::ranges::is_permutation(zones.substr(0, 3), std::string_view{"ab-"}));
    REQUIRE(zones.at(3) != zones.at(4));
  }
}

}  // namespace artillery::membership::owners_test
