#include "bench/phase.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "bench/cli/result_rows.hpp"
#include "bench/cli/summary.hpp"
#include "bench/cli/ycsb_summary.hpp"
#include "catch.hpp"

// Tests the scheduling and the measurements of `artillery bench` in simulated time.

namespace tool::bench {
namespace {

using namespace std::chrono_literals;
using artillery::duration;

/// A system that answers each request after 1 ms, and the event loop of the load generator.
class simulated_system final : public target, public phase_driver {
public:
  duration stall_from{};
  duration stall_until{};
  duration fails_from = duration::max();
  duration timer_delay{};
  std::optional<duration> interrupt;

  /// Runs two clients with depth 2, and returns the figures after all replies, including late ones.
  figures run(const pace& arrivals, const char* mix = "a") {
    const std::array clients{connect(), connect()};
    request_source requests{parse_workload(mix), 10, 1};
    record_source records{"p/", {}, 1};
    phase running{{*this, clients, requests, records, *this}, {phase_kind::workload, arrivals, 2, 5s}};
    advance_ = [&running] { running.advance(); };
    for (duration at = 1s; at < 20s; at += 1s) events_.emplace(at, [&running] { running.check_timeout(); });
    if (interrupt) events_.emplace(*interrupt, [&running] { running.stop("interrupted"); });
    for (running.start(); !events_.empty(); events_.erase(events_.begin())) {
      now_ = events_.begin()->first;
      events_.begin()->second();
    }
    CHECK(ends_ == 1);
    CHECK_FALSE(running.awaits_replies());
    return running.found();
  }

  std::unique_ptr<client> connect() override { return std::make_unique<connection>(*this); }
  [[nodiscard]] system_description describe() const override { return {"model", "1", "none"}; }
  duration now() override { return now_; }
  void wake_at(duration time) override {
    if (std::exchange(wake_, time) != time) events_.emplace(time + timer_delay, advance_);
  }
  void finished() override { ++ends_; }

private:
  struct connection final : client {
    explicit connection(simulated_system& to) : system{to} {}
    void read(std::string_view /*key*/, reply_handler& then) override { system.answer(then); }
    void insert(std::string_view key, std::string_view /*value*/, reply_handler& then) override { read(key, then); }
    void update(std::string_view key, std::string_view /*value*/, reply_handler& then) override { read(key, then); }
    void scan(std::string_view first, std::size_t /*count*/, reply_handler& then) override { read(first, then); }
    void erase(std::string_view key, reply_handler& then) override { read(key, then); }
    simulated_system& system;
  };

  void answer(reply_handler& then) {
    const duration start = now_ < stall_from ? now_ : std::max(now_, stall_until);
    events_.emplace(start + 1ms,
                    [&then, fails = now_ >= fails_from] { fails ? then.failed("full") : then.succeeded(1); });
  }

