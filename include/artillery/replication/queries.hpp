#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/clock.hpp"
#include "artillery/detail/enum_names.hpp"
#include "artillery/replication/key_range.hpp"
#include "artillery/replication/transaction.hpp"
#include "artillery/replication/view.hpp"

/// @file
/// Results of reads of several objects, of scans and of watches.

namespace artillery::replication {

/// Maximum number of keys in one read.
inline constexpr std::size_t keys_per_read_max = 4096;

/// An object with its key.
struct entry {
  bytes key;                       ///< 1 to `key_size_max` bytes
  std::optional<bytes> value{};    ///< not set if the object is absent; empty in a scan with `keys_only`
  replication::version version{};  ///< none if the object is absent
  /// Time until the object expires, at least 0. Only a read of a list of keys sets this field and `session`.
  std::optional<duration> expires_in{};
  session_id session = session_id::none;  ///< the session with which the object ends

  /// Returns false if the object is absent.
  [[nodiscard]] bool found() const noexcept { return value.has_value(); }
};

/// Objects as they were at one position in the chain's log.
struct objects_result {
  std::vector<entry> objects{};  ///< in the order of the requested keys, or of the scan
  /// The position. A watch that begins after it reports every later change of these objects.
  version as_of{};
  bool committed = true;  ///< all writes up to `as_of` are committed; false only for an eventual read
  /// Only of a scan: pass it to `scan_options::cursor` for the next page. Empty if this is the last page.
  bytes cursor{};
  /// If the call is refused for its arguments: the cause, with the key or the limit.
  std::string problem{};
};

/// Selects a page of a scan.
class scan_options {
public:
  static constexpr std::size_t limit_max = 10'000;  ///< highest `limit`
  /// A page ends early when its keys and values exceed this many bytes.
  static constexpr std::size_t page_bytes_max = std::size_t{1} << 20U;

  /// The first 1,000 objects in ascending order, with their values.
  scan_options() noexcept {}

  /// Sets the maximum number of objects in the page, from 1 to `limit_max` (default: 1,000).
  scan_options& limit(std::size_t objects) noexcept {
    limit_ = objects;
    return *this;
  }
  /// Continues after the page that had this cursor. Any client may continue, at any replica, at any later time. The
  /// range and the order must be the same as before: otherwise the scan fails with `errc::invalid_cursor`.
  scan_options& cursor(bytes of_page) noexcept {
    cursor_ = std::move(of_page);
    return *this;
  }
  /// Begins with the last key of the range.
  scan_options& reverse(bool is_on = true) noexcept {
    order_ = is_on ? key_order::descending : key_order::ascending;
    return *this;
  }
  /// Leaves out the values.
  scan_options& keys_only(bool is_on = true) noexcept {
    has_values_ = !is_on;
    return *this;
  }

  /// @{
  /// Returns the value that was set, or the default.
  [[nodiscard]] std::size_t limit() const noexcept { return limit_; }
  [[nodiscard]] const bytes& cursor() const noexcept { return cursor_; }
  [[nodiscard]] key_order order() const noexcept { return order_; }
  [[nodiscard]] bool has_values() const noexcept { return has_values_; }
  /// @}

private:
  std::size_t limit_ = 1000;
  bytes cursor_;
  key_order order_ = key_order::ascending;
  bool has_values_ = true;
};

/// Result of `object_operations::async_count`.
struct count_result {
  std::uint64_t count = 0;  ///< number of objects in the range
  version as_of{};          ///< position in the chain's log at which the first objects were counted
  /// All objects were counted at `as_of`. That is so for up to 10,000 objects with 16 MiB of values.
  bool is_atomic = true;
};

/// A committed change of one object.
struct change {
  /// The operation that caused the change: see `transaction`.
  enum class kind : std::uint8_t {
    put = 0,           ///< the value was replaced, or the object created
    erase = 1,         ///< a client erased the object
    add = 2,           ///< a number was added to the counter
    append = 3,        ///< bytes were appended to the value
    set_lifetime = 4,  ///< only the lifetime and the version have changed
    expire = 5         ///< the chain erased the object, since its time was over or its session had ended
  };

  kind what = kind::put;           ///< the operation that caused it
  bytes key{};                     ///< of the object
  std::optional<bytes> value{};    ///< the whole new value; not set if the object was erased
  replication::version version{};  ///< of the write; the changes of one transaction have the same version
  replication::version former{};   ///< version of the object before the change; none if it was absent
  bool is_endless = true;          ///< false if the new object expires, or ends with a session
};

/// Result of `watch::async_next`.
struct change_batch {
  std::vector<change> changes{};  ///< in the order of the chain's log; a transaction is never split
  /// The watch has reported every change up to this position. To resume the watch later or elsewhere, begin after it.
  /// With `errc::compacted`: the earliest position after which a watch can begin at present.
  version position{};
};

/// Returns the name of an enumerator.
template <class = void>
[[nodiscard]] constexpr std::string_view to_string(detail::enumerator_of<change::kind> value) noexcept {
  return value.name;
}

}  // namespace artillery::replication
