// Faults of clocks, processes and disks.
#include <set>

#include "catch.hpp"
#include "sim/host_clock.hpp"
#include "sim/recorder.hpp"

using namespace sim_tests;

TEST_CASE("on a drifting clock a timer fires in the first nanosecond in which its deadline is reached",
          "[sim][clock]") {
  for (std::int32_t ppm : {-100'000, -83'333, -500, -1, 0, 1, 500, 83'333, 100'000}) {
    INFO("drift " << ppm);
    sim::host_clock clock;
    clock.drift(ppm, time_point{1h});
    for (artillery::duration ahead : {1ns, 999ns, 1'000'003ns, 50ms + 7ns}) {
      const time_point wanted = time_point{1h} + ahead;
      const time_point fires = clock.true_at(wanted);
      REQUIRE(clock.local(fires) >= wanted);
      REQUIRE(clock.local(fires - 1ns) < wanted);
    }
    REQUIRE(clock.local(time_point{1h + 1000s}) - time_point{1h + 1000s} == std::chrono::milliseconds{ppm});
    REQUIRE(clock.true_at(time_point::max()) == time_point::max());
  }
}

TEST_CASE("on a drifting clock a deadline in the past is due immediately", "[sim][clock]") {
  for (const std::int32_t ppm : {-500, 500}) {
    sim::host_clock clock;
    clock.drift(ppm, time_point{1h});
    CHECK(clock.true_at(time_point{1h} - 1ns) == time_point{1h});
    CHECK(clock.true_at(time_point{}) == time_point{1h});
    CHECK(clock.true_at(time_point::min()) == time_point{1h});
  }
}

TEST_CASE("a host without file descriptors opens no stream, and accepts waiting ones when descriptors are free",
          "[sim]") {
  pair_of_hosts t;
  t.world.exhaust_descriptors(t.b);
  t.open(t.b, 1, t.a);
  t.open(t.a, 1, t.b);
  t.world.run_for(1s);
  t.say_on(t.a, 1, "early");
  t.world.run_for(1s);
  CHECK(t.at(t.b).not_opened_ones == std::vector{connection::stream(1, address(1))});
  CHECK(t.at(t.b).links.empty());
  CHECK(t.at(t.b).received.empty());
  CHECK(t.at(t.a).links == std::vector{std::pair{connection::stream(1, address(2)), link_state::up}});
  t.world.free_descriptors(t.b);
  CHECK(t.at(t.b).links.size() == 1);
  CHECK(t.at(t.b).received == std::vector<std::string>{"early"});
  t.open(t.b, 3, t.a);
  t.say_on(t.a, 1, "late");
  t.world.run_for(1s);
  CHECK(t.at(t.b).links.size() == 2);
  CHECK(t.at(t.b).received.back() == "late");
}

TEST_CASE("timers fire early on a host with a fast clock, and late on a host with a slow clock", "[sim][clock]") {
  pair_of_hosts t;
  t.world.set_clock_drift(t.a, 500);
  t.world.set_clock_drift(t.b, -500);
  t.set_timer(t.a, 1000s);
  t.set_timer(t.b, 1000s);
  t.world.run_for(1000s - 400ms);
  REQUIRE(t.at(t.a).expiries == 1);
  REQUIRE(t.at(t.b).expiries == 0);
  t.world.run_for(1s);
  REQUIRE(t.at(t.b).expiries == 1);
  REQUIRE(t.world.local_time(t.a) > t.world.now());
  REQUIRE(t.world.local_time(t.b) < t.world.now());
}

TEST_CASE("a clock does not jump when its drift changes, and pending timers are adjusted", "[sim][clock]") {
  pair_of_hosts t;
  t.set_timer(t.a, 1000s);
  t.world.run_for(500s);
  const time_point before = t.world.local_time(t.a);
  t.world.set_clock_drift(t.a, 1000);
  REQUIRE(t.world.local_time(t.a) == before);
  t.world.run_for(500s - 400ms);
  REQUIRE(t.at(t.a).expiries == 1);
  const time_point fast = t.world.local_time(t.a);
  t.world.set_clock_drift(t.a, 0);
  t.world.run_for(1s);
  REQUIRE(t.world.local_time(t.a) == fast + 1s);
}

