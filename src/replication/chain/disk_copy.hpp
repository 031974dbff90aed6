#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/replication/store.hpp"
#include "artillery/replication/types.hpp"
#include "base/state_hash.hpp"
#include "replication/core_effects.hpp"
#include "replication/views/checkpoint.hpp"

namespace artillery::replication {

/// Progress of a copy of everything that a replica holds, from its store to its disk or into a backup. On the disk, the
/// copy is written in pieces, with pauses between them, so that it leaves most of the bandwidth to writes.
class disk_copy {
public:
  void begin(const version& base, std::size_t parts) {
    *this = {};
    base_ = base;
    parts_ = parts;
  }
  void end() { *this = {}; }
  [[nodiscard]] bool is_under_way() const noexcept { return base_.seq != 0; }
  /// Newest record whose effects the copy includes.
  [[nodiscard]] const version& base() const noexcept { return base_; }

  [[nodiscard]] bool goes_on() const noexcept { return next_ < parts_; }
  /// Returns what is to be copied next.
  [[nodiscard]] copy_request next(copy_id which, std::uint64_t watermark) {
    copying = which;
    return {which, next_, std::exchange(from_, {}), watermark};
  }
  void take(copied_range result) {
    copying = 0;
    objects_.assign(std::make_move_iterator(result.objects.begin()), std::make_move_iterator(result.objects.end()));
    if (!result.rest) ++next_;
    if (result.rest) from_ = std::move(*result.rest);
  }
  /// Returns the next objects to be written, up to about `weight_max` bytes.
  [[nodiscard]] std::vector<object> next_objects(std::size_t weight_max, std::size_t& weight) {
    std::vector<object> some;
    for (weight = 0; !objects_.empty() && weight < weight_max; objects_.pop_front()) {
      weight += weight_of(objects_.front());
      some.push_back(std::move(objects_.front()));
    }
    return some;
  }

  /// A piece of this size was written. It is on disk once this item is.
  void wrote_piece(std::uint64_t item, std::uint64_t weight, time_point now) noexcept {
    piece_ = item;
    wrote_at_ = now;
    hurried_ = 0;
    next_at_ = std::max(next_at_, now) + time_for(weight);
  }
  [[nodiscard]] std::uint64_t piece() const noexcept { return piece_; }
  /// This many bytes more may follow at once.
  void hurry(std::uint64_t weight) noexcept {
    next_at_ -= time_for(weight);
    hurried_ += weight;
  }
  /// Returns the size of the next piece. Writes wait for the sync of a piece, so it is small. It is larger only if the
  /// copy would otherwise fall behind the writes, or below a quarter of its bandwidth since syncs are slow.
  [[nodiscard]] std::size_t piece_size(std::size_t size_max, time_point now) const noexcept {
    constexpr std::uint64_t size_min = std::uint64_t{64} << 10U;
    const auto waited = static_cast<std::uint64_t>((now - wrote_at_) / std::chrono::microseconds{1});
    const std::uint64_t wanted = std::max({size_min, hurried_, waited * bytes_per_microsecond / 4});
    return static_cast<std::size_t>(std::min<std::uint64_t>(wanted, size_max));
  }
  /// Returns whether it is too early for the next piece. `waits_until` is then the time to ask again.
  [[nodiscard]] bool is_early(time_point now) noexcept {
    waits_until_ = next_at_ > now ? std::optional{next_at_} : std::nullopt;
    return waits_until_.has_value();
  }
  [[nodiscard]] std::optional<time_point> waits_until() const noexcept { return waits_until_; }

  void hash(detail::state_hash& into, time_point now) const {
    into.add(base_.seq).add(next_).add(copying != 0).add(objects_.size()).add(piece_).add(waits_until_, now);
  }

  std::uint64_t copying = 0;  ///< number of the copy of one part that is in progress; 0: none

private:
  /// 64 MB a second leave most of a disk's bandwidth to writes.
  static constexpr std::uint64_t bytes_per_microsecond = 64;

  /// Returns how long this many bytes may take.
  [[nodiscard]] static duration time_for(std::uint64_t weight) noexcept {
    return std::chrono::microseconds{weight / bytes_per_microsecond};
  }

  version base_;
  std::size_t parts_ = 0;
  std::size_t next_ = 0;        ///< part that is being copied, or is next
  std::string from_;            ///< where the rest of that part begins
  std::deque<object> objects_;  ///< copied last: still to be written
  std::uint64_t piece_ = 0;     ///< item with the piece that was written last
  time_point wrote_at_{};       ///< that piece
  std::uint64_t hurried_ = 0;   ///< bytes since then
  time_point next_at_{};
  std::optional<time_point> waits_until_;
};

}  // namespace artillery::replication
