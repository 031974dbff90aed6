#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/logging.hpp"
#include "artillery/replication/types.hpp"

/// Notation of values on the command line, in JSON and in tables.
namespace artillery::admin {

/// Whether `given` is `word` with any of its letters in capitals. `word` has only small letters.
[[nodiscard]] bool is_spelling_of(std::string_view given, std::string_view word) noexcept;

/// Parses a decimal number without sign. Returns nothing for other texts, or if the number does not fit.
[[nodiscard]] std::optional<std::uint64_t> parse_number(std::string_view text) noexcept;

/// Parses a signed 64-bit number in decimal digits.
[[nodiscard]] std::optional<std::int64_t> parse_amount(std::string_view text) noexcept;

/// Parses numbers with units, largest first: `50ms`, `1.5s`, `1m30s`, `250us`. Only `0` needs no unit. At most 24
/// hours. Units ignore letter case, but `M` is refused as ambiguous.
[[nodiscard]] std::optional<artillery::duration> parse_duration(std::string_view text) noexcept;
/// Parses the time until an object expires: a duration from 1 ms to 100 years, such as `30d`.
[[nodiscard]] std::optional<artillery::duration> parse_lifetime(std::string_view text) noexcept;
/// Writes a duration for `parse_duration`, in the largest unit that is exact.
[[nodiscard]] std::string to_text(artillery::duration value);
/// Writes an age in its two largest units: `4s`, `3m 12s`, `2h 0m`, `5d 7h`.
[[nodiscard]] std::string to_age_text(artillery::duration value);
/// Writes milliseconds with one decimal: `12.3 ms`.
[[nodiscard]] std::string to_milliseconds(artillery::duration value);

/// The current UTC time with milliseconds, as in RFC 3339.
[[nodiscard]] std::string time_text();
/// Writes a UTC time in whole seconds, as in RFC 3339.
[[nodiscard]] std::string time_text(std::chrono::sys_seconds at);

/// Parses a size: `4096`, `64K`, `500MB`, `512Mi`, `1.5 GiB`. All units are powers of 1,024, and capitals do not
/// matter.
[[nodiscard]] std::optional<std::size_t> parse_size(std::string_view text) noexcept;
/// Writes a size: `512 B`, `17.5 KiB`, `1.0 MiB`.
[[nodiscard]] std::string to_size_text(std::uint64_t bytes);

/// Parses the version of an object, epoch and place in the log: `1.42`.
[[nodiscard]] std::optional<artillery::replication::version> parse_version(std::string_view text) noexcept;
[[nodiscard]] std::string to_text(const artillery::replication::version& value);

/// Parses a position in the chain's log. Unlike in a version, the numbers may be 0. `0` is the beginning of the log.
[[nodiscard]] std::optional<artillery::replication::version> parse_position(std::string_view text) noexcept;

/// Parses a position for each chain, separated by commas.
[[nodiscard]] std::optional<std::vector<artillery::replication::version>> parse_positions(std::string_view text);
[[nodiscard]] std::string positions_text(const std::vector<artillery::replication::version>& positions);

/// Parses `any`, `nearest`, or a tag such as `zone=a`.
[[nodiscard]] std::optional<artillery::replication::routing> parse_route(std::string_view text) noexcept;

/// Parses `strong`, `eventual`, `bounded:50ms` (age) or `bounded:3` (writes that may be missing).
[[nodiscard]] std::optional<artillery::replication::consistency> parse_consistency(std::string_view text) noexcept;
[[nodiscard]] std::string to_text(const artillery::replication::consistency& value);

/// Parses `debug`, `info`, `warning` (`warn`) or `error` (`err`), also in capitals.
[[nodiscard]] std::optional<artillery::log_level> parse_log_level(std::string_view text) noexcept;

/// Parses the id of a key, as `artillery::key_id_text` writes it.
[[nodiscard]] std::optional<std::uint8_t> parse_key_id(std::string_view text) noexcept;

/// Parses `key=value`. The value may be empty, the key may not.
[[nodiscard]] std::optional<std::pair<std::string, std::string>> parse_tag(std::string_view text);

}  // namespace artillery::admin
