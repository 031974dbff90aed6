#include "membership/recorder.hpp"

using namespace bench;
using membership::member_state;

namespace {

template <class Event>
const Event* last_of(const table& t) {
  const Event* last = nullptr;
  for (const auto& e : t.out.events) {
    if (const auto* one = std::get_if<Event>(&e)) last = one;
  }
  return last;
}

/// Answers the next probe, and reports `seen_at` as the address from which it came.
void answer_seeing(table& t, const endpoint& seen_at) {
  const auto ping = t.next_ping();
  t.receive(ping.to,
            membership::ack{.sequence = std::get<membership::ping>(ping.message.body).sequence, .seen_at = seen_at});
}

}  // namespace

// ---- the address that others see ----

TEST_CASE("the observed address is empty before the first acknowledgement", "[membership][whereabouts]") {
  table t;
  CHECK(t.core.observed().none());
}

TEST_CASE("an acknowledgement without an observed address confirms the advertised address",
          "[membership][whereabouts]") {
  table t;
  t.meet(make_peer(1));
  t.answer(t.next_ping());
  CHECK(t.core.observed() == t.self_at);
}

TEST_CASE("behind NAT a node learns its external address from acknowledgements", "[membership][whereabouts]") {
  table t;
  const endpoint outside = endpoint::v4(203, 0, 113, 7, 40'000);
  t.meet(make_peer(1));
  answer_seeing(t, outside);
  CHECK(t.core.observed() == outside);
}

TEST_CASE("the observed address is the one most members report, however often one reports another",
          "[membership][whereabouts]") {
  table t;
  for (std::uint64_t i = 1; i <= 3; ++i) t.meet(make_peer(i));
  const endpoint outside = endpoint::v4(203, 0, 113, 7, 40'000);
  const endpoint invented = endpoint::v4(198, 51, 100, 1, 1);
  for (int i = 0; i < 12; ++i) {
    const auto ping = t.next_ping();
    const bool liar = ping.to == make_peer(1).at;
    t.receive(ping.to, membership::ack{.sequence = std::get<membership::ping>(ping.message.body).sequence,
                                       .seen_at = liar ? invented : outside});
  }
  CHECK(t.core.observed() == outside);
}

TEST_CASE("an unexpected acknowledgement does not set the observed address", "[membership][whereabouts]") {
  table t;
  t.meet(make_peer(1));
  t.receive(make_peer(1).at, membership::ack{.sequence = 77, .seen_at = endpoint::v4(203, 0, 113, 7, 1)});
  CHECK(t.core.observed().none());
}

TEST_CASE("an acknowledgement contains the source address only if it differs from the advertised one",
          "[membership][whereabouts]") {
  table t;
  const peer p = make_peer(1);
  t.meet(p);
  const auto tag = membership::address_tag(t.core.self().id, t.core.self().boot);
  t.out.clear();
  t.receive(p.at, membership::ping{.sequence = 1, .addressee = tag, .sender = membership::shorten(p.id)});
  CHECK(std::get<membership::ack>(t.out.all<membership::ack>().back().message.body).seen_at.none());
  const endpoint outside = endpoint::v4(203, 0, 113, 7, 40'000);
  t.receive(outside, membership::ping{.sequence = 2, .addressee = tag, .sender = membership::shorten(p.id)});
  const auto answer = t.out.all<membership::ack>().back();
  CHECK(std::get<membership::ack>(answer.message.body).seen_at == outside);
  CHECK(answer.to == outside);
}

// ---- an address that changes ----

TEST_CASE("a node whose address changes announces it to other members and to its application",
          "[membership][whereabouts]") {
  table t;
  t.meet(make_peer(1));
  t.pass(5s);
  t.out.clear();
  const endpoint after = endpoint::v4(10, 0, 1, 1, 7946);
  REQUIRE_FALSE(t.core.move_to(after, t.now, t.out));
  REQUIRE(last_of<membership::moved>(t) != nullptr);
  CHECK(last_of<membership::moved>(t)->before == t.self_at);
  CHECK(last_of<membership::moved>(t)->after == after);
  REQUIRE_FALSE(t.out.datagrams.empty());
  const auto& said = t.out.datagrams.front().message.items.claims.front();
  CHECK(said.about == t.core.self().id);
  CHECK(said.incarnation == 1);
  CHECK(said.facts->at == after);
}

TEST_CASE("moving to the current address changes nothing and reports no event", "[membership][whereabouts]") {
  table t;
  t.meet(make_peer(1));
  t.out.clear();
  CHECK_FALSE(t.core.move_to(t.self_at, t.now, t.out));
  CHECK(t.out.events.empty());
  CHECK(t.core.self().incarnation == 0);
}

TEST_CASE("a member that moved is reported as updated, and probed at its new address", "[membership][whereabouts]") {
  table t;
  peer p = make_peer(1);
  t.meet(p);
  p.at = endpoint::v4(10, 0, 1, 1, 7946);
  p.incarnation = 1;
  t.receive(p.at, membership::gossip{}, {p.claim()});
  REQUIRE(last_of<membership::updated>(t) != nullptr);
  CHECK(last_of<membership::updated>(t)->member.at == p.at);
  CHECK(t.next_ping().to == p.at);
}

TEST_CASE("a member that moves during a probe is not suspected when its old address does not answer",
          "[membership][whereabouts]") {
  table t;
  peer p = make_peer(1);
  t.meet(p);
  t.next_ping();
  p.at = make_peer(2).at;
  p.incarnation = 1;
  t.receive(p.at, membership::gossip{}, {p.claim()});
  while (t.core.counted().probes_unanswered == 0) t.pass(10ms);
  CHECK(t.state_of(p) == member_state::alive);
}

TEST_CASE("a move to an empty address, or after a leave, is rejected", "[membership][whereabouts]") {
  table t;
  const endpoint after = endpoint::v4(10, 0, 1, 1, 7946);
  CHECK(t.core.move_to(endpoint{}, t.now, t.out) == errc::invalid_argument);
  REQUIRE_FALSE(t.core.leave(t.now, t.out));
  CHECK(t.core.move_to(after, t.now, t.out) == errc::has_left);
  CHECK(t.core.self().at == t.self_at);
}

// ---- pauses ----

TEST_CASE("after a long pause of its process a node reports it and compares its view at once",
          "[membership][whereabouts]") {
  table t;
  t.meet(make_peer(1));
  t.answer(t.next_ping());
  t.out.clear();
  t.now += 60s;
  t.core.expire(t.now, t.out);
  REQUIRE(last_of<membership::paused>(t) != nullptr);
  CHECK(last_of<membership::paused>(t)->length > 58s);
  t.pass(10ms);
  CHECK(t.out.opened.size() == 1);
  CHECK(t.out.count<membership::suspected>() == 0);
}

TEST_CASE("a slightly late timer is not reported as a pause", "[membership][whereabouts]") {
  table t;
  t.meet(make_peer(1));
  t.answer(t.next_ping());
  t.out.clear();
  t.now += 1s + 400ms;
  t.core.expire(t.now, t.out);
  CHECK(t.out.count<membership::paused>() == 0);
}

TEST_CASE("a suspicion that a late confirmation ends at once is not counted as a pause", "[membership][whereabouts]") {
  table t;
  for (std::uint64_t i = 1; i <= 5; ++i) t.meet(make_peer(i));
  const peer p = make_peer(1);
  const auto accuse = [&](std::uint64_t accuser) {
    auto word = p.claim(member_state::suspect);
    word.accuser = membership::shorten(make_peer(accuser).id);
    t.receive(make_peer(accuser).at, membership::gossip{}, {word});
  };
  accuse(2);
  for (int i = 0; i < 15; ++i) t.answer(t.next_ping());  // longer than the shortest suspicion, shorter than the longest
  REQUIRE(t.state_of(p) == member_state::suspect);
  accuse(3);
  accuse(4);
  const auto pauses = t.core.counted().pauses_noticed;
  t.pass(10ms);
  CHECK(t.state_of(p) == member_state::failed);
  CHECK(t.core.counted().pauses_noticed == pauses);
  CHECK(t.core.health() == 0);
}

TEST_CASE("after a system sleep a node contacts its seeds and compares its view at once", "[membership][whereabouts]") {
  table t;
  const endpoint seed = endpoint::v4(10, 0, 0, 77, 7946);
  t.meet(make_peer(1));
  REQUIRE_FALSE(t.core.add_seed(seed, t.now, t.out));
  t.core.link(connection::stream(t.out.opened.back().first, seed), link_state::down, t.now, t.out);
  t.out.clear();
  t.now += 8h;
  t.core.expire(t.now, t.out);
  CHECK(t.out.count<membership::paused>() == 1);
  t.pass(10ms);
  CHECK(t.out.count<membership::paused>() == 1);
  std::vector<endpoint> opened;
  for (const auto& [number, to] : t.out.opened) opened.push_back(to);
  CHECK(std::count(opened.begin(), opened.end(), seed) == 1);
  CHECK(std::count(opened.begin(), opened.end(), make_peer(1).at) == 1);
}

// ---- why a member left ----

TEST_CASE("the reason for a leave is announced, reported to the application and gossiped on", "[membership][leave]") {
  table goes;
  table stays;
  const peer other = make_peer(1);
  goes.meet(other);
  goes.out.clear();
  REQUIRE_FALSE(goes.core.leave(goes.now, goes.out, "upgrade"));
  REQUIRE_FALSE(goes.out.datagrams.empty());
  peer it{.id = {7, 7}, .boot = 1, .incarnation = 0, .at = endpoint::v4(10, 0, 0, 7, 7946)};
  stays.meet(it);
  auto word = it.claim(member_state::left);
  word.reason = goes.out.datagrams.front().message.items.claims.front().reason;
  stays.receive(it.at, membership::gossip{}, {word});
  REQUIRE(last_of<membership::left>(stays) != nullptr);
  CHECK(last_of<membership::left>(stays)->reason == "upgrade");
  // The reason is gossiped to others.
  stays.meet(make_peer(2));
  stays.pass(1s);
  bool passed_on = false;
  for (const auto& d : stays.out.datagrams) {
    for (const auto& c : d.message.items.claims) {
      passed_on |= c.about == it.id && c.state == member_state::left && c.reason == "upgrade";
    }
  }
  CHECK(passed_on);
}

TEST_CASE("a leave with too long a reason is rejected, and the node stays a member", "[membership][leave]") {
  table t;
  CHECK(t.core.leave(t.now, t.out, std::string(65, 'x')) == errc::too_large);
  CHECK_FALSE(t.core.has_left());
  CHECK(t.core.self().state == member_state::alive);
  CHECK_FALSE(t.core.leave(t.now, t.out, std::string(64, 'x')));
}

TEST_CASE("the reason for a leave is cleared when the member rejoins", "[membership][leave]") {
  table t;
  peer p = make_peer(1);
  t.meet(p);
  auto word = p.claim(member_state::left);
  word.reason = "upgrade";
  t.receive(p.at, membership::gossip{}, {word});
  p.boot = 2;
  t.receive(p.at, membership::gossip{}, {p.claim()});
  t.receive(p.at, membership::gossip{}, {p.claim(member_state::left)});
  REQUIRE(t.out.count<membership::left>() == 2);
  CHECK(last_of<membership::left>(t)->reason.empty());
}
