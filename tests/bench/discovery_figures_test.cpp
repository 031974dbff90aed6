// Tests how measurements become figures with targets.
#include "figures.hpp"

#include "catch.hpp"

namespace peers::discovery {

TEST_CASE("the slowest hundredth of all hosts may see a service late", "[bench][discovery]") {
  std::vector<sample> samples(99, {measure::seen_under_loss, product::ours, 1});
  samples.push_back({measure::seen_under_loss, product::ours, 10'000});
  const auto met = [&] {
    for (const bench::row& row : rows_of(samples)) {
      if (!row.met()) return false;
    }
    return true;
  };
  CHECK(met());
  samples.push_back({measure::seen_under_loss, product::ours, 10'000});
  CHECK_FALSE(met());
}

TEST_CASE("missed goodbyes are a percentage of the hosts that saw the service", "[bench][discovery]") {
  std::vector<sample> samples(49, {measure::goodbye_missed, product::ours, 0});
  samples.push_back({measure::goodbye_missed, product::ours, 1});
  samples.push_back({measure::goodbye_missed, product::avahi, 1});
  samples.push_back({measure::goodbye_missed, product::avahi, 0});
  const auto rows = rows_of(samples);
  REQUIRE(rows.size() == 1);
  CHECK(rows[0].ours == 2);
  CHECK(rows[0].met());
  REQUIRE(rows[0].peers.size() == 1);
  CHECK(rows[0].peers[0].second == 50);
}

TEST_CASE("the floor is shown beside a figure, and is no peer", "[bench][discovery]") {
  const auto rows = rows_of({{measure::seen, product::ours, 0.2}, {measure::seen, product::floor, 0.1}});
  REQUIRE(rows.size() == 1);
  CHECK(rows[0].peers.empty());
  CHECK(rows[0].beside == "floor 0.10 ms");
}

}  // namespace peers::discovery
