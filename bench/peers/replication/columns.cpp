#include "columns.hpp"

#include <algorithm>
#include <ostream>

#include "report.hpp"

namespace peers::replication {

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
    const bool has_floor = !each.floor_samples.empty() && each.share_of_floor() > 0;
    into << "target\t" << each.measure << " / " << each.beside << '\t' << each.attainment() << '\t'
         << storage::percentile(attained, 0) << '\t' << storage::percentile(attained, 1) << '\t'
         << (has_floor ? each.attainment() / each.share_of_floor() : 0) << '\t' << storage::summary_of(each) << '\n';
  }
}

}  // namespace peers::replication
