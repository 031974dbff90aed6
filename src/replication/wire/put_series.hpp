#pragma once

#include <cstddef>
#include <optional>
#include <span>

#include "artillery/bytes.hpp"
#include "artillery/replication/types.hpp"
#include "base/codec/cursor.hpp"

// A series is one request with several puts. It travels as a plan, but each put has a number of the session and a
// record of its own. The head takes them in their order, and stops at the first one that it refuses.

namespace artillery::replication {

inline constexpr std::size_t series_puts_max = 1024;
/// A series takes no further put above this size of its keys and values.
inline constexpr std::size_t series_bytes_max = std::size_t{256} << 10U;

/// Encodes as many of the first puts as fit into one series. There must be at least one.
[[nodiscard]] bytes encode_series(std::span<const key_value> puts);
/// Returns the series of the first `count` puts of this one, which must be well-formed and have at least as many.
[[nodiscard]] bytes first_of_series(bytes_view plan, std::size_t count);
/// Returns the number of puts that this plan announces. 0: it is no series.
[[nodiscard]] std::size_t puts_of_series(bytes_view plan) noexcept;

/// Reads the puts of a series, in their order.
class series_reader {
public:
  /// Returns nothing unless the whole plan is a well-formed series. The reader and its puts point into `plan`.
  [[nodiscard]] static std::optional<series_reader> open(bytes_view plan) noexcept;

  [[nodiscard]] bool at_end() const noexcept { return rest_.left() == 0; }
  [[nodiscard]] key_value take() noexcept;

private:
  explicit series_reader(detail::reader rest) noexcept : rest_{rest} {}

  detail::reader rest_;
};

}  // namespace artillery::replication