TEST_CASE("stepping the wall clock of a host does not change its monotonic clock", "[sim][clock]") {
  pair_of_hosts t;
  const auto wall = t.world.wall_clock(t.a);
  const time_point local = t.world.local_time(t.a);
  t.world.step_wall_clock(t.a, -2h);
  REQUIRE(t.world.wall_clock(t.a) == wall - 2h);
  REQUIRE(t.world.wall_clock(t.b) == wall);
  REQUIRE(t.world.local_time(t.a) == local);
}

TEST_CASE("after a suspend the clock has advanced, expired timers fire and waiting messages are delivered",
          "[sim][suspend]") {
  pair_of_hosts t;
  t.set_timer(t.b, 1s);
  t.world.suspend(t.b, 10s);
  REQUIRE(t.world.is_paused(t.b));
  t.say(t.a, t.b, "good morning");
  t.world.run_for(5s);
  t.world.resume(t.b);  // a suspended machine cannot be resumed early
  REQUIRE(t.at(t.b).received.empty());
  REQUIRE(t.at(t.b).expiries == 0);
  const time_point lay_down = t.at(t.b).started;
  t.world.run_for(5s);
  REQUIRE(t.at(t.b).received.size() == 1);
  REQUIRE(t.at(t.b).expiries == 1);
  REQUIRE(t.at(t.b).last - lay_down == 10s);
  REQUIRE(t.world.counters().suspensions == 1);
}

TEST_CASE("a process can be killed in the middle of a step, between two of its messages", "[sim][crash]") {
  for (std::uint64_t effects = 0; effects <= 3; ++effects) {
    INFO("effects " << effects);
    pair_of_hosts t;
    bool told = false;
    t.world.crash_at_event(t.a, {.inputs = 1, .effects = effects}, [&] { told = true; });
    t.say(t.a, t.b, "whole");
    t.world.call(t.a, [&](sim::program&, time_point, network_effects& out) {
      for (int i = 0; i < 3; ++i) {
        out.send(connection::datagram(t.world.at(t.b)), artillery::as_bytes("part"));
        REQUIRE(t.world.is_up(t.a) == (static_cast<std::uint64_t>(i) < effects));
      }
    });
    REQUIRE_FALSE(t.world.is_up(t.a));
    REQUIRE_FALSE(t.world.call(t.a, [](sim::program&, time_point, network_effects&) {}));
    t.world.run_for(1s);
    REQUIRE(told);
    REQUIRE(t.at(t.b).received.size() == 1 + effects);
    t.world.restart(t.a, std::make_unique<recorder>());
    t.say(t.a, t.b, "again");
    t.world.run_for(1s);
    REQUIRE(t.world.is_up(t.a));
    REQUIRE(t.at(t.b).received.back() == "again");
  }
}

TEST_CASE("a process that is killed during its own step sends nothing more", "[sim][crash]") {
  pair_of_hosts t;
  t.world.call(t.a, [&](sim::program&, time_point, network_effects& out) {
    t.world.crash(t.a);
    out.send(connection::datagram(t.world.at(t.b)), artillery::as_bytes("from the grave"));
  });
  t.world.run_for(1s);
  REQUIRE(t.world.running(t.a) == nullptr);
  REQUIRE(t.at(t.b).received.empty());
}

