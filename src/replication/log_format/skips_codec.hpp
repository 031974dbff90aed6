#pragma once

#include <cstdint>

#include "base/codec/cursor.hpp"
#include "replication/log_format/window.hpp"

// The form of `log_skips` in the window's bounds, and in a node's files.

namespace artillery::replication::machines {

template <class Writer>
void put_skips(const log_skips& skips, Writer& out) {
  out.put_varint(skips.version).put_varint(skips.held).put_varint(skips.entries.size());
  std::uint64_t previous = 0;
  for (const std::uint64_t each : skips.entries) {
    out.put_varint(each - previous);
    previous = each;
  }
}

/// Fails the reader if they are malformed.
[[nodiscard]] inline log_skips take_skips(detail::reader& in) {
  log_skips skips{.version = in.take_varint(), .held = in.take_varint()};
  skips.entries.resize(in.take_count(log_skips::count_max, 1));
  std::uint64_t previous = 0;
  for (std::uint64_t& each : skips.entries) {
    each = previous + in.take_varint();
    if (each <= previous) in.fail();
    previous = each;
  }
  return skips;
}

}  // namespace artillery::replication::machines
