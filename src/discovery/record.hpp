#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/discovery/types.hpp"

namespace artillery::discovery {

/// An announced service, in a form that providers store elsewhere: in a file, a table or a message.
struct record {
  service what;  ///< its ttl must be set
  node_id node;  ///< the node that offers the service
  /// Time of the announcement, since 1970. A record is outdated if it is older than `what.ttl`.
  std::chrono::microseconds written{};

  friend bool operator==(const record&, const record&) = default;
};

/// Whether the record is not outdated at `now`, the time since 1970. `written` may be any number, since others set it.
[[nodiscard]] inline bool is_current(const record& what, std::chrono::microseconds now) noexcept {
  return what.written > now - std::chrono::duration_cast<std::chrono::microseconds>(what.what.ttl);
}

/// Encodes a record as an ANNOUNCE frame (docs/internals/discovery.md) of at most `frame_size_max` bytes. Returns
/// nothing if the service, its instance id, its ttl or the node is not set or not valid.
[[nodiscard]] std::vector<std::byte> encode_record(const record& what, std::string_view cluster);

/// Decodes a record. Returns nothing if the bytes are damaged, are no record, or belong to another cluster. The service
/// of a decoded record is valid.
[[nodiscard]] std::optional<record> decode_record(bytes_view text, std::string_view cluster);

}  // namespace artillery::discovery
