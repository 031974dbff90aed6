#include "membership/transport/send_window.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "membership/knobs.hpp"
#include "membership/mutant.hpp"
#include "membership/wire/link_message.hpp"

namespace artillery::membership {
namespace {

/// Time for which a frame should wait behind earlier ones. Less would mistake the jitter of Wi-Fi for a queue.
constexpr duration queue_time_target = std::chrono::milliseconds{50};
/// About the first window of TCP. Delays that others cause must not stop a link.
constexpr std::size_t window_size_min = std::size_t{16} << 10U;
/// Long enough to see how much the delay that other traffic causes varies.
constexpr duration late_spell_length = std::chrono::seconds{1};
/// Other traffic may end unnoticed. So the window is tried at its smallest again after this time.
constexpr duration tolerance_length = std::chrono::seconds{15};
/// With several pieces in a window, the path stays busy while a receipt travels.
constexpr std::size_t pieces_per_window = 4;

}  // namespace

duration queue_gauge::own_part(duration delay, window sent_with, time_point now) {
  lowest_ = std::min(delay, lowest_.value_or(delay));
  const duration own = delay - (now < tolerated_until_ ? tolerated_ : *lowest_);
  if (sent_with == window::other || mutant(mutation::yields_to_other_traffic)) {
    late_.reset();
  } else if (!late_) {
    if (own > queue_time_target) late_ = {.began_at = now, .lowest = delay, .highest = *lowest_};
  } else if (now - late_->began_at < late_spell_length) {
    late_->lowest = std::min(late_->lowest, delay);
    if (sent_with == window::smallest) late_->highest = std::max(late_->highest, delay);
  } else {
    // Letting the lowest delay merely age would add this link's own queue to it again and again.
    lowest_ = late_->lowest;
    tolerated_ = std::max(late_->lowest, late_->highest);
    tolerated_until_ = now + tolerance_length;
    late_.reset();
  }
  return std::max(own, duration::zero());
}

queue_gauge::window send_window::window_of(const frame& sent) noexcept {
  if (sent.ahead < window_size_min) return queue_gauge::window::smallest;
  return sent.ahead < 2 * window_size_min ? queue_gauge::window::nearly_smallest : queue_gauge::window::other;
}

std::size_t send_window::size() const {
  if (mutant(mutation::fills_the_path)) return knobs::message_bytes_unheard_max.value();
  return std::min(std::max(size_, window_size_min), knobs::message_bytes_unheard_max.value());
}

/// It may exceed `piece_size_max`. A payload of that size then travels whole, which saves its receiver a copy.
std::size_t send_window::piece_size() const {
  return size() / pieces_per_window;
}

void send_window::add_message(std::uint64_t number, std::size_t size, time_point now) {
  last_number_ = number;
  frames_.push_back({number, pieces_ + 1, size, unconfirmed_, now});
  unconfirmed_ += size;
}

void send_window::add_piece(std::size_t size, time_point now) {
  frames_.push_back({last_number_ + 1, ++pieces_, size, unconfirmed_, now});
  unconfirmed_ += size;
}

std::optional<duration> send_window::confirm(std::uint64_t frame::* mark, std::uint64_t value, time_point now) {
  std::optional<duration> took;
  knobs::message_bytes_unheard_max.reached_if(unconfirmed_ >= knobs::message_bytes_unheard_max.value());
  for (; !is_empty() && frames_[first_].*mark <= value; ++first_) {
    const frame& confirmed = frames_[first_];
    unconfirmed_ -= confirmed.size;
    untimed_ += confirmed.size;
    newest_ = confirmed;
    took = now - confirmed.sent_at;
  }
  if (2 * first_ >= frames_.size()) {
    frames_.erase(frames_.begin(), frames_.begin() + static_cast<std::ptrdiff_t>(first_));
    first_ = 0;
  }
  return took;
}

/// Within a round trip, the window at most doubles or halves.
void send_window::note_arrival(time_point there, time_point now) {
  const std::size_t confirmed = std::exchange(untimed_, 0);
  if (confirmed == 0 || !newest_) return;
  const std::size_t before = size();
  // Otherwise, a quick arrival says nothing about a larger window.
  const bool is_used = 2 * (unconfirmed_ + confirmed) >= before;
  const queue_gauge::window sent_with = is_used ? window_of(*newest_) : queue_gauge::window::other;
  const duration queued = gauge_.own_part(there - newest_->sent_at, sent_with, now);
  const duration spare = std::max(queue_time_target - queued, -queue_time_target / 2);
  if (spare > duration::zero() && !is_used) return;
  const std::int64_t change = spare * static_cast<std::int64_t>(std::min(confirmed, before)) / queue_time_target;
  size_ = static_cast<std::size_t>(static_cast<std::int64_t>(before) + change);
}

}  // namespace artillery::membership