TEST_CASE("after a crash completed writes are intact, and pending ones may be intact, torn or missing", "[sim][disk]") {
  const std::string sure(700, 's');
  const std::string open(2'000, 'o');
  std::size_t whole = 0;
  std::size_t torn = 0;
  std::size_t gone = 0;
  std::size_t holes = 0;
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    INFO("seed " << seed);
    pair_of_hosts t{seed};
    t.persist(t.a, 1, sure);
    t.world.run_for(1s);
    REQUIRE(t.at(t.a).completions == std::vector{std::pair{artillery::operation{1}, std::error_code{}}});
    t.persist(t.a, 2, open);
    t.persist(t.a, 3, open);
    t.world.crash(t.a);
    t.world.restart(t.a, std::make_unique<recorder>());
    const auto& found = t.at(t.a).recovered;
    REQUIRE(!found.empty());
    REQUIRE(found[0] == sure);
    if (found.size() == 1) {
      ++gone;
      continue;
    }
    if (found[1] == open) ++whole;
    if (found[1] != open && found[1].find('o') != std::string::npos) {
      ++torn;
      // Sectors are those of the file, not of the record: they end where the position in the file is a multiple of 512.
      for (std::size_t at = 1; at < found[1].size(); ++at) {
        const bool changes = (found[1][at] == '\0') != (found[1][at - 1] == '\0');
        if (changes) REQUIRE((sure.size() + at) % 512 == 0);
      }
    }
    if (found.size() == 3 && found[1].find('o') == std::string::npos && found[2] == open) ++holes;
  }
  REQUIRE(whole > 30);
  REQUIRE(torn > 30);
  REQUIRE(gone > 10);
  REQUIRE(holes > 10);  // a later record survives without the earlier one
}

TEST_CASE("a program can truncate its log during recovery, and append after the records that it kept", "[sim][disk]") {
  pair_of_hosts t;
  for (artillery::operation op = 1; op <= 3; ++op) t.persist(t.a, op, std::to_string(op));
  t.world.run_for(1s);
  t.world.crash(t.a);
  auto careful = std::make_unique<recorder>();
  careful->keeps = 2;
  t.world.restart(t.a, std::move(careful));
  t.persist(t.a, 9, "4");
  t.world.run_for(1s);
  t.world.power_off(t.a);
  t.world.restart(t.a, std::make_unique<recorder>());
  REQUIRE(t.at(t.a).recovered == std::vector<std::string>{"1", "2", "4"});
}

TEST_CASE("a host can restart with an older or an empty disk", "[sim][disk]") {
  pair_of_hosts t;
  t.persist(t.a, 1, "old");
  t.world.run_for(1s);
  const std::vector<bytes> backup = t.world.disk(t.a);
  t.persist(t.a, 2, "new");
  t.world.run_for(1s);
  t.world.crash(t.a);
  t.world.set_disk(t.a, backup);
  t.world.restart(t.a, std::make_unique<recorder>());
  REQUIRE(t.at(t.a).recovered == std::vector<std::string>{"old"});
  t.world.crash(t.a);
  t.world.set_disk(t.a, {});
  t.world.restart(t.a, std::make_unique<recorder>());
  REQUIRE(t.at(t.a).recovered.empty());
}

TEST_CASE("data of a failed sync may be lost although the next sync succeeds", "[sim][disk]") {
  std::size_t lost = 0;
  for (std::uint64_t seed = 0; seed < 50; ++seed) {
    pair_of_hosts t{seed};
    t.world.set_disk_faults(t.a, {.sync_failure = 1000});
    t.persist(t.a, 1, "failed");
    t.world.run_for(1s);
    t.world.set_disk_faults(t.a, {});
    t.persist(t.a, 2, "fine");
    t.world.run_for(1s);
    REQUIRE(t.at(t.a).completions.at(0).second == std::errc::io_error);
    REQUIRE_FALSE(t.at(t.a).completions.at(1).second);
    t.world.power_off(t.a);
    t.world.restart(t.a, std::make_unique<recorder>());
    REQUIRE(t.at(t.a).recovered.size() == 2);
    REQUIRE(t.at(t.a).recovered[1] == "fine");
    if (t.at(t.a).recovered[0] != "failed") ++lost;
  }
  REQUIRE(lost > 20);
  REQUIRE(lost < 50);
}

TEST_CASE("a write to a full disk fails with no_space_on_device, and succeeds when there is space again",
          "[sim][disk]") {
  pair_of_hosts t;
  t.world.set_disk_faults({.capacity = 10});
  t.persist(t.a, 1, "12345678");
  t.persist(t.a, 2, "too much");
  t.world.run_for(1s);
  REQUIRE_FALSE(t.at(t.a).completions.at(0).second);
  REQUIRE(t.at(t.a).completions.at(1).second == std::errc::no_space_on_device);
  REQUIRE(t.world.counters().disk_errors == 1);
  t.world.set_disk_faults(sim::disk_faults{});
  t.persist(t.a, 3, "fits now");
  t.world.run_for(1s);
  REQUIRE_FALSE(t.at(t.a).completions.at(2).second);
}

