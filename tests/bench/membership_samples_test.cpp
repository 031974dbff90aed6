// Tests how samples become rows with targets.
#include "samples.hpp"

#include <string>
#include <vector>

#include "catch.hpp"
#include "results/targets.hpp"

using peers::library;
using peers::measure;
using peers::sample;

namespace {

std::vector<results::row> rows_named(const std::vector<sample>& samples, const std::string& start) {
  auto rows = peers::rows_of(samples);
  std::erase_if(rows, [&](const results::row& each) { return !each.measure.starts_with(start); });
  return rows;
}

bool meet_targets(const std::vector<results::row>& rows) {
  return results::missed_targets({.rows = rows}).empty();
}

}  // namespace

TEST_CASE("the target of a measure can be the median of the fastest peer library", "[bench][membership]") {
  std::vector<sample> samples;
  for (const double value : {9.0, 7.0, 8.0}) samples.push_back({measure::first_report, library::ours, 32, value});
  for (const double value : {8.5, 7.5, 9.5}) samples.push_back({measure::first_report, library::memberlist, 32, value});
  for (const double value : {7.8, 7.9, 7.7}) samples.push_back({measure::first_report, library::serf, 32, value});
  samples.push_back({measure::first_report, library::serf_20ms, 32, 1});  // only default settings count
  auto medians = rows_named(samples, "Median");
  REQUIRE(medians.size() == 4);
  CHECK(medians[0].value == 8.0);
  CHECK_FALSE(meet_targets(medians));
  medians[0].value = 7.81;
  CHECK_FALSE(meet_targets(medians));
  medians[0].value = 7.8;
  CHECK(meet_targets(medians));
  const auto worst = rows_named(samples, "Longest");
  CHECK(worst.at(0).value == 9.0);
  CHECK(meet_targets(worst));
}

TEST_CASE("a mass failure may take half of memberlist's time, or 45 s if that is more", "[bench][membership]") {
  const auto is_met = [](double ours, double theirs) {
    return meet_targets(peers::rows_of(
        {{measure::half_killed, library::ours, 32, ours}, {measure::half_killed, library::memberlist, 32, theirs}}));
  };
  CHECK(is_met(45, 20));
  CHECK_FALSE(is_met(46, 20));
  CHECK(is_met(100, 200));
  CHECK_FALSE(is_met(101, 200));
}

TEST_CASE("a measure that is compared with peer libraries has no target if there are no peer samples",
          "[bench][membership]") {
  const auto rows = peers::rows_of({{measure::views_full, library::ours, 8, 0.5}});
  REQUIRE(rows.size() == 1);
  CHECK(rows[0].targets.empty());
  CHECK(meet_targets(rows));
}

TEST_CASE("each cluster size has its own row, and one missed event is enough to miss the target",
          "[bench][membership]") {
  const auto rows = peers::rows_of({{measure::missed, library::ours, 8, 0},
                                    {measure::missed, library::ours, 64, 1},
                                    {measure::missed, library::ours, 64, 0}});
  REQUIRE(rows.size() == 2);
  CHECK(meet_targets({rows[0]}));
  CHECK_FALSE(meet_targets({rows[1]}));
}
