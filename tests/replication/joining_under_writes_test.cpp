// A learner receives its copy while writes go on.
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "catch.hpp"
#include "replication/simulated_healing_chain.hpp"
#include "replication/wire/peer_settings.hpp"

using namespace std::chrono_literals;
using namespace artillery::replication;

namespace {

/// A chain that holds 400 KB, and keeps 100 KB for a learner. The link to its spare node carries 500 KB a second.
class busy_chain : public simulated_healing_chain {
public:
  using engines = artillery::sim::replica_disk::engines;

  explicit busy_chain(std::size_t length, engines with_engines = engines::never)
      : simulated_healing_chain{{.length = length,
                                 .spares = 1,
                                 .sync_takes_max = 200us,
                                 .adapt = with_engines == engines::never ? with_small_limits : with_long_backlog,
                                 .engines = with_engines}},
        learner{length} {
    while (writes_ < keys) REQUIRE(written(begin_next()));
    world.set_faults(host(learner - 1), host(learner), {.stream_bytes_per_ms = 500, .stream_frames_take_time = true});
  }

  /// One sync covers all that waited, as in the real log. `delay_syncs` would let syncs overlap.
  void slow_down_disk(std::size_t i, artillery::duration sync_time) {
    hold_back(i, true);
    slow_disks_.push_back({i, sync_time, world.now() + sync_time});
  }
  void add_learner() { REQUIRE(change(learner - 1, view_change::add(node(learner)), 5s) == std::error_code{}); }
  /// Writes 1 KB after each pause, unless all writers wait.
  template <class Condition>
  [[nodiscard]] bool writes_until(artillery::duration pause, Condition is_done) {
    for (artillery::duration passed{0}; passed < time_max && !is_done(); passed += pause) {
      while (!open_.empty() && has_ended(open_.front())) open_.pop_front();
      if (open_.size() < writers) open_.push_back(begin_next());
      world.run_for(pause);
      sync_slow_disks();
      if (progress().slows_writes) slowed_for += pause;
    }
    return is_done();
  }
  [[nodiscard]] bool joins_under_writes(artillery::duration pause) {
    return writes_until(pause, [this] { return order().size() > learner; });
  }
  /// Returns the number of writes in that time.
  [[nodiscard]] std::size_t write_for(artillery::duration time, artillery::duration pause) {
    const std::size_t before = writes_;
    REQUIRE(writes_until(pause, [this, end = world.now() + time] { return world.now() >= end; }));
    return writes_ - before;
  }
  [[nodiscard]] learner_status progress() {
    const auto all = replica(learner - 1).core().status().learners;
    return all.empty() ? learner_status{} : all.front();
  }
  [[nodiscard]] std::vector<event> abandoned() {
    const auto& all = replica(learner - 1).events();
    std::vector<event> found{all.begin(), all.end()};
    std::erase_if(found, [](const event& each) { return each.what != event::kind::copy_abandoned; });
    return found;
  }
  /// Cuts the power, and continues the chain from the disk of the former learner alone.
  void check_disk_of_learner() {
    for (const request_id each : open_) REQUIRE(written(each));
    for (std::size_t i = 0; i <= learner; ++i) crash(i);
    restart(learner);
    REQUIRE(becomes({learner}));
    for (std::size_t i = writes_ - keys; i < writes_; ++i) REQUIRE(read(key_of(i), learner) == value_of(i));
  }

  const std::size_t learner;
  std::size_t writers = 8;
  artillery::duration time_max = 10s;
  artillery::duration slowed_for{0};

private:
  struct slow_disk {
    std::size_t node = 0;
    artillery::duration sync_time{};
    artillery::time_point syncs_at;
  };

  static constexpr std::size_t keys = 400;

