#pragma once

#include <chrono>
#include <mutex>
#include <string>

#include "artillery/clock.hpp"
#include "artillery/metrics.hpp"
#include "net/driver.hpp"
#include "net/driver_metrics.hpp"

namespace artillery::replication {

/// A recent copy of a driver's transport figures, for other threads. The figures themselves belong to the driver's
/// strand.
class transport_figures {
public:
  /// Call this on the strand, at each step. It copies the figures at most once per `age_max`.
  void refresh(const net::driver_base& driver, time_point now) {
    if (now - taken_ < age_max) return;
    taken_ = now;
    const net::transport_counts fresh = driver.counts();
    const std::lock_guard guard{mutex_};
    counts_ = fresh;
  }

  /// May be called on any thread.
  void visit(const std::string& component, const metric_sink& visit) const {
    std::unique_lock guard{mutex_};
    const net::transport_counts copy = counts_;
    guard.unlock();
    net::visit_counts(component, copy, visit);
  }

private:
  static constexpr duration age_max = std::chrono::milliseconds{100};

  time_point taken_ = time_point{} - age_max;
  mutable std::mutex mutex_;
  net::transport_counts counts_;
};

}  // namespace artillery::replication
