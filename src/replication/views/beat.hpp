#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <vector>

#include "artillery/clock.hpp"
#include "base/state_hash.hpp"

namespace artillery::replication {

/// The time that governs short leases and the fast detection of failures. It is a multiple of the longest time that a
/// recent renewal took. So a loaded machine or a slow network stretches all these limits. Safety does not depend on it.
class beat {
public:
  static constexpr int renewals_per_beat = 4;
  /// Time for which a slow renewal, or a busy second, counts.
  static constexpr duration memory = std::chrono::seconds{5};
  /// Number of records within a second that make a replica busy.
  static constexpr std::uint64_t busy_records = 10;

  explicit beat(duration least) noexcept : least_{least}, most_{least} {}

  /// Sets the upper limit. It also applies if it is below the lower one.
  void limit_to(duration most) noexcept { most_ = most; }

  /// A renewal took at least this long, counted from when it was due.
  void note_delay(duration took, time_point now) {
    if (renewals_per_beat * took <= least_) return;
    std::erase_if(delays_, [&](const delay& each) { return each.took <= took || each.counts_until <= now; });
    delays_.push_back({took, now + memory});
  }
  /// `pending`: how long a renewal that is open or overdue has taken so far.
  [[nodiscard]] duration length(duration pending, time_point now) const noexcept {
    const auto longest =
        std::find_if(delays_.begin(), delays_.end(), [now](const delay& each) { return now < each.counts_until; });
    const duration took = longest == delays_.end() ? pending : std::max(pending, longest->took);
    return std::min(std::max(least_, renewals_per_beat * took), most_);
  }

  void note_record(time_point now) noexcept {
    if (second_ends_ <= now) {
      second_ends_ = now + std::chrono::seconds{1};
      records_ = 0;
    }
    if (++records_ >= busy_records) busy_until_ = std::max(busy_until_, now + memory);
  }
  [[nodiscard]] bool is_busy(time_point now) const noexcept { return now < busy_until_; }

  void hash(detail::state_hash& into, time_point now) const {
    if (most_ <= least_ && into.is_coarse()) return;  // the beat is constant, and a second is no time
    into.add(second_ends_, now).add(records_).add(busy_until_, now).add(delays_.size());
    for (const delay& each : delays_) into.add(each.took).add(each.counts_until, now);
  }

private:
  struct delay {
    duration took{};
    time_point counts_until;
  };

  duration least_;
  duration most_;
  std::vector<delay> delays_;  // each is newer and shorter than the one before
  time_point second_ends_ = time_point::min();
  std::uint64_t records_ = 0;  // in that second
  time_point busy_until_ = time_point::min();
};

}  // namespace artillery::replication
