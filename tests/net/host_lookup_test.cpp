// Tests names in the forms that users write them, and answers of name servers.
#include "net/host/host_lookup.hpp"

#include <array>
#include <string>
#include <vector>

#include "base/random.hpp"
#include "catch.hpp"
#include "net/host/dns_answer.hpp"

namespace artillery::net {
namespace {

std::vector<std::byte> from_hex(std::string_view text) {
  std::vector<std::byte> result;
  for (std::size_t i = 0; i + 1 < text.size(); i += 2)
    result.push_back(static_cast<std::byte>(std::stoi(std::string{text.substr(i, 2)}, nullptr, 16)));
  return result;
}

/// Answers that dnsmasq has sent: two servers of _kv._udp.peers.default.svc.test with their addresses, an alias, and a
/// service that is not available.
const std::array recorded{
    from_hex(
        "123485800001000200000003035f6b76045f7564700570656572730764656661756c740373766304746573740000210001c00c0021"
        "000100000007002400000005232a05706f642d310570656572730764656661756c7403737663047465737400c00c00210001000000"
        "07002400000001232905706f642d300570656572730764656661756c7403737663047465737400c073000100010000000500040a00"
        "0001c043000100010000000500040a000002c043001c0001000000050010fd000000000000000000000000000002"),
    from_hex(
        "12348580000100030000000005616c69617304746573740000010001c00c000500010000000300180570656572730764656661756c"
        "7403737663047465737400c028000100010000000500040a000003c028000100010000000500040a000002"),
    from_hex(
        "123485800001000100000000055f6e6f6e65045f75647004746573740000210001c00c0021000100000007000700000000000100")};

std::string as_written(std::string_view text) {
  const auto name = parse_host_name(text, 7946);
  return name ? (name->is_service ? "SRV " : "") + name->host + " " + std::to_string(name->port) : "invalid";
}

}  // namespace

TEST_CASE("a name is a host, a host and a port, or a service", "[net][dns]") {
  CHECK(as_written("db.example") == "db.example 7946");
  CHECK(as_written("db.example:99") == "db.example 99");
  CHECK(as_written("[fe80::1]:99") == "fe80::1 99");
  CHECK(as_written("fe80::1") == "fe80::1 7946");
  CHECK(as_written("_kv._udp.example") == "SRV _kv._udp.example 7946");
  CHECK(as_written("srv:kv.example") == "SRV kv.example 7946");
  CHECK(as_written("srv:99") == "srv 99");
  CHECK(as_written("_kv.example") == "_kv.example 7946");
  for (const char* bad :
       {"", ":7946", "db:", "db:x", "db:0", "db:70000", "[fe80::1", "[fe80::1]99", "srv:", "srv::9"}) {
    CAPTURE(bad);
    CHECK(as_written(bad) == "invalid");
  }
  for (const char* host : {"10.0.0.2", "db_1.example.", "3f2a", "1.example", "fe80::1%eth0"})
    CHECK(as_written(host) == std::string{host} + " 7946");
  for (const char* never : {"127.000.000.010", "10.1", "0x7f000001", "7946", "10.0.0.256", "10.0.0.2.7946",
                            "10.0.0.2/24", "a;b", "a,b", "a b", "root@db", "${SEED}", "a..b", ".", "a:b:c"}) {
    CAPTURE(never);
    CHECK(as_written(never) == "invalid");
  }
  CHECK(as_written(std::string(254, 'x')) == "invalid");
}

TEST_CASE("the answer for a service has its servers, best first, and their addresses", "[net][dns]") {
  const auto answer = parse_dns_answer(recorded[0]);
  REQUIRE(answer);
  REQUIRE(answer->servers.size() == 2);
  CHECK(answer->servers[0].host == "pod-1.peers.default.svc.test");
  CHECK(answer->servers[0].port == 9002);
  CHECK(answer->servers[0].weight == 5);
  CHECK(answer->servers[1].port == 9001);
  REQUIRE(answer->addresses.size() == 3);
  CHECK(answer->addresses[0].host == "pod-0.peers.default.svc.test");
  CHECK(answer->addresses[0].at == endpoint::v4(10, 0, 0, 1, 0));
  CHECK(to_string(answer->addresses[2].at) == "[fd00::2]:0");
  CHECK(answer->ttl == std::chrono::seconds{7});
}

TEST_CASE("the ttl of an alias is valid for its addresses, too", "[net][dns]") {
  const auto answer = parse_dns_answer(recorded[1]);
  REQUIRE(answer);
  CHECK(answer->addresses.size() == 2);
  CHECK(answer->ttl == std::chrono::seconds{3});
}

TEST_CASE("a service with the target . is not available", "[net][dns]") {
  const auto answer = parse_dns_answer(recorded[2]);
  REQUIRE(answer);
  CHECK(answer->servers.empty());
}

TEST_CASE("damaged answers of name servers are refused or read within their bounds", "[net][dns]") {
  detail::random random{20};
  std::size_t accepted = 0;
  for (int i = 0; i < 20'000; ++i) {
    std::vector<std::byte> message = recorded[random.below(recorded.size())];
    for (std::uint64_t changes = 1 + random.below(4); changes > 0; --changes) {
      const std::size_t at = random.below(message.size());
      message[at] = static_cast<std::byte>(random.below(256));
    }
    if (random.below(4) == 0) message.resize(random.below(message.size()));
    message.shrink_to_fit();
    const auto answer = parse_dns_answer(message);
    if (!answer) continue;
    ++accepted;
    // Each record has at least 11 bytes.
    CHECK(answer->servers.size() + answer->addresses.size() <= message.size() / 11);
    CHECK(answer->ttl >= duration::zero());
  }
  CHECK(accepted > 0);
  CHECK(accepted < 20'000);
}

TEST_CASE("a name in an answer that refers to itself is refused", "[net][dns]") {
  std::vector<std::byte> message = recorded[1];
  message[12] = std::byte{0xc0};
  message[13] = std::byte{12};
  CHECK_FALSE(parse_dns_answer(message));
}

TEST_CASE("an address needs no name server, and is valid for good", "[net][dns]") {
  const host_addresses found = look_up({"192.0.2.1", 99, false}, true);
  CHECK(found.all == std::vector{endpoint::v4(192, 0, 2, 1, 99)});
  CHECK(found.ttl == duration::max());
}

}  // namespace artillery::net
