#include "replication/chain/disk_space.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace artillery::replication {

namespace {

/// Time from an erasure to the copy that frees its space. More erasures often follow, and make the copy smaller.
constexpr duration shrink_delay = std::chrono::seconds{10};

constexpr std::uint64_t excess_of(std::uint64_t value, std::uint64_t limit) noexcept {
  return value - std::min(value, limit);
}

}  // namespace

void disk_space::measured(const disk_usage& usage) noexcept {
  usage_ = usage;
  if (!std::exchange(is_measured_, true)) peak_ = usage.log;  // an earlier process may have erased all of it
}

void disk_space::cleared() noexcept {
  copy_ends(false);
  usage_.free += std::exchange(usage_.log, 0);
  usage_.copy = 0;
  uncounted_ = 0;
  peak_ = 0;
  has_grown_ = true;
  is_full_ = usage_.is_blocked;
}

void disk_space::copy_begins() noexcept {
  is_copying_ = true;
  copied_ = 0;
  peak_ = counted();
  has_erased_ = false;
  has_grown_ = false;
  shrinks_at_.reset();
  is_shrink_due_ = false;
}

void disk_space::copy_ends(bool is_complete) noexcept {
  if (is_complete) {
    counted_at_copy_ = held_.committed ? peak_ : usage_.copy;
    uncounted_ = excess_of(copied_, counted_at_copy_);
  } else {
    peak_ = usage_.log;
    has_erased_ = true;
    has_grown_ = has_grown_ || !copy_fits();
  }
  is_copying_ = false;
  copied_ = 0;
}

void disk_space::update(const held_data& held, time_point now) noexcept {
  held_ = held;
  peak_ = std::max(peak_, counted());
  // A full disk needs some room before it takes writes again, so that its state does not change with each write.
  const std::uint64_t needed = is_full_ ? margin() / 4 : 0;
  const auto copy_helps = [&] { return (is_copying_ || wants_copy()) && headroom_with(data_bytes()) > needed; };
  is_full_ = usage_.is_blocked || (headroom() <= needed && !copy_helps());
  shrinks_at_ = has_shrunk() ? std::optional{shrinks_at_.value_or(now + shrink_delay)} : std::nullopt;
  is_shrink_due_ = shrinks_at_ && *shrinks_at_ <= now;
}

bool disk_space::wants_copy() const noexcept {
  if (!is_measured_ || is_copying_ || !has_grown_ || !copy_fits()) return false;
  const bool is_log_long = usage_.log > usage_.copy + usage_.copy / 4 + 64 * usage_.unit;
  if (is_log_long || is_shrink_due_) return true;
  // Space is short. A copy must be worth its cost, unless it may soon not fit any more.
  const bool is_last_chance = !held_.committed || usage_.free < data_bytes() + margin() / 2;
  return garbage() >= std::max({headroom(), margin() / 4, is_last_chance ? 0 : data_bytes() / 16});
}

bool disk_space::copy_fits() const noexcept {
  const std::uint64_t besides = is_copying_ ? 0 : 2 * held_.uncommitted + usage_.unit / 16;
  return usage_.free + usage_.reserve > still_to_copy() + besides;
}

/// The limit is above that of `suits`. So a node may always join a tail with an equal disk, by one rule or the other.
bool disk_space::is_tight() const noexcept {
  return is_full_ || headroom_with(data_bytes()) < 2 * margin() + data_bytes() / 8;
}

std::uint64_t disk_space::room() const noexcept {
  return is_full_ ? 0 : headroom();
}

bool disk_space::suits(std::uint64_t data) const noexcept {
  return !usage_.is_blocked && headroom_with(data) >= margin() + data / 8;
}

bool disk_space::bears(std::uint64_t data) const noexcept {
  const bool has_about_all = data <= data_bytes() + std::min(margin(), (usage_.free + usage_.reserve) / 2);
  return !usage_.is_blocked && (has_about_all || data <= (usage_.free + usage_.log) / 2);
}

std::uint64_t disk_space::data_bytes() const noexcept {
  if (uncounted_ == 0 || counted() >= counted_at_copy_) return counted() + uncounted_;
  // What the store does not count is assumed to shrink with the rest.
  constexpr std::uint64_t steps = 1024;
  return counted() + uncounted_ * (counted() * steps / counted_at_copy_) / steps;
}

void disk_space::hash(detail::state_hash& into, time_point now) const {
  if (!is_measured_) return;
  into.add(usage_.log).add(usage_.copy).add(usage_.free).add(usage_.reserve).add(usage_.is_blocked).add(is_full_);
  into.add(counted()).add(held_.uncommitted).add(is_copying_).add(copied_).add(uncounted_).add(counted_at_copy_);
  into.add(peak_).add(has_erased_).add(has_grown_).add(shrinks_at_, now).add(is_shrink_due_);
}

std::uint64_t disk_space::margin() const noexcept {
  return std::clamp((usage_.free + usage_.log) / 16, usage_.unit, 64 * usage_.unit);
}

/// Bytes that a copy would free.
std::uint64_t disk_space::garbage() const noexcept {
  return excess_of(usage_.log, data_bytes() + held_.uncommitted);
}

std::uint64_t disk_space::still_to_copy() const noexcept {
  return excess_of(data_bytes(), copied_);
}

/// Free bytes beyond a copy and the margin.
std::uint64_t disk_space::headroom() const noexcept {
  return excess_of(usage_.free, still_to_copy() + margin());
}

/// The same if the log consisted of a copy of this size.
std::uint64_t disk_space::headroom_with(std::uint64_t data) const noexcept {
  return excess_of(excess_of(usage_.free + usage_.log, data), data + margin());
}

/// Whether so much was erased that a copy is worth its cost. If the store cannot tell, only a copy shows that.
bool disk_space::has_shrunk() const noexcept {
  if (!held_.committed) return has_erased_ && is_full_;
  return std::min(excess_of(peak_, counted()), garbage()) > counted() / 4 + 4 * usage_.unit;
}

}  // namespace artillery::replication
