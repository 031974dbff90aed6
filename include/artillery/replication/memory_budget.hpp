#pragma once

#include <atomic>
#include <cstddef>
#include <string>
#include <utility>

namespace artillery::replication {

/// The sizes of a `memory_budget`.
struct memory_limits {
  /// Memory for the objects of all replicas together, including their index, in bytes (0: no limit). Engines and other
  /// stores of the user do not count. The writes in flight can exceed the limit.
  std::size_t objects_bytes_max = 0;
  /// Memory for the log records of each replica, in bytes (0: no limit). A node lowers
  /// `replica_config::backlog_bytes_max` and `window_bytes_max` to fit, but not below 12 MiB together.
  std::size_t records_bytes_max = 0;
  /// Where the limits come from, for messages. Example: "400 MiB by ulimit -d".
  std::string source = "memory_budget";
};

/// Memory that the replicas of one process share: see `node_config::memory`. While it is full, their chains refuse
/// writes that add data, with `errc::store_full`. A replica still loads all its data. A new replica abandons a copy
/// that takes the objects far above the limit, and retries later.
///
/// Thread safety: all functions may be called on any thread.
class memory_budget {
public:
  /// Creates a budget of which nothing is used.
  explicit memory_budget(memory_limits limits) noexcept : limits_{std::move(limits)} {}

  /// Returns the argument of the constructor.
  [[nodiscard]] const memory_limits& limits() const noexcept { return limits_; }
  /// Returns the memory of all objects, in bytes.
  [[nodiscard]] std::size_t used() const noexcept { return used_.load(std::memory_order_relaxed); }
  /// Whether the objects have reached their limit.
  [[nodiscard]] bool is_full() const noexcept {
    return limits_.objects_bytes_max != 0 && used() >= limits_.objects_bytes_max;
  }
  /// Changes the share of one user from `before` to `now` bytes. Each replica calls this for its objects.
  void update(std::size_t before, std::size_t now) noexcept {
    if (now != before) used_.fetch_add(now - before, std::memory_order_relaxed);
  }

private:
  const memory_limits limits_;
  std::atomic<std::size_t> used_{0};
};

}  // namespace artillery::replication
