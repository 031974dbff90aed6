#include "membership/recorder.hpp"
#include "membership/several_networks.hpp"

using namespace bench;
using membership::member_state;
using networks::address;

namespace {

const endpoint home_address = address(10, 0, 0, 200);
const endpoint host_only_address = address(192, 168, 56, 1);
const endpoint router_address = address(203, 0, 113, 7);

/// A node whose machine has two addresses, and which prefers `home_address`.
struct chooser : table {
  explicit chooser(const std::vector<endpoint>& machine = {home_address, host_only_address}) {
    REQUIRE_FALSE(core.choose_address(machine, now, out));
  }
  /// Answers the next probes. `seen_by(member)` is the address at which the member sees this node.
  template <class SeenBy>
  void answer_probes(int count, SeenBy seen_by) {
    for (int i = 0; i < count; ++i) {
      const auto ping = next_ping();
      const endpoint at = seen_by(ping.to);
      receive(ping.to, membership::ack{.sequence = std::get<membership::ping>(ping.message.body).sequence,
                                       .seen_at = at == this->at() ? endpoint{} : at});
      moves += out.count<membership::moved>();
    }
  }
  /// The member `by` suspects this node, which refutes.
  void suspect(const peer& by) {
    membership::claim word{.about = core.self().id,
                           .boot = core.self().boot,
                           .incarnation = core.self().incarnation,
                           .state = member_state::suspect,
                           .accuser = membership::shorten(by.id),
                           .facts = nullptr};
    receive(by.at, membership::gossip{}, {word});
  }
  void contact_over(const endpoint& local) {
    connection from = connection::stream(2, make_peer(1).at.with_port(40'000));
    from.local = local;
    core.link(from, link_state::up, now, out);
  }
  [[nodiscard]] endpoint at() const { return core.self().at; }

  std::size_t moves = 0;
};

}  // namespace

// ---- the addresses of the machine ----

TEST_CASE("a node that starts before its machine has an address leaves loopback as soon as there is one",
          "[membership][address]") {
  const endpoint loopback = address(127, 0, 0, 1);
  chooser t{{loopback}};
  REQUIRE(t.at() == loopback);
  t.out.clear();
  REQUIRE_FALSE(t.core.choose_address({host_only_address}, t.now, t.out));
  CHECK(t.at() == host_only_address);
  CHECK(t.out.count<membership::moved>() == 1);
}

TEST_CASE("a node keeps its address when its machine gets another one, and replaces it when it is lost",
          "[membership][address]") {
  chooser t;
  REQUIRE_FALSE(t.core.choose_address({host_only_address, home_address}, t.now, t.out));
  CHECK(t.at() == home_address);
  REQUIRE_FALSE(t.core.choose_address({host_only_address}, t.now, t.out));
  CHECK(t.at() == host_only_address);
}

TEST_CASE("a node keeps its address while its machine has no network", "[membership][address]") {
  chooser t;
  REQUIRE_FALSE(t.core.choose_address({address(127, 0, 0, 1)}, t.now, t.out));
  CHECK(t.at() == home_address);
  REQUIRE_FALSE(t.core.choose_address({host_only_address, home_address}, t.now, t.out));
  CHECK(t.at() == home_address);
}

// ---- the address that others reach ----

TEST_CASE("the first contact to another node shows which address of the machine it can reach",
          "[membership][address]") {
  chooser t;
  t.contact_over(host_only_address.with_port(7946));
  CHECK(t.at() == host_only_address);
  t.contact_over(home_address);  // soon afterwards: the address is kept for now
  CHECK(t.at() == host_only_address);
}

TEST_CASE("a configured seed is used when its address has moved from this machine to another one",
          "[membership][address]") {
  chooser t;
  REQUIRE_FALSE(t.core.add_seed(host_only_address, t.now, t.out));
  CHECK(t.out.opened.empty());
  REQUIRE_FALSE(t.core.choose_address({home_address}, t.now, t.out));
  t.pass(5min);
  REQUIRE_FALSE(t.out.opened.empty());
  CHECK(t.out.opened.front().second == host_only_address);
}

TEST_CASE("a node takes the address of its machine at which the only other member sees it", "[membership][address]") {
  chooser t;
  t.meet(make_peer(1));
  t.answer_probes(1, [](const endpoint&) { return host_only_address; });
  CHECK(t.at() == host_only_address);
}

TEST_CASE("a node that members on two networks see at two addresses keeps one of them", "[membership][address]") {
  chooser t;
  for (std::uint64_t i = 1; i <= 6; ++i) t.meet(make_peer(i));
  t.answer_probes(
      200, [](const endpoint& member) { return member.address()[3] % 2 == 0 ? home_address : host_only_address; });
  CHECK(t.moves <= 1);
}

TEST_CASE("a node moves to the address at which more than twice as many members see it", "[membership][address]") {
  chooser t;
  for (std::uint64_t i = 1; i <= 4; ++i) t.meet(make_peer(i));
  t.answer_probes(100,
                  [](const endpoint& member) { return member == make_peer(1).at ? home_address : host_only_address; });
  CHECK(t.at() == host_only_address);
  CHECK(t.moves == 1);
}

TEST_CASE("a member on the same machine has no say in the address of a node", "[membership][address]") {
  chooser t;
  peer neighbour = make_peer(1);
  neighbour.at = home_address.with_port(7947);
  t.meet(neighbour);
  t.meet(make_peer(2));
  t.answer_probes(8, [&](const endpoint& member) { return member == neighbour.at ? home_address : host_only_address; });
  CHECK(t.at() == host_only_address);
}

TEST_CASE("a configured address is kept, whatever other members see", "[membership][address]") {
  chooser t;
  REQUIRE_FALSE(t.core.move_to(router_address, t.now, t.out));
  t.meet(make_peer(1));
  t.answer_probes(8, [](const endpoint&) { return host_only_address; });
  CHECK(t.at() == router_address);
  CHECK(t.core.seen_outside().is_none());
}

// ---- a router that translates addresses ----

TEST_CASE("a wrong configured address is reported when members suspect the node there", "[membership][address]") {
  chooser t;
  REQUIRE_FALSE(t.core.move_to(router_address, t.now, t.out));
  const peer by = make_peer(1);
  t.meet(by);
  t.answer_probes(2, [](const endpoint&) { return home_address; });
  CHECK(t.core.seen_outside().is_none());  // a router may be configured this way
  t.suspect(by);
  t.suspect(by);
  t.answer_probes(1, [](const endpoint&) { return home_address; });
  CHECK(t.at() == router_address);
  CHECK(t.core.seen_outside() == home_address);
}

TEST_CASE("one member alone cannot give a node an address that its machine does not have", "[membership][address]") {
  chooser t;
  for (std::uint64_t i = 1; i <= 3; ++i) t.meet(make_peer(i));
  for (int i = 0; i < 2; ++i) t.suspect(make_peer(1));
  t.answer_probes(12, [](const endpoint& member) { return member == make_peer(1).at ? router_address : home_address; });
  CHECK(t.at() == home_address);
  CHECK(t.core.seen_outside() == router_address);
}

TEST_CASE("a node behind a router publishes the address that all members see, and reports it",
          "[membership][address]") {
  chooser t;
  for (std::uint64_t i = 1; i <= 3; ++i) t.meet(make_peer(i));
  for (int i = 0; i < 2; ++i) t.suspect(make_peer(1));
  t.answer_probes(12, [](const endpoint&) { return router_address; });
  CHECK(t.at() == router_address);
  CHECK(t.core.seen_outside() == router_address);
  CHECK(t.moves == 1);
}

TEST_CASE("a node that members reach at its own address keeps it, though a router translates its address",
          "[membership][address]") {
  chooser t;
  for (std::uint64_t i = 1; i <= 3; ++i) t.meet(make_peer(i));
  t.answer_probes(12, [](const endpoint&) { return router_address; });
  CHECK(t.at() == home_address);
  CHECK(t.core.seen_outside().is_none());
}

// ---- simulated networks ----

TEST_CASE("virtual machines with one address for all on the network of the default route find each other",
          "[membership][address][sim]") {
  networks::cluster c;
  const endpoint translated = address(10, 0, 2, 15);
  for (std::uint8_t i = 1; i <= 3; ++i) {
    std::vector<endpoint> seeds;
    if (i > 1) seeds.push_back(address(192, 168, 56, 1));
    c.add({{"nat" + std::to_string(i), translated}, {"private", address(192, 168, 56, i)}}, seeds);
  }
  REQUIRE(c.run_until_complete(10s));
  c.run_for(60s);
  CHECK(c.is_complete());
  for (std::size_t i = 0; i < 3; ++i) {
    CHECK(c.at(i).core().self().at == address(192, 168, 56, static_cast<std::uint8_t>(i + 1)));
    CHECK(c.at(i).count<membership::failed>() == 0);
  }
}

TEST_CASE("a member behind a router that translates its address stays a member without any configuration",
          "[membership][address][sim]") {
  networks::cluster c;
  for (std::uint8_t i = 1; i <= 3; ++i) {
    c.add({{"outside", address(10, 9, 0, i)}}, i > 1 ? std::vector{address(10, 9, 0, 1)} : std::vector<endpoint>{});
  }
  const auto behind = c.add({{"inside", address(192, 168, 7, 2)}}, {address(10, 9, 0, 1)}, address(10, 9, 0, 9));
  c.run_for(20s);
  CHECK(c.is_complete());
  CHECK(c.at(behind).core().seen_outside() == address(10, 9, 0, 9));
  const auto suspected = c.at(0).count<membership::suspected>();
  c.run_for(120s);
  CHECK(c.is_complete());
  CHECK(c.at(0).count<membership::suspected>() == suspected);
}

TEST_CASE("members that are configured with one address are reported once", "[membership][address][sim]") {
  networks::cluster c;
  const endpoint translated = address(10, 0, 2, 15);
  for (std::uint8_t i = 1; i <= 3; ++i) {
    std::vector<endpoint> seeds;
    if (i > 1) seeds.push_back(address(192, 168, 56, 1));
    c.add({{"nat" + std::to_string(i), translated}, {"private", address(192, 168, 56, i)}}, seeds, {}, false);
  }
  c.run_for(10min);
  for (std::size_t i = 0; i < 3; ++i) {
    CHECK(c.at(i).count<membership::conflict>() >= 1);
    CHECK(c.at(i).count<membership::conflict>() <= 2);
  }
}

// ---- one address of two members ----

TEST_CASE("two running members with one address are reported once, and the one that does not answer there is suspected",
          "[membership][address]") {
  table t;
  peer silent = make_peer(1);
  peer answers = make_peer(2);
  answers.at = silent.at;
  t.meet(silent);
  t.meet(answers);
  t.out.clear();
  for (silent.incarnation = 1; silent.incarnation <= 5; ++silent.incarnation) {
    t.receive(make_peer(3).at, membership::gossip{}, {silent.claim()});
  }
  CHECK(t.out.count<membership::conflict>() == 1);
  REQUIRE(t.take<membership::shared_address>().size() == 1);
  sent_datagram ping = t.next_ping();
  const auto tag = membership::address_tag(silent.id, silent.boot);
  while (std::get<membership::ping>(ping.message.body).addressee != tag) {
    t.answer(ping);
    ping = t.next_ping();
  }
  t.receive(ping.to, membership::stranger{std::get<membership::ping>(ping.message.body).sequence}, {answers.claim()});
  CHECK(t.state_of(silent) == member_state::suspect);
}

TEST_CASE("a member that a later process replaced at its address is no conflict", "[membership][address]") {
  table t;
  peer before = make_peer(1);
  peer after = make_peer(2);
  after.at = before.at;
  t.meet(before);
  t.meet(after);
  t.out.clear();
  before.incarnation = 1;  // a late claim
  t.receive(make_peer(3).at, membership::gossip{}, {before.claim()});
  CHECK(t.out.count<membership::conflict>() == 0);
}
