#include "replication/chain/disk_space.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace artillery::replication {

namespace {

/// Time from an erasure to the copy that frees its space. More erasures often follow, and make the copy smaller.
constexpr duration shrink_delay = std::chrono::seconds{10};

/// The measurements of several accounts, or of a log and its engine, can disagree for this long.
constexpr duration claims_settle_within = std::chrono::milliseconds{200};
/// Writes wait this long for the compaction of an engine or a journal. Then they are refused.
constexpr duration compaction_wait_max = std::chrono::seconds{3};
constexpr duration engine_measuring_interval = std::chrono::milliseconds{100};
/// Pause between two requests to an engine to reclaim space. The first one may have failed.
constexpr duration reclaim_pause = std::chrono::seconds{1};
/// With this many units of room, an engine's own compactions suffice, and the space needs no look after each write.
constexpr std::uint64_t ample_units = 4096;

}  // namespace

void disk_space::measured(const disk_usage& usage) noexcept {
  usage_ = usage;
  if (!std::exchange(is_measured_, true)) peak_ = usage.log;  // an earlier process may have erased all of it
  is_ample_ = !usage.is_blocked && headroom(usage.others) >= ample_units * usage.unit;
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
  is_reclaiming_ = is_reclaim_due_;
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
  is_reclaiming_ = false;
  copied_ = 0;
}

void disk_space::update(const held_data& held, time_point now) noexcept {
  held_ = held;
  peak_ = std::max(peak_, counted());
  if (is_reclaiming_) reclaims_at_ = now + reclaim_pause;
  is_reclaim_due_ = reclaims_at_ <= now && !usage_.engine.is_compacting && has_engine_garbage();
  update_full(now);
  shrinks_at_ = has_shrunk() ? std::optional{shrinks_at_.value_or(now + shrink_delay)} : std::nullopt;
  is_shrink_due_ = shrinks_at_ && *shrinks_at_ <= now;
}

void disk_space::update_full(time_point now) noexcept {
  const other_claims others = rivals();
  // A full disk needs some room before it takes writes again, so that its state does not change with each write.
  const std::uint64_t needed = is_full_ ? margin() / 4 : 0;
  const auto copy_helps = [&] {
    return (is_copying_ || is_copy_due() || others.frees_log) && headroom_after_copies() > needed;
  };
  other_claims afterwards = others;
  if (!is_full_) afterwards.copied += others.compacted;
  const bool is_short = headroom(afterwards) <= needed && !copy_helps();
  duration patience = others.count != 0 || usage_.engine.objects != 0 ? claims_settle_within : duration{0};
  if (is_short && (others.is_compacting || claim().is_compacting)) patience = compaction_wait_max;
  const time_point since = short_since_.value_or(now);
  is_full_ = usage_.is_blocked || (is_short && (is_full_ || since + patience <= now));
  short_since_ = is_short && !is_full_ ? std::optional{since} : std::nullopt;
}

bool disk_space::take_measurement(time_point now) noexcept {
  const bool is_due = measures_at_ && *measures_at_ <= now;
  const bool compacts = usage_.engine.is_compacting && headroom(usage_.others) < ample_units * usage_.unit;
  if (is_due) measures_at_.reset();
  if (!measures_at_ && (short_since_ || compacts || has_engine_garbage()))
    measures_at_ = now + engine_measuring_interval;
  return is_due;
}

bool disk_space::wants_copy() const noexcept {
  return is_copy_due() && copy_fits();
}

/// A copy that is due may have to wait for those of other accounts.
bool disk_space::is_copy_due() const noexcept {
  if (!is_measured_ || is_copying_ || !fits_in(usage_.free + usage_.others.copied)) return false;
  if (!has_grown_) return is_reclaim_due_;
  if (usage_.is_log_long() || is_shrink_due_ || is_reclaim_due_) return true;
  // Space is short. A copy must be worth its cost, unless it may soon not fit any more.
  const bool is_last_chance = !held_.committed || usage_.free < data_bytes() + margin() / 2;
  return (is_last_chance || garbage() >= data_bytes() / 16) && is_worth_freeing(garbage());
}

/// Whether a full compaction of the engine is needed, is worth its cost, and fits.
bool disk_space::has_engine_garbage() const noexcept {
  const engine_usage& own = usage_.engine;
  return held_.can_copy && own.garbage > own.live() / 16 && is_worth_freeing(own.garbage) &&
         headroom(usage_.others) < ample_units * usage_.unit &&
         usage_.free > own.unwritten + std::min(own.copy, own.live());
}

/// Each account compares its garbage with an equal share of the room.
bool disk_space::is_worth_freeing(std::uint64_t size) const noexcept {
  const other_claims& others = usage_.others;
  return size * (others.count + 1) >= std::max(headroom(others), margin(others) / 4);
}

bool disk_space::copy_fits() const noexcept {
  return fits_in(excess_of(usage_.free, usage_.others.ahead));
}

bool disk_space::fits_in(std::uint64_t free) const noexcept {
  const std::uint64_t besides = is_copying_ ? 0 : 2 * held_.uncommitted + usage_.unit / 16;
  return free + usage_.reserve > still_to_copy() + besides;
}

