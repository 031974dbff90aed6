// Tests single rules for mass failures. The program membership_checks also runs each test with the rule's mutant.
#include "membership/mutant.hpp"
#include "membership/recorder.hpp"

using namespace bench;

namespace {

/// Checks a scenario of a node that knows `members` others.
void check_rule([[maybe_unused]] membership::mutation broken_by, std::uint64_t members, bool (*scenario)(table&)) {
  const auto holds = [&] {
    table t;
    for (std::uint64_t i = 1; i <= members; ++i) t.meet(make_peer(i));
    return scenario(t);
  };
  CHECK(holds());
#ifdef ARTILLERY_MUTANTS
  artillery::detail::plant(broken_by);
  CHECK_FALSE(holds());
  artillery::detail::plant(membership::mutation::none);
#endif
}

/// Advances the time while the first `survivors` members answer. Returns the number of suspicions in gossip.
std::size_t pass_with_survivors(table& t, std::uint64_t survivors, duration length) {
  std::size_t suspicions = 0;
  t.out.clear();
  for (const time_point end = t.now + length; t.now < end;) {
    t.pass(50ms);
    for (const sent_datagram& sent : std::exchange(t.out.datagrams, {})) {
      const bool is_ping = std::holds_alternative<membership::ping>(sent.message.body);
      if (is_ping && sent.to <= make_peer(survivors).at) t.answer(sent);
      for (const membership::claim& c : sent.message.items.claims) {
        if (!is_ping && c.state == membership::member_state::suspect) ++suspicions;
      }
    }
  }
  return suspicions;
}

}  // namespace

TEST_CASE("repeated nacks of one helper count once", "[membership][roll_call]") {
  check_rule(membership::mutation::nacks_counted_twice, 6, [](table& t) {
    const membership::nack answer{std::get<membership::ping>(t.next_ping().message.body).sequence};
    t.pass(600ms);
    const endpoint helper = t.out.all<membership::ping_request>().at(0).to;
    for (int i = 0; i < 3; ++i) t.receive(helper, answer);
    t.pass(400ms);
    return t.core.health() == 2;
  });
}

TEST_CASE("the only survivor of 200 reports all others within 35 s", "[membership][roll_call]") {
  check_rule(membership::mutation::no_roll_call, 199, [](table& t) {
    t.pass(35s);
    return t.out.count<membership::failed>() == 199;
  });
}

TEST_CASE("a member that fails after it has answered a roll call is found by the next one", "[membership][roll_call]") {
  check_rule(membership::mutation::single_roll_call, 60, [](table& t) {
    pass_with_survivors(t, 10, 10s);
    while (t.core.present() > 10) t.pass(100ms);
    t.pass(29'500ms);
    return t.core.present() == 0;
  });
}

TEST_CASE("a roll call is repeated even if its silent members were declared failed meanwhile",
          "[membership][roll_call]") {
  check_rule(membership::mutation::single_roll_call, 20, [](table& t) {
    pass_with_survivors(t, 10, 12s);
    for (std::uint64_t i = 11; i <= 20; ++i)
      t.receive(make_peer(1).at, membership::gossip{}, {make_peer(i).claim(membership::member_state::failed)});
    t.pass(49'500ms);  // the rest of this roll call, and the next one
    return t.core.present() == 0;
  });
}

TEST_CASE("a roll call stops asking helpers that have failed meanwhile", "[membership][roll_call]") {
  check_rule(membership::mutation::asks_failed_helpers, 60, [](table& t) {
    pass_with_survivors(t, 5, 15s);
    const endpoint last_helper = make_peer(1).at;
    t.receive(last_helper, membership::nack{});
    t.pass(3s);
    const auto asked = t.out.all<membership::ping_request>();
    return std::count_if(asked.begin(), asked.end(), [&](const auto& one) { return one.to == last_helper; }) > 20;
  });
}

TEST_CASE("a suspect that has answered a roll call still receives the suspicion", "[membership][roll_call]") {
  check_rule(membership::mutation::calls_hide_suspicion, 60, [](table& t) {
    pass_with_survivors(t, 2, 15s);
    const peer suspect = make_peer(1);
    t.receive(make_peer(2).at, membership::gossip{}, {suspect.claim(membership::member_state::suspect)});
    pass_with_survivors(t, 2, 3s);  // gossip ends
    t.pass(3s);
    const auto asked = t.out.all<membership::ping_request>();
    return std::any_of(asked.begin(), asked.end(), [&](const sent_datagram& one) {
      return !one.message.items.claims.empty() && one.message.items.claims.front().about == suspect.id;
    });
  });
}

TEST_CASE("local health is good again once a mass failure explains the silent helpers", "[membership][roll_call]") {
  check_rule(membership::mutation::dead_helpers_count, 20, [](table& t) {
    while (t.core.present() > 2) pass_with_survivors(t, 2, 50ms);
    return t.core.health() == 0;
  });
}

TEST_CASE("a suspicion from a short isolation is gossiped again afterwards", "[membership][roll_call]") {
  check_rule(membership::mutation::suspicions_stay_lost, 30, [](table& t) {
    t.next_ping();
    t.pass(2500ms);
    return pass_with_survivors(t, 30, 2s) > 0;
  });
}

TEST_CASE("a suspicion is also gossiped again if a refutation ends the roll call", "[membership][roll_call]") {
  check_rule(membership::mutation::only_acks_are_contact, 2, [](table& t) {
    peer other = make_peer(t.next_ping().to == make_peer(1).at ? 2 : 1);
    t.pass(2500ms);
    ++other.incarnation;
    t.meet(other);
    t.out.clear();
    t.pass(1s);
    return std::ranges::any_of(t.out.all<membership::gossip>(), [&](const sent_datagram& each) {
      return std::ranges::any_of(each.message.items.claims, [&](const auto& c) { return c.about != other.id; });
    });
  });
}

TEST_CASE("a view full of failures shortens only the suspicions of pinged members", "[membership][roll_call]") {
  check_rule(membership::mutation::verifies_without_ping, 100, [](table& t) {
    const membership::view_summary repair{
        .step = membership::repair_step::claims, .sender = membership::shorten(make_peer(1).id), .entries = {}};
    for (std::uint64_t i = 2; i <= 100; ++i) {
      t.receive(make_peer(1).at, repair, {make_peer(i).claim(membership::member_state::failed)});
    }
    t.pass(3s);
    return t.out.count<membership::failed>() <= membership::checks_max;
  });
}
