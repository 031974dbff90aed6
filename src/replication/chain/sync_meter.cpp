#include "replication/chain/sync_meter.hpp"
#include "replication/interface/slowness.hpp"

#include <algorithm>
#include <utility>

namespace artillery::replication {

namespace {

/// A sync is timed in steps. A step that ends much too late shows a pause of the process.
constexpr duration meter_step = std::chrono::milliseconds{100};
constexpr duration meter_step_max = std::chrono::milliseconds{150};

duration sync_allowance(std::uint64_t bytes_waiting) noexcept {
  constexpr std::uint64_t in_one_sync_max = std::uint64_t{8} << 20U;
  constexpr std::uint64_t bytes_per_second = std::uint64_t{16} << 20U;
  return std::chrono::milliseconds{std::min(bytes_waiting, in_one_sync_max) * 1000 / bytes_per_second};
}

}  // namespace

void sync_meter::begin(time_point now) noexcept {
  is_busy_ = true;
  counted_at_ = now;
}

void sync_meter::count(time_point now) noexcept {
  waited_ += std::clamp(now - counted_at_, duration::zero(), meter_step_max);
  counted_at_ = now;
  if (!exceeds(slow_sync) || slow_sum_ + waited_ < slow_in_all) return;
  is_slow_ = true;
  last_slow_ = std::max(last_slow_, waited_);
}

std::optional<duration> sync_meter::finish(bool has_more, time_point now) noexcept {
  if (is_busy_) {
    count(now);
    usual_ = (3 * usual_ + waited_) / 4;
    average_ = average_ == duration::zero() ? waited_ : (average_ + waited_) / 2;
    if (exceeds(slow_sync)) {
      slow_sum_ = std::min(slow_sum_ + waited_, slow_in_all);
      last_slow_ = waited_;
    } else {
      slow_sum_ -= std::min(slow_sum_, (now - finished_at_) / 4);
      if (slow_sum_ == duration::zero()) is_slow_ = false;
    }
  }
  const auto hung = hangs_ ? std::optional{waited_} : std::nullopt;
  finished_at_ = now;
  cancel();
  if (has_more) begin(now);
  return hung;
}

bool sync_meter::begins_to_hang(duration limit) noexcept {
  return is_busy_ && waited_ >= limit && !std::exchange(hangs_, true);
}

void sync_meter::cancel() noexcept {
  is_busy_ = false;
  hangs_ = false;
  waited_ = {};
  transfer_ = {};
}

/// A slow disk has a deadline each second, so that the driver reports it even if nothing else happens.
std::optional<time_point> sync_meter::next_deadline() const noexcept {
  if (is_busy_) return counted_at_ + meter_step;
  if (is_slow_) return counted_at_ + std::chrono::seconds{1};
  return slow_sum_ == duration::zero() ? std::nullopt : std::optional{finished_at_ + forgotten_after};
}

void sync_meter::expire(std::uint64_t bytes_waiting, time_point now) noexcept {
  if (is_busy_) {
    if (waited_ == duration::zero()) transfer_ = sync_allowance(bytes_waiting);
    return count(now);
  }
  counted_at_ = now;
  if (now < finished_at_ + forgotten_after) return;
  slow_sum_ = {};
  is_slow_ = false;
}

disk_figures sync_meter::figures() const noexcept {
  return {.sync_time = std::max(is_slow_ ? last_slow_ : average_, waited_),
          .is_slow = is_slow_,
          .is_stalled = exceeds(stalled_sync)};
}

}  // namespace artillery::replication
