#include "membership/recorder.hpp"
#include "worlds/membership/membership_world.hpp"

using namespace bench;
using membership::member_state;

TEST_CASE("nodes that share one seed all discover each other", "[membership][join][sim]") {
  sim::membership_world world{GENERATE(range(1U, 11U))};
  world.add({});
  for (int i = 0; i < 9; ++i) world.add({0});
  CHECK(world.run_until_converged(5s));
}

TEST_CASE("a seed that is down is retried until it is up", "[membership][join][sim]") {
  sim::membership_world world{3};
  world.add({});
  world.crash(0);
  world.add({0});
  world.run_for(20s);
  world.restart(0, {});
  CHECK(world.run_until_converged(40s));
  CHECK(world.members().size() == 2);
}

TEST_CASE("when the TCP connection to a seed fails, the node joins by datagram", "[membership][join]") {
  table t;
  const peer p = make_peer(1);
  REQUIRE_FALSE(t.core.add_seed(p.at, t.now, t.out));
  REQUIRE(t.out.opened.size() == 1);
  t.core.link(connection::stream(t.out.opened.front().first), link_state::down, t.now, t.out);
  const auto announced = t.out.all<membership::announce>();
  REQUIRE(announced.size() == 1);
  CHECK(announced.front().to == p.at);
  CHECK(announced.front().message.items.claims.size() == 1);
  t.meet(p);
  CHECK(t.core.present() == 1);
}

TEST_CASE("a node answers the announce datagram of a new member with its member list", "[membership][join]") {
  table t;
  t.meet(make_peer(1));
  t.out.clear();
  t.receive(make_peer(2).at, membership::announce{}, {make_peer(2).claim()});
  const auto all = t.out.all<membership::gossip>();
  const auto answer = std::find_if(all.begin(), all.end(), [](const auto& d) {
    return d.to == make_peer(2).at && d.message.items.claims.size() == 3;
  });
  CHECK(answer != all.end());
}

TEST_CASE("when many members announce themselves at once, the answers respect the bandwidth limit",
          "[membership][join]") {
  membership::config config;
  config.bytes_per_second_max = std::size_t{16} * (config.gossip_fanout + 1) * config.datagram_max;
  table t{config};
  constexpr std::uint64_t announced = 300;
  for (std::uint64_t i = 1; i <= announced; ++i) {
    t.receive(make_peer(i).at, membership::announce{}, {make_peer(i).claim()});
  }
  const auto answers = t.out.all<membership::gossip>();
  CHECK(answers.size() >= announced);
  CHECK(std::all_of(answers.begin(), answers.end(), [](const auto& d) { return !d.message.items.claims.empty(); }));
  CHECK(t.core.counted().datagram_bytes_sent <= config.bytes_per_second_max);
}

TEST_CASE("a joining node does not gossip what its first seed sent, only what the second seed adds",
          "[membership][join]") {
  table t;
  const std::vector<peer> peers{make_peer(1), make_peer(2), make_peer(3), make_peer(4)};
  for (int seed : {0, 1}) REQUIRE_FALSE(t.core.add_seed(peers[static_cast<std::size_t>(seed)].at, t.now, t.out));
  REQUIRE(t.out.opened.size() == 2);
  const auto opened = t.out.opened;
  for (const auto& [number, at] : opened) t.core.link(connection::stream(number, at), link_state::up, t.now, t.out);
  const auto answer = [&](std::size_t which, const std::vector<peer>& known) {
    membership::push_pull view{.joining = true, .answer = true, .last = true, .entries = {}};
    for (const peer& p : known) view.entries.push_back({p.claim(), 0});
    std::vector<std::byte> frame;
    membership::write_frame(frame, detail::cluster_tag("default"), true, view);
    t.out.clear();
    t.core.receive(connection::stream(opened[which].first, opened[which].second), frame, t.now, t.out);
  };
  answer(0, {peers[0], peers[2]});
  CHECK(t.core.present() == 2);
  CHECK_FALSE(t.core.has_news());
  answer(1, {peers[1], peers[2], peers[3]});
  CHECK(t.core.present() == 4);
  REQUIRE_FALSE(t.out.all<membership::gossip>().empty());
  const auto told = t.out.all<membership::gossip>().front().message.items.claims;
  REQUIRE(told.size() == 2);  // the newest first
  CHECK(told[0].about == peers[3].id);
  CHECK(told[1].about == peers[1].id);
}

