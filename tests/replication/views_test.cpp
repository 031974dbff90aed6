// The rules for changing views, one by one: the steps from view to view, leases, gates, repair.
#include <chrono>

#include "catch.hpp"
#include "replication/views/lease.hpp"
#include "replication/views/next_view.hpp"
#include "replication/views/opening.hpp"
#include "replication/views/repair.hpp"

using namespace artillery;
using namespace artillery::replication;
using namespace std::chrono_literals;

namespace {

constexpr time_point start{1h};

replica_id name(std::uint64_t node, std::uint64_t incarnation = 1) {
  return {{1, node}, incarnation};
}

member at_home(const replica_id& who) {
  return {who, endpoint::v4(10, 0, 0, static_cast<std::uint8_t>(who.node.low), 7000)};
}

view chain_of(std::uint64_t replicas) {
  view v;
  v.chain = 1;
  v.epoch = 1;
  v.leases = lease_mode::timed;
  v.lease = 100ms;
  for (std::uint64_t node = 1; node <= replicas; ++node) {
    v.replicas.push_back(at_home(name(node)));
    v.readers.push_back(name(node));
  }
  return v;
}

}  // namespace

// --- R1 ---

TEST_CASE("a dropped replica is listed as a possible lease holder until a new tail has begun to commit",
          "[replication][views]") {
  const replica_id gone = name(2);
  const auto second = without(chain_of(3), {&gone, 1}, false);
  REQUIRE(second);
  CHECK(second->epoch == 2);
  CHECK(second->replicas == std::vector{at_home(name(1)), at_home(name(3))});
  CHECK(second->readers == std::vector{name(1), name(2), name(3)});
  CHECK(has_gate(*second));

  const replica_id next = name(3);
  const auto third = without(*second, {&next, 1}, true);
  REQUIRE(third);
  CHECK(third->readers == std::vector{name(1), name(3)});
}

TEST_CASE("the last replica of a chain cannot be dropped, nor can an unknown one", "[replication][views]") {
  const replica_id only = name(1);
  const replica_id stranger = name(9);
  CHECK_FALSE(without(chain_of(1), {&only, 1}, true));
  CHECK_FALSE(without(chain_of(2), {&stranger, 1}, true));
}

TEST_CASE("a new tail takes over the wait for old leases if the previous tail has not finished it",
          "[replication][views]") {
  const replica_id gone = name(3);
  const auto shorter = without(chain_of(3), {&gone, 1}, true);
  const auto admitted = with_learner(*shorter, at_home(name(4)), false);
  REQUIRE(admitted);
  const auto longer = with_tail(*admitted, name(4), false);
  REQUIRE(longer);
  CHECK(longer->replicas.back().id == name(4));
  CHECK(longer->learners.empty());
  CHECK(has_gate(*longer));
  const auto opened = with_tail(*admitted, name(4), true);
  CHECK_FALSE(has_gate(*opened));
}

TEST_CASE("a node that is in the chain is not admitted a second time under another incarnation",
          "[replication][views]") {
  CHECK_FALSE(with_learner(chain_of(2), at_home(name(2, 7)), true));
  CHECK_FALSE(with_tail(chain_of(2), name(3), true));
}

TEST_CASE("with endless leases or none, a new tail does not wait for old leases", "[replication][views]") {
  view v = chain_of(1);
  v.readers.push_back(name(2));
  v.leases = lease_mode::endless;
  CHECK_FALSE(has_gate(v));
  v.leases = lease_mode::none;
  CHECK_FALSE(has_gate(v));
}

// --- R6 ---

TEST_CASE("a lease starts when its renewal is requested, not when it is granted", "[replication][views]") {
  lease held;
  held.asked(1, start, 100ms);
  held.granted(1, 0ms, start + 90ms);
  CHECK(held.until() == start + 100ms);
}

