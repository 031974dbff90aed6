#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <iterator>
#include <optional>
#include <variant>
#include <vector>

#include "replication/chain/durability.hpp"
#include "replication/storage/segment.hpp"

namespace artillery::replication {

/// Returns whether a new segment must begin with this item, since it may make all segments before it unnecessary.
[[nodiscard]] inline bool begins_segment(const kept_item& what) noexcept {
  return std::holds_alternative<kept_nothing>(what) || std::holds_alternative<kept_checkpoint>(what) ||
         std::holds_alternative<kept_copy>(what);
}

/// What the items of one group say about the log itself.
struct group_summary {
  segment_begin begins = segment_begin::none;  // only the first item of a group can begin anything
  bool ends = false;                           // the copy or checkpoint in progress is complete
  std::uint64_t part_bytes = 0;                // of the copy or checkpoint
  std::uint64_t incarnation = 0;               // 0: unchanged
  std::optional<std::uint64_t> epoch;          // the last one; nothing: unchanged

  /// `size`: of the encoded item.
  void add(const kept_item& what, std::size_t size) noexcept {
    if (std::holds_alternative<kept_copy>(what))
      begins = segment_begin::copy;
    else if (begins_segment(what))
      begins = segment_begin::state;
    if (std::holds_alternative<kept_part>(what)) part_bytes += size;
    if (std::holds_alternative<kept_whole>(what) || std::holds_alternative<kept_copied>(what)) ends = true;
    if (const auto* name = std::get_if<kept_name>(&what)) incarnation = name->incarnation;
    if (const auto* in_force = std::get_if<kept_epoch>(&what)) epoch = in_force->epoch;
  }
};

/// Tracks which segments of a log are needed to restart from it.
class needed_segments {
public:
  struct segment {
    std::uint64_t number;
    std::uint64_t size;
  };

  void begin(std::uint64_t number) {
    segments_.push_back({number, 0});
    if (segments_.size() == 1) oldest_ = number;
  }
  /// Size of the newest segment.
  void resize(std::uint64_t size) noexcept { segments_.back().size = size; }
  /// Size of another segment.
  void resize(std::uint64_t number, std::uint64_t size) noexcept {
    for (segment& each : segments_) {
      if (each.number == number) each.size = size;
    }
  }
  /// A group is on disk, in the newest segment.
  void add(const group_summary& group) noexcept {
    if (group.begins != segment_begin::none) {
      copy_begins_ = segments_.back().number;
      copying_ = 0;
    }
    if (group.begins == segment_begin::state) {
      oldest_ = copy_begins_;
      copied_ = 0;
    }
    copying_ += group.part_bytes;
    if (!group.ends) return;
    oldest_ = std::max(oldest_, copy_begins_);
    copied_ = copying_;
  }

  /// The segments before this one are not needed.
  [[nodiscard]] std::uint64_t oldest() const noexcept { return oldest_; }
  /// Size of the parts of the last complete copy or checkpoint.
  [[nodiscard]] std::uint64_t copy_bytes() const noexcept { return copied_; }
  /// Size of the needed segments.
  [[nodiscard]] std::uint64_t bytes() const noexcept {
    std::uint64_t sum = 0;
    for (const segment& each : segments_) sum += each.number >= oldest_ ? each.size : 0;
    return sum;
  }
  /// Size of the segments that are about to be removed.
  [[nodiscard]] std::uint64_t unneeded_bytes() const noexcept {
    std::uint64_t sum = 0;
    for (const segment& each : segments_) sum += each.number < oldest_ ? each.size : 0;
    return sum;
  }
  /// If a later copy than the last complete one has begun: the segments in which it may be, without the newest one.
  [[nodiscard]] std::vector<segment> behind_last_copy() const {
    std::vector<segment> found;
    if (copy_begins_ <= oldest_) return found;
    std::copy_if(segments_.begin(), std::prev(segments_.end()), std::back_inserter(found),
                 [this](const segment& each) { return each.number > oldest_; });
    return found;
  }
  /// Returns the number of the largest segment that is not needed, or 0.
  [[nodiscard]] std::uint64_t largest_unneeded() const noexcept {
    segment largest{0, 0};
    for (const segment& each : segments_) {
      if (each.number < oldest_ && each.size > largest.size) largest = each;
    }
    return largest.number;
  }
  /// Forgets a segment that is not needed, and returns its number.
  [[nodiscard]] std::optional<std::uint64_t> take_unneeded() {
    if (segments_.empty() || segments_.front().number >= oldest_) return std::nullopt;
    const std::uint64_t number = segments_.front().number;
    segments_.pop_front();
    return number;
  }

private:
  std::deque<segment> segments_;  // ascending
  std::uint64_t oldest_ = 0;
  std::uint64_t copy_begins_ = 0;  // segment in which the last copy or checkpoint began
  std::uint64_t copying_ = 0;
  std::uint64_t copied_ = 0;
};

}  // namespace artillery::replication
