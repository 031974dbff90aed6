#include "replication/store/trim_schedule.hpp"

#include <cstddef>

#include "catch.hpp"

namespace artillery::replication {

TEST_CASE("free memory returns in steps, and then nothing wakes the replica", "[replication][store]") {
  constexpr std::size_t step = trim_schedule::step_bytes;
  constexpr std::size_t many = 10 * trim_schedule::few_objects;
  trim_schedule trims;
  time_point now{};
  const auto trims_at_deadline = [&] {
    REQUIRE(trims.next_deadline());
    now = *trims.next_deadline();
    return trims.expire(now);
  };
  trims.observe({10 * step, many}, 1000, now);
  trims.observe({10 * step - 1000, many}, 1001, now);
  CHECK_FALSE(trims.next_deadline());
  trims.observe({9 * step, many}, 2000, now);
  CHECK(trims.expire(now));
  CHECK_FALSE(trims.expire(now));

  SECTION("a fast trim is repeated in a busy chain") {
    trims.trimmed(trim_schedule::cost_max);
    trims.observe({8 * step, many}, 3000, now);
    CHECK(trims.expire(now));
    trims.observe({8 * step, many}, 4000, now);
  }
  SECTION("a slow trim is repeated when the chain is quiet") {
    trims.trimmed(2 * trim_schedule::cost_max);
    trims.observe({8 * step, many}, 3000, now);
    CHECK_FALSE(trims_at_deadline());
  }
  SECTION("a slow trim is repeated when few objects remain, and their erases have had time to end") {
    trims.trimmed(2 * trim_schedule::cost_max);
    now += trim_schedule::settling / 2;
    trims.observe({step, trim_schedule::few_objects}, 3000, now);
    trims.observe({0, 0}, 4000, now);
    CHECK(trims.next_deadline() == now + trim_schedule::settling);
  }
  SECTION("a slow trim is repeated in steps for a few large objects") {
    trims.observe({9 * step, 100}, 3000, now);
    trims.trimmed(2 * trim_schedule::cost_max);
    trims.observe({8 * step, 90}, 4000, now);
    CHECK(trims.expire(now));
  }
  SECTION("a slow trim is not repeated for small erases while the chain is busy") {
    trims.observe({step, 10}, 3000, now);
    CHECK(trims.expire(now));
    trims.trimmed(2 * trim_schedule::cost_max);
    trims.observe({step / 2, 5}, 4000, now);
    CHECK_FALSE(trims_at_deadline());
  }
  CHECK(trims_at_deadline());
  CHECK_FALSE(trims.next_deadline());
}

}  // namespace artillery::replication
