// The links that carry reliable messages, with the default settings.
#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "catch.hpp"
#include "membership/messaging/outbox.hpp"
#include "membership/mutant.hpp"
#include "worlds/membership/link_run.hpp"
#include "worlds/membership/reader_world.hpp"

namespace links {
namespace {

using namespace artillery;
using namespace std::chrono_literals;
using membership::link_obstacle;
using membership::mutation;
using calls = std::vector<std::uint64_t>;
using results = std::map<std::error_code, std::size_t>;

struct members : sim::reader_world {
  explicit members(std::size_t count, membership::config settings = membership::config::lan(), std::uint64_t seed = 1)
      : reader_world{seed, std::move(settings)} {
    for (std::size_t i = 0; i < count; ++i) add();
    REQUIRE(run_until_joined());
  }

  std::error_code say(sim::host from, sim::host to, std::size_t size = 40) {
    const results ended = await({send(from, to, own_topic, size)}, 1min);
    REQUIRE(ended.size() == 1);
    return ended.begin()->first;
  }
  std::uint64_t opened(sim::host at) { return core(at).counted().links_opened; }
};

/// The scenario returns whether its rule holds. It must not hold with the mutant.
void check_rule(mutation mistake, const std::function<bool()>& scenario) {
  CHECK(scenario());
  detail::plant(mistake);
  const bool holds = scenario();
  detail::plant(mutation::none);
  CHECK_FALSE(holds);
}

std::string first_violation(mutation mistake, std::uint64_t seeds) {
  detail::plant(mistake);
  std::string found;
  for (std::uint64_t seed = 1; seed <= seeds && found.empty(); ++seed) {
    sim::run_result result;
    sim::add_link_run(seed, {}, result);
    if (!result.violations.empty()) found = "seed " + std::to_string(seed) + ": " + result.violations.front();
  }
  detail::plant(mutation::none);
  return found;
}

}  // namespace

TEST_CASE("a conversation uses one link, which ends a minute after it", "[membership][links]") {
  members three{3};
  for (sim::host line = 0; line < 30; ++line) {
    CHECK_FALSE(three.say(line % 2, 1 - line % 2));
    three.world().run_for(20s);
  }
  CHECK(three.opened(0) == 1);
  CHECK(three.opened(1) == 1);
  CHECK(three.opened(2) == 0);
  three.world().run_for(41s);
  CHECK(three.core(0).links() + three.core(1).links() == 0);
}

TEST_CASE("one link remains when both ends dial at once", "[membership][links]") {
  check_rule(mutation::both_ends_yield, [] {
    members two{2};
    two.world().set_faults({.delay_min = 10ms});
    const results ended = two.await({two.send(0, 1, "chat", 40), two.send(1, 0, "chat", 40)}, 100ms);
    return ended == results{{{}, 2}} && two.opened(0) == 1 && two.opened(1) == 1 && two.core(0).links() == 1;
  });
}

TEST_CASE("a hello that arrives after its sender has taken another connection is refused", "[membership][links]") {
  check_rule(mutation::takes_stale_hello, [] {
    bool holds = true;
    for (std::uint64_t seed = 1; seed <= 200 && holds; ++seed) {
      members two{2, membership::config::lan(), seed};
      two.world().set_faults({.delay_mean = 10ms});
      two.await({two.send(0, 1, "chat", 40), two.send(1, 0, "chat", 40)}, 1min);
      two.world().run_for(1s);
      holds = two.opened(0) == 1 && two.opened(1) == 1;
    }
    return holds;
  });
}

TEST_CASE("other members pass on a request to dial if the firewall drops the sender's datagrams",
          "[membership][links]") {
  check_rule(mutation::asks_without_helpers, [] {
    members four{4};
    four.world().set_faults(0, 1, {.loss = 1'000, .blocks_new_streams = true});
    return four.await({four.send(0, 1, "chat", 40)}, 400ms) == results{{{}, 1}};
  });
}

TEST_CASE("a link without receipts ends, although messages keep being sent on it", "[membership][links]") {
  check_rule(mutation::sending_keeps_link, [] {
    members two{2};
    REQUIRE_FALSE(two.say(0, 1));
    two.strand_streams(1);
    calls moves;
    for (int i = 0; i < 35; ++i, two.world().run_for(100ms)) moves.push_back(two.send(0, 1, "move", 40));
    return two.await(moves, 10ms) == results{{{}, moves.size()}};
  });
}

TEST_CASE("a member that is alive behind two firewalls is reported until messages pass", "[membership][links]") {
  members two{2};
  for (const sim::host each : {0U, 1U}) two.set_firewall(each, true);
  CHECK(two.say(0, 1) == errc::member_unreachable);
  CHECK(two.obstacle(0, 1) == link_obstacle::no_connection);
  two.set_firewall(0, false);
  CHECK_FALSE(two.say(0, 1));
  CHECK(two.obstacle(0, 1) == link_obstacle::none);
}

TEST_CASE("a path that passes only small frames is reported", "[membership][links]") {
  members two{2};
  two.world().set_faults({.stream_frame_max = 1'200});
  CHECK(two.say(0, 1, 5'000) == errc::timed_out);
  CHECK(two.obstacle(0, 1) == link_obstacle::no_receipts);
}

TEST_CASE("no message reaches the member that has taken over the receiver's address", "[membership][links]") {
  members three{3};
  REQUIRE_FALSE(three.say(0, 1));
  three.world().hold(1, 0);
  three.world().hold(2, 0);
  three.swap_addresses(1, 2);
  const std::uint64_t call = three.send(0, 1, "chat", 40);
  three.world().run_for(3'500ms);
  three.world().heal();
  three.drain();
  CHECK(three.result(call).has_value());
  CHECK(three.violations() == std::vector<std::string>{});
  REQUIRE(three.run_until_joined());
  CHECK_FALSE(three.say(0, 1));
}

TEST_CASE("at the limit of descriptors, both ends name it, and the links in use stay", "[membership][links]") {
  members four{4};
  four.limit_links(0, 2);
  for (const sim::host each : {1U, 2U}) REQUIRE_FALSE(four.say(each, 0));
  const std::uint64_t refused = four.send(3, 0, "move", 40);
  while (!four.result(refused)) {
    for (const sim::host each : {1U, 2U}) REQUIRE_FALSE(four.say(each, 0));
    four.world().run_for(1s);
  }
  CHECK(four.result(refused) == make_error_code(errc::too_many_links));
  CHECK(four.obstacle(3, 0) == link_obstacle::descriptors_there);
  CHECK(four.obstacle(0, 3) == link_obstacle::descriptors_here);
  CHECK(four.opened(0) == 2);
}

TEST_CASE("at the limit of descriptors, a quiet link makes way", "[membership][links]") {
  check_rule(mutation::quiet_links_stay, [] {
    members three{3};
    three.limit_links(0, 1);
    return !three.say(1, 0) && !three.say(2, 0) && !three.say(0, 1);
  });
}

TEST_CASE("messages leave a member's few streams to joins", "[membership][links]") {
  membership::config settings;
  settings.streams_max = 2;
  members crowd{12, settings};
  for (int round = 0; round < 20; ++round, crowd.world().run_for(100ms)) {
    calls moves;
    for (sim::host each = 1; each < 12; ++each) moves.push_back(crowd.send(each, 0, "move", 40));
    REQUIRE(crowd.await(moves, 5s) == results{{{}, 11}});
  }
  CHECK(crowd.core(0).links() == 11);
  const sim::host newcomer = crowd.add();
  crowd.world().run_for(10ms);
  CHECK(crowd.core(newcomer).present() == 12);
}

TEST_CASE("a message above the receiver's limit is refused without being sent", "[membership][links]") {
  membership::config settings;
  settings.message_size_max = std::size_t{4} << 20U;
  members two{1, settings};
  two.add(membership::messages_version, {});
  REQUIRE(two.run_until_joined());
  const std::uint64_t before = two.world().counters().frame_bytes_sent;
  CHECK(two.say(0, 1, std::size_t{2} << 20U) == errc::too_large);
  CHECK(two.say(0, 1, std::size_t{2} << 20U) == errc::too_large);
  CHECK(two.world().counters().frame_bytes_sent - before < 1'000);
  CHECK_FALSE(two.say(0, 1));
}

TEST_CASE("beside an upload at 20 Mbit/s, a message for a subscription takes less than 0.2 s", "[membership][links]") {
  check_rule(GENERATE(mutation::one_lane, mutation::fills_the_path), [] {
    members two{2};
    two.subscribe(1, true);
    two.world().set_faults({.stream_bytes_per_ms = 2'500, .stream_frames_take_time = true});
    calls parts;
    for (int i = 0; i < 10; ++i) parts.push_back(two.send(0, 1, "part", 1'000'000, {.timeout = 1min}));
    calls moves;
    for (int i = 0; i < 41; ++i, two.world().run_for(100ms)) moves.push_back(two.send(0, 1, members::own_topic, 40));
    const bool is_path_busy = two.await(parts, 100ms) == results{{{}, parts.size()}};
    two.drain();
    return is_path_busy && std::ranges::all_of(moves, [&](std::uint64_t each) { return two.time_taken(each) < 200ms; });
  });
}

TEST_CASE("beside an upload at 400 kbit/s, the wait of a message does not keep growing", "[membership][links]") {
  members two{2};
  two.subscribe(1, true);
  two.world().set_faults({.stream_bytes_per_ms = 50, .stream_frames_take_time = true});
  calls parts;
  for (int i = 0; i < 3; ++i) parts.push_back(two.send(0, 1, "part", 1'000'000, {.timeout = 2min}));
  calls moves;
  for (int i = 0; i < 110; ++i, two.world().run_for(500ms)) moves.push_back(two.send(0, 1, members::own_topic, 40));
  CHECK(two.await(parts, 7s) == results{{{}, parts.size()}});
  two.drain();
  // The smallest window alone takes a third of a second.
  CHECK(std::ranges::all_of(moves, [&](std::uint64_t each) { return two.time_taken(each) < 1200ms; }));
}

TEST_CASE("after a lost connection, a message that has arrived is confirmed without being sent again",
          "[membership][links]") {
  members two{2};
  REQUIRE_FALSE(two.say(0, 1));
  two.world().hold(1, 0);
  const std::uint64_t call = two.send(0, 1, "part", 10'000);
  two.world().run_for(100ms);
  const std::uint64_t before = two.world().counters().frame_bytes_sent;
  two.move(0);
  two.world().heal();
  CHECK(two.await({call}, 1s) == results{{{}, 1}});
  CHECK(two.world().counters().frame_bytes_sent - before < 1'000);
  CHECK(two.violations() == std::vector<std::string>{});
}

TEST_CASE("a link fills a path again after its round trip has grown", "[membership][links]") {
  members two{2};
  REQUIRE_FALSE(two.say(0, 1, 20'000));
  two.world().set_faults({.delay_min = 100ms});
  calls parts;
  for (int i = 0; i < 15; ++i) parts.push_back(two.send(0, 1, "part", 1'000'000, {.timeout = 1min}));
  CHECK(two.await(parts, 8s) == results{{{}, parts.size()}});  // the smallest window would take 180 s
}

TEST_CASE("a download keeps a quarter of its rate while an upload fills a direction twenty times slower",
          "[membership][links]") {
  members two{2};
  two.world().set_faults(0, 1, {.stream_bytes_per_ms = 2'500, .stream_frames_take_time = true});
  two.world().set_faults(1, 0, {.stream_bytes_per_ms = 125, .stream_frames_take_time = true});
  two.send(1, 0, "part", 1'000'000, {.timeout = 1min});
  calls parts;
  for (int i = 0; i < 4; ++i) parts.push_back(two.send(0, 1, "part", 1'000'000, {.timeout = 1min}));
  // Its receipts wait behind the upload, so it sends in bursts, each of which may fill the queue only briefly.
  CHECK(two.await(parts, 4 * 1600ms) == results{{{}, parts.size()}});
}

TEST_CASE("a link does not yield to other traffic that keeps a path's queue long", "[membership][links]") {
  check_rule(mutation::yields_to_other_traffic, [] {
    members two{2};
    REQUIRE_FALSE(two.say(0, 1, 20'000));
    calls parts;
    for (int i = 0; i < 10; ++i) parts.push_back(two.send(0, 1, "part", 1'000'000, {.timeout = 1min}));
    for (int i = 0; i < 100; ++i, two.world().run_for(100ms))
      two.world().set_faults(0, 1, {.delay_min = 150ms + 15ms * (i % 10)});  // the sawtooth of another TCP flow
    return two.await(parts, 1ms) == results{{{}, parts.size()}};
  });
}

TEST_CASE("topics that send one message after the other do not starve a larger one", "[membership][links]") {
  check_rule(mutation::forgets_empty_lanes, [] {
    membership::lanes waiting;
    waiting.set_layout({.topics = {"a", "b", "large"}});
    const auto add = [&](const std::string& topic) { waiting.add({.topic = topic}); };
    for (const char* topic : {"a", "b", "large"}) add(topic);
    std::size_t pieces = 0;
    for (int turn = 0; turn < 30; ++turn) {
      membership::lanes::lane& next = *waiting.next(true, [](const auto&) { return true; });
      waiting.count_sent(next, 4'096);
      const std::string topic = next.messages.front().topic;
      if (topic == "large") {
        ++pieces;
        continue;
      }
      next.messages.pop_front();
      static_cast<void>(waiting.next(true, [](const auto&) { return false; }));  // its receipt is on the way
      add(topic);
    }
    return pieces >= 9;
  });
}

TEST_CASE("a small message does not wait while uploads have all slots", "[membership][links]") {
  check_rule(mutation::waits_for_slot, [] {
    membership::outbox waiting;
    waiting.set_layout({.topics = {"0", "1", "2", "3", "small"}});
    waiting.confirm_layout();
    for (const char* topic : {"0", "1", "2", "3"}) waiting.add({.topic = topic, .payload = std::string(100'000, 'x')});
    for (std::size_t i = 0; i < membership::piece_slots; ++i) REQUIRE(waiting.next(4'096).value().part.has_value());
    waiting.add({.topic = "small", .payload = std::string(8'000, 'x')});
    return waiting.next(4'096).value().completes;
  });
}

TEST_CASE("two members that both send over a path without large frames keep naming that cause", "[membership][links]") {
  members two{2};
  two.world().set_faults({.delay_min = 10ms, .stream_frame_max = 1'200});
  two.send(0, 1, "part", 3'000, {.timeout = 1min});
  two.send(1, 0, "part", 3'000, {.timeout = 1min});
  two.world().run_for(15s);
  for (int i = 0; i < 400; ++i, two.world().run_for(100ms)) {
    REQUIRE(two.obstacle(0, 1) == link_obstacle::no_receipts);
    REQUIRE(two.obstacle(1, 0) == link_obstacle::no_receipts);
  }
}

TEST_CASE("an upload passes a path on which one piece takes longer than a link waits", "[membership][links]") {
  members two{2};
  two.world().set_faults({.stream_bytes_per_ms = 1, .stream_frames_take_time = true});
  CHECK(two.await({two.send(0, 1, "part", 50'000, {.timeout = 1min})}, 1min) == results{{{}, 1}});
  CHECK(two.opened(0) == 1);
}

TEST_CASE("uploads that the receiver has no memory for are sent again, in order", "[membership][links]") {
  membership::config settings;
  settings.event_queue_bytes_max = 100'000;
  members five{5, settings};
  five.world().set_faults({.stream_bytes_per_ms = 2'500, .stream_frames_take_time = true});
  calls parts;
  for (sim::host each = 1; each < 5; ++each) {
    for (const std::size_t size : {300'000U, 10U}) parts.push_back(five.send(each, 0, "part", size, {.timeout = 1min}));
  }
  CHECK(five.await(parts, 1min) == results{{{}, parts.size()}});
  CHECK(five.core(0).counted().messages_refused > 0);
  CHECK(five.violations() == std::vector<std::string>{});
}

TEST_CASE("messages pass within 2 s while addresses change, hosts sleep and firewalls appear", "[membership][links]") {
  CHECK(first_violation(mutation::none, 25) == std::string{});
}

TEST_CASE("seeds find each mutant of links", "[membership][links][mutants]") {
  const auto [mistake, symptom] = GENERATE(table<mutation, std::string>({
      {mutation::link_keeps_address, "does not pass"},
      {mutation::never_asks_to_dial, "does not pass"},
      {mutation::one_lane, "does not pass"},
      {mutation::lane_for_each_topic, "was given after message"},
  }));
  CAPTURE(mistake);
  CHECK_THAT(first_violation(mistake, 25), Catch::Contains(symptom));
}

}  // namespace links
