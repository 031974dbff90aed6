#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "artillery/clock.hpp"
#include "base/state_hash.hpp"

namespace artillery::replication {

/// How fast one member, or the own disk, answers probes. At most one probe is open.
class answer_times {
public:
  void asked(time_point now) noexcept {
    sent_at_ = now;
    wait_anew(now);
  }
  /// The open probe counts as late only from now on.
  void wait_anew(time_point now) noexcept {
    open_since_ = now;
    missed_ = 0;
  }
  void answered(time_point now) noexcept {
    if (!open_since_) return;
    newer_ = std::max(newer_, now - sent_at_);
    shortest_ = std::min(shortest_, now - sent_at_);
    alive_at_ = sent_at_;
    cancel();
  }
  void cancel() noexcept {
    open_since_.reset();
    missed_ = 0;
  }
  void next_round() noexcept {
    if (open_since_) {
      ++missed_;
    } else if (++answers_ % answers_kept == 0) {
      older_ = std::exchange(newer_, {});
    }
  }

  [[nodiscard]] std::optional<time_point> open_since() const noexcept { return open_since_; }
  /// Rounds that have begun since the open probe was sent.
  [[nodiscard]] std::uint32_t missed() const noexcept { return missed_; }
  /// When the newest answered probe was sent.
  [[nodiscard]] time_point alive_at() const noexcept { return alive_at_; }
  /// The longest time that one of the last answers took.
  [[nodiscard]] duration longest() const noexcept { return std::max(newer_, older_); }
  /// The shortest time that any answer took: about a round trip.
  [[nodiscard]] duration shortest() const noexcept { return shortest_; }

  void hash(detail::state_hash& into, time_point now) const {
    into.add(sent_at_, now)
        .add(open_since_, now)
        .add(missed_)
        .add(alive_at_, now)
        .add(longest().count())
        .add(shortest_.count())
        .add_name(answers_);
  }

private:
  static constexpr std::uint32_t answers_kept = 20;  // and up to as many before them

  time_point sent_at_ = time_point::min();
  std::optional<time_point> open_since_;
  std::uint32_t missed_ = 0;
  time_point alive_at_ = time_point::min();
  std::uint32_t answers_ = 0;
  duration newer_{};
  duration older_{};
  duration shortest_ = duration::max();
};

}  // namespace artillery::replication
