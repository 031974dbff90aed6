#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

namespace artillery {

/// Type of a metric, as in Prometheus.
enum class metric_kind : std::uint8_t {
  counter,  ///< only increases during the life of the object
  gauge     ///< can increase and decrease
};

/// Returns "counter" or "gauge".
[[nodiscard]] std::string_view to_string(metric_kind kind) noexcept;

/// The current value of one metric. The texts are valid only during the call that passes the metric.
struct metric {
  std::string_view name;                    ///< stable dotted name, such as "membership.dropped"
  metric_kind kind = metric_kind::counter;  ///< whether the value can decrease
  std::uint64_t value = 0;                  ///< `name` or `help` gives the unit
  std::string_view help;                    ///< explains the metric in a few words
  /// @{
  /// Distinguishes metrics of the same name, for example `reason` = `malformed`. Empty if the name has one metric only.
  std::string_view label{};
  std::string_view label_value{};
  /// @}
};

/// Function that receives the metrics of an object. The object calls the function once for each metric, in a fixed
/// order. `prometheus_text` (artillery/prometheus.hpp) writes the metrics in the text format of Prometheus.
using metric_sink = std::function<void(const metric&)>;

/// Function that receives only names and values. `name` includes the value of the label, as in
/// "membership.dropped.malformed". To receive the kind and the meaning of a metric as well, use `metric_sink`.
using metric_visitor = std::function<void(std::string_view name, std::uint64_t value)>;

}  // namespace artillery
