#pragma once

#include <optional>

#include "artillery/clock.hpp"

namespace artillery::replication {

/// Detects that a disk hangs: it neither finishes what it was given, nor reports an error.
class disk_watch {
public:
  /// `patience`: how long a working disk may be busy without finishing anything.
  explicit disk_watch(duration patience) noexcept : patience_{patience} {}

  [[nodiscard]] duration patience() const noexcept { return patience_; }
  [[nodiscard]] bool is_busy() const noexcept { return since_.has_value(); }
  /// The disk was given something.
  void begins(time_point now) noexcept {
    if (!since_) since_ = now;
  }
  /// The disk has finished something. Returns how long it took, if it was reported to hang.
  std::optional<duration> finishes(bool has_more, time_point now) noexcept {
    const auto hung = is_reported_ && since_ ? std::optional{now - *since_} : std::nullopt;
    if (since_) usual_ = (3 * usual_ + (now - *since_)) / 4;
    since_ = has_more ? std::optional{now} : std::nullopt;
    is_reported_ = false;
    return hung;
  }

  /// About how long the disk takes to finish something.
  [[nodiscard]] duration usual() const noexcept { return usual_; }

  /// Time at which `begins_to_hang` should be called.
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept {
    return since_ && !is_reported_ ? std::optional{*since_ + patience_} : std::nullopt;
  }
  /// Returns true once for each time that the disk hangs.
  [[nodiscard]] bool begins_to_hang(time_point now) noexcept {
    const auto due = next_deadline();
    if (!due || now < *due) return false;
    is_reported_ = true;
    return true;
  }

private:
  duration patience_;
  std::optional<time_point> since_;  // since when it is busy and has finished nothing
  bool is_reported_ = false;
  duration usual_{};
};

}  // namespace artillery::replication