TEST_CASE("a lease that expired and is granted again counts as held only since the new grant", "[replication][views]") {
  lease held;
  held.asked(1, start, 100ms);
  held.granted(1, 0ms, start + 1ms);
  held.asked(2, start + 50ms, 100ms);
  held.granted(2, 0ms, start + 60ms);
  CHECK(held.held_since() == start + 1ms);
  held.asked(3, start + 200ms, 100ms);
  held.granted(3, 0ms, start + 201ms);
  CHECK(held.held_since() == start + 201ms);
}

TEST_CASE("a late lease grant counts from the time of its own request, not of a later one", "[replication][views]") {
  lease held;
  held.asked(1, start, 100ms);
  held.asked(2, start + 40ms, 100ms);
  held.granted(1, 0ms, start + 60ms);
  CHECK(held.until() == start + 100ms);
  held.granted(2, 0ms, start + 70ms);
  CHECK(held.until() == start + 140ms);
}

TEST_CASE("a lease grant that was requested in an earlier epoch is ignored", "[replication][views]") {
  lease held;
  held.asked(1, start, 100ms);
  held.drop();
  held.granted(1, 0ms, start + 1ms);
  CHECK(held.until() == time_point::min());
}

TEST_CASE("a lease renewal is requested after a third of the lease time", "[replication][views]") {
  lease held;
  held.asked(1, start, 90ms);
  CHECK(held.next_question() == start + 30ms);
}

// --- R8, R9 ---

