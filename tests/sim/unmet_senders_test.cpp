// The events of a process of which a member learns late, or only after its end.
#include <cstdint>
#include <string>
#include <vector>

#include "catch.hpp"
#include "membership/mutant.hpp"
#include "membership/recorder.hpp"
#include "worlds/membership/visitor_run.hpp"

namespace unmet_senders {
namespace {

using namespace bench;
using membership::mutation;

std::string first_violation(mutation mistake) {
  detail::plant(mistake);
  std::string found;
  for (std::uint64_t seed = 1; seed <= 60 && found.empty(); ++seed) {
    sim::run_result result;
    sim::add_visitor_run(seed, {}, result);
    if (!result.violations.empty()) found = "seed " + std::to_string(seed) + ": " + result.violations.front();
  }
  detail::plant(mutation::none);
  return found;
}

/// It has known one other member for ten seconds.
struct established : bench::table {
  established() {
    membership::claim alive = other.claim();
    auto published = std::make_shared<membership::facts>(*alive.facts);
    published->version_newest = membership::messages_version;
    alive.facts = published;
    receive(other.at, membership::gossip{}, {alive});
    for (int i = 0; i < 10; ++i) answer(next_ping());
    out.clear();
  }
  void hear_list(const membership::ended_sender& entry) {
    receive(other.at, membership::ended_senders{membership::shorten(other.id), {entry}});
  }

  const peer other = make_peer(1);
  const peer visitor = make_peer(2);
};

}  // namespace

TEST_CASE("a question about an unknown sender makes a member request the list", "[membership][events][mutants]") {
  const mutation mistake = GENERATE(mutation::none, mutation::forgets_unmet_senders);
  established t;
  detail::plant(mistake);
  t.receive(t.other.at, membership::event_summary{.sender = membership::shorten(t.other.id),
                                                  .entries = {{membership::shorten(t.visitor.id), 1, 5}}});
  detail::plant(mutation::none);
  CHECK(t.out.all<membership::ended_senders>().size() == (mistake == mutation::none ? 1 : 0));
}

TEST_CASE("a listed sender causes one gap, unless it ended before this node joined", "[membership][events]") {
  established t;
  t.hear_list({t.visitor.id, 1, 5, 1min});
  CHECK(t.out.events.empty());
  for (int i = 0; i < 2; ++i) t.hear_list({t.visitor.id, 1, 5, 1s});
  t.meet(t.visitor);  // it only seemed to have failed
  t.receive(t.other.at, membership::gossip{}, {},
            {{.origin = membership::shorten(t.visitor.id), .boot = 1, .sequence = 5, .topic = "t", .payload = "x"}});
  REQUIRE(t.out.count<membership::gap>() == 1);
  const auto missed = std::get<membership::gap>(t.out.events.front());
  CHECK((missed.origin == t.visitor.id && missed.first == 1 && missed.count == 5));
  CHECK(t.out.count<membership::user_event>() == 0);
}

TEST_CASE("a sender that returns causes a gap, even if its failure is dated before this node joined",
          "[membership][events]") {
  established t;  // to a machine that was frozen meanwhile, a failure seems older than it is
  membership::claim heard = t.visitor.claim();
  heard.state = membership::member_state::failed;
  heard.age = 1min;
  std::vector<std::byte> frame;
  membership::write_frame(frame, detail::cluster_tag("default"), true,
                          membership::push_pull{.last = true, .entries = {{t.other.claim()}, {heard, 5}}});
  const auto stream = connection::stream(2, t.other.at);
  t.core.link(stream, link_state::up, t.now, t.out);
  t.core.receive(stream, frame, t.now, t.out);
  REQUIRE(t.state_of(t.visitor) == membership::member_state::failed);
  CHECK(t.out.count<membership::gap>() == 0);
  peer returned = t.visitor;
  ++returned.incarnation;
  t.meet(returned);
  REQUIRE(t.out.count<membership::gap>() == 1);
  const auto missed = std::get<membership::gap>(t.out.events.back());
  CHECK((missed.origin == t.visitor.id && missed.first == 1 && missed.count == 5));
}

TEST_CASE("a member that was cut off gets the first events of a visitor, or a gap", "[membership][events]") {
  CHECK(first_violation(mutation::none) == std::string{});
}

TEST_CASE("seeds find each mutant of first events", "[membership][events][mutants]") {
  const mutation mistake = GENERATE(mutation::hides_first_events, mutation::asks_for_no_senders);
  CAPTURE(mistake);
  CHECK_THAT(first_violation(mistake), Catch::Contains("nor a gap"));
}

}  // namespace unmet_senders
