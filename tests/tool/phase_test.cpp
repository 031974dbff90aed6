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
#include "bench/replica_disks.hpp"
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
  std::size_t records_found = 1;
  bool allows_misses = false;
  std::optional<duration> interrupt;

  /// Runs two clients with depth 2, and returns the figures after all replies, including late ones.
  figures run(const pace& arrivals, const char* mix = "a") {
    const std::array clients{connect(0), connect(1)};
    request_source requests{parse_workload(mix), 10, 1};
    record_source records{"p/", {}, 1};
    phase running{{*this, clients, requests, records, *this}, {phase_kind::workload, arrivals, 2, 5s, allows_misses}};
    advance_ = [&running] { running.advance(); };
    for (duration at = 1s; at < 20s; at += 1s) events_.emplace(at, [&running] { running.check_timeout(); });
    if (interrupt) events_.emplace(*interrupt, [&running] { running.stop("interrupted"); });
    for (running.advance(); !events_.empty(); events_.erase(events_.begin())) {
      now_ = events_.begin()->first;
      events_.begin()->second();
    }
    CHECK(ends_ == 1);
    CHECK_FALSE(running.awaits_replies());
    return running.found();
  }

  std::unique_ptr<client> connect(std::uint64_t /*number*/) override { return std::make_unique<connection>(*this); }
  [[nodiscard]] system_description describe() const override { return {"model", "1", "none"}; }
  [[nodiscard]] system_description survey() const override { return describe(); }
  [[nodiscard]] target_limits limits() const override { return {}; }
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
    events_.emplace(start + 1ms, [this, &then, fails = now_ >= fails_from] {
      fails ? then.failed("full") : then.succeeded(records_found);
    });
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

TEST_CASE("a stall beyond the end of a run shows in the percentiles of each kind of operation", "[bench]") {
  simulated_system system;
  system.stall_from = 2s;
  system.stall_until = 6s;
  const run_outcome outcome = outcome_with(system.run({1000, 4s}, "b"));
  const std::string text = ycsb_summary(outcome);
  for (const std::string section : {"[READ]", "[UPDATE]"}) {
    const std::string label = section + ", 95thPercentileLatency(us), ";
    // Half of the operations are due during the stall. They wait for two to four seconds.
    CHECK(std::stod(text.substr(text.find(label) + label.size())) == Approx(3.8e6).epsilon(0.02));
  }
  CHECK_THAT(text, !Catch::Contains("[SCAN]"));
  const nlohmann::json rows = summary_of({}, outcome).at("parts").at(0).at("operations");
  for (const nlohmann::json& row : rows) CHECK(row.at("p95_us").get<double>() == Approx(3.8e6).epsilon(0.02));
  CHECK(rows.back().at("count") == 2004);
}

