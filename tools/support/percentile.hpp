#pragma once

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <utility>
#include <vector>

namespace support {

/// Returns the smallest value that is at least as large as `share` (0 to 1) of all values: the nearest rank. Returns
/// zero if there are no values.
template <class Value>
[[nodiscard]] Value percentile(std::vector<Value> values, double share) {
  if (values.empty()) return {};
  const auto count = static_cast<double>(values.size());
  const auto rank = static_cast<std::ptrdiff_t>(std::clamp(std::ceil(share * count), 1.0, count));
  const auto at = values.begin() + (rank - 1);
  std::nth_element(values.begin(), at, values.end());
  return *at;
}

/// Returns the middle value, or the lower of the two.
template <class Value>
[[nodiscard]] Value median(std::vector<Value> values) {
  return percentile(std::move(values), 0.5);
}

}  // namespace support
