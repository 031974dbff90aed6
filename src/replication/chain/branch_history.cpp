#include "replication/chain/branch_history.hpp"

#include <algorithm>

#include "replication/model/short_deadlines.hpp"

namespace artillery::replication {
namespace {

/// Whether a log that ends with `end` can have this record.
bool log_reaches(const version& end, const version& which) noexcept {
  return end.seq >= which.seq && end.epoch >= which.epoch;
}

}  // namespace

void branch_history::add(const branch_point& next) {
  std::erase_if(points_, [&](const branch_point& each) { return each.epoch >= next.epoch; });
  points_.push_back(next);
  if (points_.size() <= branch_points_max) return;
  // The oldest two become one that leaves out what either did. At worst, a very old copy is set aside without need.
  const branch_point oldest = points_.front();
  points_.erase(points_.begin());
  branch_point& merged = points_.front();
  merged.base = {std::min(merged.base.epoch, oldest.base.epoch), std::min(merged.base.seq, oldest.base.seq)};
  merged.is_new_history = merged.is_new_history || oldest.is_new_history;
}

void branch_history::add_restored(std::uint64_t epoch, const version& base) {
  // Only records of the backup's last epoch are known to be in it. Older ones may be of any branch or chain.
  points_.clear();
  if (base.epoch != 0) add({.epoch = base.epoch, .base = {}, .is_new_history = true});
  add({.epoch = epoch, .base = base, .is_new_history = true});
}

std::uint64_t branch_history::history_begins() const noexcept {
  const auto newest =
      std::find_if(points_.rbegin(), points_.rend(), [](const branch_point& each) { return each.is_new_history; });
  return newest == points_.rend() ? 0 : newest->epoch;
}

bool branch_history::includes(const version& which, std::uint64_t epoch) const noexcept {
  const auto keeps = [&](const branch_point& each) {
    return each.epoch <= which.epoch || log_reaches(each.base, which);
  };
  return which.seq == 0 || (which.epoch <= epoch && std::all_of(points_.begin(), points_.end(), keeps));
}

/// A chain that an older release founded or forced has no point for that. Only the distance of the epochs shows it.
bool branch_history::is_of_unknown_chain(const version& which, const version& at_tail) const noexcept {
  const std::uint64_t oldest_known = points_.empty() ? at_tail.epoch : points_.front().base.epoch;
  return oldest_known > which.epoch && oldest_known - which.epoch >= epoch_jump_min;
}

bool branch_history::has_committed(const version& which, const version& at_tail) const noexcept {
  if (which.seq == 0) return true;
  return log_reaches(at_tail, which) && includes(which, at_tail.epoch) && !is_of_unknown_chain(which, at_tail);
}

bool branch_history::has_parted_from(const branch_history& of_log, const version& which) const noexcept {
  if (which.seq == 0 || points_.empty() || of_log.points_.empty()) return false;
  // Either list may have lost its oldest points.
  const std::uint64_t known_from = std::max(points_.front().epoch, of_log.points_.front().epoch);
  const auto lacks_point = [&](const branch_history& one, const branch_history& other) {
    return std::ranges::any_of(other.points_, [&](const branch_point& point) {
      const auto is_same = [&](const auto& each) { return each.epoch == point.epoch && each.stamp == point.stamp; };
      const bool matters = point.stamp != 0 && known_from <= point.epoch && point.epoch <= which.epoch;
      return matters && std::ranges::none_of(one.points_, is_same);
    });
  };
  return lacks_point(*this, of_log) || lacks_point(of_log, *this);
}

std::optional<kept_unconfirmed> branch_history::left_out(const log& own, const branch_history& of_log,
                                                         const version& at_tail, std::uint64_t epoch) const {
  kept_unconfirmed end{.base = own.committed(), .records = {}};
  for (std::uint64_t seq = own.committed().seq + 1; seq <= own.last_seq(); ++seq) {
    const record& next = own.at(seq).record;
    const version which = next.version();
    if (end.records.empty() && includes(which, epoch) && !is_of_unknown_chain(which, at_tail) &&
        !has_parted_from(of_log, which)) {
      end.base = which;
    } else {
      end.records.push_back(has_short_deadlines(next) ? in_long_form(next) : next);
    }
  }
  if (end.records.empty()) return std::nullopt;
  return end;
}

void branch_history::hash(detail::state_hash& into) const {
  into.add(points_.size());
  for (const branch_point& each : points_)
    into.add(each.epoch).add(each.base.epoch).add(each.base.seq).add(each.is_new_history);
}

}  // namespace artillery::replication
