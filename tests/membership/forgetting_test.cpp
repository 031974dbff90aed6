// Tests how a member that failed or left is removed from the lists of all members.
#include <algorithm>

#include "membership/recorder.hpp"
#include "worlds/membership/membership_world.hpp"

using namespace bench;
using membership::member_state;

namespace {

std::error_code forget(table& t, const node_id& id) {
  return t.core.forget(id, t.now, t.out);
}

bool lists(const membership::core& by, const node_id& id) {
  const auto all = by.members();
  return std::any_of(all.begin(), all.end(), [&](const membership::member& one) { return one.id == id; });
}

/// Five members that know each other.
struct five_members {
  five_members() {
    world.add({});
    for (int i = 1; i < 5; ++i) world.add({0});
    REQUIRE(world.run_until_converged(10s));
  }
  void forget_last() {
    const node_id last = world.id(4);
    std::error_code error = errc::not_running;
    world.call(1, [&](membership::core& c, time_point now, auto& out) { error = c.forget(last, now, out); });
    CHECK_FALSE(error);
  }
  [[nodiscard]] std::size_t listing_last() {
    std::size_t count = 0;
    for (sim::host each = 0; each < 4; ++each) count += lists(*world.core(each), world.id(4)) ? 1U : 0U;
    return count;
  }

  sim::membership_world world{7};
};

}  // namespace

TEST_CASE("a forgotten member is no longer listed by any member, and does not return with old news",
          "[membership][forget][sim]") {
  five_members all;
  all.world.crash(4);
  all.world.run_for(60s);
  REQUIRE(all.listing_last() == 4);
  all.forget_last();
  all.world.run_for(5s);
  CHECK(all.listing_last() == 0);
  all.world.add({0});  // receives the whole view of another member
  all.world.run_for(5min);
  CHECK(all.listing_last() == 0);
  CHECK_FALSE(lists(*all.world.core(5), all.world.id(4)));
  CHECK(all.world.checkers().violations() == std::vector<std::string>{});
}

TEST_CASE("a forgotten member that is alive joins again once it can be reached", "[membership][forget][sim]") {
  five_members all;
  all.world.world().isolate(4);
  all.world.run_for(60s);
  REQUIRE(all.world.core(0)->present() == 3);
  all.forget_last();
  all.world.run_for(60s);
  CHECK(all.listing_last() == 0);
  all.world.world().heal();
  CHECK(all.world.run_until_converged(120s));
  CHECK(all.listing_last() == 4);
  CHECK(all.world.checkers().violations() == std::vector<std::string>{});
}

TEST_CASE("a member that left can be forgotten, too", "[membership][forget]") {
  table t;
  const peer gone = make_peer(1);
  t.meet(gone);
  t.meet(make_peer(2));
  t.receive(gone.at, membership::gossip{}, {gone.claim(member_state::left)});
  REQUIRE(lists(t.core, gone.id));
  CHECK_FALSE(forget(t, gone.id));
  CHECK_FALSE(lists(t.core, gone.id));
  t.receive(gone.at, membership::gossip{}, {gone.claim()});  // an old claim
  CHECK_FALSE(lists(t.core, gone.id));
}

TEST_CASE("a present or unknown member cannot be forgotten", "[membership][forget]") {
  table t;
  const peer here = make_peer(1);
  t.meet(here);
  CHECK(forget(t, here.id) == errc::invalid_argument);
  CHECK(forget(t, make_peer(2).id) == errc::unknown_member);
  CHECK(forget(t, t.core.self().id) == errc::unknown_member);
  t.receive(here.at, membership::gossip{}, {here.claim(member_state::failed)});
  CHECK_FALSE(forget(t, here.id));
  CHECK(forget(t, here.id) == errc::unknown_member);
}