namespace {

/// A node that contacts a seed while other nodes contact it. Records the events that it receives.
struct newcomer : table {
  newcomer() { REQUIRE_FALSE(core.add_seed(seed.at, now, out)); }

  [[nodiscard]] connection to_seed() const { return connection::stream(out.opened.at(0).first, seed.at); }
  void link_up(const connection& by) { core.link(by, link_state::up, now, out); }
  void hear(const connection& by, membership::push_pull view) {
    view.last = true;
    std::vector<std::byte> frame;
    membership::write_frame(frame, detail::cluster_tag("default"), true, view);
    core.receive(by, frame, now, out);
  }
  void hear_event(std::uint64_t number) {
    receive(seed.at, membership::gossip{}, {},
            {{.origin = membership::shorten(seed.id),
              .boot = seed.boot,
              .sequence = number,
              .previous = 0,
              .lamport = number,
              .topic = "t",
              .payload = bytes{std::to_string(number)}}});
  }

  const peer seed = make_peer(1);
  const peer other = make_peer(2);
  const connection from_seed = connection::stream(2, seed.at);
  const connection from_other = connection::stream(4, other.at);
};

}  // namespace

TEST_CASE("events sent after two nodes met are delivered, even if their first push-pull ends later",
          "[membership][join]") {
  newcomer t;
  // Both nodes contact each other, and the request of the seed arrives first. So far the seed has sent three events.
  t.link_up(t.from_seed);
  t.hear(t.from_seed, {.joining = true, .before_you = 3, .entries = {{t.seed.claim(), 3, true}}});
  REQUIRE(t.core.present() == 1);
  // The seed sends a fourth event and then answers our request. The answer arrives before the event.
  t.link_up(t.to_seed());
  SECTION("the answer contains the event count at first contact") {
    t.hear(t.to_seed(), {.answer = true, .before_you = 3, .entries = {{t.seed.claim(), 4, true}}});
  }
  SECTION("the answer contains only the current event count") {
    t.hear(t.to_seed(), {.answer = true, .before_you = 4, .entries = {{t.seed.claim(), 4, true}}});
  }
  t.hear_event(4);
  CHECK(t.out.count<membership::user_event>() == 1);
  CHECK(t.out.count<membership::gap>() == 0);
}

TEST_CASE("a new process gets no events that were for an earlier one at its address", "[membership][join]") {
  newcomer t;
  peer earlier = make_peer(3);
  earlier.at = t.core.self().at;
  t.link_up(t.from_seed);
  t.hear(t.from_seed, {.before_you = 0, .entries = {{t.seed.claim(), 3, true}, {earlier.claim(), 0, true}}});
  t.hear_event(1);
  CHECK(t.out.count<membership::user_event>() == 0);
  t.hear_event(4);
  CHECK(t.out.count<membership::user_event>() == 1);
}

TEST_CASE("the first part of a large view lists the member that it is meant for", "[membership][join]") {
  newcomer t;
  for (std::uint16_t i = 2; i < 500; ++i) t.meet({.id = {i, i}, .at = endpoint::v4(10, 0, 1, 1, i)});
  t.meet(t.seed);
  t.link_up(t.to_seed());
  const auto read = membership::read_frame(t.out.frames.at(0).second, detail::cluster_tag("default"), true);
  const auto& first = std::get<membership::push_pull>(read.value.body);
  REQUIRE_FALSE(first.last);
  CHECK(first.entries.back().claim.about == t.seed.id);
}

TEST_CASE("an event count from a node that is itself joining is replaced by the one from the origin",
          "[membership][join]") {
  newcomer t;
  t.link_up(t.from_other);
  t.hear(t.from_other, {.joining = true, .entries = {{t.other.claim(), 0, true}, {t.seed.claim(), 0, false}}});
  REQUIRE(t.core.present() == 2);
  t.link_up(t.to_seed());
  t.hear(t.to_seed(), {.answer = true, .before_you = 20, .entries = {{t.seed.claim(), 20, true}}});
  t.hear_event(21);
  t.pass(10s);
  CHECK(t.out.count<membership::user_event>() == 1);
  CHECK(t.out.count<membership::gap>() == 0);
}

