#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>

#include "artillery/clock.hpp"
#include "bench/latencies.hpp"

namespace tool::bench {

/// The part of the load that one thread sends: of every `of` consecutive operations, `count` from `first` on.
struct lane {
  std::uint64_t first = 0;
  std::uint64_t count = 1;
  std::uint64_t of = 1;

  /// Returns the number among all operations of the one that has this number in the lane.
  [[nodiscard]] std::uint64_t number(std::uint64_t own) const noexcept {
    return own / count * of + first + own % count;
  }
  /// Returns how many of the first operations are in the lane.
  [[nodiscard]] std::uint64_t among(std::uint64_t all) const noexcept {
    return all / of * count + std::clamp(all % of, first, first + count) - first;
  }
};

/// How fast operations arrive, and for how long. The first limit that is reached applies.
struct pace {
  std::uint64_t rate = 0;  ///< per second; 0 is a closed loop, in which an operation is due whenever it can be sent
  std::optional<artillery::duration> length{};
  std::optional<std::uint64_t> operations{};
  lane own{};  ///< the rate and the limits are those of all lanes together
};

/// Decides when the operations of a lane are due. Times count from the start of the phase.
///
/// At a fixed rate, operation n is due at n / rate, whatever happened to earlier ones. So a backlog needs no memory.
class schedule {
public:
  /// A backlog is still sent for this long after `pace::length`. Without a time limit, all operations are sent.
  static constexpr std::chrono::seconds catch_up_max{1};

  explicit schedule(const pace& wanted);

  /// Takes the next operation if it is due, and returns its intended start.
  [[nodiscard]] std::optional<artillery::duration> take(artillery::duration now) noexcept;
  /// Whether no more operations will be taken.
  [[nodiscard]] bool is_over(artillery::duration now) const noexcept { return taken_ == planned_ || now >= end_; }
  /// Ends the schedule early. Operations that are not yet due are dropped from the plan.
  void stop(artillery::duration now) noexcept;

  /// When the next operation is due. It is 0 in a closed loop.
  [[nodiscard]] artillery::duration next_due() const noexcept { return due_time(taken_); }
  /// Returns how long the operations that are due, but were not taken, have waited.
  [[nodiscard]] latencies backlog(artillery::duration now) const;

private:
  /// `number` counts within the lane.
  [[nodiscard]] artillery::duration due_time(std::uint64_t number) const noexcept;
  /// Number of planned operations of all lanes that are due before this time.
  [[nodiscard]] std::uint64_t due_before(artillery::duration time) const noexcept;

  std::uint64_t rate_;
  lane own_;
  std::uint64_t all_planned_;
  std::uint64_t planned_ = 0;  ///< in the lane
  artillery::duration end_;
  std::uint64_t taken_ = 0;
};

}  // namespace tool::bench
