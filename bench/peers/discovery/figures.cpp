#include "figures.hpp"

#include <array>
#include <numeric>
#include <optional>
#include <string>
#include <utility>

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
    wish{measure::seen, "Median time until a new service is seen", "ms", median, 5.0},
    wish{measure::seen_under_loss, "Median time until a new service is seen, 20 % loss", "ms", median, std::nullopt},
    wish{measure::seen_under_loss, "Time until a new service is seen (p99), 20 % loss", "ms", last_percent, 1500.0},
    wish{measure::goodbye_missed, "Missed withdrawals of services, 20 % loss", "%", mean, 2.0, 100},
    wish{measure::idle_datagrams, "Datagrams per minute of an idle host", "", mean, 6.0},
    wish{measure::sought, "Median time to find a service", "ms", median, 15.0},
};

std::vector<double> values_of(const std::vector<sample>& samples, const wish& wanted, product of) {
  std::vector<double> values;
  for (const sample& one : samples) {
    if (one.what == wanted.what && one.of == of) values.push_back(wanted.scale * one.value);
  }
  return values;
}

}  // namespace

std::vector<results::row> rows_of(const std::vector<sample>& samples) {
  std::vector<results::row> rows;
  for (const wish& wanted : wishes) {
    for (const product of : all_products) {
      const std::vector<double> values = values_of(samples, wanted, of);
      if (values.empty()) continue;
      results::row made{.group = "Discovery",
                        .measure = wanted.text,
                        .system = std::string{to_string(of)},
                        .unit = wanted.unit,
                        .better = results::lower,
                        .is_floor = of == product::floor};
      if (of == product::ours && wanted.at_most) made.targets = {{.at_most = wanted.at_most}};
      const bool is_median = wanted.figure == median;
      for (const std::vector<double>& round :
           is_median ? results::split_into_rounds(values) : std::vector<std::vector<double>>{values}) {
        made.value = wanted.figure(round);
        if (is_median) made.percentiles = results::percentiles_of(round);
        rows.push_back(made);
      }
    }
  }
  return rows;
}

}  // namespace peers::discovery
