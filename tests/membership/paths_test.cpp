// Networks that drop datagrams between some members, or only the large ones.
#include "membership/recorder.hpp"
#include "worlds/membership/membership_world.hpp"

using namespace bench;

namespace {

constexpr std::uint32_t all_lost = 1'000;
constexpr sim::host cut_off = 3;

/// Four members. A firewall drops the datagrams to and from the last one, but passes TCP.
struct firewalled {
  explicit firewalled(const membership::config& config = membership::config::lan()) : world{1, config} {
    world.add({});
    for (sim::host h = 1; h <= cut_off; ++h) world.add({0});
    for (sim::host h = 0; h < cut_off; ++h) {
      world.world().set_faults(h, cut_off, {.loss = all_lost});
      world.world().set_faults(cut_off, h, {.loss = all_lost});
    }
    REQUIRE(world.run_until_converged(10s));
    world.run_for(15s);
  }
  [[nodiscard]] std::size_t seen(sim::host to, sim::host from) {
    return world.checkers().events_seen(world.process(to), world.process(from), "t").size();
  }

  sim::membership_world world;
};

/// Passes the measuring ping, if `core` has sent one. Returns its size.
std::size_t answer_measurement(table& t) {
  for (const auto& ping : t.out.all<membership::ping>()) {
    if (ping.size <= membership::datagram_size_safe) continue;
    t.answer(ping);
    return ping.size;
  }
  return 0;
}

/// A core that neither probes nor exchanges views by itself.
membership::config undisturbed() {
  membership::config config;
  config.probe_interval = 1h;
  config.push_pull_interval = 24h;
  return config;
}

std::string of_size(std::size_t size) {
  return std::string(size, 'x');
}

}  // namespace

// ---- datagrams that do not pass ----