TEST_CASE("an event reported as missed is not delivered later, even if the peer then reports a lower count",
          "[membership][join]") {
  newcomer t;
  t.link_up(t.from_seed);
  t.hear(t.from_seed, {.joining = true, .before_you = 3, .entries = {{t.seed.claim(), 4, true}}});
  t.link_up(t.to_seed());
  t.pass(3s);
  REQUIRE(t.out.count<membership::gap>() == 1);
  t.hear(t.to_seed(), {.answer = true, .before_you = 2, .entries = {{t.seed.claim(), 4, true}}});
  t.hear_event(4);
  CHECK(t.out.count<membership::user_event>() == 0);
}

TEST_CASE("an implausible event count in a push-pull is rejected, and the member is still added",
          "[membership][join][robust]") {
  newcomer t;
  t.link_up(t.to_seed());
  const std::uint64_t far = membership::sequence_jump_max + 1;
  t.hear(t.to_seed(), {.answer = true, .before_you = far, .entries = {{t.seed.claim(), far, true}}});
  REQUIRE(t.core.present() == 1);
  CHECK(t.core.counted().refused_forged == 1);
  t.hear_event(1);
  CHECK(t.out.count<membership::user_event>() == 1);
}

TEST_CASE("a push-pull answer contains the number of events sent before the node met the peer", "[membership][join]") {
  newcomer t;
  const bool is_searching = GENERATE(false, true);  // then the peer also receives the first event
  if (!is_searching) t.pass(3s);
  const auto say = [&] { REQUIRE_FALSE(t.core.broadcast("t", bytes{std::string{"x"}}, t.now, t.out)); };
  say();
  t.meet(t.other);
  say();
  t.link_up(t.from_other);
  t.hear(t.from_other, {.joining = true, .entries = {{t.other.claim(), 0, true}}});
  REQUIRE(t.out.frames.size() == 1);
  const auto read = membership::read_frame(t.out.frames[0].second, detail::cluster_tag("default"), true);
  REQUIRE_FALSE(read.error);
  const auto& answer = std::get<membership::push_pull>(read.value.body);
  CHECK(answer.before_you == (is_searching ? 0U : 1U));
  CHECK(answer.entries[0].events_base == 2);
}

TEST_CASE("members with equal views compare only digests over TCP, and exchange no views",
          "[membership][push_pull][sim]") {
  sim::membership_world world{5};
  world.add({});
  for (int i = 0; i < 7; ++i) world.add({0});
  REQUIRE(world.run_until_converged(5s));
  const auto counted = [&](auto figure) {
    std::uint64_t sum = 0;
    for (sim::host h = 0; h < world.hosts(); ++h) sum += world.core(h)->counted().*figure;
    return sum;
  };
  const auto views = counted(&membership::counters::push_pulls);
  const auto frames = counted(&membership::counters::frames_sent);
  world.run_for(2min);
  CHECK(counted(&membership::counters::push_pulls) == views);
  CHECK(counted(&membership::counters::frames_sent) >=
        frames + std::uint64_t{8} * 2 * 3);  // a ping and its ack every half minute
}

TEST_CASE("a seed that does not answer several attempts is reported", "[membership][join]") {
  const auto kind = GENERATE(membership::seed_kind::given, membership::seed_kind::advisory);
  table t;
  REQUIRE_FALSE(t.core.add_seed(make_peer(1).at, t.now, t.out, kind));
  t.pass(3s);
  CHECK(t.take<membership::silent_seed>().empty());  // it may only start later than this node
  t.pass(2min);
  const std::vector<membership::silent_seed> silent = t.take<membership::silent_seed>();
  REQUIRE_FALSE(silent.empty());
  CHECK(silent.front().at == make_peer(1).at);
  CHECK(silent.front().kind == kind);
}

