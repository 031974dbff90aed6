#include "columns.hpp"

#include <algorithm>
#include <ostream>

#include "report.hpp"

namespace peers::replication {
namespace {

/// Returns how much of the target the floor reaches; 0 if there is no floor.
double attainment_of_floor(const storage::comparison& of) {
  if (of.floor_samples.empty()) return 0;
  storage::comparison in_our_place = of;
  in_our_place.our_samples = of.floor_samples;
  const auto share = of.wanted_of_floor();
  return share ? 1 / *share : in_our_place.attainment();
}

}  // namespace

void write_columns(std::ostream& into, const std::vector<storage::comparison>& all, const std::vector<point>& points) {
  for (const point& each : points) {
    into << each.plot << '\t' << each.x;
    for (const storage::side* side : {&each.at_all, &each.at_tail}) {
      const std::vector<double> rates = side->samples(&storage::measurement::per_second);
      const auto [lowest, highest] = std::ranges::minmax(rates);
      into << '\t' << storage::percentile(rates, 0.5) << '\t' << lowest << '\t' << highest;
    }
    for (const storage::side* side : {&each.at_all, &each.at_tail})
      into << '\t' << storage::percentile(side->samples(&storage::measurement::writes_per_second), 0.5);
    into << '\n';
  }
  for (const storage::comparison& each : all) {
    if (!each.wanted.is_set()) continue;
    const std::vector<double> attained = each.attainments();
    into << "target\t" << each.measure << " / " << each.beside << '\t' << each.attainment() << '\t'
         << storage::percentile(attained, 0) << '\t' << storage::percentile(attained, 1) << '\t'
         << attainment_of_floor(each) << '\t' << storage::summary_of(each) << '\n';
  }
}

}  // namespace peers::replication
