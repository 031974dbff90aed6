#include "replication/reads/backup_stream.hpp"

#include <cstddef>
#include <deque>

#include "replication/model/short_deadlines.hpp"
#include "replication/mutant.hpp"

namespace artillery::replication {

namespace {

/// Weight of the objects that are passed at once.
constexpr std::size_t backup_part_weight = std::size_t{1} << 20U;

}  // namespace

std::error_code backup_stream::begin(const read_step& step) {
  if (copy_) return errc::already_running;
  if (!step.data.is_whole() || !step.data.may_answer(step.place)) return errc::not_serving;
  needs_lease_ = step.authority.has_lapsed(step);
  if (needs_lease_ && !step.await_lease()) return errc::not_serving;
  copy_.emplace();
  is_awaited_ = false;
  copy_->begin(step.data.log().last(), step.objects.parts());
  const std::deque<session_row> rows = step.data.sessions().rows();
  step.out.back_up(kept_epoch{step.place.view().epoch});
  step.out.back_up(kept_copy{step.data.log().last(), {rows.begin(), rows.end()}});
  return {};
}

void backup_stream::end_lease_wait(const read_step& step) {
  if (std::exchange(needs_lease_, false) && step.authority.has_lapsed(step)) fail(errc::not_serving, step);
}

void backup_stream::add(const record& next, const replica_step& step) const {
  if (next.seq > copy_->base().seq) step.out.back_up(kept_record{in_long_form(next)});
}

void backup_stream::flush(const ledger& data, const epoch_checks& unconfirmed, copy_id& next_copy,
                          const replica_step& step) {
  if (!copy_ || !is_awaited_ || needs_lease_ || copy_->copying != 0) return;
  if (data.commit() < copy_->base().seq && !mutant(mutation::backs_up_uncommitted)) return;
  std::size_t weight = 0;
  if (auto objects = copy_->next_objects(backup_part_weight, weight); !objects.empty()) {
    is_awaited_ = false;
    return step.out.back_up(kept_part{{}, std::move(objects)});
  }
  if (copy_->goes_on()) return step.out.copy(copy_->next(next_copy++, data.commit()));
  if (unconfirmed.contains(backup_asker)) return;
  copy_.reset();
  step.out.back_up(kept_copied{});
}

void backup_stream::fail(std::error_code why, const step_context& step) {
  if (!copy_) return;
  copy_.reset();
  step.out.backup_failed(why);
}

}  // namespace artillery::replication
