#include "replication/chain/write_gathering.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>

#include "catch.hpp"
#include "replication/simulated_healing_chain.hpp"

using namespace artillery;
using namespace std::chrono_literals;
using replication::write_gathering;

namespace {

constexpr duration sync_takes = 400us;
constexpr time_point begin{1h};

/// The records of a head, and its rule.
struct gathering_head {
  /// Adds writes, and returns whether the head keeps back those that it has not passed on.
  bool holds_after(std::size_t writes, time_point now, std::size_t weight = 100) {
    open.last_seq += writes;
    open.count += writes;
    open.weight += writes * weight;
    return rule.holds(open, sync_takes, now);
  }
  void commit_all(time_point now) {
    open.count = open.weight = 0;
    REQUIRE_FALSE(rule.holds(open, sync_takes, now));
  }
  /// One commit takes 1 ms, and the next ones take longer. Returns the time after them.
  time_point see_late_commits(duration takes = 40ms) {
    time_point now = begin;
    for (int i = 0; i < 20; ++i) {
      REQUIRE_FALSE(holds_after(1, now));
      commit_all(now += i == 0 ? 1ms : takes);
    }
    return now;
  }

  write_gathering rule;
  write_gathering::open_records open;
};

/// A durable chain of three whose head gathers writes as a real one does, or never.
class paced_chain : public simulated_healing_chain {
public:
  struct outcome {
    double puts_per_sync = 0;
    duration longest_put{};
  };

  paced_chain(bool gathers, duration link_delay) : simulated_healing_chain{setup_for(gathers)} {
    world.set_faults({.delay_min = link_delay, .delay_mean = 1ns});
    for (std::size_t i = 0; i < 3; ++i) disk(i).stop_copying();
    for (int i = 0; i < 30; ++i) put("k", "v");
  }

  void delay_syncs(duration by) {
    for (std::size_t i = 0; i < 3; ++i) disk(i).delay_syncs(by);
  }

  /// Begins a put each millisecond, and waits for all answers.
  outcome put_steadily(std::size_t count) {
    constexpr int steps_per_put = 10;
    const std::uint64_t syncs_before = replica(0).syncs();
    std::deque<std::pair<replication::request_id, time_point>> open;
    duration longest{};
    for (std::size_t begun = 0; begun < count || !open.empty();) {
      if (begun++ < count) open.emplace_back(begin_put("k", "v"), world.now());
      for (int step = 0; step < steps_per_put; ++step) {
        world.run_for(duration{1ms} / steps_per_put);
        for (; !open.empty() && has_ended(open.front().first); open.pop_front()) {
          REQUIRE(written(open.front().first));
          longest = std::max(longest, world.now() - open.front().second);
        }
      }
      if (longest > patience || begun > 100 * count + 1000) FAIL("a put gets no answer");
    }
    return {static_cast<double>(count) / static_cast<double>(replica(0).syncs() - syncs_before), longest};
  }

private:
  static setup setup_for(bool gathers) {
    const auto adapt = [gathers](std::size_t, replication::replica_config& config, sim::replica_driving& driving) {
      config.failed_after = config.silence_max = 5s;
      if (gathers) driving.sync_takes = sync_takes;
    };
    return {.sync_takes_max = 10us, .adapt = adapt, .engines = sim::replica_disk::engines::never};
  }
};

}  // namespace

TEST_CASE("the head passes on a single client's writes at once, also after late commits", "[replication]") {
  gathering_head head;
  CHECK_FALSE(head.holds_after(1, head.see_late_commits()));
}

TEST_CASE("the head waits until all clients have written again, but not longer than half a sync", "[replication]") {
  gathering_head head;
  CHECK_FALSE(head.holds_after(16, begin - 1ms));
  head.commit_all(begin);
  CHECK(head.holds_after(5, begin));
  CHECK(head.holds_after(6, begin + 50us));
  CHECK(head.rule.next_deadline() == begin + 200us);
  SECTION("all write again") {
    CHECK_FALSE(head.holds_after(5, begin + 90us));
    CHECK_FALSE(head.rule.next_deadline());
  }
  SECTION("one client has stopped writing") {
    CHECK(head.holds_after(4, begin + 90us));
    head.rule.expire(begin + 200us);
    CHECK_FALSE(head.rule.next_deadline());
    CHECK_FALSE(head.holds_after(0, begin + 200us));
    head.commit_all(begin + 1ms);
    CHECK_FALSE(head.holds_after(15, begin + 1ms));  // it is no longer expected
  }
}

