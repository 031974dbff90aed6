#include "discovery_dht/known_slots.hpp"

#include <chrono>
#include <set>
#include <string>

#include "base/random.hpp"
#include "catch.hpp"
#include "discovery_dht/slot_list.hpp"

using namespace artillery;
using discovery::dht::known_slots;
using std::chrono::minutes;
using std::chrono::seconds;

namespace {

constexpr node_id own{1, 1};
constexpr node_id other{2, 2};
constexpr std::chrono::microseconds wall = std::chrono::hours{480'000};
constexpr time_point start{std::chrono::hours{1}};

discovery::record a_record(const std::string& name, std::uint64_t instance = 7) {
  discovery::record made;
  made.what.type = "kv";
  made.what.protocol = "udp";
  made.what.name = name;
  made.what.instance = {3, instance};
  made.what.endpoints = {endpoint::v4(10, 0, 0, 1, 9000)};
  made.what.ttl = minutes{2};
  made.node = other;
  made.written = wall;
  return made;
}

/// The table of a node, and the time.
struct fixture {
  known_slots slots{"shop", own, seconds{30}};
  time_point now = start;

  std::optional<known_slots::change> receive(known_slots::slot at, std::int64_t sequence, const discovery::record& what,
                                             const std::string& cluster = "shop") {
    const auto value = encode_record(what, cluster);
    return slots.receive(at, sequence, value, now, wall + std::chrono::floor<std::chrono::microseconds>(now - start));
  }
};

}  // namespace

TEST_CASE("the largest valid service fits into a value of the table", "[dht]") {
  discovery::record largest = a_record(std::string(discovery::service::name_max, 'n'));
  largest.what.type = std::string(discovery::service::type_max, 't');
  largest.what.protocol = std::string(discovery::service::protocol_max, 'p');
  largest.what.endpoints.assign(discovery::service::endpoints_max, *parse_endpoint("[fe80::1:2:3:4%4000000000]:65535"));
  largest.what.txt.assign(133, {"k", ""});  // three bytes each: as many entries as possible
  REQUIRE(largest.what.validate() == "");
  constexpr std::size_t value_max = 1'000 - 4;  // BEP 44, without the length in front of the text
  CHECK(encode_record(largest, "shop").size() > 700);
  CHECK(encode_record(largest, "shop").size() <= value_max);
}

TEST_CASE("a value is reported once, and again when it was written again", "[dht]") {
  fixture node;
  const auto found = node.receive(5, 10, a_record("a"));
  REQUIRE(found);
  CHECK_FALSE(found->is_lost);
  CHECK(found->node == other);
  CHECK(found->what.ttl == minutes{2});
  CHECK_FALSE(node.receive(5, 10, a_record("a")));
  CHECK_FALSE(node.receive(5, 9, a_record("an old copy")));
  CHECK(node.receive(5, 11, a_record("b"))->what.name == "b");
  CHECK(node.slots.services("kv", node.now).size() == 1);
  CHECK(node.slots.services("other", node.now).empty());
}

TEST_CASE("a withdrawn service is lost, unless its node has moved it to another slot", "[dht]") {
  fixture node;
  REQUIRE(node.receive(5, 10, a_record("a")));
  REQUIRE(node.receive(6, 11, a_record("a")));
  CHECK_FALSE(node.slots.receive(5, 12, {}, node.now, wall));
  const auto lost = node.slots.receive(6, 13, {}, node.now, wall);
  REQUIRE(lost);
  CHECK(lost->is_lost);
  CHECK(node.slots.services("", node.now).empty());
}

TEST_CASE("values of nodes whose clock is wrong count when they are written again", "[dht]") {
  fixture node;
  discovery::record late = a_record("a clock that is slow");
  late.written = wall - std::chrono::hours{5};
  CHECK_FALSE(node.receive(5, 10, late));
  CHECK(node.slots.counts().outdated == 1);
  node.now += minutes{1};
  late.written += minutes{1};
  const auto found = node.receive(5, 11, late);
  REQUIRE(found);
  CHECK(found->what.ttl == minutes{1});  // it may be as old as the last look

  discovery::record early = a_record("a clock that is fast", 8);
  early.written = std::chrono::microseconds::max();
  CHECK(node.receive(6, 10, early)->what.ttl == minutes{2});
  early.written = std::chrono::microseconds::min();
  CHECK_FALSE(node.receive(7, 10, early));
}

TEST_CASE("damaged values, and those of other clusters, are ignored and counted", "[dht]") {
  fixture node;
  CHECK_FALSE(node.receive(1, 10, a_record("a"), "another cluster"));
  CHECK(node.slots.counts().refused == 1);
  detail::random random{1};
  const auto sound = encode_record(a_record("a"), "shop");
  for (std::int64_t i = 0; i < 20'000; ++i) {
    auto damaged = sound;
    const std::uint64_t at = random.below(damaged.size());
    damaged[at] ^= static_cast<std::byte>(random.between(1, 255));
    if (i % 2 == 0) damaged.resize(at + 1);
    CHECK_FALSE(node.slots.receive(2, 11 + i, damaged, node.now, wall));
  }
  CHECK(node.slots.counts().refused == 20'001);
}

TEST_CASE("a table full of values fills neither memory nor the application", "[dht]") {
  fixture node;
  std::size_t found = 0;
  for (std::uint16_t i = 1; i < 5'000; ++i) found += node.receive(i, 10, a_record("a", i)).has_value() ? 1U : 0U;
  CHECK(found == known_slots::services_of_node_max);
  for (std::uint16_t i = 5'000; i < 10'000; ++i) {
    discovery::record made = a_record("a", i);
    made.node = {4, i};
    found += node.receive(i, 10, made).has_value() ? 1U : 0U;
  }
  CHECK(found == known_slots::slots_max);
  CHECK(node.slots.size() == known_slots::slots_max);
}

TEST_CASE("slots without a service are read less often", "[dht]") {
  fixture node;
  node.slots.add(1, node.now);
  node.slots.add(2, node.now);
  CHECK(node.slots.take_due(node.now, 1).size() == 1);
  CHECK(node.slots.take_due(node.now, 8).size() == 1);
  CHECK(node.slots.take_due(node.now, 8).empty());
  REQUIRE(node.receive(1, 10, a_record("a")));
  CHECK_FALSE(node.slots.receive(2, 10, {}, node.now, wall));
  int reads_of_first = 0;
  int reads_of_second = 0;
  for (std::int64_t i = 1; i <= 16; ++i) {
    node.now = start + i * seconds{30};
    static_cast<void>(node.receive(1, 10 + i, a_record("a")));
    for (const auto at : node.slots.take_due(node.now, 8)) ++(at == 1 ? reads_of_first : reads_of_second);
  }
  CHECK(reads_of_first == 16);
  CHECK(reads_of_second == 4);
}

TEST_CASE("a full list of slots names the newest one at once, and all others in time", "[dht]") {
  using discovery::dht::slot_list;
  slot_list list;
  detail::random random{1};
  for (std::uint16_t at = 1; at <= 2'000; ++at) list.add(at, start + at * std::chrono::milliseconds{1});
  list.remove(2'000);
  CHECK(list.answer(random).front() == 1'999);
  std::set<slot_list::slot> named;
  for (int i = 0; i < 300; ++i)
    for (const auto at : list.answer(random)) named.insert(at);
  CHECK(named.size() == slot_list::slots_max - 1);
  list.expire(start + minutes{46});
  CHECK(list.empty());
}
