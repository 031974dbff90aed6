#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "base/codec/crc32c.hpp"
#include "fuzz/target.hpp"
#include "replication/storage/segment.hpp"

// Groups of items, of which logs and backups consist (docs/internals/storage-format.md).

namespace fuzz {

using artillery::replication::group_header_size;

[[nodiscard]] inline input group_of(const std::vector<artillery::replication::kept_item>& items) {
  artillery::replication::log_group group;
  for (const auto& each : items) group.add(each);
  input written;
  for (const bytes_view piece : group.seal(0, 0)) written.insert(written.end(), piece.begin(), piece.end());
  return written;
}

/// Removes the next group from `data`, and returns it with this mark and position, and with a valid size and checksum.
[[nodiscard]] inline input take_group(bytes_view& data, std::uint64_t mark, std::uint64_t position) {
  using artillery::detail::crc32c;
  artillery::detail::reader header{data.first(std::min(data.size(), group_header_size))};
  static_cast<void>(header.take_raw(2 * sizeof(std::uint64_t)));
  const auto claimed = header.take<std::uint64_t>();
  data = data.subspan(std::min(data.size(), group_header_size));
  const bytes_view items = data.first(static_cast<std::size_t>(std::min<std::uint64_t>(claimed, data.size())));
  data = data.subspan(items.size());
  input group;
  artillery::detail::writer out{group};
  out.put(mark).put(position).put(std::uint64_t{items.size()});
  out.put(crc32c(items, crc32c(group))).put_raw(items);
  return group;
}

}  // namespace fuzz
