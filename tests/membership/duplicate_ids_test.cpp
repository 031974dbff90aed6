// Two running processes with one node id, as after a machine was copied.
#include <map>

#include "membership/recorder.hpp"
#include "sim/protocols/membership_host.hpp"

using namespace bench;
using membership::member_state;

namespace {

const node_id shared_id{77, 77};

/// Processes in one network. Each starts with the first one as its seed.
class copied_machines final : public sim::membership_observer {
public:
  sim::host start(const node_id& id, std::uint64_t boot) {
    const auto number = static_cast<std::uint8_t>(told.size() + 1);
    told.emplace_back();
    const endpoint at = endpoint::v4(10, 0, 0, number, 7946);
    membership::config config;
    config.name = "n" + std::to_string(number);
    sim::membership_observer& observer = *this;
    std::vector<endpoint> seeds;
    if (number > 1) seeds.push_back(endpoint::v4(10, 0, 0, 1, 7946));
    return world.add(
        at, std::make_unique<sim::membership_host>(
                told.size() - 1, membership::core{config, {id, boot}, detail::random{number}}, at, seeds, observer));
  }
  void delivered(std::size_t process, const membership::event& event, time_point) override {
    told[process].push_back(event);
  }
  void sent_datagram(std::size_t, std::size_t, time_point) override { ++datagrams; }

  template <class Event>
  [[nodiscard]] std::size_t count(sim::host process) const {
    std::size_t n = 0;
    for (const auto& e : told[process]) n += std::holds_alternative<Event>(e) ? 1U : 0U;
    return n;
  }
  /// The addresses in the last conflict that the process reported.
  [[nodiscard]] std::string conflict_at(sim::host process) const {
    std::string text;
    for (const auto& e : told[process]) {
      if (const auto* c = std::get_if<membership::conflict>(&e)) {
        CHECK(c->first.id == shared_id);
        CHECK(c->second.id == shared_id);
        text = to_string(c->first.at) + " " + to_string(c->second.at);
      }
    }
    return text;
  }

  sim::world world{5};
  std::vector<std::vector<membership::event>> told;
  std::uint64_t datagrams = 0;
};

}  // namespace

TEST_CASE("all members learn of two processes with one id, and none sees the member come and go",
          "[membership][identity][sim]") {
  copied_machines t;
  const sim::host first = t.start({1, 1}, 100);
  const sim::host other = t.start({2, 2}, 100);
  const sim::host original = t.start(shared_id, 100);
  t.world.run_for(5s);
  const sim::host copy = t.start(shared_id, 200);
  t.world.run_for(60s);
  for (const sim::host h : {first, other, original, copy}) {
    CAPTURE(h);
    CHECK(t.conflict_at(h) == "10.0.0.3:7946 10.0.0.4:7946");
  }
  for (const sim::host h : {first, other}) {
    CAPTURE(h);
    CHECK(t.count<membership::conflict>(h) == 1);
    CHECK(t.count<membership::failed>(h) == 1);  // the original process, when the later one took its place
    CHECK(t.count<membership::joined>(h) == 3);
  }
  // The two keep reporting it, but not more often than every few seconds.
  CHECK(t.count<membership::conflict>(original) >= 5);
  CHECK(t.count<membership::conflict>(original) <= 20);

  // When the later process ends, the earlier one returns.
  t.world.crash(copy);
  t.world.run_for(60s);
  CHECK(t.count<membership::failed>(first) == 2);
  CHECK(t.count<membership::joined>(first) == 4);
  t.told[first].clear();
  t.world.run_for(60s);
  CHECK(t.told[first].empty());
}

TEST_CASE("a member that restarts at another address causes no conflict", "[membership][identity][sim]") {
  copied_machines t;
  t.start({1, 1}, 100);
  const sim::host before = t.start(shared_id, 100);
  t.world.run_for(5s);
  t.world.crash(before);
  const sim::host after = t.start(shared_id, 200);
  t.world.run_for(60s);
  for (const sim::host h : {sim::host{0}, after}) CHECK(t.count<membership::conflict>(h) == 0);
  CHECK(t.count<membership::failed>(0) == 1);
  CHECK(t.count<membership::joined>(0) == 2);
}

TEST_CASE("an outdated claim of a later process elsewhere is overruled when nobody answers there",
          "[membership][identity]") {
  table t;
  t.meet(make_peer(1));
  t.out.clear();
  const peer ghost{.id = t.core.self().id, .boot = 1'000, .at = endpoint::v4(10, 0, 0, 77, 7946)};
  t.receive(make_peer(1).at, membership::gossip{}, {ghost.claim()});
  CHECK(t.core.self().boot == 5);
  t.pass(2s);
  CHECK(t.core.self().boot == 1'001);
  CHECK(t.out.count<membership::conflict>() == 0);
}

TEST_CASE("an earlier process that has left, but still answers pings, is no conflict", "[membership][identity]") {
  table t;
  const peer before = make_peer(1);
  t.meet(before);
  t.out.clear();
  peer after = before;
  after.boot = 2;
  after.at = make_peer(2).at;
  const bool has_left = GENERATE(true, false);
  t.meet(after);
  const auto pings = t.out.all<membership::ping>();
  REQUIRE(pings.size() == 1);
  CHECK(pings.front().to == before.at);
  auto word = before.claim();
  if (has_left) word.state = member_state::left;
  t.out.events.clear();
  t.receive(before.at, membership::ack{.sequence = std::get<membership::ping>(pings.front().message.body).sequence},
            {word});
  // The later process must answer as well.
  CHECK(t.out.count<membership::conflict>() == 0);
  for (const auto& ping : t.out.all<membership::ping>()) {
    if (ping.to == after.at) t.answer(ping);
  }
  CHECK(t.out.count<membership::conflict>() == (has_left ? 0U : 1U));
}

TEST_CASE("a member that was killed and returns at another address with its clock behind causes no conflict",
          "[membership][identity][sim]") {
  copied_machines t;
  const sim::host seed = t.start({1, 1}, 100);
  const sim::host other = t.start({2, 2}, 100);
  const sim::host before = t.start(shared_id, 200);
  t.world.run_for(5s);
  t.world.crash(before);
  const sim::host after = t.start(shared_id, 150);
  t.world.run_for(60s);
  for (const sim::host h : {seed, other, after}) {
    CAPTURE(h);
    CHECK(t.count<membership::conflict>(h) == 0);
  }
}
