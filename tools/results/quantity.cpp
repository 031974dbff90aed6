#include "results/quantity.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <utility>

namespace results {
namespace {

constexpr std::array<std::pair<std::string_view, double>, 5> time_units{
    {{"s", 1e9}, {"ms", 1e6}, {"µs", 1e3}, {"us", 1e3}, {"ns", 1}}};

std::string with_decimals(double value, int decimals) {
  std::array<char, 400> text{};  // enough for the largest double
  std::snprintf(text.data(), text.size(), "%.*f", decimals, value);
  return text.data();
}

std::string with_decimals_at_most(double value, int decimals) {
  std::string text = with_decimals(value, decimals);
  if (decimals > 0) text.erase(text.find_last_not_of('0') + 1);
  if (text.ends_with('.')) text.pop_back();
  return text;
}

/// Gives three significant digits, and all of a whole number.
int decimals_for(double positive) {
  return static_cast<int>(std::clamp(2 - std::floor(std::log10(positive)), 0.0, 12.0));
}

/// Returns the largest unit of which a time has at least one.
const std::pair<std::string_view, double>& unit_for(double nanoseconds) {
  return *std::find_if(time_units.begin(), time_units.end() - 1,
                       [&](const auto& unit) { return std::abs(nanoseconds) >= unit.second; });
}

}  // namespace

std::optional<double> nanoseconds_in(std::string_view unit) {
  for (const auto& [name, length] : time_units) {
    if (name == unit) return length;
  }
  return std::nullopt;
}

std::string number_text(double value) {
  if (value == 0) return "0";
  if (value < 0) return '-' + number_text(-value);
  std::string text = with_decimals_at_most(value, decimals_for(value));
  for (std::size_t end = std::min(text.find('.'), text.size()); end > 3; end -= 3) text.insert(end - 3, ",");
  return text;
}

std::string quantity_text(double value, const std::string& unit) {
  if (const auto factor = nanoseconds_in(unit)) {
    if (value == 0) return "0";
    const auto& [name, length] = unit_for(value * *factor);
    return number_text(value * *factor / length) + ' ' + std::string{name};
  }
  return number_text(value) + (unit.empty() || unit.starts_with('/') ? "" : " ") + unit;
}

double as_printed(double value, const std::string& unit) {
  if (value == 0) return 0;
  const std::optional<double> factor = nanoseconds_in(unit);
  const double length = factor ? unit_for(value * *factor).second : 1;
  const double shown = value * factor.value_or(1) / length;
  return std::strtod(with_decimals(shown, decimals_for(std::abs(shown))).c_str(), nullptr) * length /
         factor.value_or(1);
}

std::string ratio_text(std::optional<double> ratio) {
  if (!ratio || !std::isfinite(*ratio)) return {};
  return (*ratio >= 0.1 && *ratio < 10 ? with_decimals(*ratio, 2) : number_text(*ratio)) + "×";
}

std::string percentile_name(double percent) {
  if (percent == 0) return "min";
  return percent == 100 ? "max" : 'p' + with_decimals_at_most(percent, 4);
}

}  // namespace results
