#include "membership/swim/round_trip.hpp"

#include "membership/recorder.hpp"

using namespace bench;
using membership::member_state;
using membership::round_trip;

TEST_CASE("before the first round trip measurement the full probe timeout applies", "[membership][round_trip]") {
  const round_trip unmeasured;
  CHECK(unmeasured.smoothed() == 0ms);
  CHECK(unmeasured.patience(500ms) == 500ms);
}

TEST_CASE("with a steady round trip the estimate matches it, and the timeout stays just above it",
          "[membership][round_trip]") {
  round_trip steady;
  for (int i = 0; i < 100; ++i) steady.measure(200ms);
  CHECK(steady.smoothed() > 199ms);
  CHECK(steady.smoothed() < 201ms);
  CHECK(steady.patience(500ms) >= 200ms);
  CHECK(steady.patience(500ms) < 210ms);
}

TEST_CASE("the adaptive probe timeout is between a fifth of the configured timeout and all of it",
          "[membership][round_trip]") {
  round_trip quick;
  quick.measure(1us);
  CHECK(quick.patience(500ms) == 100ms);
  round_trip slow;
  slow.measure(3h);
  CHECK(slow.patience(500ms) == 500ms);
}

TEST_CASE("a varying round trip gets a longer timeout than a steady one", "[membership][round_trip]") {
  round_trip steady;
  round_trip varying;
  for (int i = 0; i < 50; ++i) {
    steady.measure(150ms);
    varying.measure(i % 2 == 0 ? 100ms : 200ms);
  }
  CHECK(varying.patience(1s) > steady.patience(1s));
}

TEST_CASE("the round trip estimate follows a growing round trip within 30 measurements", "[membership][round_trip]") {
  round_trip growing;
  for (int i = 0; i < 50; ++i) growing.measure(1ms);
  for (int i = 0; i < 30; ++i) growing.measure(300ms);
  CHECK(growing.smoothed() > 250ms);
  CHECK(growing.patience(2s) > 300ms);
}

TEST_CASE("the member list contains the measured round trip of each member", "[membership][round_trip]") {
  table t;
  t.meet(make_peer(1));
  CHECK(t.core.members().back().round_trip == 0ms);
  const auto ping = t.next_ping();
  t.now += 30ms;
  const auto before = t.core.revision();
  t.answer(ping);
  CHECK(t.core.members().back().round_trip == 30ms);
  CHECK(t.core.revision() == before);
  CHECK(t.core.round_trips() == 1);
}

TEST_CASE("duplicate and mismatched acknowledgements are not counted as round trip measurements",
          "[membership][round_trip]") {
  table t;
  t.meet(make_peer(1));
  const auto ping = t.next_ping();
  const auto sequence = std::get<membership::ping>(ping.message.body).sequence;
  t.receive(endpoint::v4(10, 9, 9, 9, 1), membership::ack{sequence, {}});
  t.receive(ping.to, membership::ack{sequence + 1, {}});
  CHECK(t.core.round_trips() == 0);
  t.answer(ping);
  t.now += 10ms;
  t.answer(ping);
  CHECK(t.core.round_trips() == 1);
}

TEST_CASE("indirect probes of a member with a short round trip start after a fifth of the timeout",
          "[membership][round_trip]") {
  table t;
  for (std::uint64_t i = 1; i <= 4; ++i) t.meet(make_peer(i));
  for (int i = 0; i < 8; ++i) t.answer(t.next_ping());  // measures each member
  static_cast<void>(t.next_ping());
  t.out.clear();
  t.pass(99ms);
  CHECK(t.out.all<membership::ping_request>().empty());
  t.pass(1ms);
  CHECK(t.out.all<membership::ping_request>().size() == 3);
}

TEST_CASE("an acknowledgement after the timeout, but within the interval, lengthens the next timeout",
          "[membership][round_trip]") {
  table t;
  t.meet(make_peer(1));
  for (int i = 0; i < 4; ++i) t.answer(t.next_ping());
  const auto ping = t.next_ping();
  t.pass(400ms);
  t.answer(ping);
  static_cast<void>(t.next_ping());
  t.out.clear();
  t.pass(199ms);
  CHECK(t.out.opened.empty());  // TCP is tried at the same time as indirect probes
}

namespace {

/// Returns a ping that gets no answer, at the moment when indirect probes and TCP are tried. All four members are
/// measured.
sent_datagram unanswered_probe(table& t) {
  for (std::uint64_t i = 1; i <= 4; ++i) t.meet(make_peer(i));
  for (int i = 0; i < 8; ++i) t.answer(t.next_ping());
  auto ping = t.next_ping();
  t.out.clear();
  t.pass(100ms);
  REQUIRE(t.out.opened.size() == 1);
  return ping;
}

void refuse(table& t, const sent_datagram& ping) {
  t.core.link(connection::stream(t.out.opened.front().first, ping.to), link_state::down, t.now, t.out);
}

}  // namespace

TEST_CASE("a member that refuses TCP is suspected once the indirect probes have timed out", "[membership][probe]") {
  table t;
  const auto ping = unanswered_probe(t);
  refuse(t, ping);
  t.pass(199ms);
  CHECK(t.out.count<membership::suspected>() == 0);
  t.pass(1ms);
  CHECK(t.out.count<membership::suspected>() == 1);
  t.pass(700ms);
  CHECK(t.out.count<membership::suspected>() == 1);
}

TEST_CASE("a member that refutes an early suspicion is not suspected again when the probe interval ends",
          "[membership][probe]") {
  table t;
  const auto ping = unanswered_probe(t);
  refuse(t, ping);
  t.pass(250ms);
  REQUIRE(t.out.count<membership::suspected>() == 1);
  for (std::uint64_t i = 1; i <= 4; ++i) {
    peer p = make_peer(i);
    if (p.at != ping.to) continue;
    p.incarnation = 1;
    t.receive(p.at, membership::gossip{}, {p.claim()});
  }
  REQUIRE(t.out.count<membership::recovered>() == 1);
  t.pass(700ms);
  CHECK(t.out.count<membership::suspected>() == 1);
}

TEST_CASE("a member that refuses TCP is not suspected if an indirect probe succeeds", "[membership][probe]") {
  table t;
  const auto ping = unanswered_probe(t);
  refuse(t, ping);
  const auto helper = t.out.all<membership::ping_request>().front().to;
  t.receive(helper, membership::ack{std::get<membership::ping>(ping.message.body).sequence, {}});
  t.pass(250ms);
  CHECK(t.out.count<membership::suspected>() == 0);
}

TEST_CASE("if the TCP probe connects and then breaks, the suspicion waits for the end of the interval",
          "[membership][probe]") {
  table t;
  const auto ping = unanswered_probe(t);
  t.core.link(connection::stream(t.out.opened.front().first, ping.to), link_state::up, t.now, t.out);
  refuse(t, ping);
  t.pass(500ms);
  CHECK(t.out.count<membership::suspected>() == 0);
  t.pass(400ms);
  CHECK(t.out.count<membership::suspected>() == 1);
}
