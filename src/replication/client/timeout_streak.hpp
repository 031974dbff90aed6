#pragma once

#include <optional>

#include "artillery/clock.hpp"

namespace artillery::replication {

/// Notices that the calls of one kind keep timing out.
class timeout_streak {
public:
  void on_timeout(time_point asked_at, time_point now) noexcept {
    if (now - asked_at < wait_min) return;
    if (!since_ || asked_at > failed_at_ + gap_max) since_ = asked_at;
    failed_at_ = now;
    is_suspended_ = false;
  }
  void reset() noexcept { since_.reset(); }
  /// The cause may be gone. Hides the streak until another timeout continues it.
  void suspend() noexcept { is_suspended_ = true; }

  /// Returns the time of the last timeout, if there were only timeouts for six seconds.
  [[nodiscard]] std::optional<time_point> failed_at() const noexcept {
    return since_ && !is_suspended_ && failed_at_ - *since_ >= length_min ? std::optional{failed_at_} : std::nullopt;
  }

private:
  static constexpr duration wait_min = std::chrono::milliseconds{100};  // a shorter timeout proves nothing
  static constexpr duration gap_max = std::chrono::seconds{5};  // timeouts further apart may have separate causes
  static constexpr duration length_min = std::chrono::seconds{6};

  std::optional<time_point> since_;
  time_point failed_at_{};
  bool is_suspended_ = false;
};

}  // namespace artillery::replication
