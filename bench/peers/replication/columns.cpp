#include "columns.hpp"

#include <algorithm>
#include <ostream>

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
    if (!each.least && !each.most) continue;
    const auto [lowest, highest] = each.ratio_range();
    into << "ratio\t" << each.measure << " / " << each.beside << '\t' << each.ratio() << '\t' << lowest << '\t'
         << highest << '\t' << each.floor_ratio() << '\n';
  }
}

}  // namespace peers::replication