TEST_CASE("the wait for old leases is long enough for the maximum clock drift in both directions",
          "[replication][views]") {
  CHECK(gate_length(1s, 0) >= 1s);
  CHECK(gate_length(1s, 0) <= 1s + 2ms);
  // 1 s on a clock that is a fifth too slow takes 1.25 s. A clock that is a fifth too fast counts 1.5 s in that time.
  CHECK(gate_length(1s, 200'000) >= 1'500ms);
  CHECK(gate_length(1h, 500) >= 1h + 3'600ms);
  CHECK(gate_length(duration::max(), 999'999) >= 24h * 36'500);
}

TEST_CASE("a new tail neither commits nor reveals its watermark before its wait for old leases ends",
          "[replication][views]") {
  opening gate;
  gate.begin(false, start + 10ms);
  CHECK_FALSE(gate.commits());
  CHECK_FALSE(gate.exposes());
  CHECK_FALSE(gate.is_due(start + 9ms));
  REQUIRE(gate.is_due(start + 10ms));
  gate.open();
  CHECK(gate.commits());
  CHECK(gate.exposes());
}

TEST_CASE("a tail that could reveal its watermark before may still do so while it waits for old leases",
          "[replication][views]") {
  opening gate;
  gate.begin(true, start + 10ms);
  CHECK_FALSE(gate.commits());
  CHECK(gate.exposes());
  CHECK(gate.keeps_right());
}

TEST_CASE("a tail that is frozen while it promotes a learner does not start to commit before the freeze ends",
          "[replication][views]") {
  opening gate;
  gate.begin(false, start + 10ms);
  gate.freeze(7, start);
  CHECK(gate.frozen_last() == 7);
  CHECK_FALSE(gate.is_due(start + 20ms));
  gate.thaw();
  CHECK(gate.is_due(start + 20ms));
}

TEST_CASE("a tail that was frozen may not reveal its watermark at the start of the next epoch",
          "[replication][views]") {
  opening gate;
  gate.begin(true, start);
  gate.open();
  CHECK(gate.keeps_right());
  gate.freeze(1, start);
  CHECK_FALSE(gate.commits());
  CHECK_FALSE(gate.exposes());
  CHECK_FALSE(gate.keeps_right());
}

TEST_CASE("the wait for old leases ends early if the voters confirm that none is left", "[replication][views]") {
  opening gate;
  gate.begin(false, start + 10s);
  gate.hurry(start + 1ms);
  CHECK(gate.is_due(start + 1ms));
}

// --- repair ---

TEST_CASE("a replica proposes to drop failed replicas, but never itself", "[replication][views]") {
  const repair policy{3, 1s, 1min};
  const chain_health seen{.self = name(1), .failed = {name(1), name(2)}, .candidates = {}, .tail_opened = true};
  const auto next = policy.next_step(chain_of(3), seen, start);
  REQUIRE(next);
  CHECK(next->replicas == std::vector{at_home(name(1)), at_home(name(3))});
}

TEST_CASE("a node that asks to join is admitted only while the chain has fewer replicas than wanted",
          "[replication][views]") {
  const repair policy{3, 1s, 1min};
  const chain_health seen{.self = name(2), .failed = {}, .candidates = {at_home(name(5))}, .tail_opened = true};
  const auto next = policy.next_step(chain_of(2), seen, start);
  REQUIRE(next);
  CHECK(next->learners == std::vector{at_home(name(5))});
  CHECK_FALSE(policy.next_step(chain_of(3), seen, start));
}

TEST_CASE("a node that fails repeatedly has to wait longer each time before it can rejoin", "[replication][views]") {
  repair policy{2, 1s, 10s};
  const view with = chain_of(2);
  const view alone = chain_of(1);
  const node_id unsteady = name(2).node;
  policy.followed(with, alone, start);
  CHECK_FALSE(policy.kept_out_until(unsteady, start));
  policy.followed(with, alone, start + 1s);
  CHECK(policy.kept_out_until(unsteady, start + 1s) == start + 3s);
  for (int times = 0; times < 10; ++times) policy.followed(with, alone, start + 2s);
  CHECK(policy.kept_out_until(unsteady, start + 2s) == start + 12s);
  CHECK_FALSE(policy.kept_out_until(unsteady, start + 12s));
}

TEST_CASE("a node that leaves at its own request may rejoin at once, however often it leaves", "[replication][views]") {
  repair policy{2, 1s, 10s};
  const view with = chain_of(2);
  const view alone = chain_of(1);
  const node_id steady = name(2).node;
  for (int times = 0; times < 5; ++times) {
    policy.leaves(steady, start);
    policy.followed(with, alone, start);
    policy.leaves(steady, start);  // membership reports it, too
    policy.returned(steady);
  }
  CHECK_FALSE(policy.kept_out_until(steady, start));
  CHECK(policy.readmissions().empty());

  // The chain may drop the node before this replica learns why.
  for (int times = 0; times < 5; ++times) {
    policy.followed(with, alone, start);
    policy.leaves(steady, start);
  }
  CHECK_FALSE(policy.kept_out_until(steady, start));

  // Once it is back, its failures count as before.
  policy.returned(steady);
  policy.followed(with, alone, start);
  CHECK_FALSE(policy.kept_out_until(steady, start));
  policy.followed(with, alone, start);
  CHECK(policy.kept_out_until(steady, start) == start + 2s);
  CHECK(policy.readmissions() == std::vector{readmission{steady, start + 2s}});
}

TEST_CASE("a node that announced its departure but stayed is treated like others when it fails",
          "[replication][views]") {
  repair policy{2, 1s, 10s};
  const node_id other = name(2).node;
  policy.leaves(other, start);
  policy.returned(other);
  for (int times = 0; times < 2; ++times) policy.followed(chain_of(2), chain_of(1), start);
  CHECK(policy.kept_out_until(other, start) == start + 2s);
}

TEST_CASE("a node that leaves is not admitted again before it is back, or after ten seconds", "[replication][views]") {
  repair policy{2, 1s, 10s};
  const node_id other = name(2).node;
  const chain_health seen{.self = name(1), .failed = {}, .candidates = {chain_of(2).replicas[1]}, .tail_opened = true};
  policy.leaves(other, start);
  CHECK_FALSE(policy.next_step(chain_of(1), seen, start + 9s));
  CHECK(policy.next_step(chain_of(1), seen, start + 10s));
  policy.returned(other);
  CHECK(policy.next_step(chain_of(1), seen, start));
}

TEST_CASE("a node that an operator removed has not failed", "[replication][views]") {
  repair policy{2, 1s, 10s};
  const node_id other = name(2).node;
  view without_it = chain_of(1);
  without_it.kept_out = {other};
  for (int times = 0; times < 5; ++times) policy.followed(chain_of(2), without_it, start);
  CHECK_FALSE(policy.kept_out_until(other, start));
}
