#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "base/deadline.hpp"
#include "catch.hpp"
#include "replication/chain/slow_notices.hpp"
#include "replication/chain/sync_meter.hpp"
#include "replication/store/store_trouble.hpp"

using namespace artillery;
using namespace artillery::replication;
using namespace std::chrono_literals;

namespace {

/// Drives a meter and its notices as a replica's driver does.
struct metered_disk {
  time_point now{1h};
  sync_meter meter;
  slow_notices notices;
  replica_status status;
  std::uint64_t waiting = 100;
  std::vector<std::string> lines;

  [[nodiscard]] auto deadline() const {
    return artillery::detail::earlier_of(meter.next_deadline(), notices.next_deadline());
  }
  void pass(duration span) {
    const time_point end = now + span;
    while (deadline() && *deadline() <= end) {
      now = std::max(now, *deadline());
      meter.expire(waiting, now);
      status.disk = meter.figures();
      if (!notices.is_due(now)) continue;
      const auto found = notices.update(status, "/data", now);
      lines.insert(lines.end(), found.warnings.begin(), found.warnings.end());
    }
    now = end;
  }
  void syncs(int count, duration each) {
    for (int i = 0; i < count; ++i) {
      meter.begin(now);
      pass(each);
      meter.finish(false, now);
    }
  }
};

}  // namespace

TEST_CASE("a slow disk is logged once, and once more when it has recovered", "[replication][storage]") {
  metered_disk disk;
  SECTION("always slow") {
    disk.syncs(1000, 250ms);
  }
  SECTION("slow by short turns") {
    for (int i = 0; i < 100; ++i) {
      disk.syncs(4, 250ms);
      disk.syncs(100, 10ms);
    }
  }
  SECTION("slow by long turns") {
    for (int i = 0; i < 10; ++i) {
      disk.syncs(20, 250ms);
      disk.syncs(3000, 10ms);
    }
  }
  SECTION("slow, with rare writes") {
    for (int i = 0; i < 20; ++i) {
      disk.syncs(1, 250ms);
      disk.pass(30s);
    }
  }
  REQUIRE(disk.lines.size() == 1);
  CHECK_THAT(disk.lines[0], Catch::Contains("(/data) is slow: a sync takes 250 ms") && Catch::Contains("replace it"));
  disk.pass(3min);
  CHECK(disk.lines.size() == 2);
  CHECK_FALSE(disk.deadline());
}

TEST_CASE("a sync counts while it is in progress", "[replication][storage]") {
  metered_disk disk;
  disk.meter.begin(disk.now);
  disk.pass(1s);
  CHECK(disk.meter.figures().is_stalled);
  CHECK(disk.meter.figures().sync_time == 1s);
  CHECK(disk.lines.empty());
  disk.pass(3s);
  CHECK(disk.lines.size() == 1);
}

TEST_CASE("a disk is not blamed for other delays", "[replication][storage]") {
  metered_disk disk;
  SECTION("a loaded machine has a long sync now and then") {
    for (int i = 0; i < 20; ++i) {
      disk.syncs(1, 2s);
      disk.syncs(100, 100ms);
    }
  }
  SECTION("the process is stopped for most of each second") {
    for (int i = 0; i < 100; ++i) {
      disk.meter.begin(disk.now);
      disk.now += 900ms;
      disk.pass(1ms);
      disk.meter.finish(false, disk.now);
    }
  }
  SECTION("each sync has many bytes") {
    disk.waiting = 8U << 20U;
    disk.syncs(100, 400ms);
  }
  SECTION("the disk is full") {
    disk.meter.begin(disk.now);
    disk.meter.cancel();
    disk.pass(1min);
    disk.meter.finish(false, disk.now);
  }
  CHECK_FALSE(disk.meter.figures().is_slow);
  CHECK(disk.lines.empty());
}

TEST_CASE("a member that keeps answering late is reported once", "[replication]") {
  const replica_id late{{0, 2}, 1};
  replica_status status;
  status.delays = {{late, 900ms, true}, {{{0, 3}, 1}, 1ms, false}};
  slow_notices notices;
  const auto first = notices.update(status, "", time_point{1h});
  REQUIRE(first.events.size() == 1);
  CHECK(first.events[0].other == late);
  CHECK(notices.update(status, "", time_point{1h + 1s}).events.empty());
}

TEST_CASE("writes that are slowed for a learner are reported once, and only if that lasts", "[replication]") {
  const replica_id learner{{0, 4}, 1};
  slow_notices notices;
  time_point now{1h};
  const auto warnings_in = [&](duration span, bool slows_writes) {
    replica_status status;
    status.learners = {{.id = learner, .slows_writes = slows_writes}};
    std::vector<std::string> all;
    for (const time_point end = now + span; now < end; now += 1s) {
      for (std::string& each : notices.update(status, "", now).warnings) all.push_back(std::move(each));
    }
    return all;
  };
  CHECK(warnings_in(4s, true).empty());
  CHECK(warnings_in(1s, false).empty());
  CHECK(warnings_in(4s, true).empty());

  const auto lasting = warnings_in(5min, true);
  REQUIRE(lasting.size() == 1);
  CHECK_THAT(lasting[0], Catch::Contains(to_string(learner.node)) && Catch::Contains("stop that node"));

  CHECK(warnings_in(2min, false).empty());
  CHECK(warnings_in(10s, true).size() == 1);
}

TEST_CASE("a disk that finishes nothing for long hangs, and is reported once", "[replication][storage]") {
  metered_disk disk;
  disk.syncs(3, 4s);
  disk.meter.begin(disk.now);
  disk.now += 1min;  // a pause of the process does not count
  disk.pass(4s);
  CHECK_FALSE(disk.meter.begins_to_hang(5s));
  disk.pass(1s);
  CHECK(disk.meter.begins_to_hang(5s));
  CHECK_FALSE(disk.meter.begins_to_hang(5s));
  CHECK(disk.meter.finish(false, disk.now) >= 5s);
}

TEST_CASE("an engine stalls only if writes wait and it finishes nothing for ten seconds", "[replication][storage]") {
  constexpr time_point began{1h};
  store_trouble trouble;
  trouble.waits(began);
  trouble.makes_progress();
  trouble.waits(began + 9s);
  trouble.waits(began + 18s);
  CHECK_FALSE(trouble.is_stalled());
  trouble.waits(began + 19s);
  CHECK(trouble.is_stalled());
}
