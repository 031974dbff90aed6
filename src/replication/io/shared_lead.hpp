#pragma once

#include <time.h>

#include <atomic>
#include <chrono>

#include "artillery/clock.hpp"
#include "replication/reads/pause_watch.hpp"

namespace artillery::replication {

/// The lead of the wall clock that the replica's `pause_watch` has seen, for readers on other threads. If a reader sees
/// a larger lead, the machine may have been paused, and the core has not dropped its lease yet.
class shared_lead {
public:
  /// Call this on the strand, after the serving state was published. Small changes are left out, so that readers keep
  /// the value in their caches.
  void publish(duration lead) noexcept {
    const duration known = load();
    if (known > lead + step || known < lead - step) lead_.store(lead.count(), std::memory_order_release);
  }

  /// Call this before the serving state is loaded. Otherwise a new lead could vouch for an old lease.
  [[nodiscard]] duration load() const noexcept { return duration{lead_.load(std::memory_order_acquire)}; }

  /// Returns whether a lease counts at `now`, which was just sampled. `known` is the result of `load`.
  [[nodiscard]] static bool trusts_clock(duration known, time_point now) noexcept {
    if (known == duration::max()) return true;
    timespec wall{};
    ::clock_gettime(CLOCK_REALTIME_COARSE, &wall);
    const duration lead =
        std::chrono::seconds{wall.tv_sec} + std::chrono::nanoseconds{wall.tv_nsec} - now.time_since_epoch();
    return lead + coarse_lag_max + step - pause_watch::tolerance <= known;
  }

private:
  static constexpr duration step = std::chrono::milliseconds{1};
  /// The coarse clock is cheap, but up to two ticks of the system behind. A tick takes at most 10 ms.
  static constexpr duration coarse_lag_max = std::chrono::milliseconds{20};

  std::atomic<duration::rep> lead_{duration::max().count()};  // the maximum: no lease depends on the clock
};

}  // namespace artillery::replication