space_claim disk_space::claim() const noexcept {
  const engine_usage& own = usage_.engine;
  return {.used = usage_.log + usage_.spare + own.files,
          .unwritten = own.unwritten,
          .copy = largest_copy({}),
          .copied = copied_,
          .compacted = own.copied,
          .garbage = held_.can_copy ? excess_of(garbage(), copied_) + own.garbage : 0,
          .doubtful = held_.can_copy ? excess_of(data_bytes_max(), data_bytes()) : 0,
          .incoming = excess_of(expected_, data_bytes() + own.objects),
          .is_copying = is_copying_ && own.copy == 0,  // the log of an engine has no objects to copy
          .frees_log = !usage_.is_blocked && (is_copying_ || (held_.can_copy && is_copy_due())),
          .is_compacting = own.is_compacting || has_engine_garbage()};
}

/// The limit is above that of `suits`. So a node may always join a tail with an equal disk, by one rule or the other.
bool disk_space::is_tight() const noexcept {
  return is_full_ || headroom_after_copies() < 2 * margin() + largest_copy(rivals()) / 8;
}

std::uint64_t disk_space::room() const noexcept {
  const other_claims others = rivals();
  return is_full_ ? 0 : (headroom(others) + others.count) / (others.count + 1);
}

bool disk_space::suits_new_copy(std::uint64_t data) const noexcept {
  const other_claims others = rivals();
  data = std::max(data, data_bytes_max());
  const std::uint64_t larger_copy = excess_of(others.largest_copy_max, std::max(data, others.largest_copy));
  return suits(data, others.incoming + others.doubtful + larger_copy);
}

bool disk_space::suits(std::uint64_t data, std::uint64_t besides) const noexcept {
  const std::uint64_t for_growth = usage_.engine.objects == 0 ? data / 8 : 0;
  return !usage_.is_blocked && headroom_for(data) >= margin() + besides + for_growth;
}

bool disk_space::takes_writes_with(std::uint64_t data) const noexcept {
  return !is_full_ && headroom_for(std::max(data, data_bytes_max())) != 0;
}

/// Returns the headroom if the replica held this much data.
std::uint64_t disk_space::headroom_for(std::uint64_t data) const noexcept {
  const engine_usage& own = usage_.engine;
  if (own.objects == 0) return headroom_with(data, own.live());
  // An engine may compress. So only a copy shows the size of more objects than it has.
  constexpr std::uint64_t steps = 1024;
  return headroom_with(data_bytes(), own.live() * (std::min(data, own.objects) * steps / own.objects) / steps);
}

bool disk_space::bears(std::uint64_t data) const noexcept {
  if (usage_.is_blocked) return false;
  const std::uint64_t has = data_bytes() + usage_.engine.objects;
  if (data <= has + std::min(margin(), (usage_.free + usage_.reserve) / 2)) return true;
  if (usage_.engine.objects != 0) return usage_.free > usage_.engine.unwritten + largest_copy(rivals());
  return data + std::max(data, rivals().largest_copy) <= usage_.free + usage_.log;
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
  into.add(peak_).add(has_erased_).add(has_grown_).add(shrinks_at_, now).add(is_shrink_due_).add(expected_);
  if (measures_at_) into.add(measures_at_, now).add(short_since_, now).add(is_reclaim_due_).add(is_reclaiming_);
}

std::uint64_t disk_space::margin(const other_claims& others) const noexcept {
  return usage_.margin_with(usage_.log + usage_.spare + usage_.engine.files + others.used);
}

std::uint64_t disk_space::largest_copy(const other_claims& others) const noexcept {
  return std::max({data_bytes(), usage_.engine.copy, others.largest_copy});
}

/// Bytes that a copy would free.
std::uint64_t disk_space::garbage() const noexcept {
  return excess_of(usage_.log, data_bytes() + held_.uncommitted);
}

std::uint64_t disk_space::still_to_copy() const noexcept {
  return excess_of(data_bytes(), copied_);
}

/// Free bytes beyond the margin, the copies in progress, and the largest copy that may follow them.
std::uint64_t disk_space::headroom(const other_claims& others) const noexcept {
  const std::uint64_t in_progress = (is_copying_ ? still_to_copy() : 0) + others.still_to_copy;
  const std::uint64_t next = excess_of(largest_copy(others), copied_ + usage_.engine.copied + others.copied);
  return excess_of(usage_.free,
                   usage_.engine.unwritten + others.unwritten + std::max(in_progress, next) + margin(others));
}

/// The same if the log and the engine had these sizes, and no account had garbage.
std::uint64_t disk_space::headroom_with(std::uint64_t data, std::uint64_t in_engine) const noexcept {
  const other_claims others = rivals();
  const engine_usage& own = usage_.engine;
  const std::uint64_t all =
      usage_.free + usage_.log + own.files + own.copied + others.copied + others.compacted + others.garbage;
  const std::uint64_t next = std::max({data, std::min(own.copy, in_engine), others.largest_copy});
  return excess_of(all, others.unwritten + data + in_engine + next + margin());
}

/// Whether so much was erased that a copy is worth its cost. If the store cannot tell, only a copy shows that.
bool disk_space::has_shrunk() const noexcept {
  if (!held_.committed) return has_erased_ && is_full_;
  return std::min(excess_of(peak_, counted()), garbage()) > counted() / 4 + 4 * usage_.unit;
}

}  // namespace artillery::replication
