#include "node/chain_tags.hpp"

#include <array>
#include <cstdint>
#include <string>

#include "artillery/membership/types.hpp"
#include "artillery/node/types.hpp"
#include "catch.hpp"
#include "node/user_tags.hpp"

using namespace artillery;
using namespace artillery::detail;

TEST_CASE("formatting and parsing a replica or chain tag preserves its content", "[node][bootstrap]") {
  const replica_tag replica{endpoint::v4(192, 0, 2, 1, 7000), 0x1234567890abcdefU, 3, 7001};
  CHECK(to_string(replica) == "192.0.2.1:7000 1234567890abcdef 3 7001");
  CHECK(parse_replica_tag(to_string(replica)) == replica);

  replica_tag without_leases = replica;
  without_leases.uses_leases = false;
  CHECK(to_string(without_leases) == "192.0.2.1:7000 1234567890abcdef 03 7001");
  CHECK(parse_replica_tag(to_string(without_leases)) == without_leases);

  replica_tag without_directory = replica;
  without_directory.keeps_vote = false;
  CHECK(to_string(without_directory) == "192.0.2.1:7000 1234567890abcdef 3 07001");
  CHECK(parse_replica_tag(to_string(without_directory)) == without_directory);

  const chain_tag confirmed{{1, 0xffffffffffffffffU, 3}, 0};
  CHECK(to_string(confirmed) == "0000000000000001,ffffffffffffffff,0000000000000003");
  CHECK(parse_chain_tag(to_string(confirmed)) == confirmed);
  const chain_tag founded{{}, 0x1234567890abcdefU};
  CHECK(to_string(founded) == "genesis 1234567890abcdef");
  CHECK(parse_chain_tag(to_string(founded)) == founded);
}

TEST_CASE("malformed replica and chain tags are rejected", "[node][bootstrap]") {
  for (const char* text :
       {"", " ", "192.0.2.1:7000", "192.0.2.1:7000 1234567890abcdef", "192.0.2.1:7000 1234567890abcdef 3",
        "192.0.2.1:7000 12 3 1", "192.0.2.1:0 1234567890abcdef 3 1", "0.0.0.0:7000 1234567890abcdef 3 1",
        "192.0.2.1:7000 0000000000000000 3 1", "192.0.2.1:7000 1234567890ABCDEF 3 1",
        "192.0.2.1:7000 1234567890abcdef 0 1", "192.0.2.1:7000 1234567890abcdef 8 1",
        "192.0.2.1:7000 1234567890abcdef 3 4 5", "192.0.2.1:7000 1234567890abcdef -3 1",
        "192.0.2.1:7000 1234567890abcdef 3 0", "192.0.2.1:7000 1234567890abcdef 1 1",
        "192.0.2.1:7000 1234567890abcdef 3 65536", "192.0.2.1:7000 1234567890abcdef 99999999999999999999999 1",
        "host:7000 1234567890abcdef 3 1"}) {
    CAPTURE(text);
    CHECK_FALSE(parse_replica_tag(text));
  }
  const std::string one = "0000000000000001";
  const std::string two = "0000000000000002";
  for (const std::string& text :
       {std::string{}, one, one + ",", one + "," + one, one + ";" + two, one + "," + two + ",", one + "," + two + " ",
        std::string{"genesis "}, "genesis" + one, "genesis " + one + " ", one + "," + "000000000000000g",
        one + "," + "0000000000000000", std::string{"genesis 0000000000000000"}, one + "  " + two}) {
    CAPTURE(text);
    CHECK_FALSE(parse_chain_tag(text));
  }
  std::string eight = one;
  for (char digit = '2'; digit <= '8'; ++digit) eight += ",000000000000000" + std::string(1, digit);
  CHECK_FALSE(parse_chain_tag(eight));
  CHECK(parse_chain_tag(eight.substr(0, 7 * 17 - 1)));
}

