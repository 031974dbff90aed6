#include "comparison.hpp"

#include <algorithm>
#include <cstddef>
#include <limits>

namespace peers::storage {
namespace {

constexpr double share_if_given_up = 0.9;

/// Divides round by round. `to` may be one constant.
std::vector<double> quotients(const std::vector<double>& of, const std::vector<double>& to) {
  std::vector<double> found;
  for (std::size_t i = 0; i < of.size() && !to.empty(); ++i) {
    const double divisor = to[i % to.size()];
    found.push_back(divisor > 0 ? of[i] / divisor : 0);
  }
  return found;
}

}  // namespace

std::vector<double> trial::samples(const std::string& name, double measurement::* figure) const {
  const auto found = std::ranges::find(sides, name, &side::name);
  return found == sides.end() ? std::vector<double>{} : found->samples(figure);
}

std::string trial::faster(const std::string& one, const std::string& other) const {
  return percentile(quotients(samples(one), samples(other)), 0.5) >= 1 ? one : other;
}

std::vector<double> comparison::ratios() const {
  return quotients(our_samples, their_samples);
}

std::pair<double, double> comparison::ratio_range() const {
  return {percentile(ratios(), 0), percentile(ratios(), 1)};
}

double comparison::floor_ratio() const {
  return percentile(quotients(floor_samples, their_samples), 0.5);
}

std::vector<double> comparison::shares_of_floor() const {
  return wanted.most ? quotients(floor_samples, our_samples) : quotients(our_samples, floor_samples);
}

double comparison::share_of_floor() const {
  return percentile(shares_of_floor(), 0.5);
}

bool comparison::is_given_up() const {
  return !floor_samples.empty() && !wanted.allows(floor_ratio()) && deciding(attainments_of_ratio()) < 1;
}

std::optional<double> comparison::wanted_of_floor() const {
  return is_given_up() ? share_if_given_up : wanted.of_floor;
}

std::vector<double> comparison::attainments_of_ratio() const {
  std::vector<double> found;
  for (const double each : ratios()) {
    double attained = std::numeric_limits<double>::infinity();
    if (wanted.least) attained = each / *wanted.least;
    // A ratio of 0 means that a figure is missing.
    if (wanted.most) attained = std::min(attained, each > 0 ? *wanted.most / each : 0);
    found.push_back(attained);
  }
  return found;
}

std::vector<double> comparison::attainments() const {
  const std::optional<double> share = wanted_of_floor();
  return share ? quotients(shares_of_floor(), {*share}) : attainments_of_ratio();
}

double comparison::deciding(const std::vector<double>& attained) const {
  return percentile(attained, wanted.in_every_round ? 0 : 0.5);
}

double comparison::attainment() const {
  return deciding(attainments());
}

void add_row(std::vector<comparison>& to, const comparison& row, const std::vector<double>& of_other) {
  to.push_back(row);
  if (!of_other.empty())
    to.push_back({row.measure, row.unit, row.our_samples, "other build", of_other, {}, row.source});
}

}  // namespace peers::storage
