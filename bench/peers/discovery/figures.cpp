#include "figures.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <numeric>
#include <optional>

#include "support/percentile.hpp"

namespace peers::discovery {
namespace {

/// How a measure is reported, and its target.
struct wish {
  measure what;
  const char* text;
  const char* unit;
  double (*figure)(std::vector<double>);
  std::optional<double> at_most;
  double scale = 1;  ///< converts a sample to the unit
};

constexpr auto median = &support::median<double>;

double last_percent(std::vector<double> values) {
  return support::percentile(std::move(values), 0.99);
}
double mean(std::vector<double> values) {
  return std::accumulate(values.begin(), values.end(), 0.0) / static_cast<double>(values.size());
}

constexpr std::array wishes{
    wish{measure::seen, "published until seen, median", "ms", median, 5.0},
    wish{measure::seen_under_loss, "published until seen, 20 % loss, median", "ms", median, std::nullopt},
    wish{measure::seen_under_loss, "published until seen, 20 % loss, 99th percentile", "ms", last_percent, 1500.0},
    wish{measure::goodbye_missed, "goodbyes missed, 20 % loss", "%", mean, 2.0, 100},
    wish{measure::idle_datagrams, "datagrams a minute and host, idle", "", mean, 6.0},
    wish{measure::sought, "sought until found, median", "ms", median, 15.0},
};

/// Adds the samples of a product to the row, and returns their figure. Returns nothing if there are no samples.
std::optional<double> add_series(bench::row& to, const std::vector<sample>& samples, const wish& wanted, product of) {
  std::vector<double> values;
  for (const sample& one : samples) {
    if (one.what == wanted.what && one.of == of) values.push_back(wanted.scale * one.value);
  }
  if (values.empty()) return std::nullopt;
  to.samples.push_back({std::string{to_string(of)}, values});
  return wanted.figure(std::move(values));
}

}  // namespace

std::vector<bench::row> rows_of(const std::vector<sample>& samples) {
  std::vector<bench::row> rows;
  for (const wish& wanted : wishes) {
    bench::row made{wanted.text, wanted.unit, 0, {}, wanted.at_most, {}};
    const auto ours = add_series(made, samples, wanted, product::ours);
    if (!ours) continue;
    made.ours = *ours;
    made.shows_percentiles = wanted.figure == median;
    for (const product peer : {product::avahi, product::zeroconf}) {
      if (const auto theirs = add_series(made, samples, wanted, peer))
        made.peers.emplace_back(to_string(peer), *theirs);
    }
    if (const auto floor = add_series(made, samples, wanted, product::floor)) {
      char text[48];
      std::snprintf(text, sizeof text, "floor %.2f %s", *floor, wanted.unit);
      made.beside = text;
    }
    rows.push_back(std::move(made));
  }
  return rows;
}

}  // namespace peers::discovery
