#include "discovery/record_ages.hpp"

#include "catch.hpp"

TEST_CASE("a stored service counts while its node writes it, whatever the clock of that node says", "[discovery]") {
  using namespace std::chrono_literals;
  const std::chrono::seconds clock_ahead{GENERATE(-3600, -30, 0, 3600)};
  artillery::discovery::record_ages ages;
  artillery::discovery::record stored;
  stored.what.ttl = 15s;
  std::chrono::seconds now = 100'000s;
  const auto read_after = [&](std::chrono::seconds pause) {
    now += pause;
    const bool result = ages.is_current(stored, artillery::time_point{now}, now);
    ages.forget_unread();
    return result;
  };
  stored.written = now + clock_ahead;
  CHECK(read_after(1s) == (clock_ahead >= 0s));  // an old record may be that of a failed node
  stored.written += 5s;
  CHECK(read_after(5s));
  CHECK(read_after(10s));
  CHECK_FALSE(read_after(5s));
}
