#include "results/report/plots.hpp"

#include <algorithm>
#include <cmath>

#include "results/quantity.hpp"

namespace results {
namespace {

constexpr double smallest_plotted = 1e-12;

struct axis {
  std::vector<double> ticks;  ///< at least two, in ascending order
  bool is_logarithmic = false;

  /// Returns 0 at the first tick, and 1 at the last.
  [[nodiscard]] double share(double value) const {
    if (is_logarithmic) return std::log(value / ticks.front()) / std::log(ticks.back() / ticks.front());
    return (value - ticks.front()) / (ticks.back() - ticks.front());
  }
};

/// Starts at zero, and has at most four steps of a round size.
axis linear_axis(double most) {
  if (most < smallest_plotted) return {{0, 1}};
  const double power = std::pow(10, std::floor(std::log10(most / 4)));
  double step = 10 * power;
  for (const double factor : {5.0, 2.5, 2.0, 1.0}) {
    if (4 * factor * power >= most) step = factor * power;
  }
  axis made{{0}};
  while (made.ticks.back() < most) made.ticks.push_back(made.ticks.back() + step);
  return made;
}

axis axis_for(double least, double most) {
  if (least < smallest_plotted || most < 20 * least) return linear_axis(most);
  axis made{{std::pow(10, std::floor(std::log10(least)))}, true};
  while (made.ticks.back() < most) made.ticks.push_back(made.ticks.back() * 10);
  return made;
}

std::string position(double share) {
  return number_text(100 * std::clamp(share, 0.0, 1.0)) + '%';
}

/// The coordinates are shares of the plot, from its lower left corner.
markup segment(const char* style, double x1, double y1, double x2, double y2) {
  return element("line",
                 {{"class", style},
                  {"x1", position(x1)},
                  {"y1", position(1 - y1)},
                  {"x2", position(x2)},
                  {"y2", position(1 - y2)}},
                 {});
}

std::string short_number(double value) {
  if (value >= 1e6) return number_text(value / 1e6) + 'M';
  return value >= 1e3 ? number_text(value / 1e3) + 'k' : number_text(value);
}

markup draw_grid(const line_plot& plot, const axis& x, const axis& y) {
  markup made;
  for (const double tick : y.ticks) {
    made += segment("grid", 0, y.share(tick), 1, y.share(tick));
    made += element("text", {{"class", "y"}, {"x", "-8"}, {"y", position(1 - y.share(tick))}},
                    nanoseconds_in(plot.y_unit) ? quantity_text(tick, plot.y_unit) : short_number(tick));
  }
  const auto label = [&](double at, const std::string& text) {
    made += element("text", {{"class", "x"}, {"x", position(x.share(at))}, {"y", "100%"}, {"dy", "20"}}, text);
  };
  for (std::size_t i = 0; i < plot.x_names.size(); ++i) label(static_cast<double>(i), plot.x_names[i]);
  if (plot.x_names.empty()) {
    for (const double tick : x.ticks) label(tick, short_number(tick));
  }
  return made;
}

markup draw_line(const plot_line& line, const axis& x, const axis& y, const std::string& y_unit) {
  markup made;
  const plot_point* last = nullptr;
  for (const plot_point& point : line.points) {
    if (last) made += segment("trace", x.share(last->x), y.share(last->y), x.share(point.x), y.share(point.y));
    made += element("circle", {{"cx", position(x.share(point.x))}, {"cy", position(1 - y.share(point.y))}, {"r", "4"}},
                    element("title", {}, line.label + ", " + point.tooltip + ": " + quantity_text(point.y, y_unit)));
    last = &point;
  }
  return element("g", {{"class", line.style}}, made);
}

}  // namespace

markup draw_bar(const series& one, double full) {
  const std::vector<double> values = one.values();
  markup made;
  if (!values.empty() && full > 0) {
    made = element("rect", {{"width", position(*one.median() / full)}, {"height", "100%"}, {"rx", "3"}}, {});
    const double least = values.front() / full;
    const double most = values.back() / full;
    if (least < most) {
      made += segment("range", least, 0.5, most, 0.5);
      for (const double end : {least, most}) made += segment("range", end, 0.2, end, 0.8);
    }
  }
  return element("svg", {{"class", "bar"}, {"aria-hidden", "true"}}, made);
}

markup draw(const line_plot& plot) {
  double x_most = 0;
  std::vector<double> heights;
  for (const plot_line& line : plot.lines) {
    for (const plot_point& point : line.points) {
      x_most = std::max(x_most, point.x);
      heights.push_back(point.y);
    }
  }
  if (heights.empty()) return {};
  std::sort(heights.begin(), heights.end());
  const axis x = plot.x_names.empty() ? linear_axis(x_most) : axis{{-0.2, x_most + 0.2}};
  const axis y = axis_for(heights.front(), heights.back());
  markup picture = draw_grid(plot, x, y);
  markup legend;
  for (const plot_line& line : plot.lines) {
    picture += draw_line(line, x, y, plot.y_unit);
    legend += element("li", {{"class", line.style}}, line.label);
  }
  return element("figure", {},
                 element("figcaption", {}, plot.title + (y.is_logarithmic ? " (log scale)" : "")) +
                     element("svg", {{"class", "plot"}, {"role", "img"}, {"aria-label", plot.title}}, picture) +
                     element("ul", {{"class", "legend"}}, legend));
}

}  // namespace results
