#include "base/ring.hpp"

#include <deque>
#include <memory>

#include "base/random.hpp"
#include "catch.hpp"

TEST_CASE("a ring behaves as a queue while it grows, wraps around and empties", "[base][ring]") {
  artillery::detail::random random{11};
  artillery::detail::ring<int> ring;
  std::deque<int> expected;
  for (int step = 0; step < 20'000; ++step) {
    const bool grows = step / 4000 % 2 == 0;
    if (expected.empty() || random.chance(grows ? 3 : 1, 4)) {
      ring.push_back(int{step});
      expected.push_back(step);
    } else {
      REQUIRE(ring.take_front() == expected.front());
      expected.pop_front();
    }
    REQUIRE(ring.size() == expected.size());
    if (expected.empty()) continue;
    const auto place = static_cast<std::size_t>(random.below(expected.size()));
    REQUIRE(ring[place] == expected[place]);
    REQUIRE(ring.back() == expected.back());
  }
}

TEST_CASE("a ring keeps nothing alive of an element that has left", "[base][ring]") {
  const auto watched = std::make_shared<int>();
  artillery::detail::ring<std::shared_ptr<int>> ring;
  ring.push_back(std::shared_ptr{watched});
  ring.take_front();
  CHECK(watched.use_count() == 1);
}