TEST_CASE("a short write fails with an I/O error, and leaves at most a part of its record", "[sim][disk]") {
  pair_of_hosts t;
  t.persist(t.a, 1, "sound");
  t.world.set_disk_faults({.short_write = 1000});
  t.persist(t.a, 2, "0123456789");
  t.world.run_for(1s);
  REQUIRE(t.at(t.a).completions.at(1).second == std::errc::io_error);
  REQUIRE(t.world.disk(t.a) == std::vector<bytes>{"sound"});
  t.world.crash(t.a);
  t.world.restart(t.a, std::make_unique<recorder>());
  REQUIRE(t.at(t.a).recovered.at(0) == "sound");
  if (t.at(t.a).recovered.size() == 2) REQUIRE(t.at(t.a).recovered[1].size() < 10);
}

TEST_CASE("bit rot corrupts a record permanently", "[sim][disk]") {
  pair_of_hosts t;
  t.persist(t.a, 1, "aaaa");
  t.world.run_for(1s);
  t.world.crash(t.a);
  t.world.set_disk_faults({.bit_rot = 1000});
  t.world.restart(t.a, std::make_unique<recorder>());
  const std::string rotten = t.at(t.a).recovered.at(0);
  REQUIRE(rotten.size() == 4);
  REQUIRE(rotten != "aaaa");
  t.world.set_disk_faults(sim::disk_faults{});
  t.world.crash(t.a);
  t.world.restart(t.a, std::make_unique<recorder>());
  REQUIRE(t.at(t.a).recovered.at(0) == rotten);
}

TEST_CASE("a write that completes while its process is paused is durable", "[sim][disk]") {
  pair_of_hosts t;
  t.persist(t.a, 1, "safe");
  t.world.pause(t.a);
  t.world.run_for(1s);
  REQUIRE(t.at(t.a).completions.empty());
  t.world.crash(t.a);
  t.world.restart(t.a, std::make_unique<recorder>());
  REQUIRE(t.at(t.a).recovered == std::vector<std::string>{"safe"});
}

TEST_CASE("a run with clock, suspend, disk and crash faults is reproducible from its seed", "[sim]") {
  const auto run = [](std::uint64_t seed) {
    pair_of_hosts t{seed, {.garbage = 200, .stream_bytes_per_ms = 1}};
    t.world.set_disk_faults({.sync_failure = 200, .short_write = 200, .bit_rot = 200});
    t.world.set_clock_drift(t.b, 321);
    t.open(t.a, 1, t.b);
    for (artillery::operation op = 1; op < 20; ++op) {
      t.persist(t.b, op, std::string(700, 'r'));
      t.say(t.a, t.b, "ping");
      t.say_on(t.a, 1, "frame");
      if (op == 5) t.world.suspend(t.b, 20ms);
      if (op == 10) t.world.hold(t.a, t.b);
      if (op == 12) t.world.heal();
      t.world.run_for(1ms);
    }
    t.world.crash(t.b);
    t.world.restart(t.b, std::make_unique<recorder>());
    for (const std::string& record : t.at(t.b).recovered) t.world.note(record, 1);
    t.world.run_for(1s);
    return t.world.trace_hash();
  };
  REQUIRE(run(1) == run(1));
  REQUIRE(run(1) != run(2));
}

TEST_CASE("a stopped clock delays its timers, and never makes up for the time", "[sim][clock]") {
  pair_of_hosts t;
  const time_point start = t.world.now();
  t.set_timer(t.a, 1s);
  t.world.stop_clock(t.a, 5s);
  t.world.run_for(3s);
  CHECK(t.world.local_time(t.a) == start);
  t.world.run_for(2999ms);
  CHECK(t.at(t.a).expiries == 0);
  t.world.run_for(1ms);
  CHECK(t.at(t.a).expiries == 1);
  CHECK(t.world.local_time(t.a) == t.world.now() - 5s);
}
