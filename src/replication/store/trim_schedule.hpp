#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "artillery/clock.hpp"
#include "replication/store/direct_store.hpp"

namespace artillery::replication {

/// Decides when the allocator returns its free pages to the system (a trim). A trim blocks the replica, for a time that
/// grows with the freed memory and with the holes in the heap. So trims follow the erases in small steps. If even a
/// step is slow, the next trim waits until the chain is quiet, or until few objects have remained for a while.
class trim_schedule {
public:
  static constexpr std::size_t step_bytes = std::size_t{32} << 20U;
  /// A store that shrinks by less needs no trim.
  static constexpr std::size_t freed_bytes_min = std::size_t{1} << 20U;
  /// Each object can separate two holes, and each hole costs a system call.
  static constexpr std::size_t few_objects = 100'000;
  /// The next step may take three times as long, and a busy chain drops a replica that is 200 ms late.
  static constexpr duration cost_max = std::chrono::milliseconds{30};
  /// A last trim follows after this time, when the log and the disk have released their shares of the values.
  static constexpr duration settling = std::chrono::seconds{6};
  /// A chain with fewer records during `settling` is quiet.
  static constexpr std::uint64_t quiet_records = 50;

  /// `last` is the newest record.
  void observe(const store_usage& usage, std::uint64_t last, time_point now) noexcept;
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept { return step_at_ ? step_at_ : settled_at_; }
  /// Returns whether to trim now.
  [[nodiscard]] bool expire(time_point now) noexcept;
  /// `cost` is the processor time of the last trim.
  void trimmed(duration cost) noexcept { is_slow_ = cost > cost_max; }

private:
  void begin_settling(time_point now) noexcept;

  store_usage usage_;
  std::size_t peak_ = 0;  // in bytes, since the last trim
  std::uint64_t last_ = 0;
  std::uint64_t last_before_settling_ = 0;
  std::optional<time_point> step_at_;
  std::optional<time_point> settled_at_;
  bool is_slow_ = false;
  bool is_overdue_ = false;  // the trim at `settled_at_` does not wait for a quiet chain
};

}  // namespace artillery::replication
