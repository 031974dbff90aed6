#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <system_error>
#include <vector>

#include "artillery/replication/queries.hpp"
#include "replication/model/request.hpp"
#include "replication/wire/message.hpp"

// Reads of several objects, scans, and the polls of watches (docs/internals/wire-format.md, "Queries").

namespace artillery::replication {

struct query {
  enum class kind : std::uint8_t {
    objects = 0,    // `keys`; without keys, it only asks for the position
    scan = 1,       // `range`, `page`
    count = 2,      // likewise, without the objects
    changes = 3,    // `range`, `after`, `window`; the replica holds the query for up to `poll_hold_max`
    log_window = 4  // `of_log`: see log_window.hpp
  };

  kind what = kind::objects;
  std::vector<bytes> keys{};
  key_range range{};
  scan_options page{};
  version after{};
  /// The replica pushes answers of this weight in all before the last one. With 0, the first answer ends the query.
  std::size_t window = 0;
  /// The watch has reported changes or has waited before. This is not sent: only such a watch has a `window`.
  bool is_continued = false;
  machines::window_query of_log{};
};

inline constexpr std::size_t cursor_size_max = key_size_max + 16;

/// The window of a client's watch. The client keeps this much for a user who does not call `async_next`.
inline constexpr std::size_t watch_window = std::size_t{32} << 10U;

/// Time after which a replica answers a query for changes, even if there is none.
inline constexpr duration poll_hold_max = std::chrono::seconds{30};

/// How an answer continues the earlier ones to a query for changes.
struct continuation {
  std::uint64_t after = 0;  ///< the changes are those after this record
  bool goes_on = false;     ///< more answers follow
};

struct query_result {
  /// `too_large`, `invalid_cursor`, `compacted`, `future_version` or `too_many_watches`: the query is not repeated.
  std::error_code refusal{};
  objects_result found{};  // for changes, `as_of` is the new position of the watch
  std::uint64_t count = 0;
  std::vector<change> changes{};
  /// The checksums of the values, in their order. Only a replica fills this; a client's decoder checks them.
  std::vector<std::uint32_t> checksums{};
  continuation part{};

  /// About the size of the reply.
  [[nodiscard]] std::size_t weight() const noexcept;
};

struct query_reply {
  std::uint64_t request = 0;
  query_result result;
};

/// Returns why a replica would take the query for malformed.
[[nodiscard]] objection check_query(const query& asked);

[[nodiscard]] bytes encode_query(const query& asked);
[[nodiscard]] std::optional<query> decode_query(bytes_view in);
void encode_query_reply(frame& out, std::uint64_t epoch, std::uint64_t request, const query_result& result);
/// Makes a reply from `encode_query_reply` that of another request with the same result.
void readdress_query_reply(frame& reply, std::uint64_t request, const continuation& part);
/// Also returns nothing if a value does not match its checksum. Small keys and values share one block of memory.
[[nodiscard]] std::optional<query_reply> decode_query_reply(const bytes& in);

}  // namespace artillery::replication