TEST_CASE("a seed that belongs to another cluster is reported as such, not as silent", "[membership][join]") {
  table t;
  REQUIRE_FALSE(t.core.add_seed(make_peer(1).at, t.now, t.out));
  std::size_t foreign = 0;
  for (int i = 0; i < 60; ++i) {
    const auto opened = std::exchange(t.out.opened, {});
    for (const auto& [number, to] : opened) {
      t.core.link(connection::stream(number, to), link_state::up, t.now, t.out);
      std::vector<std::byte> frame;
      membership::write_frame(frame, detail::cluster_tag("other"), true, membership::stranger{});
      t.core.receive(connection::stream(number, to), frame, t.now, t.out);
    }
    foreign += t.take<membership::foreign_node>().size();
    CHECK(t.take<membership::silent_seed>().empty());
    t.pass(1s);
  }
  CHECK(foreign > 3);
}

TEST_CASE("a node ignores itself as a seed, and stores a duplicate seed once", "[membership][join]") {
  table t;
  REQUIRE_FALSE(t.core.add_seed(t.self_at, t.now, t.out));
  CHECK(t.out.opened.empty());
  REQUIRE_FALSE(t.core.add_seed(make_peer(1).at, t.now, t.out));
  REQUIRE_FALSE(t.core.add_seed(make_peer(1).at, t.now, t.out));
  CHECK(t.out.opened.size() == 1);
  CHECK(t.core.add_seed(endpoint{}, t.now, t.out) == errc::invalid_argument);
}

TEST_CASE("a member that leaves is reported left by all members, and failed by none", "[membership][leave][sim]") {
  sim::membership_world world{GENERATE(range(1U, 21U))};
  world.add({});
  for (int i = 0; i < 7; ++i) world.add({0});
  REQUIRE(world.run_until_converged(5s));
  world.leave(5);
  world.run_for(1s);
  REQUIRE(world.core(5)->has_left());
  world.crash(5);
  for (sim::host h : world.members()) CHECK(world.checkers().reported_left(world.process(h), world.id(5)));
  world.run_for(30s);
  CHECK(world.checkers().seen().failed == 0);
  CHECK(world.checkers().violations().empty());
}

TEST_CASE("a member that leaves over a lossy network is reported left, never failed", "[membership][leave][sim]") {
  sim::link_faults faults;
  faults.loss = 250;
  for (unsigned seed = 1; seed <= 300; ++seed) {
    sim::membership_world world{seed, membership::config::lan(), faults};
    world.add({});
    for (int i = 1; i < 3; ++i) world.add({0});
    REQUIRE(world.run_until_converged(60s));
    world.leave(2);
    const auto over = [&] { return world.core(2)->has_left(); };
    REQUIRE(world.world().run_until(over, world.settings().leave_timeout));
    world.crash(2);
    world.run_for(60s);
    INFO("seed " << seed);
    for (sim::host h : world.members()) {
      REQUIRE_FALSE(world.checkers().reported_failed(world.process(h), world.id(2)));
      REQUIRE(world.checkers().reported_left(world.process(h), world.id(2)));
    }
  }
}

TEST_CASE("a leave waits until another member has acknowledged it", "[membership][leave]") {
  table t;
  const peer p = make_peer(1);
  t.meet(p);
  t.out.clear();
  REQUIRE_FALSE(t.core.leave(t.now, t.out));
  const auto first = t.out.all<membership::ping>().front();
  const auto& claims = first.message.items.claims;
  CHECK(std::count_if(claims.begin(), claims.end(), [&](const auto& c) { return c.about == t.core.self().id; }) == 1);
  t.pass(4s);
  CHECK_FALSE(t.core.has_left());
  t.answer(first);
  CHECK(t.core.has_left());

  t.out.clear();
  t.receive(p.at, membership::ping{.sequence = 9,
                                   .addressee = membership::address_tag(t.core.self().id, t.core.self().boot),
                                   .sender = membership::shorten(p.id),
                                   .digests = {}});
  const auto acks = t.out.all<membership::ack>();
  REQUIRE(acks.size() == 1);
  REQUIRE(acks.front().message.items.claims.size() == 1);
  CHECK(acks.front().message.items.claims.front().state == membership::member_state::left);
}

