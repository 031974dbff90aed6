#include "replication/views/write_throttle.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "catch.hpp"

using namespace std::chrono_literals;

namespace {

/// A healthy learner that lacks most of 1,000 records. The writers were slow, so their floor is one record in 4.8 s.
struct throttled_learner {
  throttled_learner() {
    confirms(0, 0ms);
    for (int i = 0; i < 15; ++i) confirms(4, 100ms);
    ++seen.commit;
    confirms(4, 100ms);
  }
  void confirms(std::uint64_t records, artillery::duration after) {
    seen.position += records;
    now += after;
    throttle.update(seen, 200ms, now);
  }

  artillery::replication::write_throttle throttle;
  artillery::replication::write_throttle::facts seen{.commit = 999, .is_healthy = true, .falls_behind = true};
  artillery::time_point now{1h};
};

}  // namespace

TEST_CASE("writers get three records for every four that a lagging learner confirms", "[replication][learners]") {
  throttled_learner learner;
  for (int i = 0; i < 100; ++i) learner.confirms(1, 10ms);
  CHECK(learner.throttle.limit() == 1075U);
}

TEST_CASE("a learner that is stopped for 0.9 s of each second slows no writer", "[replication][learners]") {
  throttled_learner learner;
  learner.confirms(0, 900ms);
  for (int tick = 0; tick < 500; ++tick) {
    learner.confirms(tick % 100 < 10 ? 4 : 0, 10ms);
    REQUIRE_FALSE(learner.throttle.limit());
  }
}

TEST_CASE("a learner that has caught up and is not promoted stops slowing the writers", "[replication][learners]") {
  throttled_learner learner;
  learner.seen.is_near = true;
  for (int i = 0; i < 50; ++i) learner.confirms(1, 100ms);
  CHECK(learner.throttle.limit());
  learner.confirms(1, 100ms);
  CHECK_FALSE(learner.throttle.limit());
}

TEST_CASE("writers wait for a frame that arrives slowly, but no write times out", "[replication][learners]") {
  throttled_learner learner;
  learner.seen.is_awaited = true;
  const auto receives_for = [&](artillery::duration time) {
    for (const auto until = learner.now + time; learner.now < until; learner.confirms(0, 10ms))
      learner.seen.receiving_at = learner.now;
  };
  learner.seen.commit = 1001;
  receives_for(100ms);
  learner.seen.commit = 1064;
  receives_for(1s);
  CHECK(learner.throttle.limit() == 1000U);
  receives_for(2s);
  CHECK(learner.throttle.limit() == 1064U);
  receives_for(3s);
  CHECK_FALSE(learner.throttle.limit());
}

TEST_CASE("writers keep a third of their rate, and all of it if that does not help", "[replication][learners]") {
  artillery::replication::write_throttle throttle;
  artillery::replication::write_throttle::facts seen{.commit = 1000, .is_healthy = true};
  artillery::time_point now{1h};
  const auto writes_in_a_second = [&] {
    const std::uint64_t before = seen.commit;
    for (int tick = 0; tick < 100; ++tick) {
      seen.commit = std::min(seen.commit, throttle.limit().value_or(seen.commit)) + 30;
      ++seen.position;
      throttle.update(seen, 200ms, now += 10ms);
    }
    return seen.commit - before;
  };
  CHECK(writes_in_a_second() == 3000);
  seen.falls_behind = true;
  writes_in_a_second();
  for (int second = 0; second < 4; ++second) CHECK(writes_in_a_second() == 1000);
  CHECK(writes_in_a_second() > 2900);
}

TEST_CASE("the assured rate does not fall while the writers wait for another chain", "[replication][throttle]") {
  using std::chrono::milliseconds;
  artillery::replication::rate_floor floor;
  floor.measure(30, milliseconds{1000});
  floor.measure(1, milliseconds{9000});
  CHECK(floor.next_in() == milliseconds{100});
  floor.limit_interval(milliseconds{10});
  CHECK(floor.next_in() == milliseconds{10});
}
