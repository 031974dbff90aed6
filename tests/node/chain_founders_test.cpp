// What the founders of a chain must agree on: their addresses, and whether the chain has leases.
#include <string>
#include <vector>

#include "artillery/membership/types.hpp"
#include "catch.hpp"
#include "node/procedures/chain_bootstrap.hpp"

using namespace artillery;
using namespace artillery::detail;
using namespace std::chrono_literals;

namespace {

constexpr duration founding_settle = 400ms;

}  // namespace

TEST_CASE("founders agree on their addresses, even if one changes while the chain is formed", "[node][bootstrap]") {
  const auto self_of = [](std::uint64_t id) {
    return bootstrap_config{{{node_id{0, id}, 1000 + id}, endpoint::v4(127, 0, 0, 1, 7000)}, 7001, 2, founding_settle};
  };
  const endpoint moved = endpoint::v4(127, 0, 0, 9, 7000);
  const auto seen = [](std::uint64_t id, const chain_bootstrap& of) {
    membership::member one;
    one.id = node_id{0, id};
    one.tags = of.tags();
    return std::vector<membership::member>{one};
  };
  time_point now{1h};
  chain_bootstrap a{self_of(1)};
  chain_bootstrap b{self_of(2)};
  a.observe(seen(2, b), now);
  now += founding_settle;
  a.observe(seen(2, b), now);  // proposes with the first address of b
  SECTION("before it has confirmed the list") {
    b.move(moved);
    b.observe(seen(1, a), now);
  }
  SECTION("afterwards") {
    b.observe(seen(1, a), now);
    b.move(moved);
  }
  a.observe(seen(2, b), now);
  b.observe(seen(1, a), now);
  REQUIRE(a.founders().size() == 2);
  CHECK(a.founders() == b.founders());
  b.belong(7, now);
  CHECK(parse_replica_tag(b.tags().at("replica"))->at == moved);
}

TEST_CASE("nodes with and without leases form no chain together, and say why", "[node][bootstrap]") {
  bootstrap_config with{{{node_id{0, 1}, 1001}, endpoint::v4(127, 0, 0, 1, 7000)}, 7001, 2, founding_settle};
  bootstrap_config without = with;
  without.self.id = {node_id{0, 2}, 1002};
  without.uses_leases = false;
  chain_bootstrap a{with};
  membership::member other;
  other.id = node_id{0, 2};
  other.tags = chain_bootstrap{without}.tags();
  a.observe({other}, time_point{1h});
  a.observe({other}, time_point{2h});
  CHECK(a.state() == chain_state::waiting);
  CHECK(a.remark().ends_with("expects 2 without leases: give all nodes of the chain the same `expect` and `leases`"));
}

TEST_CASE("a node that is bound to loopback on another machine is named, and does not keep the others from a chain",
          "[node][bootstrap]") {
  const auto self_of = [](std::uint64_t id, const endpoint& at) {
    return bootstrap_config{{{node_id{0, id}, 1000 + id}, at}, 7001, 2, founding_settle};
  };
  const auto seen = [](std::uint64_t id, const std::string& name, const chain_bootstrap& of) {
    membership::member one;
    one.id = node_id{0, id};
    one.name = name;
    one.tags = of.tags();
    return one;
  };
  chain_bootstrap a{self_of(1, endpoint::v4(10, 0, 0, 1, 7000))};
  chain_bootstrap b{self_of(2, endpoint::v4(10, 0, 0, 2, 7000))};
  chain_bootstrap wrong{self_of(3, endpoint::v4(127, 0, 0, 1, 7000))};
  const membership::member from_loopback = seen(3, "laptop", wrong);
  time_point now{1h};
  a.observe({from_loopback}, now);
  REQUIRE(a.next_deadline() == now + founding_settle);  // it may be on this machine, and answer soon
  now += founding_settle;
  SECTION("it never answers") {
    a.observe({from_loopback}, now);
    CHECK(a.state() == chain_state::waiting);
    CHECK(a.remark().find("laptop (00000000) is bound to loopback") != std::string::npos);
    CHECK(a.remark().find("--bind") != std::string::npos);
    membership::member failed = from_loopback;
    failed.state = membership::member_state::failed;
    a.observe({failed}, now);
    CHECK(a.remark().find("laptop (00000000) is bound to loopback") != std::string::npos);
    wrong.observe({seen(1, "a", a)}, now);
    CHECK(wrong.remark().find("this node is bound to loopback, so a (00000000) cannot reach it") != std::string::npos);
    a.observe({from_loopback, seen(2, "b", b)}, now);
    now += founding_settle;
    a.observe({from_loopback, seen(2, "b", b)}, now);
    CHECK(a.tags().at("chain") == "00000000000003e9,00000000000003ea");
  }
  SECTION("it answers, since it is on the same machine") {
    membership::member near = from_loopback;
    near.round_trip = 100us;
    a.observe({near}, now);
    now += founding_settle;
    a.observe({near}, now);
    CHECK(a.state() == chain_state::confirming);
  }
}