TEST_CASE("an acknowledgement from a member that has itself left does not complete a leave", "[membership][leave]") {
  table t;
  const peer gone = make_peer(1);
  t.meet(gone);
  t.meet(make_peer(2));
  t.out.clear();
  REQUIRE_FALSE(t.core.leave(t.now, t.out));
  t.pass(4s);
  for (const auto& ping : t.out.all<membership::ping>()) {
    if (ping.to != gone.at) continue;
    const auto sequence = std::get<membership::ping>(ping.message.body).sequence;
    t.receive(gone.at, membership::ack{sequence, {}}, {gone.claim(membership::member_state::left)});
  }
  CHECK_FALSE(t.core.has_left());
}

TEST_CASE("a leave that nobody acknowledges completes after leave_timeout", "[membership][leave]") {
  table t;
  t.meet(make_peer(1));
  REQUIRE_FALSE(t.core.leave(t.now, t.out));
  t.pass(membership::config::lan().leave_timeout - 1ms);
  CHECK_FALSE(t.core.has_left());
  t.pass(1ms);
  CHECK(t.core.has_left());
}

TEST_CASE("a node without other members leaves at once, and every later call fails with has_left",
          "[membership][leave]") {
  table t;
  REQUIRE_FALSE(t.core.leave(t.now, t.out));
  CHECK(t.core.has_left());
  CHECK(t.core.leave(t.now, t.out) == errc::has_left);
  CHECK(t.core.broadcast("t", "x", t.now, t.out) == errc::has_left);
  CHECK(t.core.set_tags({}, t.now, t.out) == errc::has_left);
  CHECK(t.core.add_seed(make_peer(1).at, t.now, t.out) == errc::has_left);
  CHECK_FALSE(t.core.next_deadline());
}

TEST_CASE("both sides of a healed partition merge without seeds and without further failure reports",
          "[membership][heal][sim]") {
  const auto seconds = GENERATE(10, 60, 600);
  membership::config config;
  config.seed_retry_max = 1h;  // the seeds are not contacted again
  sim::membership_world world{GENERATE(range(1U, 6U)), config};
  world.add({});
  for (int i = 0; i < 7; ++i) world.add({0});
  REQUIRE(world.run_until_converged(5s));
  world.run_for(10s);
  world.world().partition({0, 1, 2});
  world.run_for(std::chrono::seconds{seconds});
  const auto failed_before = world.checkers().seen().failed;
  world.world().heal();
  CHECK(world.run_until_converged(90s));
  world.run_for(60s);
  CHECK(world.converged());
  // At most, each side reported each member of the other side as failed. Healing adds no further reports.
  CHECK(world.checkers().seen().failed <= std::max<std::uint64_t>(failed_before, 30));
  CHECK(world.checkers().violations().empty());
}

TEST_CASE("changed tags of a member reach all other members", "[membership][tags][sim]") {
  sim::membership_world world{5};
  world.add({});
  for (int i = 0; i < 4; ++i) world.add({0});
  REQUIRE(world.run_until_converged(5s));
  world.call(3, [](membership::core& core, time_point now, membership::core::effects_type& out) {
    REQUIRE_FALSE(core.set_tags({{"role", "db"}}, now, out));
  });
  world.run_for(1s);
  for (sim::host h : world.members()) {
    if (h != 3) CHECK(world.core(h)->table().find(world.id(3))->facts->tags.at("role") == "db");
  }
  CHECK(world.checkers().seen().updated == 4);
}

TEST_CASE("a node that has left closes new streams, and existing ones when data arrives", "[membership][leave]") {
  table t;
  const peer p = make_peer(1);
  const auto before = connection::stream(2, p.at);
  t.core.link(before, link_state::up, t.now, t.out);
  t.core.leave(t.now, t.out);
  REQUIRE(t.core.has_left());
  t.core.link(connection::stream(4, p.at), link_state::up, t.now, t.out);
  CHECK(t.out.closed == std::vector<std::uint64_t>{4});
  t.core.receive(before, {}, t.now, t.out);
  CHECK(t.out.closed == std::vector<std::uint64_t>{4, 2});
}
