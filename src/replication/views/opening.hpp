#pragma once

#include <chrono>
#include <cstdint>

#include "artillery/clock.hpp"
#include "artillery/replication/types.hpp"
#include "base/state_hash.hpp"

namespace artillery::replication {

/// Returns G: how long a new tail waits, on its own clock, for the leases of replicas that its view excludes. G is the
/// longest time that such a lease can last on the slowest allowed clock, measured by the fastest one. It includes a
/// small margin for clocks that advance in steps. The holder allows for slew beyond `drift_ppm`: see `lease_margin`.
[[nodiscard]] duration gate_length(duration lease, std::uint32_t drift_ppm) noexcept;

/// Returns G(D) − G(d): by how much an authority dates back its grant of a lease of `length`, where D is the lease of
/// the view `in`. That date is G(D) old when the lease has ended. A length of 0 stands for D.
[[nodiscard]] duration backdating(duration length, const view& in) noexcept;

/// Whether a replica that is not in the view `now` may still hold a lease.
[[nodiscard]] bool has_gate(const view& now) noexcept;

/// What a tail may do in its epoch (R8, R9).
///
/// A tail *opens* when it becomes able to commit. It then commits everything it holds, in the same step. Before that it
/// commits nothing. It reports its watermark only if it had the right to do so in the epoch that it adopted last before
/// this one.
///
/// A tail is *frozen* while it promotes a learner. It then neither commits, nor reports its watermark, nor opens.
class opening {
public:
  /// This replica becomes the tail. `had_right`: `keeps_right()` of the epoch before, if it was the tail then.
  void begin(bool had_right, time_point opens_at) noexcept;
  /// This replica is no longer the tail.
  void end() noexcept { *this = {}; }

  [[nodiscard]] bool is_open() const noexcept { return open_; }
  [[nodiscard]] bool is_frozen() const noexcept { return frozen_; }
  [[nodiscard]] time_point opens_at() const noexcept { return opens_at_; }
  /// Whether records are committed as they arrive.
  [[nodiscard]] bool commits() const noexcept;
  /// Whether the tail may report its watermark, and answer reads of dirty objects as of that watermark.
  [[nodiscard]] bool exposes() const noexcept;
  /// Like `exposes`, for the epoch that ends.
  [[nodiscard]] bool keeps_right() const noexcept;
  /// Whether the tail may open: only the call of `open` is missing.
  [[nodiscard]] bool is_due(time_point now) const noexcept;

  void open() noexcept;
  /// No excluded replica holds a lease any more, so the tail need not wait longer.
  void hurry(time_point now) noexcept;
  /// `last`: newest record held.
  void freeze(std::uint64_t last, time_point now) noexcept;
  void thaw() noexcept { frozen_ = false; }
  [[nodiscard]] std::uint64_t frozen_last() const noexcept { return frozen_last_; }
  [[nodiscard]] time_point frozen_at() const noexcept { return frozen_at_; }

  void hash(detail::state_hash& into, time_point now) const;

private:
  bool open_ = false;
  bool right_ = false;
  bool frozen_ = false;
  bool waits_ = false;
  time_point opens_at_{};
  std::uint64_t frozen_last_ = 0;
  time_point frozen_at_{};
};

}  // namespace artillery::replication