  std::multimap<duration, std::function<void()>> events_;
  std::function<void()> advance_;
  duration now_{};
  duration wake_{};
  int ends_ = 0;
};

run_outcome outcome_with(const figures& found) {
  return {{}, {}, {found}, found.ended_early};
}

results::row row_with(const figures& found) {
  return result_rows({}, outcome_with(found)).rows.at(0);
}

}  // namespace

TEST_CASE("a rate that the system sustains is met exactly", "[bench]") {
  const std::uint64_t rate = GENERATE(1U, 7U, 999U);
  const figures found = simulated_system{}.run({rate, 3s});
  CHECK(found.succeeded() == 3 * rate);
  CHECK(found.throughput() == Approx(rate));
  CHECK(found.all().quantile(1000) == 1ms);
  CHECK(row_with(found).note.empty());
}

TEST_CASE("a stall shows in the percentiles at a fixed rate, and only in the maximum of a closed loop", "[bench]") {
  simulated_system system;
  system.stall_from = 4s;
  system.stall_until = 5s;
  SECTION("fixed rate") {
    const figures found = system.run({100, 10s});
    CHECK(found.succeeded() == 1000);
    // A tenth of the operations is due during the stall. Their waits are spread evenly up to its length.
    const results::row row = row_with(found);
    CHECK(row.percentiles.at(50) == Approx(1000).epsilon(0.01));
    CHECK(row.percentiles.at(95) == Approx(500'000).epsilon(0.05));
    CHECK(row.percentiles.at(99) == Approx(900'000).epsilon(0.02));
    CHECK(found.lateness.quantile(1000) == 0s);
  }
  SECTION("closed loop") {
    const latencies all = system.run({0, 10s}).all();
    CHECK(all.quantile(999) < 2ms);
    CHECK(all.quantile(1000) == 1001ms);
  }
}

TEST_CASE("an overloaded run ends in time, and its unsent operations count in the percentiles", "[bench]") {
  const figures found = simulated_system{}.run({100'000'000, 2s});
  CHECK(seconds_in(found.length()) == Approx(3).epsilon(0.001));
  CHECK(found.succeeded() + found.unsent.count() == 200'000'000);
  const results::row row = row_with(found);
  CHECK(row.value == Approx(4000).epsilon(0.001));
  CHECK(row.percentiles.at(50) == Approx(2'000'000).epsilon(0.01));
  CHECK_THAT(row.note,
             Catch::Contains("not sustained") && Catch::Contains("199988000 operations were due but never sent"));
  CHECK_THAT(ycsb_summary(outcome_with(found)), Catch::Contains("[UNSENT], Operations, 199988000\n"));
}

TEST_CASE("a late timer is reported as the load generator's delay", "[bench]") {
  simulated_system system;
  system.timer_delay = 3ms;
  const figures found = system.run({100, 1s});
  CHECK(found.lateness.quantile(990) == 3ms);
  CHECK(found.all().quantile(990) == 4ms);
  CHECK(row_with(found).generator_limited == true);
}

TEST_CASE("the results say if the load generator was busy, or had to wait for a CPU", "[bench]") {
  CHECK(row_with({.processor_share = 0.9}).generator_limited == true);
  CHECK(row_with({.processor_share = 0.5}).generator_limited == false);
  CHECK_THAT(row_with({.waiting_share = 0.5}).note, Catch::Contains("waited for a CPU"));
  CHECK_FALSE(row_with({.waiting_share = 0.5}).generator_limited.has_value());
}

TEST_CASE("a pause of the load generator is not blamed on the system", "[bench]") {
  simulated_system system;
  system.stall_from = 4s;
  system.stall_until = 5s;
  figures found = system.run({100, 10s});
  found.longest_pause = 200ms;
  CHECK(row_with(found).generator_limited == false);
  found.longest_pause = 1s;
  CHECK(row_with(found).generator_limited == true);
  CHECK_THAT(row_with(found).note, Catch::Contains("itself paused"));
}

TEST_CASE("a long pause of the load generator is reported in a closed loop, too", "[bench]") {
  figures found = simulated_system{}.run({0, 2s});
  found.longest_pause = 150ms;
  CHECK(row_with(found).generator_limited == false);
  found.longest_pause = 1s;
  CHECK(row_with(found).generator_limited == true);
  CHECK_THAT(row_with(found).note, Catch::Contains("lowers the throughput"));
}

TEST_CASE("the results state the weakest guarantees that held during the measurement", "[bench]") {
  figures found = simulated_system{}.run({100, 1s});
  found.parts.at(0).system.replicas = 3;
  found.parts.resize(3, part{found.parts.at(0)});
  found.parts[1].system.replicas = 2;
  found.parts[1].system.guarantees = "two replicas";
  CHECK(row_with(found).guarantees == "two replicas");
  CHECK_THAT(summary_text(summary_of({}, outcome_with(found))), Catch::Contains("two replicas"));
}

TEST_CASE("failed operations end a run, and do not count as throughput", "[bench]") {
  simulated_system system;
  system.fails_from = 10ms;
  const figures found = system.run({0, 1s}, "c");
  const results::row row = row_with(found);
  CHECK(row.value == Approx(4000));
  CHECK(row.failed == 4);
  CHECK(row.error == "full");
  CHECK_THAT(ycsb_summary(outcome_with(found)), Catch::Contains("[READ], Return=OK, 40\n[READ], Return=ERROR, 4\n"));
}

TEST_CASE("a stall beyond the timeout ends a run, and later replies do not count", "[bench]") {
  simulated_system system;
  system.stall_from = 1s;
  system.stall_until = 1min;
  const figures found = system.run({100, 1h});
  CHECK_THAT(found.ended_early, Catch::Contains("model did not complete an operation within 5s"));
  CHECK(found.succeeded() == 100);
  CHECK(found.length() == 991ms);
  CHECK(total_of(found.failed) == 4);
  CHECK(found.unsent.count() == 496);
}

TEST_CASE("an interrupted run does not report future operations as unsent", "[bench]") {
  simulated_system system;
  system.interrupt = 95ms;
  const figures found = system.run({100, 1h});
  CHECK(found.succeeded() == 10);
  CHECK(found.unsent.count() == 0);
}

TEST_CASE("YCSB's summary counts a read-modify-write as one operation of two requests", "[bench]") {
  CHECK(ycsb_summary(outcome_with(simulated_system{}.run({.operations = 10}, "read-update=100"))) ==
        "[OVERALL], RunTime(ms), 6\n"
        "[OVERALL], Throughput(ops/sec), 1666.666667\n"
        "[READ-MODIFY-WRITE], Operations, 10\n"
        "[READ-MODIFY-WRITE], AverageLatency(us), 2000.000000\n"
        "[READ-MODIFY-WRITE], MinLatency(us), 2000\n"
        "[READ-MODIFY-WRITE], MaxLatency(us), 2000\n"
        "[READ-MODIFY-WRITE], 50thPercentileLatency(us), 2000\n"
        "[READ-MODIFY-WRITE], 95thPercentileLatency(us), 2000\n"
        "[READ-MODIFY-WRITE], 99thPercentileLatency(us), 2000\n"
        "[READ-MODIFY-WRITE], Return=OK, 10\n");
}

}  // namespace tool::bench