TEST_CASE("after late commits, a small batch waits behind an uncommitted one", "[replication]") {
  gathering_head head;
  const time_point now = head.see_late_commits();
  REQUIRE_FALSE(head.holds_after(1, now));
  REQUIRE(head.holds_after(1, now));
  CHECK(head.holds_after(1, now + 20ms));
  SECTION("for at most 25 ms, if a disk stalls") {
    CHECK(head.rule.next_deadline() <= now + 25ms);
    CHECK_FALSE(head.holds_after(0, now + 25ms));
  }
  SECTION("until it has 64 records") {
    CHECK(head.holds_after(61, now + 20ms));
    CHECK_FALSE(head.holds_after(1, now + 20ms));
  }
  SECTION("also after that one is committed") {
    --head.open.count;
    CHECK(head.holds_after(0, now + 21ms));
    CHECK(head.holds_after(0, now + 24ms));
    CHECK_FALSE(head.holds_after(0, now + 25ms));
  }
  SECTION("until it is large") {
    CHECK_FALSE(head.holds_after(1, now + 20ms, 100'000));
  }
}

TEST_CASE("with many open writes, a small batch waits five times as long as commits are late", "[replication]") {
  gathering_head head;
  const time_point now = head.see_late_commits(3ms);
  const std::size_t ahead = GENERATE(10U, 60U);
  REQUIRE_FALSE(head.holds_after(ahead, now));
  REQUIRE(head.holds_after(1, now));
  CHECK(std::chrono::round<std::chrono::milliseconds>(head.rule.next_deadline().value() - now) ==
        (ahead == 10 ? 2ms : 10ms));
}

TEST_CASE("batches grow while the disks are busy", "[replication][budgets]") {
  const bool gathers = GENERATE(false, true);
  paced_chain chain{gathers, 40us};
  chain.delay_syncs(20ms);
  static_cast<void>(chain.put_steadily(400));
  const double puts_per_sync = chain.put_steadily(400).puts_per_sync;
  CHECK((gathers ? puts_per_sync >= 12 : puts_per_sync < 2));
}

TEST_CASE("a lone write is not delayed, whatever load came before it", "[replication][budgets]") {
  paced_chain plain{false, 40us};
  paced_chain gathering{true, 40us};
  gathering.delay_syncs(20ms);
  static_cast<void>(gathering.put_steadily(GENERATE(1U, 200U)));
  gathering.delay_syncs(0ms);
  gathering.put("k", "v");  // it waits half a sync for the former writers
  CHECK(gathering.put_steadily(1).longest_put <= plain.put_steadily(1).longest_put);
}

TEST_CASE("a long link keeps its pipelining", "[replication][budgets]") {
  paced_chain plain{false, 10ms};
  paced_chain gathering{true, 10ms};
  gathering.world.run_for(60s);  // the link has just become longer
  gathering.put("k", "v");
  for (int i = 0; i < 30; ++i) gathering.put("k", "v");
  CHECK(gathering.put_steadily(200).longest_put <= plain.put_steadily(200).longest_put + 1ms);
}

TEST_CASE("the head commits at the tail's notice or the acknowledgement, whichever is first", "[replication]") {
  simulated_healing_chain chain{simulated_healing_chain::setup{.length = 3, .sync_takes_max = 200us}};
  chain.put("k", "acknowledged");
  chain.world.run_for(5ms);
  const replication::core& head = chain.replica(0).core();
  chain.world.hold(chain.host(1), chain.host(0));
  chain.put("k", "answered on the tail's watermark");
  chain.world.run_for(5ms);
  CHECK(head.log().empty());

  chain.world.hold(chain.host(2), chain.host(0));
  const auto next = chain.begin_put("k", "answered on the acknowledgement");
  chain.world.run_for(5ms);
  CHECK(head.log().size() == 1);
  chain.world.release(chain.host(1), chain.host(0));
  REQUIRE(chain.written(next));
  chain.world.run_for(5ms);
  CHECK(head.log().empty());
}