  void sync_slow_disks() {
    for (slow_disk& each : slow_disks_) {
      if (world.now() < each.syncs_at) continue;
      hold_back(each.node, false);
      world.run_for(1us);
      hold_back(each.node, true);
      each.syncs_at += each.sync_time;
    }
  }
  static void with_small_limits(std::size_t /*node*/, replica_config& config,
                                artillery::sim::replica_driving& /*how*/) {
    config.backlog_bytes_max = 100'000;
    config.link_bytes_max = 12'000;
    config.append_bytes_max = 2'500;
  }
  /// The disk of a simulated engine is sometimes full for a second.
  static void with_long_backlog(std::size_t number, replica_config& config, artillery::sim::replica_driving& how) {
    with_small_limits(number, config, how);
    config.backlog_bytes_max = 2'000'000;
  }
  static std::string key_of(std::size_t write) { return "k" + std::to_string(write * 7 % keys); }
  static std::string value_of(std::size_t write) { return std::to_string(write) + std::string(1000, 'v'); }
  request_id begin_next() {
    const std::size_t write = writes_++;
    return begin_put(key_of(write), value_of(write));
  }

  std::vector<slow_disk> slow_disks_;
  std::size_t writes_ = 0;
  std::deque<request_id> open_;
};

}  // namespace

TEST_CASE("a learner joins although more is written during its copy than the tail keeps", "[replication][learners]") {
  busy_chain chain{2};
  chain.add_learner();
  REQUIRE(chain.joins_under_writes(5ms));
  CHECK(chain.abandoned().empty());
  CHECK(chain.slowed_for == 0s);
  chain.check_disk_of_learner();
}

TEST_CASE("tail and learner report the progress of a copy and its expected end", "[replication][learners]") {
  busy_chain chain{2};
  chain.add_learner();
  REQUIRE(chain.writes_until(5ms, [&] { return chain.progress().copied >= 50; }));
  const replica_status at_learner = chain.replica(2).core().status();
  CHECK(at_learner.copied >= 45);
  CHECK_FALSE(at_learner.has_copy);
  for (const auto& remaining : {chain.progress().remaining, at_learner.copy_remaining}) {
    CHECK(remaining.value() > 500ms);  // 200 KB, with 300 KB a second
    CHECK(remaining.value() < 900ms);
  }
}

TEST_CASE("writers that outrun a learner are slowed until it has joined", "[replication][learners]") {
  busy_chain chain{GENERATE(std::size_t{1}, std::size_t{3})};
  chain.add_learner();
  REQUIRE(chain.joins_under_writes(1ms));
  CHECK(chain.abandoned().empty());
  CHECK(chain.slowed_for > 0s);
  CHECK(chain.replica(chain.learner - 1).core().counters().freezes == 1);
  chain.check_disk_of_learner();
}

TEST_CASE("a learner joins under writes that outrun it, although each of its steps is longer than a freeze",
          "[replication][learners]") {
  const auto joins = [](busy_chain& chain, artillery::duration pause) {
    chain.time_max = 10min;
    chain.add_learner();
    REQUIRE(
        chain.writes_until(pause, [&] { return chain.order().size() > chain.learner || !chain.abandoned().empty(); }));
    CHECK(chain.abandoned().empty());
    CHECK(chain.slowed_for > 0s);
  };
  SECTION("its link takes 250 ms for a value") {
    busy_chain chain{2};
    chain.writers = 1;
    chain.world.set_faults(chain.host(1), chain.host(2), {.stream_bytes_per_ms = 4, .stream_frames_take_time = true});
    joins(chain, 250ms);
  }
  SECTION("all disks take 600 ms for a sync") {
    busy_chain chain{2};
    chain.writers = 16;
    chain.world.set_faults(chain.host(1), chain.host(2), {.stream_bytes_per_ms = 25, .stream_frames_take_time = true});
    for (std::size_t i = 0; i < 3; ++i) chain.slow_down_disk(i, 600ms);
    joins(chain, 10ms);
  }
  SECTION("only its disk does, and the chain has one copy") {
    busy_chain chain{1};
    chain.slow_down_disk(1, 600ms);
    joins(chain, 30ms);
  }
}