TEST_CASE("the threads of a run together keep its rate and its number of operations", "[bench]") {
  const auto together = [](pace arrivals) {
    arrivals.own = {0, 2, 5};
    figures found = simulated_system{}.run(arrivals);
    arrivals.own = {2, 3, 5};
    found.add(simulated_system{}.run(arrivals));
    return found;
  };
  const std::uint64_t rate = GENERATE(1U, 7U, 999U);
  CHECK(together({rate, 3s}).succeeded() == 3 * rate);
  CHECK(together({rate, 3s}).throughput() == Approx(rate));
  CHECK(together({.operations = rate}).succeeded() == rate);
  const figures overloaded = together({100'001, 2s});
  CHECK(overloaded.succeeded() + overloaded.unsent.count() == 200'002);
  CHECK(overloaded.parts.size() == 1);
}

TEST_CASE("a read that misses a loaded record fails, unless the system may do that", "[bench]") {
  simulated_system system;
  system.records_found = 0;
  const char* const mix = GENERATE("c", "scan=100", "read-update=100");
  system.allows_misses = GENERATE(false, true);
  const figures found = system.run({.operations = 10}, mix);
  CHECK(found.succeeded() == (system.allows_misses ? 10U : 0U));
  CHECK(found.ended_early.empty() == system.allows_misses);
  CHECK_THAT(ycsb_summary(outcome_with(found)), Catch::Contains(system.allows_misses ? "NOT_FOUND, 10" : "ERROR, 4"));
}

TEST_CASE("the results state the weaker of the states before and after the measurement", "[bench]") {
  const auto row_between = [](const system_description& before, const system_description& after) {
    figures found = simulated_system{}.run({100, 1s});
    found.apply_surveys(before, after);
    return row_with(found);
  };
  const system_description three{"model", "1", "Three on disk.", 3, true};
  const system_description two{"model", "1", "Two on disk.", 2, true};
  CHECK(row_between(three, two).guarantees == two.guarantees);
  CHECK(row_between(two, three).guarantees == two.guarantees);
  CHECK(row_between(two, {"model", "1", "Three in memory.", 3}).guarantees ==
        "Three in memory. At other times: Two on disk.");
  CHECK(row_between(three, three).note.empty());
  system_description whole_again = three;
  whole_again.changes = 2;
  CHECK_THAT(row_between(three, whole_again).note, Catch::Contains("may have been weaker"));
  CHECK(row_between(three, whole_again).guarantees.starts_with("Unknown while the system changed."));

  figures unanswered = simulated_system{}.run({100, 1s});
  unanswered.survey_problem = "no agent listens";
  unanswered.apply_surveys(three, three);
  CHECK(row_with(unanswered).guarantees.starts_with("Unknown, since the system did not answer."));
}

TEST_CASE("a heading has no number of replicas if that was unknown during the measurement", "[bench]") {
  const system_description before{
      .name = "model", .version = "1", .guarantees = "Three.", .replicas = 3, .is_durable = true, .chains = 4};
  const auto text_after = [&before](std::uint64_t changes, const char* problem) {
    figures found = simulated_system{}.run({100, 1s});
    found.survey_problem = problem;
    system_description after = before;
    after.changes = changes;
    found.apply_surveys(before, after);
    return summary_text(summary_of({}, outcome_with(found)));
  };
  CHECK_THAT(text_after(0, ""), Catch::Contains(": 4 shards of 3 on disk\n"));
  CHECK_THAT(text_after(2, ""), Catch::Contains(": 4 shards with an unknown number of replicas\n"));
  CHECK_THAT(text_after(0, "no agent listens"), Catch::Contains(": 4 shards with an unknown number of replicas\n"));
}

TEST_CASE("only replicas that have reported a log count as calling fsync", "[bench]") {
  replica_disks disks;
  system_description system{.name = "model", .version = "1", .guarantees = {}, .replicas = 2};
  const auto words_for = [&](const std::vector<replica_disks::chain>& chains) {
    return disks.describe(chains, system);
  };
  const replica_disks::chain on_disk{"a", "b"};
  const replica_disks::chain mixed{"a", "memory"};
  const replica_disks::chain partly_silent{"a", "silent"};
  CHECK(words_for({on_disk}) == ", and it is unknown how many call fsync");

  const std::string of_one_chain = R"({"figures": [
      {"id": "a", "disk_bytes": 9}, {"id": "b", "disk_bytes": 9}, {"id": "memory", "disk_bytes": 0},
      {"id": "silent"}]})";
  const std::string of_shards = R"({"figures": [{"id": "memory", "disk_bytes": 9}], "chains": {"nodes": [
      {"id": "a", "answered": true, "disk_bytes": 9}, {"id": "b", "answered": true, "disk_bytes": 9},
      {"id": "memory", "answered": true, "disk_bytes": 0}, {"id": "silent", "answered": false, "disk_bytes": 0}]}})";
  disks.add_survey(nlohmann::json::parse(GENERATE(true, false) ? of_one_chain : of_shards));
  disks.add_survey(nlohmann::json::parse(R"({"figures": [{"id": "b"}]})"));  // a late answer changes nothing
  CHECK(words_for({on_disk}) == " after fsync");
  CHECK(system.is_durable);
  CHECK(words_for({mixed}) == ", after fsync by 1 of them and from memory by the rest");
  CHECK_FALSE(system.is_durable);
  CHECK(system.synced_replicas == 1U);
  CHECK_THAT(words_for({on_disk, mixed}), Catch::Contains("by at least 1 of them and from memory"));
  CHECK_THAT(words_for({partly_silent}), Catch::Contains("by at least 1 of them") && Catch::Contains("unknown"));
  CHECK_FALSE(system.is_durable);
  CHECK_FALSE(system.synced_replicas.has_value());

  system.memory_file_system = "tmpfs";
  CHECK_THAT(words_for({on_disk}), Catch::Contains("on a tmpfs") && !Catch::Contains("after fsync"));
  CHECK_FALSE(system.is_durable);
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
  CHECK(row_with({.busiest_share = 0.9}).generator_limited == true);
  CHECK(row_with({.processor_share = 2, .busiest_share = 0.5}).generator_limited == false);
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
