#pragma once

#include <iosfwd>
#include <string>
#include <vector>

#include "comparison.hpp"

namespace peers::replication {

/// A point of a plot: one load, with reads at all replicas and at the tail only.
struct point {
  std::string plot;
  std::string x;
  storage::side at_all;
  storage::side at_tail;
};

/// Writes the input of plot.gp, which describes the columns.
void write_columns(std::ostream& into, const std::vector<storage::comparison>& all, const std::vector<point>& points);

}  // namespace peers::replication
