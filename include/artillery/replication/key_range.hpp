#pragma once

#include <string_view>
#include <utility>

#include "artillery/bytes.hpp"
#include "artillery/detail/enum_names.hpp"

namespace artillery::replication {

/// Keys that begin with these bytes belong to the library. It keeps expiry times, client sessions and the pieces of
/// large values under them. Writes of such keys fail with `errc::invalid_argument`. Scans and watches skip them.
/// They also skip the queues of locks, whose keys have `0` in place of the `/`. Do not write such keys.
inline constexpr std::string_view reserved_prefix =
    "\xff\xff"
    "artillery/";

/// The keys from `from()` up to `to()`, without `to()` itself. Keys are compared as unsigned bytes, as by `memcmp`.
class key_range {
public:
  /// All keys.
  key_range() noexcept {}
  /// An empty `from` means the first key. An empty `to` means that the range has no end. Calls with a range whose `to`
  /// lies before its `from` fail with `errc::invalid_range`.
  key_range(bytes from, bytes to) noexcept : from_{std::move(from)}, to_{std::move(to)} {}

  /// Returns the range of all keys that begin with `start`.
  [[nodiscard]] static key_range prefix(bytes start);
  /// Returns the range that consists of one key.
  [[nodiscard]] static key_range only(bytes key);

  /// Returns the first key of the range; empty if the range has no beginning.
  [[nodiscard]] const bytes& from() const noexcept { return from_; }
  /// Returns the first key after the range; empty if the range has no end.
  [[nodiscard]] const bytes& to() const noexcept { return to_; }
  /// Returns true if `key` is at least `from()`, and below `to()`.
  [[nodiscard]] bool contains(std::string_view key) const noexcept {
    return key >= from_.text() && (to_.empty() || key < to_.text());
  }

  friend bool operator==(const key_range&, const key_range&) noexcept = default;

private:
  bytes from_;
  bytes to_;
};

/// Direction of a scan. Keys are compared as unsigned bytes.
enum class key_order : bool {
  ascending,  ///< from the first key of the range
  descending  ///< from its last key
};

/// Returns the name of an enumerator.
template <class = void>
[[nodiscard]] constexpr std::string_view to_string(detail::enumerator_of<key_order> value) noexcept {
  return value.name;
}

}  // namespace artillery::replication