TEST_CASE("events reach a member behind a firewall that drops datagrams, and leave it, within a second",
          "[membership][paths][sim]") {
  firewalled t;
  t.world.broadcast(0, "t");
  t.world.broadcast(cut_off, "t");
  t.world.broadcast(cut_off, "t", 50'000);
  t.world.run_for(1s);
  for (sim::host h = 1; h <= cut_off; ++h) CHECK(t.seen(h, 0) == 1);
  for (sim::host h = 0; h < cut_off; ++h) CHECK(t.seen(h, cut_off) == 2);
  CHECK(t.world.checkers().seen().gaps == 0);
  CHECK(t.world.checkers().seen().failed == 0);
  CHECK(t.world.checkers().violations() == std::vector<std::string>{});
}

TEST_CASE("queries, answers and best-effort messages pass a firewall that drops datagrams",
          "[membership][paths][sim]") {
  firewalled t;
  const std::uint64_t to_all = t.world.query(0, {}, 2s);
  const std::uint64_t to_one = t.world.query(0, {cut_off}, 2s);
  const std::uint64_t from_it = t.world.query(cut_off, {}, 2s);
  const std::uint64_t message = t.world.send(0, cut_off, false);
  t.world.run_for(3s);
  CHECK(t.world.queries().end_of(to_all).answered == 3);
  CHECK(t.world.queries().end_of(to_one).answered == 1);
  CHECK(t.world.queries().end_of(from_it).answered == 3);
  CHECK(t.world.messages().has_arrived(message));
  CHECK(t.world.checkers().violations() == std::vector<std::string>{});
}

TEST_CASE("a blocked path is reported once, shown in the list of members, and reported again when it is open",
          "[membership][paths][sim]") {
  firewalled t;
  const auto news_of = [&](sim::host h) {
    std::string all;
    for (const auto& one : t.world.take_path_news(h)) {
      all += (one.who ? one.who->name : "all") + (one.passes ? " open " : " blocked ");
    }
    return all;
  };
  const auto is_shown = [&](sim::host by, sim::host about) {
    for (const auto& m : t.world.core(by)->members()) {
      if (m.id == t.world.id(about)) return m.only_by_tcp;
    }
    return false;
  };
  t.world.run_for(60s);
  CHECK(news_of(0) == "n3 blocked ");
  CHECK(news_of(cut_off) == "all blocked ");
  CHECK(is_shown(0, cut_off));
  CHECK_FALSE(is_shown(0, 1));
  t.world.run_for(60s);
  CHECK(news_of(0).empty());
  for (sim::host h = 0; h < cut_off; ++h) {
    t.world.world().set_faults(h, cut_off, {});
    t.world.world().set_faults(cut_off, h, {});
  }
  t.world.run_for(30s);
  CHECK(news_of(0) == "n3 open ");
  CHECK(news_of(cut_off) == "all open ");
  CHECK_FALSE(is_shown(0, cut_off));
}

TEST_CASE("a single lost ping does not count as a blocked path", "[membership][paths]") {
  table t;
  const peer p = make_peer(1);
  t.meet(p);
  const auto ping = t.next_ping();
  t.pass(500ms);
  REQUIRE(t.out.opened.size() == 1);
  const connection by = connection::stream(t.out.opened[0].first, p.at);
  t.core.link(by, link_state::up, t.now, t.out);
  std::vector<std::byte> frame;
  membership::write_frame(frame, detail::cluster_tag("default"), true,
                          membership::ack{std::get<membership::ping>(ping.message.body).sequence});
  t.out.clear();
  t.core.receive(by, frame, t.now, t.out);
  // The member is pinged again at once.
  REQUIRE(t.out.all<membership::ping>().size() == 1);
  CHECK(t.core.table().find(p.id)->path.is_blocked());
  t.answer(t.out.all<membership::ping>().front());
  CHECK_FALSE(t.core.table().find(p.id)->path.is_blocked());
  CHECK(t.take<membership::path_news>().empty());
}

TEST_CASE("a member of an earlier version behind such a firewall gets no unknown frames", "[membership][paths]") {
  table t;
  const peer p = make_peer(1);  // publishes version 1
  t.meet(p);
  t.pass(500ms);
  for (int i = 0; i < 2; ++i) {
    const auto ping = t.next_ping();
    t.pass(500ms);
    REQUIRE_FALSE(t.out.opened.empty());
    const connection by = connection::stream(t.out.opened.back().first, p.at);
    t.core.link(by, link_state::up, t.now, t.out);
    std::vector<std::byte> frame;
    membership::write_frame(frame, detail::cluster_tag("default"), true,
                            membership::ack{std::get<membership::ping>(ping.message.body).sequence, {}, {}});
    t.core.receive(by, frame, t.now, t.out);
  }
  t.out.clear();
  // A best-effort message is sent as a reliable one, which it understands.
  REQUIRE_FALSE(t.core.send(1, p.id, "t", "x", {.delivery = membership::delivery::best_effort}, t.now, t.out));
  CHECK(t.take<membership::finished_call>().size() == 1);
  CHECK(t.out.all<membership::direct>().empty());
  CHECK(t.out.opened.size() == 1);
  REQUIRE_FALSE(t.core.broadcast("t", "x", t.now, t.out));
  t.pass(100ms);
  CHECK(t.core.counted().datagrams_wrapped == 0);
}

// ---- streams that do not open ----

namespace {

/// Answers all pings for `length`. Opens streams only to the members for which `passes` holds.
template <class Passes>
void pass_with_streams(table& t, duration length, Passes passes) {
  const time_point end = t.now + length;
  while (const auto due = t.core.next_deadline()) {
    if (*due > end) break;
    t.out.clear();
    t.now = std::max(t.now, *due);
    t.core.expire(t.now, t.out);
    const recorder said = t.out;
    for (const auto& [number, to] : said.opened) {
      if (passes(to)) t.core.link(connection::stream(number, to), link_state::up, t.now, t.out);
    }
    for (const auto& ping : said.all<membership::ping>()) t.answer(ping);
  }
  t.now = end;
}

std::string news_of(table& t) {
  std::string all;
  for (const membership::path_news& one : t.take<membership::path_news>()) {
    all += (one.who ? to_string(one.who->at) : "all") + (one.passes ? " open" : " blocked");
    all += one.what == membership::transport::tcp   ? " for tcp; "
           : one.what == membership::transport::udp ? "; "
                                                    : " for both; ";
  }
  return all;
}

}  // namespace

TEST_CASE("a member to which no streams open, although datagrams pass, is reported once, and again when they open",
          "[membership][paths]") {
  table t;
  for (std::uint64_t i = 1; i <= 4; ++i) t.meet(make_peer(i));
  const auto not_to_2 = [](const endpoint& to) { return to != make_peer(2).at; };
  pass_with_streams(t, 20min, not_to_2);
  CHECK(news_of(t) == "10.0.0.2:7946 blocked for tcp; ");
  pass_with_streams(t, 20min, [](const endpoint&) { return true; });
  CHECK(news_of(t) == "10.0.0.2:7946 open for tcp; ");
}

TEST_CASE("a node from which no streams open reports itself once, not each member", "[membership][paths]") {
  table t;
  for (std::uint64_t i = 1; i <= 4; ++i) t.meet(make_peer(i));
  pass_with_streams(t, 5min, [](const endpoint&) { return false; });
  CHECK(news_of(t) == "all blocked for tcp; ");
  pass_with_streams(t, 5min, [](const endpoint&) { return true; });
  CHECK(news_of(t) == "all open for tcp; ");
}

TEST_CASE("a member that answers only through other members is reported as unreachable by both UDP and TCP",
          "[membership][paths]") {
  table t;
  const peer hidden = make_peer(1);
  const peer helper = make_peer(2);
  t.meet(hidden);
  t.meet(helper);
  for (int i = 0; i < 12; ++i) {
    const auto ping = t.next_ping();
    if (ping.to == helper.at) {
      t.answer(ping);
      continue;
    }
    t.pass(500ms);
    const auto asked = t.out.all<membership::ping_request>();
    REQUIRE_FALSE(asked.empty());
    t.receive(helper.at, membership::ack{std::get<membership::ping_request>(asked.front().message.body).sequence});
  }
  CHECK(news_of(t) == "10.0.0.1:7946 blocked for both; ");
  for (const membership::member& m : t.core.members()) CHECK_FALSE(m.only_by_tcp);
}

// ---- large datagrams that do not pass ----

TEST_CASE("events of any size arrive on a path that drops datagrams above 1,252 bytes", "[membership][paths][sim]") {
  sim::membership_world world{2, membership::config::lan(), {.datagram_max = 1'252}};
  world.add({});
  for (int i = 1; i < 3; ++i) world.add({0});
  REQUIRE(world.run_until_converged(10s));
  world.run_for(5s);
  const std::vector<std::size_t> sizes{900, 1'150, 1'200, 1'250, 1'300, 1'350, 1'500, 3'000};
  for (const std::size_t size : sizes) world.broadcast(0, "t", size);
  world.run_for(1'500ms);
  for (const sim::host h : {1U, 2U}) {
    CHECK(world.checkers().events_seen(world.process(h), world.process(0), "t").size() == sizes.size());
  }
  // Now the path is known, so nothing is sent that cannot arrive.
  const std::uint64_t lost = world.world().counters().datagrams_lost;
  world.run_for(1s);
  for (const std::size_t size : sizes) {
    world.broadcast(0, "t", size);
    world.run_for(200ms);
  }
  for (const sim::host h : {1U, 2U}) {
    CHECK(world.checkers().events_seen(world.process(h), world.process(0), "t").size() == 2 * sizes.size());
  }
  CHECK(world.world().counters().datagrams_lost == lost);
  CHECK(world.checkers().seen().gaps == 0);
  CHECK(world.checkers().violations() == std::vector<std::string>{});
}

TEST_CASE("a large datagram is accompanied by a ping of the largest size, whose answer opens the path for ten minutes",
          "[membership][paths]") {
  table t{undisturbed()};
  t.meet(make_peer(1));
  t.pass(5s);
  t.out.clear();
  const auto say = [&] {
    t.out.clear();
    REQUIRE_FALSE(t.core.broadcast("t", of_size(1'300), t.now, t.out));
    const auto sent = t.out.all<membership::gossip>();
    REQUIRE_FALSE(sent.empty());
    return sent.front().message.items.events.front().fetch_size == 0;  // whole, not a notice
  };
  CHECK(say());
  CHECK(answer_measurement(t) == 1'400);
  t.pass(5min);
  CHECK(say());
  CHECK(answer_measurement(t) == 0);
  t.pass(6min);
  CHECK(say());
  CHECK(answer_measurement(t) == 1'400);
}

TEST_CASE("if the measuring ping is not answered, larger events are announced by a notice", "[membership][paths]") {
  table t{undisturbed()};
  t.meet(make_peer(1));
  t.pass(5s);
  REQUIRE_FALSE(t.core.broadcast("t", of_size(1'300), t.now, t.out));
  t.pass(600ms);
  t.out.clear();
  REQUIRE_FALSE(t.core.broadcast("t", of_size(1'301), t.now, t.out));
  const auto sent = t.out.all<membership::gossip>();
  REQUIRE_FALSE(sent.empty());
  CHECK(sent.front().size <= membership::datagram_size_safe);
  CHECK(sent.front().message.items.events.front().fetch_size == 1'301);
}

TEST_CASE("the receiver of a measuring ping skips its filling, and counts nothing as refused", "[membership][paths]") {
  table t;
  t.meet(make_peer(1));
  std::vector<std::byte> buffer;
  membership::datagram_writer writer{buffer, detail::cluster_tag("default"), 1'400};
  writer.begin(
      membership::ping{.sequence = 1, .addressee = membership::address_tag(t.core.self().id, 5), .sender = {}});
  writer.fill(membership::shorten(t.core.self().id));
  CHECK(writer.size() == 1'400);
  t.out.clear();
  t.core.receive(connection::datagram(make_peer(1).at), writer.seal(), t.now, t.out);
  CHECK(t.out.all<membership::ack>().size() == 1);
  CHECK(t.core.counted().dropped_malformed + t.core.counted().dropped_unknown_origin == 0);
  CHECK(t.out.events.empty());
}

TEST_CASE("an event that two requests by datagram did not bring is fetched over a stream",
          "[membership][paths][fetch]") {
  table t{undisturbed()};
  const peer p = make_peer(1);
  t.meet(p);
  t.pass(500ms);
  t.out.clear();
  // The first event was too large for the path. Its sender may be of an earlier version, which does not notice that.
  t.receive(p.at, membership::gossip{}, {},
            {{.origin = membership::shorten(p.id),
              .boot = p.boot,
              .sequence = 2,
              .previous = 0,
              .lamport = 2,
              .topic = "other",
              .payload = "x"}});
  t.pass(400ms);
  CHECK(t.out.opened.empty());
  t.pass(200ms);
  REQUIRE(t.out.opened.size() == 1);
  CHECK(t.out.opened[0].second == p.at);
  t.core.link(connection::stream(t.out.opened[0].first, p.at), link_state::up, t.now, t.out);
  REQUIRE(t.out.frames.size() == 1);
  const auto asked = membership::read_frame(t.out.frames[0].second, detail::cluster_tag("default"), true);
  REQUIRE_FALSE(asked.error);
  CHECK(std::get<membership::event_request>(asked.value.body).number == 1);
  // If nobody has it, the gap is reported as soon as without the fetch.
  t.pass(1'500ms);
  CHECK(t.out.count<membership::gap>() == 1);
}
