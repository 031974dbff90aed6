// Members that do not answer at the address that they publish.
#include "membership/recorder.hpp"
#include "membership/several_networks.hpp"

using namespace bench;
using membership::member_state;
using networks::address;

namespace {

/// The address at which `viewer` reaches `member` in place of the published one.
endpoint reached_at(networks::cluster& c, std::size_t viewer, std::size_t member) {
  for (const membership::member& one : c.at(viewer).core().members()) {
    if (one.id == c.at(member).core().self().id) return one.reached_at;
  }
  return {};
}

/// The member answers no probe of this node, but refutes its next suspicion.
void refute_unanswered(table& t, peer& p) {
  while (t.state_of(p) != member_state::suspect) t.pass(100ms);
  ++p.incarnation;
  t.receive(make_peer(9).at, membership::gossip{}, {p.claim()});
}

}  // namespace

TEST_CASE("a node without the network of the published addresses reaches the members on its other network",
          "[membership][address][sim]") {
  networks::cluster c;
  const auto one = c.add({{"a", address(10, 1, 0, 1)}, {"b", address(10, 2, 0, 1)}});
  const auto two = c.add({{"a", address(10, 1, 0, 2)}, {"b", address(10, 2, 0, 2)}}, {address(10, 1, 0, 1)});
  c.run_for(10s);
  const auto apart = c.add({{"b", address(10, 2, 0, 3)}}, {address(10, 2, 0, 1)});
  c.run_for(60s);
  CHECK(c.is_complete());
  CHECK(c.at(one).core().self().at == address(10, 1, 0, 1));
  CHECK(reached_at(c, apart, one) == address(10, 2, 0, 1));
  CHECK(reached_at(c, apart, two) == address(10, 2, 0, 2));
  const auto suspected = c.at(apart).count<membership::suspected>();
  c.run_for(120s);
  CHECK(c.is_complete());
  CHECK(c.at(apart).count<membership::suspected>() == suspected);

  // The lost network is back.
  c.networks().machines[apart].addresses.emplace("a", address(10, 1, 0, 3));
  c.call(apart, [](auto& core, time_point now, auto& effects) {
    CHECK_FALSE(core.choose_address({address(10, 1, 0, 3), address(10, 2, 0, 3)}, now, effects));
  });
  c.run_for(120s);
  CHECK(c.is_complete());
  CHECK(reached_at(c, apart, one).is_none());
  CHECK(reached_at(c, apart, two).is_none());
}

TEST_CASE("a member that others reach, but this node does not, is reported once", "[membership][address]") {
  table t;
  peer p = make_peer(1);
  t.meet(p);
  for (int i = 0; i < 20; ++i) refute_unanswered(t, p);
  const auto news = t.take<membership::way_news>();
  REQUIRE(news.size() == 1);
  CHECK(news.front().who.id == p.id);
  CHECK_FALSE(news.front().is_reached);
  t.answer(t.next_ping());
  REQUIRE(t.take<membership::way_news>().size() == 1);
}