TEST_CASE("a truncated or altered chain tag is either rejected or parsed exactly as written", "[node][bootstrap]") {
  for (const chain_tag& tag :
       {chain_tag{{0x1111111111111111U, 0x2222222222222222U, 3}, 0}, chain_tag{{}, 0x1111111111111111U}}) {
    const std::string whole = to_string(tag);
    for (std::size_t size = 0; size < whole.size(); ++size) {
      const auto parsed = parse_chain_tag(std::string_view{whole}.substr(0, size));
      CHECK((!parsed || to_string(*parsed) == whole.substr(0, size)));
    }
    for (std::size_t at = 0; at < whole.size(); ++at) {
      std::string changed = whole;
      changed[at] = static_cast<char>(changed[at] ^ 1);
      const auto parsed = parse_chain_tag(changed);
      CHECK((!parsed || to_string(*parsed) == changed));
    }
  }
}

TEST_CASE("replica and chain tags of maximum size fit into the tags of a member", "[node][bootstrap]") {
  std::array<std::uint8_t, 16> address{};
  address.fill(0xee);
  for (std::size_t expect = 1; expect <= node_config::expect_max; ++expect) {
    const replica_tag replica{endpoint::v6(address, 65535, 4294967295U), ~0ULL, expect, 65535};
    std::size_t size = node_config::replica_tag.size() + to_string(replica).size() + 2;
    if (expect > 1)
      size += node_config::chain_tag.size() + to_string(chain_tag{chain_list(expect, ~0ULL), 0}).size() + 2;
    CHECK(size <= chain_tags_size_max(expect));
    CHECK(chain_tags_size_max(expect) < membership::tags_size_max);
  }
  CHECK(node_config::tags_size_max(7) >= 32);
}

TEST_CASE("a node of any size can publish its list beside a zone, also with keys, shards and a long address",
          "[node]") {
  std::array<std::uint8_t, 16> address{};
  address.fill(0xee);
  const std::size_t shards = GENERATE(0U, 256U);
  const std::string key{shards == 0 ? node_config::chain_tag : root_chain_tag};
  chain_tag confirmed{{~0ULL}};
  for (std::size_t expect = 2; expect <= node_config::expect_max; ++expect) {
    CAPTURE(shards, expect);
    confirmed.list.push_back(0x9e3779b97f4a7c15ULL * expect);
    membership::tag_map tags{{"zone", "northamerica-northeast1-a"}};
    CHECK(membership::size_of(tags) <= node_config::tags_size_max(expect, true));
    tags.emplace(node_config::replica_tag, to_string(replica_tag{endpoint::v6(address, 65535), ~0ULL, expect, 65535}));
    tags.emplace(node_config::chain_tag, to_string(confirmed));
    tags.emplace(node_config::keys_tag, "3fc1 1000");
    if (shards != 0) publish_as_root(tags, shards, "65535 0 1 0 0");
    const bool fits = membership::size_of(tags) <= membership::tags_size_max;

    shorten_chain_tag(tags, key);
    CHECK(membership::size_of(tags) <= membership::tags_size_max);
    CHECK(parse_chain_tag(tags.at(key)) == confirmed);
    CHECK((tags.at(key) == to_string(confirmed)) == fits);  // released agents read only that form
  }
}

TEST_CASE("a short list is refused unless each of its numbers is complete and valid", "[node]") {
  CHECK(parse_chain_tag("=AAAAAAAAAABAAAAAAAAAAC") == chain_tag{{1, 2}});
  for (const char* text : {"=", "=AAAAAAAAAAB", "=AAAAAAAAAABAAAAAAAAAAB", "=AAAAAAAAAABAAAAAAAAAAA",
                           "=AAAAAAAAAABAAAAAAAAAACA", "=AAAAAAAAAABQAAAAAAAAAC", "=AAAAAAAAAABAAAAAAAAAA*"})
    CHECK_FALSE(parse_chain_tag(text));
}

TEST_CASE("a root of any size leaves room for the tag of a zone", "[node]") {
  node_config config;
  config.chains.count = 12;
  for (config.expect = 1; config.expect <= node_config::expect_max; ++config.expect) {
    CHECK_FALSE(check_user_tags({{"zone", "northamerica-northeast1-a"}}, config).error);
    CHECK(check_user_tags({{"zone", std::string(200, 'x')}}, config).error == errc::too_large);
  }
}
