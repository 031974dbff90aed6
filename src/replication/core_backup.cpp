// A backup: everything that this replica holds, as of one committed record.
#include <cstddef>
#include <vector>

#include "replication/core.hpp"
#include "replication/model/short_deadlines.hpp"
#include "replication/mutant.hpp"

namespace artillery::replication {

/// Weight of the objects that are passed at once.
constexpr std::size_t backup_part_weight = std::size_t{1} << 20U;

/// A replica of the view in force has every acknowledged write in its log. Those that it does not know to be committed
/// are committed before the first object is copied. Without leases, the authority is asked whether the view is in
/// force, as for a read, and the backup ends only after its answer.
std::error_code core::begin_backup(const step_context& at) {
  if (backup_) return errc::already_running;
  const bool is_in_force = view_.leases != lease_mode::timed || lease_.until() > at.now;
  if (!is_whole_ || !may_answer() || !is_in_force) return errc::not_serving;
  backup_.emplace();
  is_backup_awaited_ = false;
  backup_->begin(log_.last(), at.objects.parts());
  const std::deque<session_row> rows = sessions_.rows();
  if (view_.leases == lease_mode::none) stills_.join({.who = backup_asker, .found = {}, .counted = {}});
  at.out.back_up(kept_epoch{view_.epoch});
  at.out.back_up(kept_copy{log_.last(), {rows.begin(), rows.end()}});
  return {};
}

void core::back_up_committed(const record& next, const step_context& at) {
  if (next.seq > backup_->base().seq) at.out.back_up(kept_record{in_long_form(next)});
}

/// Passes the next objects. All records up to the watermark with which a part is copied were passed before. So the
/// backup can end after the last part.
void core::tend_backup(const step_context& at) {
  if (!backup_ || !is_backup_awaited_ || backup_->copying != 0) return;
  if (commit_ < backup_->base().seq && !mutant(mutation::backs_up_uncommitted)) return;
  std::size_t weight = 0;
  if (auto objects = backup_->next_objects(backup_part_weight, weight); !objects.empty()) {
    is_backup_awaited_ = false;
    return at.out.back_up(kept_part{{}, std::move(objects)});
  }
  if (backup_->goes_on()) return at.out.copy(backup_->next(next_copy_++, commit_));
  if (stills_.contains(backup_asker)) return;
  backup_.reset();
  at.out.back_up(kept_copied{});
}

void core::end_backup(std::error_code why, const step_context& at) {
  if (!backup_) return;
  backup_.reset();
  stills_.cancel(backup_asker);
  at.out.backup_failed(why);
}

}  // namespace artillery::replication
