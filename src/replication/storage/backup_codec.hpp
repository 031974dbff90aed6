#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/replication/types.hpp"
#include "replication/log_format/backup_groups.hpp"
#include "replication/storage/segment.hpp"

// The file of a backup: a header, groups of items as in a replica's log, and a summary
// (docs/internals/storage-format.md).

namespace artillery::replication {

/// Newest format that this release reads and writes.
inline constexpr std::uint16_t backup_format = 3;
/// Format of a backup without a replicated log, which older releases read, too.
inline constexpr std::uint16_t backup_format_without_log = 2;
/// The header's first part, which has the same size in all formats. It contains the size of the header.
inline constexpr std::size_t backup_prefix_size = 22;
inline constexpr std::size_t backup_header_size_max = std::size_t{4} << 10U;
/// A group above this size takes no more items.
inline constexpr std::size_t backup_group_size = std::size_t{1} << 20U;

struct backup_header {
  std::uint64_t chain = 0;
  std::int64_t begun_at = 0;  // seconds since 1970
  std::uint64_t mark = 0;     // random; each group begins with it
  std::string cluster;
  bool has_log = false;
};

struct backup_summary {
  version last;
  std::uint64_t objects = 0;
};

[[nodiscard]] bytes encode_backup_header(const backup_header& header);

/// What a prefix says. `size`: of the whole header with this prefix.
struct backup_prefix {
  segment_fault fault = segment_fault::none;
  std::size_t size = 0;
};
[[nodiscard]] backup_prefix decode_backup_prefix(bytes_view prefix) noexcept;
[[nodiscard]] std::optional<backup_header> decode_backup_header(bytes_view header);

/// Returns the size of the items of a group. Nothing if the header of the group is not the one of this position.
[[nodiscard]] std::optional<std::uint64_t> backup_items_size(bytes_view group_header, std::uint64_t mark,
                                                             std::uint64_t position) noexcept;
[[nodiscard]] std::optional<backup_summary> decode_backup_summary(bytes_view items) noexcept;

/// Finds the newest window of the replicated log among the items of a backup.
class window_finder {
public:
  void add(const kept_item& what);
  [[nodiscard]] machines::backup_window window() const;

private:
  void note(const bytes& key, const bytes& value, std::uint64_t seq);

  stored bounds_;
  stored epoch_starts_;
};

/// Makes the pieces of a backup file from its items.
class backup_writer {
public:
  explicit backup_writer(const backup_header& header);

  void add(const kept_item& what);
  /// With `backup_header::has_log`, the groups of `machines::log_export` follow the items.
  void add_log_group(const bytes& content);
  /// Call it after the last item or group.
  void end(std::uint64_t objects);

  /// Returns the next piece. Nothing until enough items were added.
  [[nodiscard]] std::optional<bytes> take();
  /// Bytes that wait to be taken.
  [[nodiscard]] std::size_t waiting() const noexcept { return waiting_ + group_.size(); }
  [[nodiscard]] std::uint64_t written() const noexcept { return written_; }
  [[nodiscard]] const version& last() const noexcept { return last_; }
  [[nodiscard]] machines::backup_window window() const { return finder_.window(); }

private:
  void push(bytes piece);
  void seal();

  std::uint64_t mark_;
  std::uint64_t position_ = 1;
  version last_;
  window_finder finder_;
  log_group group_;
  std::deque<bytes> pieces_;
  std::size_t waiting_ = 0;
  std::uint64_t written_ = 0;
};

}  // namespace artillery::replication
