#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>

#include "artillery/bytes.hpp"
#include "artillery/clock.hpp"
#include "base/state_hash.hpp"

namespace artillery::replication {

/// Pause before a store is offered again what it could not take.
inline constexpr duration store_retry_pause = std::chrono::seconds{1};

/// Detects whether this replica's store keeps it from taking writes. A store that refuses one object is sound. One that
/// refuses whatever comes is not.
class store_trouble {
public:
  /// Under full load, a sound engine may pause for some seconds to compact its files.
  static constexpr duration stalled_after = std::chrono::seconds{10};

  /// The store refused a new write.
  void refused(const bytes& key, time_point now) noexcept {
    const std::uint64_t name = detail::state_hash{}.add(key.view()).value();
    if (name == last_key_ && since_) return;
    last_key_ = name;
    ++keys_;
    if (!since_) since_ = now;
  }
  /// The store could not take a record of the log, so the chain waits for this replica.
  void blocks(time_point now) noexcept {
    keys_ = keys_min;
    if (!since_) since_ = now;
  }
  /// A write must wait, since the store is still busy with earlier ones.
  void waits(time_point now) noexcept {
    if (!waits_since_) waits_since_ = now;
    is_stalled_ = *waits_since_ + stalled_after <= now;
  }
  /// The store has finished some of that work.
  void makes_progress() noexcept {
    waits_since_.reset();
    is_stalled_ = false;
  }
  /// The store took a write.
  void is_over() noexcept { *this = {}; }

  [[nodiscard]] bool lasts(duration longer_than, time_point now) const noexcept {
    return since_ && keys_ >= keys_min && *since_ + longer_than <= now;
  }

  [[nodiscard]] bool is_stalled() const noexcept { return is_stalled_; }

  void hash(detail::state_hash& into, time_point now) const {
    into.add(since_, now).add(keys_).add(waits_since_, now).add(is_stalled_);
  }

private:
  /// A store that refuses this many different objects in a row is not sound.
  static constexpr std::uint32_t keys_min = 8;

  std::optional<time_point> waits_since_;
  bool is_stalled_ = false;
  std::optional<time_point> since_;
  std::uint32_t keys_ = 0;
  std::uint64_t last_key_ = 0;
};

/// Frames of a stream that the store could not take yet.
struct held_frames {
  std::uint64_t stream = 0;
  std::deque<bytes> frames;
  time_point again_at{};
};

}  // namespace artillery::replication
