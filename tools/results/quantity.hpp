#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace results {

/// Returns the length of a unit of time, or nothing for any other unit.
[[nodiscard]] std::optional<double> nanoseconds_in(std::string_view unit);

/// Formats with three significant digits, or as a whole number: "0.125", "45.5", "75,281".
[[nodiscard]] std::string number_text(double value);

/// Formats a value with its unit. A time gets the unit that suits it: 1500 "us" is "1.5 ms".
[[nodiscard]] std::string quantity_text(double value, const std::string& unit);

/// Formats a ratio: "0.85×". Returns an empty text if there is none, or if its divisor was zero.
[[nodiscard]] std::string ratio_text(std::optional<double> ratio);

/// Returns "min", "p50", "p99.9" or "max".
[[nodiscard]] std::string percentile_name(double percent);

/// Returns the value that a reader of `quantity_text` sees, in the same unit.
[[nodiscard]] double as_printed(double value, const std::string& unit);

}  // namespace results
