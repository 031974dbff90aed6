#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "net/file/log_files.hpp"
#include "replication/chain/disk_usage.hpp"
#include "replication/storage/segment.hpp"

namespace artillery::replication {

/// Lets a busy log continue in the file of a segment that a compaction has made unnecessary. The blocks of that file
/// exist, so no zeroes need to be written ahead of the log (docs/internals/storage-format.md#recycled-segments).
///
/// The file is the *spare* until the next group begins a segment in it. The log then overwrites its *old contents*.
/// Thread safety: one call at a time.
class segment_recycler {
public:
  explicit segment_recycler(net::log_files& files) noexcept : files_{files} {}

  /// Takes each measurement of the disk. Gives up if the log grows slowly or space is short. Makes no call of the disk.
  /// While `spare_bytes` is not 0, a measurement must come every `disk_usage::spare_interval`.
  void review(const disk_usage& usage) noexcept;
  /// Ends recycling until the next compaction. `free_some` then frees what is held.
  void give_up() noexcept { is_wanted_ = false; }
  /// Returns the size of the spare and of the old contents.
  [[nodiscard]] std::uint64_t spare_bytes() const noexcept { return spare_size_ + old_bytes(); }

  /// Offers an unneeded segment as the spare. If this returns false, the caller removes the file.
  [[nodiscard]] bool keep(const std::string& name);
  /// Whether the next group should begin a segment.
  [[nodiscard]] bool has_spare() const noexcept { return is_wanted_ && !spare_.empty(); }
  /// Creates a segment as `log_files::create` does, in the spare if possible.
  [[nodiscard]] std::error_code create(const segment_header& header, std::span<const bytes> contents);
  /// Returns what must be written behind a group that ends at this offset. It is empty unless old contents follow.
  [[nodiscard]] bytes_view end_marker(std::uint64_t at) const noexcept {
    return at < old_end_ ? bytes_view{marker_} : bytes_view{};
  }
  /// The synced groups of the newest segment now end here.
  void wrote(std::uint64_t end) noexcept { end_ = end; }
  /// The newest segment was cut behind its groups.
  void forget_old_contents() noexcept { old_end_ = 0; }

  /// Whether `free_some` has work.
  [[nodiscard]] bool has_surplus() const noexcept { return !is_wanted_ && can_cut_ && spare_bytes() != 0; }
  /// Frees about this many bytes of what was given up. Returns false if there is nothing to free.
  bool free_some(std::uint64_t size);

private:
  [[nodiscard]] std::uint64_t old_bytes() const noexcept { return excess_of(old_end_, end_ + group_header_size); }
  [[nodiscard]] std::error_code overwrite_spare(const segment_header& header, std::span<const bytes> contents);
  void remove_spare();

  net::log_files& files_;
  disk_usage usage_;                         // the last measurement
  std::optional<time_point> counted_since_;  // start of the interval in which `growth_` is counted
  std::uint64_t growth_ = 0;
  bool is_wanted_ = false;
  bool is_supported_ = true;  // by the file system
  bool can_cut_ = true;       // false after an error, until the next measurement
  std::string spare_;         // its name; empty: none
  std::uint64_t spare_size_ = 0;
  std::uint64_t end_ = 0;      // of the groups in the newest segment
  std::uint64_t old_end_ = 0;  // of the old contents there
  std::vector<std::byte> marker_;
};

}  // namespace artillery::replication
