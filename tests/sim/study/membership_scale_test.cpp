// Figures that may grow at most logarithmically with the cluster. The whole measurement is `./dev sim scale`.
#include "worlds/membership/membership_scale.hpp"

#include <algorithm>

#include "catch.hpp"
#include "worlds/membership/membership_bounds.hpp"

namespace sim = artillery::sim;
using namespace std::chrono_literals;

namespace {

sim::scale_figures measure(std::size_t members) {
  sim::membership_scale cluster{1, {.members = members, .single_deaths = 5}};
  return cluster.run([](artillery::duration, const char*) {});
}

/// Limit of what a member sends while there are updates: its share of the probes, and each update as often as it is
/// retransmitted, at worst in a datagram of its own. After that it asks whether the others have the update, and they
/// answer.
struct update_traffic {
  std::uint64_t datagrams = 0;
  std::uint64_t bytes = 0;
};

update_traffic update_traffic_max(const sim::scale_figures& seen) {
  namespace membership = artillery::membership;
  constexpr std::uint64_t ping_and_ack = 37 + 25;
  constexpr std::uint64_t questions = 5;  // pings and acks for each update, besides the update itself
  const std::uint64_t updates = seen.events_sent + 2 * seen.leaves;
  const std::uint64_t sends = membership::transmissions_max(membership::config::lan().retransmit_mult, seen.members);
  const std::uint64_t size =
      artillery::detail::datagram_header_size + membership::event_overhead_max + sim::scale_news::event_size;
  const auto seconds = static_cast<std::uint64_t>(seen.busy / 1s) + 1;
  return {.datagrams = 2 * seconds + updates * (sends + questions),
          .bytes = ping_and_ack * seconds + updates * (sends * size + questions * ping_and_ack)};
}

}  // namespace

TEST_CASE("all members report a crash within the time limit at every cluster size", "[sim][scale]") {
  const sim::scale_figures seen = measure(GENERATE(8u, 16u, 32u, 64u));
  CAPTURE(seen.members);
  REQUIRE(seen.is_whole);
  REQUIRE(seen.single_deaths.size() == 5);
  REQUIRE(seen.joint_deaths.size() == std::min<std::size_t>(10, seen.members / 4));
  for (const auto* deaths : {&seen.single_deaths, &seen.joint_deaths}) {
    for (const sim::scale_detection& one : *deaths) {
      CHECK(one.complete);
      CHECK(one.last <= seen.last_bound);
    }
  }
  CHECK(seen.false_reports == 0);
}

TEST_CASE("the average time to the first report of a crash matches the SWIM estimate at every cluster size",
          "[sim][scale]") {
  const sim::scale_figures seen = measure(GENERATE(8u, 16u, 32u, 64u));
  CAPTURE(seen.members);
  artillery::duration sum{};
  for (const sim::scale_detection& one : seen.single_deaths) sum += one.first;
  // The average of five failures, since the time until the next probe is random.
  CHECK(sum / 5 >= seen.first_expected - 3s);
  CHECK(sum / 5 <= seen.first_expected + 3s);
}

TEST_CASE("a member of an idle cluster sends one ping and one ack per second at every cluster size", "[sim][scale]") {
  const sim::scale_figures seen = measure(GENERATE(8u, 16u, 32u, 64u));
  CAPTURE(seen.members);
  const auto due =
      sim::idle_load_bound(artillery::membership::config::lan(),
                           {.members = seen.members, .known = seen.members, .seeds_missing = 0}, seen.idle);
  const auto seconds = static_cast<std::uint64_t>(seen.idle / 1s);
  CHECK(seen.idle_load.datagrams >= 2 * seen.members * (seconds - 1));
  CHECK(seen.idle_load.datagrams <= due.datagrams);
  CHECK(seen.idle_load.datagram_bytes <= due.bytes);
  // No member answers more probes than the others, since each member probes its whole list in a round.
  CHECK(seen.idle_load.datagrams_of_busiest <= 3 * seconds);
}

TEST_CASE("traffic per member for events and leaves grows at most logarithmically with the cluster size",
          "[sim][scale][busy]") {
  const std::size_t members = GENERATE(8u, 64u, 512u, 1'000u);
  sim::membership_scale cluster{1,
                                {.members = members, .idle = 20s, .busy = 20s, .single_deaths = 0, .joint_deaths = 0}};
  const sim::scale_figures seen = cluster.run([](artillery::duration, const char*) {});
  REQUIRE(seen.is_whole);
  REQUIRE(seen.events_sent == 40);
  REQUIRE(seen.leaves == 2);
  // One member at a time is away, and misses the events of that time. After its restart it may receive earlier events
  // again.
  CHECK(seen.events_delivered >= seen.events_sent * (members - 2));
  CHECK(seen.events_delivered <= seen.events_sent * (members - 1) + 2 * seen.leaves);

  const auto per_member = [&](std::uint64_t of_all) { return of_all / members; };
  const update_traffic most = update_traffic_max(seen);
  CAPTURE(members, seen.busy / 1ms, seen.busy_load.datagrams, seen.busy_load.datagram_bytes, most.datagrams,
          most.bytes);
  CHECK(per_member(seen.busy_load.datagrams) <= most.datagrams);
  CHECK(per_member(seen.busy_load.datagram_bytes) <= most.bytes);
  CHECK(per_member(seen.busy_load.datagrams) >= seen.events_sent);  // the events were sent at all
  // A member that returns receives the claims about all members, and all receive its own. Per member this traffic does
  // not depend on the size.
  constexpr std::uint64_t claim_size_max = 300;
  const auto seconds = static_cast<std::uint64_t>(seen.busy / 1s);
  CHECK(per_member(seen.busy_load.frame_bytes) <= 4 * seconds + 2 * seen.leaves * claim_size_max);
  CHECK(seen.idle_load.datagrams <= 2 * members * 21);
  CHECK(seen.false_reports == 0);
}

TEST_CASE("500 members that start within a second know each other after 5 s, and after 10 s when all restart",
          "[sim][scale]") {
  sim::membership_scale cluster{7,
                                {.members = 500,
                                 .start_spacing = 2ms,
                                 .idle = 0s,
                                 .single_deaths = 0,
                                 .joint_deaths = 0,
                                 .patience = 2min,
                                 .restarts_all = true}};
  const sim::scale_figures seen = cluster.run([](artillery::duration, const char*) {});
  REQUIRE(seen.is_whole);
  CHECK(seen.joined <= 5s);
  // Claims about the old incarnations are still being sent when the new ones start.
  REQUIRE(seen.restarted);
  CHECK(*seen.restarted <= 10s);
  CHECK(seen.false_reports == 0);
}

TEST_CASE("two scale measurements with the same seed produce the same trace", "[sim][scale]") {
  CHECK(measure(16).trace_hash == measure(16).trace_hash);
}
