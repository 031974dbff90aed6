// Tests how measurements become figures with targets.
#include "figures.hpp"

#include "catch.hpp"
#include "results/targets.hpp"

namespace peers::discovery {

TEST_CASE("the slowest hundredth of all hosts may see a service late", "[bench][discovery]") {
  std::vector<sample> samples(99, {measure::seen_under_loss, product::ours, 1});
  samples.push_back({measure::seen_under_loss, product::ours, 10'000});
  const auto met = [&] { return results::missed_targets({.rows = rows_of(samples)}).empty(); };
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
  REQUIRE(rows.size() == 2);
  CHECK(rows[0].value == 2);
  CHECK(results::missed_targets({.rows = rows}).empty());
  CHECK(rows[1].system == "Avahi");
  CHECK_FALSE(rows[1].is_floor);
  CHECK(rows[1].value == 50);
}

TEST_CASE("the floor is shown beside a figure, and is no peer", "[bench][discovery]") {
  const auto rows = rows_of({{measure::seen, product::ours, 0.2}, {measure::seen, product::floor, 0.1}});
  REQUIRE(rows.size() == 2);
  CHECK_FALSE(rows[0].is_floor);
  CHECK(rows[1].is_floor);
  CHECK(rows[1].measure == rows[0].measure);
  CHECK(rows[1].value == 0.1);
  CHECK(rows[1].unit == "ms");
}

}  // namespace peers::discovery
