#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/node_id.hpp"
#include "replication/storage/kept_codec.hpp"

// The files of a replica's log: segments, which consist of a header and of groups of items
// (docs/internals/storage-format.md).

namespace artillery::replication {

/// Newest format that this release reads and writes.
inline constexpr std::uint16_t segment_format_with_engine = 6;
/// Format of a log without an engine, which release 0.3 reads, too.
inline constexpr std::uint16_t segment_format = 5;
inline constexpr std::size_t segment_header_size = 95;
inline constexpr std::size_t group_header_size = 28;

/// What the first item of a segment says about the segments before it.
enum class segment_begin : std::uint8_t {
  none = 0,   // nothing
  state = 1,  // they have no meaning any more: the replica holds only what follows
  copy = 2    // they will not be needed once the copy is complete
};

struct segment_header {
  std::uint64_t chain = 0;
  node_id node;
  std::uint64_t number = 0;  // of the segment, from 1 on
  segment_begin begins = segment_begin::none;
  std::uint64_t mark = 0;         // random; each group in this segment begins with it
  std::uint64_t mark_before = 0;  // of the segment before, or 0
  std::uint64_t position = 0;     // of the first group: groups are numbered through all segments
  std::uint64_t incarnation = 0;  // as of the beginning of the segment
  std::uint64_t epoch = 0;
  std::uint16_t format = segment_format;

  friend bool operator==(const segment_header&, const segment_header&) = default;
};

/// Name of a former segment's file while it becomes a new one.
inline constexpr const char* recycled_segment_name = "log-recycled.new";

/// Returns the name of a segment's file.
[[nodiscard]] std::string segment_name(std::uint64_t number);
/// Returns the number in a segment's name. Nothing if it is another file.
[[nodiscard]] std::optional<std::uint64_t> segment_number(std::string_view name) noexcept;

enum class segment_fault : std::uint8_t { none, not_a_segment, damaged, newer_format };

[[nodiscard]] std::vector<std::byte> encode_segment_header(const segment_header& header);
[[nodiscard]] segment_fault decode_segment_header(bytes_view segment, segment_header& into) noexcept;

/// A group that is found in a segment.
struct found_group {
  std::uint64_t position = 0;
  std::size_t end = 0;  // of the group, in the segment
  bytes_view items;
};

/// Returns the group that begins at `at`. Nothing if there is no valid one.
[[nodiscard]] std::optional<found_group> group_at(bytes_view segment, std::size_t at, std::uint64_t mark) noexcept;

/// Returns whether any group after `position` begins at `from` or later. A group is written only after the group before
/// it was synced.
[[nodiscard]] bool has_later_group(bytes_view segment, std::size_t from, std::uint64_t mark,
                                   std::uint64_t position) noexcept;

/// Returns an empty group that separates the groups of a recycled segment from its old contents. Its position is 0, so
/// it proves no sync, and can be written with the group before it.
[[nodiscard]] std::vector<std::byte> encode_end_marker(std::uint64_t mark);
[[nodiscard]] bool contains_mark(bytes_view part, std::uint64_t mark) noexcept;

/// Items that are written and synced together.
class log_group {
public:
  /// `expected`: for how many bytes there should be space from the beginning.
  explicit log_group(std::size_t expected = 0);

  void add(const kept_item& what);
  /// Removes all items, and keeps the memory.
  void clear() noexcept;
  [[nodiscard]] std::uint64_t items() const noexcept { return items_; }
  /// Size with the header.
  [[nodiscard]] std::size_t size() const noexcept { return encoded_.size(); }

  /// Returns the bytes of the group, in pieces that stay valid until it is changed.
  [[nodiscard]] std::vector<bytes_view> seal(std::uint64_t mark, std::uint64_t position);

private:
  encoded_items encoded_;  // begins with space for the header
  std::uint64_t items_ = 0;
};

}  // namespace artillery::replication