TEST_CASE("a learner behind a slow link leaves writers a quarter of their rate, and joins when they write less",
          "[replication][learners]") {
  busy_chain chain{GENERATE(std::size_t{1}, std::size_t{2})};
  chain.writers = GENERATE(1U, 8U);
  chain.world.set_faults(chain.host(chain.learner - 1), chain.host(chain.learner),
                         {.stream_bytes_per_ms = 10, .stream_frames_take_time = true});
  const std::size_t before = chain.write_for(1s, 20ms);
  chain.add_learner();
  std::size_t earlier = before;
  for (int second = 0; second < 10; ++second) {
    // Eight writers are released together, which moves half of a second's writes into the next one.
    const std::size_t now = chain.write_for(1s, 20ms);
    REQUIRE(4 * (std::exchange(earlier, now) + now) >= 2 * before);
    // The backlog is freed in whole blocks.
    REQUIRE(chain.replica(chain.learner - 1).core().log().recent_weight() <= 100'000 + (64U << 10U));
  }
  CHECK(chain.slowed_for > 0s);
  CHECK(chain.abandoned().at(0).cause == copy_failure::outrun);

  chain.time_max = 2min;
  chain.add_learner();
  CHECK(chain.joins_under_writes(500ms));
}

TEST_CASE("a learner whose disk is slow or hangs slows no writer, and the tail names the disk",
          "[replication][learners]") {
  busy_chain chain{2};
  chain.slow_down_disk(2, GENERATE(1s, 1000s));
  chain.add_learner();
  REQUIRE(chain.writes_until(20ms, [&] { return !chain.abandoned().empty(); }));
  CHECK(chain.slowed_for == 0s);
  CHECK(explain(chain.abandoned().front()).find("Check that disk") != std::string::npos);
}

TEST_CASE("writers that are slowed for a learner do not wait for it when it stalls", "[replication][learners]") {
  busy_chain chain{2};
  chain.add_learner();
  REQUIRE(chain.writes_until(1ms, [&] { return chain.progress().slows_writes; }));
  chain.hold_back(2, true);
  REQUIRE(chain.writes_until(10ms, [&] { return !chain.abandoned().empty(); }));
  CHECK(chain.slowed_for < replica_config{}.freeze_max + 50ms);
  CHECK(chain.abandoned().front().cause == copy_failure::stalled);
}

TEST_CASE("a learner that crashes between parts and records starts over", "[replication][learners]") {
  busy_chain chain{2, GENERATE(busy_chain::engines::never, busy_chain::engines::always)};
  chain.add_learner();
  REQUIRE(chain.writes_until(5ms, [&] { return chain.replica(2).core().status().objects_received > 100; }));
  chain.crash(2);
  chain.restart(2);
  REQUIRE(chain.becomes({0, 1}));
  chain.world.run_for(1s);
  CHECK_FALSE(chain.replica(2).core().status().has_copy);
  CHECK(chain.abandoned().at(0).cause == copy_failure::link_lost);
  chain.add_learner();
  REQUIRE(chain.joins_under_writes(5ms));
  chain.check_disk_of_learner();
}

TEST_CASE("a learner whose store needs many steps to end its load joins with every write", "[replication]") {
  simulated_healing_chain chain{
      {.length = 3, .spares = 1, .adapt = [](std::size_t, auto&, auto& driving) { driving.load_steps = 3000; }}};
  for (int i = 0; i < 20; ++i) chain.put("old" + std::to_string(i), "1");
  chain.crash(1);
  REQUIRE(chain.world.run_until([&] { return !chain.newest().learners.empty(); }, 5s));
  const artillery::time_point admitted = chain.world.now();
  int written = 0;
  while (chain.order().size() < 3 && written < 10'000) chain.put("k", std::to_string(++written));
  REQUIRE(chain.becomes({0, 2, 3}));
  CHECK(chain.world.now() - admitted >= 300ms);
  CHECK(chain.read("k", 3) == std::to_string(written));
  CHECK(chain.read("old7", 3) == "1");
}
