#pragma once

#include <string>
#include <vector>

#include "results/comparison.hpp"
#include "results/report/markup.hpp"

// Inline SVG. Horizontal positions are percentages, so a plot fits any width without scaling its text.
namespace results {

struct plot_point {
  double x = 0;
  double y = 0;
  std::string tooltip;
};

struct plot_line {
  std::string label;
  std::string style;  ///< the CSS class with its colour
  std::vector<plot_point> points = {};
};

struct line_plot {
  std::string title;
  std::string y_unit = {};
  std::vector<std::string> x_names = {};  ///< the names of x = 0, 1, …; if empty, x is a number
  std::vector<plot_line> lines = {};
};

/// Draws the median as a bar, and the range of the rounds as a whisker. `full` is the value of the whole width.
[[nodiscard]] markup draw_bar(const series& one, double full);

/// Draws a figure with caption and legend, or nothing if there are no points. A wide range of y gets a log scale.
[[nodiscard]] markup draw(const line_plot& plot);

}  // namespace results
