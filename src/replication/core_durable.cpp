// A replica with a disk: what counts as durable (R5, R8), how it restarts from its disk (R14), and where its log
// branches (R15 of docs/internals/replication.md).
#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "replication/core.hpp"
#include "replication/mutant.hpp"
#include "replication/views/epoch_layout.hpp"
#include "replication/views/next_view.hpp"

namespace artillery::replication {

// --- what is on disk ---

void core::keep(const kept_item& what, const step_context& at) {
  if (!disk_.on_disk()) return;
  at.out.keep(what);
  disk_.handed_out(weight_of(what));
}

/// Call this after each item that lets the disk delete the earlier ones.
void core::keep_branches(const step_context& at) {
  if (!branches_.points().empty()) keep(kept_branches{branches_.points()}, at);
}

/// Newest record that is on all disks down to this replica's, as reported in this epoch.
std::uint64_t core::durable() const noexcept {
  const bool counts_held = !disk_.on_disk() || mutant(mutation::counts_before_sync);
  const std::uint64_t here = counts_held ? log_.last_seq() : disk_.synced();
  return is_head() || mutant(mutation::commits_by_own_disk) ? here : std::min(here, disk_.above());
}

/// Newest record that is known to be committed. After a restart, an engine shows more than the log does.
version core::known_committed() const noexcept {
  return found_committed_.seq > commit_ ? found_committed_ : log_.committed();
}

/// R5: the newest record that the tail may commit.
std::uint64_t core::committable() const noexcept {
  return waits_for_disks() ? std::min(durable(), log_.last_seq()) : log_.last_seq();
}

/// R8: the previous tail may have committed what this replica held when it became the tail. Opening exposes those
/// records, so they must be on all disks by then.
bool core::may_open() const noexcept {
  if (mutant(mutation::opens_with_held)) return true;
  return !waits_for_disks() || (disk_.knows_epoch() && durable() >= last_at_adoption_);
}

void core::commit_durable(const step_context& at) {
  if (!waits_for_disks() || !is_tail()) return;
  if (opening_.is_due(at.now) && !opening_.is_open()) return open(at);
  if (opening_.commits()) advance_commit(committable(), at);
}

void core::synced(std::uint64_t items, const step_context& at) {
  disk_.synced(items);
  commit_durable(at);
}

std::optional<std::uint64_t> core::engine_may_have() const noexcept {
  return disk_.knows_nothing() ? std::optional{disk_.synced()} : std::nullopt;
}

void core::tell_durable(const step_context& at) {
  if (!waits_for_disks() || !successor_.can_send() || durable() <= told_durable_) return;
  told_durable_ = durable();
  encode_durable(scratch_, epoch(), told_durable_);
  send(successor_.number(), at);
}

void core::handle_durable(const connection& from, const bytes& frame, const step_context& at) {
  const auto seq = decode_durable(frame);
  if (!seq || from.number != predecessor_) return malformed(from, at);
  disk_.told_from_above(*seq);
  commit_durable(at);
}

// --- a copy on disk ---

bool core::copy_to_disk(const step_context& at) {
  if (!disk_.on_disk() || !is_whole_ || disk_copy_.is_under_way() || log_.last_seq() == 0) return false;
  disk_copy_.begin(log_.last(), disk_.has_engine() ? 1 : at.objects.parts());
  const std::deque<session_row> rows = sessions_.rows();
  keep(kept_copy{log_.last(), {rows.begin(), rows.end()}}, at);
  if (disk_.has_engine()) keep(kept_elsewhere{}, at);
  keep_branches(at);
  disk_copy_.wrote_piece(disk_.items(), 0, at.now);
  return true;
}

/// The log must not grow much during a copy. So writes speed the copy up, beyond the limit of its bandwidth.
void core::hurry_disk_copy(const record& next) noexcept {
  constexpr std::uint64_t copied_for_each_written = 4;
  if (disk_copy_.is_under_way()) disk_copy_.hurry(copied_for_each_written * next.weight());
}

/// Continues the copy. The disk has each piece before the next one follows, so that records need not wait for long.
void core::tend_disk_copy(const step_context& at) {
  // The records up to the base are not kept any more, so the objects must include their effects.
  if (!disk_copy_.is_under_way()) return;
  if (commit_ < disk_copy_.base().seq && !mutant(mutation::copies_uncommitted)) return;
  if (disk_copy_.copying != 0 || !disk_.has(disk_copy_.piece()) || disk_copy_.is_early(at.now)) return;
  std::size_t weight = 0;
  if (auto objects = disk_copy_.next_objects(config_.append_bytes_max, weight); !objects.empty()) {
    keep(kept_part{{}, std::move(objects)}, at);
    return disk_copy_.wrote_piece(disk_.items(), weight, at.now);
  }
  if (disk_copy_.goes_on()) {
    copy_request next = disk_copy_.next(next_copy_++, commit_);
    return disk_.has_engine() ? at.out.sync_engine(next.which) : at.out.copy(next);
  }
  keep(kept_copied{}, at);
  disk_copy_.end();
}

// --- whether the chain keeps its data on disks ---

/// Whether this replica and all replicas behind it can keep the data on disks.
disks_in_chain core::disks_from_here() const noexcept {
  const disks_in_chain own = disk_.on_disk() ? disks_in_chain::some : disks_in_chain::none;
  if (!has_successor()) return own;
  return behind_.disks == disks_in_chain::unknown ? disks_in_chain::unknown : std::max(own, behind_.disks);
}

/// Returns the storage mode for the next view. Only the head knows the whole chain. The mode becomes `disk` in two
/// steps, unless nothing was written yet: in the first one, the tail opens when all disks have what was written before.
storage_mode core::next_storage() const noexcept {
  const disks_in_chain all = is_head() ? disks_from_here() : disks_in_chain::unknown;
  if (all == disks_in_chain::unknown) return view_.storage;
  if (all == disks_in_chain::none) return storage_mode::memory;
  const bool are_synced = is_new_chain() || (view_.storage != storage_mode::memory && tail_opened_);
  return are_synced ? storage_mode::disk : storage_mode::syncing;
}

// --- R14: restart ---

void core::restore(restored found, const step_context& at) {
  ARTILLERY_INVARIANT(disk_.on_disk() && view_.epoch == 0 && !managed_);
  passive_ = true;
  kept_epoch_ = found.epoch;
  log_.continue_after(std::move(found.recent));
  commit_ = found.base.seq;
  static_cast<void>(disk_.notes_commit(commit_));
  branches_ = branch_history{std::move(found.branches)};
  for (session_row& row : found.sessions) sessions_.restore(std::move(row));
  lifetimes_.load(at.objects, at.now);
  restore_records(std::move(found.records), at);
}

void core::restore_records(std::vector<record> next, const step_context& at) {
  if (mutant(mutation::cuts_at_start)) return;
  for (record& each : next) {
    ARTILLERY_INVARIANT(each.seq == log_.last_seq() + 1);
    sessions_.apply(each);
    apply(each, false, at);
    log_.append({.record = std::move(each), .arrived = at.now, .waiting = {}});
  }
}

void core::end_restore(const step_context& at) {
  read_back_ = log_.last_seq();
  // An incomplete checkpoint is useless, and must not damage what is written after it.
  if (log_.last_seq() == 0) {
    keep(kept_nothing{}, at);
    keep_branches(at);
  }
  // What was read may have been only in a cache. It counts once this mark is on disk.
  keep(kept_mark{}, at);
  disk_.holds(log_.last_seq());
  if (mutant(mutation::trusts_what_it_read)) disk_.synced(1);
}

view core::fit_to_disk(view alone) const {
  if (!disk_.on_disk()) return alone;
  alone.storage = storage_mode::disk;
  // The mark of a restore is the same for each restore of a backup, and no epoch of a view.
  const bool is_new = is_epoch_of_restored(kept_epoch_) && alone.epoch > log_.last().epoch;
  if (!is_new) alone.epoch = std::max(alone.epoch, kept_epoch_ + 1);
  return alone;
}

/// Whether the view in force is the one that this process proposed for its restart.
bool core::is_own_restart() const noexcept {
  const bool is_proposed = alone_epoch_ == view_.epoch || mutant(mutation::takes_former_restart);
  return passive_ && is_proposed && view_.replicas.size() == 1 && view_.replicas.front().id == config_.self;
}

bool core::resumes_by_mistake() const noexcept {
  if (mutant(mutation::resumes_its_epoch)) return view_.epoch == kept_epoch_;
  return mutant(mutation::restarted_takes_part) && view_.epoch > kept_epoch_;
}

/// The view lists this replica, but it takes no part. It asks the other replicas to continue without it. If none
/// serves, the one with the longest log continues alone.
void core::become_passive(const step_context& at) {
  // Any serving replica drops one that does not answer. That takes `failed_after` and one step of the authority.
  const duration patience = 3 * config_.failed_after + 2 * config_.authority_timeout;
  const auto spread = static_cast<std::uint64_t>(config_.failed_after.count());
  const duration drawn{static_cast<duration::rep>(random_.below(spread))};
  election_ = {view_, config_.self, log_.last(), patience + drawn, at.now};
  at.out.deliver({event::kind::not_serving, view_.epoch, {}});
  if (!election_.has_peers()) return;
  to_tail_ = link_to(view_.replicas.front());  // `tend` directs each attempt
  tend(to_tail_, at);
}

/// Another replica has answered this passive one.
void core::compare_logs(const welcome& peer, const step_context& at) {
  ++counters_.refused_epoch;
  election_.answered(peer, at.now);
  if (is_replica(view_, peer.from) && !is_replica(view_, config_.self)) replica_answered_at_ = at.now;
  drop_opened(to_tail_, at);
  if (election_.is_urgent()) to_tail_.hurry(at.now);
  // If its own proposal is chosen, no other replica can restart the chain any more. R15 then saves what it lacks.
  const bool must_have_all = is_replica(view_, config_.self) && view_.storage == storage_mode::disk && !proposal_;
  if (!must_have_all || !election_.proves_damage(peer)) return;
  passive_ = false;
  removed_ = true;
  at.out.deliver({event::kind::removed, view_.epoch, {}});
}

std::optional<time_point> core::stands_alone_at() const noexcept {
  const bool is_listed =
      passive_ && (is_replica(view_, config_.self) || mutant(mutation::reopens_when_dropped)) && view_.epoch != 0;
  // In other modes, the disk may lack records that were acknowledged.
  const bool has_all = view_.storage == storage_mode::disk || mutant(mutation::counts_any_disk);
  const auto due = is_listed && has_all && !proposal_ ? election_.restarts_at() : std::nullopt;
  return due ? std::optional{std::max(*due, propose_at_)} : std::nullopt;
}

void core::tend_restart(const step_context& at) {
  const auto due = stands_alone_at();
  if (!due || at.now < *due) return;
  election_.postpone(at.now + config_.failed_after);
  auto next = alone(view_, {config_.self, listens_at_});
  if (!next) return;
  alone_epoch_ = next->epoch;
  propose(std::move(*next), at);
}

// --- R15: branch points ---

/// Adds a branch point if the chain continues with this replica's log alone in the view that was just adopted.
/// `before`: the epoch in force until now, or 0.
void core::note_branch(std::uint64_t before, bool was_replica, const step_context& at) {
  const version last = log_.last();
  if (before == 0 && is_epoch_of_restored(kept_epoch_) && is_replica(view_, config_.self)) {
    branches_.add_restored(view_.epoch, last);
  } else if (position_ == nowhere || (was_replica && view_.epoch - before < epoch_jump_min)) {
    return;
  } else if (was_replica || (before != 0 && view_.epoch - before >= epoch_jump_min)) {  // a force, also at a learner
    branches_.add({view_.epoch, last, true});
  } else if (before == 0) {  // a founding, or the start of a chain whose view never changes
    branches_.add({view_.epoch, last, last.seq == 0});
  } else if (alone_epoch_ == before + 1 && view_.replicas.size() == 1) {  // R14 keeps the disks, `begun_again` does not
    // A replica that was forced before it took part again has not marked the force yet.
    const bool was_forced = view_.epoch - std::max(last.epoch, branches_.history_begins()) >= epoch_jump_min;
    const auto stamp = static_cast<std::uint64_t>(at.now.time_since_epoch().count());
    branches_.add({view_.epoch, last, was_forced || view_.storage != storage_mode::disk, stamp});
  } else {  // a promotion
    return follow_tail(at);
  }
  keep_branches(at);
}

}  // namespace artillery::replication
