#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/run_options.hpp"

/// Converts the options of a run to words of the command line and of the corpus, and back.
namespace artillery::sim::running {

/// Parses `all`, `none`, or names separated by commas. Returns nothing for other texts.
[[nodiscard]] std::optional<std::uint32_t> parse_families(std::string_view text);
[[nodiscard]] std::string families_text(std::uint32_t families);
/// The values that `--faults` accepts, for help and errors.
[[nodiscard]] std::string known_families();

/// Parses a decimal number without sign.
[[nodiscard]] std::optional<std::uint64_t> parse_count(std::string_view text);
/// Parses a whole number with a unit from `ns` to `h`, such as `50ms`. At most 24 hours.
[[nodiscard]] std::optional<duration> parse_time(std::string_view text);
/// Writes a duration in the largest unit that is exact.
[[nodiscard]] std::string time_text(duration length);

/// Parses numbers and ranges separated by commas, such as `3,7-9`. The result is sorted, without duplicates.
[[nodiscard]] std::optional<std::vector<std::uint64_t>> parse_numbers(std::string_view text);
[[nodiscard]] std::string numbers_text(const std::vector<std::uint64_t>& ascending);

/// The options as words of a command line, such as ` --faults loss --nodes 3`; empty if nothing is fixed.
[[nodiscard]] std::string words_of(const run_options& options);

/// Returns 16 hexadecimal digits.
[[nodiscard]] std::string hash_text(std::uint64_t hash);

/// Whether no option is fixed.
[[nodiscard]] bool is_unrestricted(const run_options& options);

}  // namespace artillery::sim::running
