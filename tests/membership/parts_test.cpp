// The rules of single parts, without a core.
#include "membership/recorder.hpp"

namespace parts_test {

using namespace artillery;
using membership::claim_source;
using membership::member_state;
using membership::self_action;
using ruled = membership::ruling::kind;

/// A running node that knows one other member.
struct fixture {
  fixture() {
    self.start(settings, me.at);
    members.insert(other.claim(), {.boot = other.boot}, step);
  }

  bench::peer me = bench::make_peer(1);
  bench::peer other = bench::make_peer(2);
  membership::config settings = membership::config::lan();
  membership::local_member self{{.id = me.id, .boot = me.boot}};
  membership::roster members{1};
  detail::random random{7};
  membership::counters counted;
  bench::recorder out;
  std::vector<membership::driver_notice> notices;
  membership::step_context step{bench::begin, settings, self, members.table(), random, counted, out, notices};
};

TEST_CASE_METHOD(fixture, "the local member refutes each suspicion once", "[membership][parts]") {
  const auto suspicion = me.claim(member_state::suspect);
  CHECK(self.on_claim(suspicion, settings, step.now, counted).action == self_action::publish);
  CHECK(self.on_claim(suspicion, settings, step.now, counted).action == self_action::none);
  CHECK(self.own_claim().incarnation == 1);
}

TEST_CASE_METHOD(fixture, "the local member overrules a rival that misses three pings", "[membership][parts]") {
  const bench::peer rival{.id = me.id, .boot = 9, .at = other.at};
  CHECK(self.on_claim(rival.claim(), settings, step.now, counted).action == self_action::ping_rival);
  for (const auto expected : {self_action::ping_rival, self_action::ping_rival, self_action::publish_new_boot}) {
    step.now += settings.probe_timeout;
    CHECK(self.expire(settings, step.now) == expected);
  }
  CHECK(self.boot() == 10);
}

TEST_CASE_METHOD(fixture, "the roster accepts a gossiped failure, but verifies one from an exchange",
                 "[membership][parts]") {
  const auto failure = other.claim(member_state::failed);
  CHECK(members.weigh(failure, claim_source::gossip, step).what == ruled::update);
  const auto exchanged = members.weigh(failure, claim_source::exchange, step);
  CHECK(exchanged.what == ruled::verify);
  CHECK(exchanged.next.state == member_state::suspect);
}

TEST_CASE_METHOD(fixture, "the failure detector suspects a target unless the ack comes from it",
                 "[membership][parts]") {
  membership::failure_detector detector{settings.awareness_max, 0};
  membership::member_row* target = members.table().find(other.id);
  detector.add_target(*target, random);
  const auto suspect_after_ack_from = [&](const endpoint& from) {
    REQUIRE(detector.start_probe(members.table(), step) == target);
    static_cast<void>(detector.on_ack(from, {.sequence = detector.current()->sequence}, members.table()));
    return detector.end_probe(members.table(), step);
  };
  CHECK(suspect_after_ack_from(other.at) == nullptr);
  CHECK(suspect_after_ack_from(bench::make_peer(3).at) == target);
  CHECK(detector.health() == 1);
}

TEST_CASE_METHOD(fixture, "the seed list skips known addresses, and pauses between attempts", "[membership][parts]") {
  const std::vector unknown{bench::make_peer(3).at};
  membership::seed_list seeds;
  for (const endpoint& address : {me.at, other.at, unknown.front()}) {
    REQUIRE(seeds.add(address, membership::seed_kind::given, step).is_new);
  }
  CHECK(seeds.expire({}, step) == unknown);
  CHECK(seeds.expire({}, step).empty());
  step.now += 2 * settings.seed_retry;
  CHECK(seeds.expire({}, step) == unknown);
}

}  // namespace parts_test
