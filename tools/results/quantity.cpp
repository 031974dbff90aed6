#include "results/quantity.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>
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
  const double decimals = std::clamp(2 - std::floor(std::log10(value)), 0.0, 12.0);
  std::string text = with_decimals_at_most(value, static_cast<int>(decimals));
  for (std::size_t end = std::min(text.find('.'), text.size()); end > 3; end -= 3) text.insert(end - 3, ",");
  return text;
}

std::string quantity_text(double value, const std::string& unit) {
  if (const auto factor = nanoseconds_in(unit)) {
    if (value == 0) return "0";
    for (const auto& [name, length] : time_units) {
      if (std::abs(value) * *factor >= length || name == "ns")
        return number_text(value * *factor / length) + ' ' + std::string{name};
    }
  }
  return number_text(value) + (unit.empty() || unit.starts_with('/') ? "" : " ") + unit;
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
