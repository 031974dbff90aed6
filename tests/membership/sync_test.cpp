// Tests the wait for the state, and the delayed leave, at one core. The seeds of `maps` run them in clusters.
#include "membership/recorder.hpp"

using namespace bench;

TEST_CASE("with members of a release without maps, the member list alone ends the wait", "[membership][sync]") {
  table t;
  const peer old = make_peer(1);
  membership::claim alive = old.claim();
  auto facts = std::make_shared<membership::facts>(*alive.facts);
  facts->version_newest = 1;
  alive.facts = facts;
  t.pass(1s);
  t.receive(old.at, membership::gossip{}, {alive});
  REQUIRE_FALSE(t.core.wait_synced(7, t.now, t.out));
  REQUIRE(t.out.opened.size() == 1);
  const auto way = connection::stream(t.out.opened.front().first, old.at);
  t.core.link(way, link_state::up, t.now, t.out);
  CHECK(t.take<membership::finished_sync>().empty());

  membership::push_pull view;
  view.answer = view.last = true;
  view.entries.push_back({alive, 0, true});
  std::vector<std::byte> frame;
  membership::write_frame(frame, detail::cluster_tag("default"), true, view);
  t.core.receive(way, frame, t.now, t.out);
  const auto ended = t.take<membership::finished_sync>();
  REQUIRE(ended.size() == 1);
  CHECK_FALSE(ended.front().error);
}

TEST_CASE("a delayed leave ends the waits, refuses further calls, and warns if it finds nobody", "[membership][sync]") {
  table t;
  REQUIRE_FALSE(t.core.wait_synced(7, t.now, t.out));
  REQUIRE_FALSE(t.core.broadcast("topic", "first", t.now, t.out));
  REQUIRE_FALSE(t.core.leave(t.now, t.out));
  CHECK(t.take<membership::finished_sync>().at(0).error == errc::has_left);
  CHECK(t.core.broadcast("topic", "second", t.now, t.out) == errc::has_left);
  CHECK(t.core.leave(t.now, t.out) == errc::has_left);
  CHECK_FALSE(t.core.has_left());
  t.pass(membership::discovery_round);
  CHECK(t.core.has_left());
  CHECK(t.take<membership::unconfirmed_writes>().size() == 1);
}
