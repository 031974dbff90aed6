#include "replication/views/failure_detector.hpp"

#include <algorithm>
#include <cstdint>

#include "base/deadline.hpp"
#include "replication/chain/space_policy.hpp"
#include "replication/store/engine_buffer.hpp"
#include "replication/views/next_view.hpp"

namespace artillery::replication {

namespace {

/// Other replicas may have got the same defect at the same time. Their reports arrive within this time.
duration report_delay(const replica_config& config) noexcept {
  return config.failed_after / 10;
}

/// Returns the defect for which a replica evicts itself. The head decides on full disks.
std::optional<eviction_reason> own_defect(const ledger& data, const persistence& durable,
                                          const log_attachment& attached, bool excuses_stall) noexcept {
  if (data.is_damaged()) return eviction_reason::store_damaged;
  if (data.trouble().is_stalled() && !excuses_stall && durable.disk().has_engine() && !durable.space().is_full())
    return eviction_reason::engine_stalled;
  return attached.defect();
}

/// Counts the replicas that have no bit in `marked`, except for one.
std::size_t unmarked_others(std::uint64_t marked, const replica_id& except, const placement& place) noexcept {
  std::size_t count = 0;
  for (const member& each : place.view().replicas) {
    if ((marked & 1U) == 0 && each.id != except) ++count;
    marked >>= 1U;
  }
  return count;
}

std::size_t undamaged_others(const replica_id& except, const detector_step& step) noexcept {
  return unmarked_others(step.settings.marks(step.place).damaged, except, step.place);
}

}  // namespace

void failure_detector::begin_epoch(const replica_step& step) {
  health_.begin_epoch(step);
  breaks_.begin_epoch();
  probes_.begin_epoch(step);
  full_since_.reset();
  pinged_at_.reset();
  if (step.place.is_replica()) return;
  defective_since_.reset();
  replaced_until_.reset();
  backlog_since_.reset();
  excused_until_.reset();
}

/// A stalled engine stops all commits, so sound engines finish their backlog. Unless a majority does, the cause is
/// load.
void failure_detector::examine_engine(const detector_step& step) {
  const engine_buffer* const buffer = step.durable.disk().has_engine() ? engine_buffer::of(step.objects) : nullptr;
  const bool has_backlog = buffer != nullptr && buffer->bytes_waiting() != 0;
  backlog_since_ = has_backlog ? std::optional{backlog_since_.value_or(step.now)} : std::nullopt;
  if (excused_until_ <= step.now) excused_until_.reset();
  if (!step.data.trouble().is_stalled()) return;
  const std::size_t replicas = step.place.view().replicas.size();
  const std::size_t drained =
      unmarked_others(step.settings.marks(step.place).backlogged, step.place.self(), step.place);
  // Engines do not recover at the same moment, so the last one gets the whole time again.
  if (drained + 1 < replicas && 2 * drained <= replicas) excused_until_ = step.now + store_trouble::stalled_after;
}

defect_marks failure_detector::examine_self(const detector_step& step) {
  examine_engine(step);
  const bool has_defect = step.durable.space().is_full() || probes_.is_own_disk_slow() ||
                          own_defect(step.data, step.durable, step.attached, excused_until_.has_value());
  defective_since_ = has_defect ? std::optional{defective_since_.value_or(step.now)} : std::nullopt;
  // A replica that the chain can spare has left by then.
  const bool is_unfit = defective_since_ && *defective_since_ + step.config.failed_after <= step.now;
  const view& chain = step.place.view();
  const bool has_surplus = chain.replicas.size() + chain.learners.size() > step.config.replicas_wanted;
  if (is_unfit && !step.config.is_one_of_many) replaced_until_ = step.now + 30 * step.config.failed_after;
  if (!has_surplus && replaced_until_ <= step.now) replaced_until_.reset();
  const bool is_backlogged = backlog_since_ && *backlog_since_ + store_trouble::stalled_after / 2 <= step.now;
  return {
      .damaged = step.data.is_damaged() ? 1U : 0U, .unfit = is_unfit ? 1U : 0U, .backlogged = is_backlogged ? 1U : 0U};
}

std::optional<suspect> failure_detector::next_eviction(const detector_step& step) {
  if (step.place.is_new_chain()) return std::nullopt;
  const auto is_spared = [&step](const std::optional<suspect>& found) {
    return found && can_spare(found->reason, found->sound_copies, step.config);
  };
  if (auto found = unresponsive_peer(step); is_spared(found)) return found;
  if (auto found = full_replica(step); is_spared(found)) return found;
  if (auto found = defective_self(step); is_spared(found) && has_sound_witness(step)) return found;
  return std::nullopt;
}

drop_verdict failure_detector::judge_drop(const view& next, const join_requests& joins,
                                          const detector_step& step) const {
  // Without disks, a failed replica does not return with its copy.
  const bool copies_return = step.place.view().storage == storage_mode::disk;
  if (!step.data.is_damaged() || !copies_return || mutant(mutation::damaged_drops_intact)) return drop_verdict::drop;
  drop_verdict verdict = drop_verdict::drop;
  std::uint64_t damaged = step.settings.marks(step.place).damaged;
  for (const member& each : step.place.view().replicas) {
    const bool is_marked = (damaged & 1U) != 0;
    damaged >>= 1U;
    // A node that asks to join has given up its copy.
    if (is_marked || joins.find(each.id.node) != nullptr) continue;
    if (is_replica(next, each.id)) return drop_verdict::drop;
    if (verdict != drop_verdict::give_way)
      verdict = health_.has_restarted(each.id.node) ? drop_verdict::give_way : drop_verdict::wait;
  }
  return verdict;
}

bool failure_detector::is_last_intact(const detector_step& step) noexcept {
  return !step.data.is_damaged() && undamaged_others(step.place.self(), step) == 0;
}

bool failure_detector::is_calm(const persistence& durable, const link_table& links, const replica_step& step) const {
  // No input reports a change in the backlog of an engine.
  if (durable.disk().has_engine() || defective_since_ || replaced_until_ || full_since_) return false;
  return !health_.has_missed() && !health_.has_suspects() && !links.down_since(step.place) &&
         !probes_.straggler(durable.disk(), step.place);
}

std::optional<suspect> failure_detector::unresponsive_peer(const detector_step& step) const {
  const auto lost = breaks_.lost_neighbour(health_, step.links, step);
  const auto failed = lost ? lost : probes_.straggler(step.durable.disk(), step.place);
  if (!failed || health_.suspects_replica(step.place)) return std::nullopt;
  return suspect{*failed, lost ? eviction_reason::link_broken : eviction_reason::late, undamaged_others(*failed, step)};
}

std::optional<suspect> failure_detector::full_replica(const detector_step& step) {
  if (!step.place.is_head() || !step.place.waits_for_disks() || !step.links.successor().open()) return std::nullopt;
  const rear_report chain = step.settings.limits(step.feeds, step.place);
  const bool have_all_reported = chain.effects_max != 0;
  const std::size_t roomy = space_policy::roomy_replicas(chain.space, step.place);
  if (chain.space.full.is_none() || !have_all_reported || !can_spare(eviction_reason::disk_full, roomy, step.config)) {
    full_since_.reset();
    return std::nullopt;
  }
  if (!full_since_) full_since_ = step.now;
  if (step.now < *full_since_ + report_delay(step.config)) return std::nullopt;
  for (const member& each : step.place.view().replicas) {
    if (each.id.node == chain.space.full)
      return suspect{each.id, eviction_reason::disk_full, std::min(roomy, undamaged_others(each.id, step))};
  }
  return std::nullopt;
}

std::optional<suspect> failure_detector::defective_self(const detector_step& step) const {
  auto reason = own_defect(step.data, step.durable, step.attached, excused_until_.has_value());
  if (!reason && replaced_until_ && !mutant(mutation::replaced_replica_stays)) reason = eviction_reason::replaced;
  if (!reason) return std::nullopt;
  const replica_id& self = step.place.self();
  if (reason == eviction_reason::store_damaged) return suspect{self, *reason, undamaged_others(self, step)};
  const defect_marks marks = step.settings.marks(step.place);
  const std::size_t fit = unmarked_others(marks.damaged | marks.unfit, self, step.place);
  return suspect{self, *reason, std::min(fit, step.attached.complete_others(step.place).value_or(fit))};
}

/// A replica must not leave the chain to others that have just failed. So it pings them first.
bool failure_detector::has_sound_witness(const detector_step& step) {
  if (mutant(mutation::evicts_needed_copy)) return true;
  if (!pinged_at_ || *pinged_at_ + step.config.silence_max <= step.now) {
    pinged_at_ = step.now;
    step.links.ask_neighbours(step);
  }
  if (step.now < *pinged_at_ + report_delay(step.config)) return false;
  std::uint64_t damaged = step.settings.marks(step.place).damaged;
  for (const member& each : step.place.view().replicas) {
    if ((damaged & 1U) == 0 && health_.has_answered(each.id.node, *pinged_at_)) return true;
    damaged >>= 1U;
  }
  return false;
}

/// With many chains, the planner decides which nodes hold a chain.
bool failure_detector::needs_replacement(const defect_marks& marks, const replica_step& step) noexcept {
  if (marks.unfit == 0 || step.config.is_one_of_many || mutant(mutation::admits_no_replacement)) return false;
  return are_enough_copies(unmarked_others(marks.unfit, {}, step.place) + 1, step.config);
}

bool failure_detector::may_join(const ledger& data, const persistence& durable, const log_attachment& attached,
                                const placement& place, const replica_config& config) noexcept {
  // Joining repairs a damaged store.
  const auto reason = data.is_damaged() ? attached.defect() : own_defect(data, durable, attached, false);
  return !reason || !can_spare(*reason, place.view().replicas.size(), config);
}

void failure_detector::describe(replica_status& into, const ledger& data) const {
  probes_.describe(into);
  if (!excused_until_ || data.is_damaged() || !data.trouble().is_stalled()) return;
  into.has_store_defect = false;  // the planner would move this replica
  into.store_remark =
      "writes have waited for the engine for 10 s, and other replicas are behind, too. Write less, or use faster disks";
}

std::optional<time_point> failure_detector::next_deadline() const noexcept {
  return detail::earlier_of(breaks_.next_deadline(), probes_.next_deadline());
}

void failure_detector::hash(detail::state_hash& into, time_point now) const {
  health_.hash(into, now);
  breaks_.hash(into, now);
  probes_.hash(into, now);
  into.add(backlog_since_, now).add(excused_until_, now);
  into.add(full_since_, now).add(defective_since_, now).add(replaced_until_, now).add(pinged_at_, now);
}

}  // namespace artillery::replication
