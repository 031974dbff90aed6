#pragma once

#include <cstdint>
#include <optional>

#include "artillery/clock.hpp"
#include "base/deadline.hpp"
#include "base/state_hash.hpp"
#include "replication/chain/disk_usage.hpp"

namespace artillery::replication {

/// What a replica holds, by the bytes that it takes on disk.
struct held_data {
  std::optional<std::uint64_t> committed{};  ///< size of a copy; nothing if the store cannot tell
  std::uint64_t uncommitted = 0;             ///< weight of the records above the watermark
  bool can_copy = true;                      ///< false while it has no complete data
};

/// The space on one replica's disk. Decides when the disk is full, and when a copy replaces the log.
///
/// Only a copy frees space, and a copy needs space first. So the disk counts as full while it still has space for a
/// copy and a *margin*. The margin is for erasures, sessions and the last admitted write. Without a measurement, the
/// disk is never full, and no copy is due.
///
/// The measurement includes the replica's engine, and the other accounts of its `space_budget`.
///
/// The *room* is the free space beyond the margin, the engines' unwritten data, and the largest copy of any account. A
/// full disk takes writes again with a quarter of the margin as room. A disk is *tight* if all copies would leave less
/// room than two margins and an eighth of the largest copy.
/// A copy is due when the log is long (`disk_usage::is_log_long`), after large deletes, or when it frees more than this
/// account's share of the room.
class disk_space {
public:
  // --- inputs; call `update` afterwards ---
  void measured(const disk_usage& usage) noexcept;
  void note_record(bool erases) noexcept {
    has_grown_ = true;
    has_erased_ = has_erased_ || erases;
  }
  /// The log is discarded.
  void cleared() noexcept;
  void copy_begins() noexcept;
  void copy_grows(std::uint64_t weight) noexcept { copied_ += weight; }
  /// Call it when a complete copy is on disk and measured, or when a copy is abandoned.
  void copy_ends(bool is_complete) noexcept;
  /// Reserves room until the replica has this much data. 0 ends that.
  void expect(std::uint64_t data) noexcept { expected_ = data; }
  void update(const held_data& held, time_point now) noexcept;
  /// Returns whether to measure the disk now, since an engine changes it without any write of the log.
  [[nodiscard]] bool take_measurement(time_point now) noexcept;

  // --- decisions ---
  [[nodiscard]] bool is_measured() const noexcept { return is_measured_; }
  [[nodiscard]] bool wants_copy() const noexcept;
  /// Whether the engine should reclaim its space as part of the copy in progress.
  [[nodiscard]] bool reclaims_engine() const noexcept { return is_reclaiming_; }
  [[nodiscard]] space_claim claim() const noexcept;
  /// Whether the rest of the copy in progress, or a whole new one, fits on the disk.
  [[nodiscard]] bool copy_fits() const noexcept;
  /// Whether no data may be added, and no copy would change that.
  [[nodiscard]] bool is_full() const noexcept { return is_full_; }
  /// Whether the disk has so much room by its last measurement that `update` may wait for a moment.
  [[nodiscard]] bool is_ample() const noexcept { return is_ample_ && !is_full_ && !short_since_; }
  /// Whether the disk is full or nearly full.
  [[nodiscard]] bool is_tight() const noexcept;
  /// Bytes that the disk can spare now. A write needs its size twice: in the log, and in the next copy.
  [[nodiscard]] std::uint64_t room() const noexcept;
  /// Whether the disk could hold this much data in place of its log, and `besides` more bytes, and be far from full.
  [[nodiscard]] bool suits(std::uint64_t data, std::uint64_t besides = 0) const noexcept;
  /// The same after the earlier learners on it have all of their data, and without garbage that is only assumed.
  [[nodiscard]] bool suits_new_copy(std::uint64_t data) const noexcept;
  /// Whether it could hold this much data without being full.
  [[nodiscard]] bool takes_writes_with(std::uint64_t data) const noexcept;
  /// Whether it could hold this much data at all.
  [[nodiscard]] bool bears(std::uint64_t data) const noexcept;

  /// Whether it has a complete copy with at least half of this much data. 0 stands for an unknown size.
  [[nodiscard]] bool holds_most_of(std::uint64_t data) const noexcept {
    return held_.can_copy && data != 0 && data_bytes() + usage_.engine.objects >= data / 2;
  }
  /// Whether a copy here takes the room of other chains.
  [[nodiscard]] bool is_shared() const noexcept { return rivals().count != 0; }
  [[nodiscard]] const disk_usage& usage() const noexcept { return usage_; }
  /// Expected size of a copy.
  [[nodiscard]] std::uint64_t data_bytes() const noexcept;

  /// Time at which `update` should be called.
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept {
    return detail::earlier_of(is_shrink_due_ ? std::nullopt : shrinks_at_, measures_at_);
  }
  void hash(detail::state_hash& into, time_point now) const;

private:
  void update_full(time_point now) noexcept;
  [[nodiscard]] bool is_copy_due() const noexcept;
  [[nodiscard]] bool has_engine_garbage() const noexcept;
  [[nodiscard]] bool is_worth_freeing(std::uint64_t size) const noexcept;
  [[nodiscard]] bool fits_in(std::uint64_t free) const noexcept;
  [[nodiscard]] other_claims rivals() const noexcept { return usage_.has_priority ? other_claims{} : usage_.others; }
  [[nodiscard]] std::uint64_t margin(const other_claims& others) const noexcept;
  [[nodiscard]] std::uint64_t margin() const noexcept { return margin(rivals()); }
  [[nodiscard]] std::uint64_t largest_copy(const other_claims& others) const noexcept;
  [[nodiscard]] std::uint64_t counted() const noexcept { return held_.committed.value_or(usage_.copy); }
  /// `data_bytes`, or the whole log if the store cannot tell its size.
  [[nodiscard]] std::uint64_t data_bytes_max() const noexcept { return held_.committed ? data_bytes() : usage_.log; }
  [[nodiscard]] std::uint64_t headroom_for(std::uint64_t data) const noexcept;
  [[nodiscard]] std::uint64_t garbage() const noexcept;
  [[nodiscard]] std::uint64_t still_to_copy() const noexcept;
  [[nodiscard]] std::uint64_t headroom(const other_claims& others) const noexcept;
  [[nodiscard]] std::uint64_t headroom_with(std::uint64_t data, std::uint64_t in_engine) const noexcept;
  [[nodiscard]] std::uint64_t headroom_after_copies() const noexcept {
    return headroom_with(data_bytes(), usage_.engine.live());
  }
  [[nodiscard]] bool has_shrunk() const noexcept;

  disk_usage usage_;
  held_data held_;
  std::uint64_t expected_ = 0;
  bool is_measured_ = false;
  bool is_full_ = false;
  bool is_ample_ = false;
  std::optional<time_point> short_since_;  // there is no room, but the disk does not count as full yet
  std::optional<time_point> measures_at_;

  bool is_copying_ = false;
  std::uint64_t copied_ = 0;           // of the copy in progress
  std::uint64_t uncounted_ = 0;        // by which the last copy exceeded the store's count, as with many sessions
  std::uint64_t counted_at_copy_ = 0;  // that count

  std::uint64_t peak_ = 0;  // highest count since the last copy began
  bool has_erased_ = true;  // since then
  bool has_grown_ = true;   // by any record; otherwise another copy would end as the last one did
  std::optional<time_point> shrinks_at_;
  bool is_shrink_due_ = false;

  bool is_reclaim_due_ = false;
  bool is_reclaiming_ = false;
  time_point reclaims_at_ = time_point::min();  // at the earliest
};

}  // namespace artillery::replication
