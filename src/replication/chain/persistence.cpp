#include "replication/chain/persistence.hpp"

#include <algorithm>
#include <cstddef>
#include <deque>
#include <variant>

#include "replication/model/appends.hpp"
#include "replication/model/short_deadlines.hpp"
#include "replication/mutant.hpp"
#include "replication/views/epoch_layout.hpp"

namespace artillery::replication {

namespace {

/// Beside an engine, a restart loads all records of the log. Returns an estimate of the memory for one.
std::uint64_t replay_bytes_of(const record& kept) noexcept {
  constexpr std::uint64_t overhead = 512;
  return kept.weight() + overhead * (1 + kept.effects.size());
}

bool exceeds_memory(std::uint64_t replay_bytes, const replica_config& config) noexcept {
  const std::size_t most = config.memory == nullptr ? 0 : config.memory->limits().records_bytes_max;
  return most != 0 && replay_bytes > most;
}

}  // namespace

std::uint64_t persistence::durable(const ledger& data, const placement& place) const noexcept {
  const bool counts_held = !disk_.on_disk() || mutant(mutation::counts_before_sync);
  const std::uint64_t here = counts_held ? data.log().last_seq() : disk_.synced();
  return place.is_head() || mutant(mutation::commits_by_own_disk) ? here : std::min(here, disk_.above());
}

std::uint64_t persistence::committable(const ledger& data, const placement& place) const noexcept {
  return place.waits_for_disks() ? std::min(durable(data, place), data.log().last_seq()) : data.log().last_seq();
}

bool persistence::may_open(const ledger& data, const placement& place) const noexcept {
  if (mutant(mutation::opens_with_held)) return true;
  return !place.waits_for_disks() || (disk_.knows_epoch() && durable(data, place) >= last_at_adoption_);
}

void persistence::persist(const kept_item& what, const replica_step& step) {
  if (!disk_.on_disk()) return;
  step.out.keep(what);
  disk_.handed_out(weight_of(what));
}

void persistence::persist(record& next, std::uint64_t commit, const replica_step& step) {
  note_commit(commit, step);
  // At a restart, an engine or a copy may already have a later version of the object.
  const bool has_former = !disk_.has_engine() && (!disk_copy_.is_under_way() || mutant(mutation::suffix_beside_copy));
  if (has_former && has_appends(next)) {
    persist(kept_record{in_long_form(with_suffixes(next))}, step);
  } else if (has_short_deadlines(next)) {
    persist(kept_record{in_long_form(next)}, step);
  } else {
    kept_item kept = kept_record{std::move(next)};
    persist(kept, step);
    next = std::get<kept_record>(std::move(kept)).record;
  }
  disk_.holds(next.seq);
  disk_.took_record(step.now);
  if (disk_.has_engine()) replay_bytes_ += replay_bytes_of(next);
  space_.note_record(!next.effects.empty() && next.effects.front().what == object_effect::kind::erase);
  // The log must not grow much during a copy. So writes speed the copy up, beyond the limit of its bandwidth.
  constexpr std::uint64_t copied_for_each_written = 4;
  if (disk_copy_.is_under_way()) disk_copy_.hurry(copied_for_each_written * next.weight());
}

void persistence::begin_epoch(const ledger& data, const replica_step& step) {
  last_at_adoption_ = data.log().last_seq();
  persist(kept_epoch{step.place.view().epoch}, step);
  disk_.epoch_begins();
  // Deletes an `aside-…` that this process saved only because the chain had no disk.
  // Evidence (durable): the node is a replica of the same history, and its new log is synced.
  if (cover_ != 0 && step.place.is_replica() && branches_ == covered_in_)
    persist(kept_covered{std::exchange(cover_, 0)}, step);
}

void persistence::clear(const replica_step& step) {
  disk_copy_.end();
  space_.cleared();
  copied_item_ = 0;
  persist(kept_nothing{}, step);
  disk_.holds_nothing();
  persist_branches(step);
}

void persistence::begin_checkpoint(const version& base, const replica_step& step) {
  persist(kept_checkpoint{base}, step);
  if (disk_.has_engine()) persist(kept_elsewhere{}, step);
  persist_branches(step);
}

void persistence::persist(const checkpoint_part& part, const replica_step& step) {
  if (disk_.on_disk())
    persist(kept_part{part.sessions, disk_.has_engine() ? std::vector<object>{} : part.objects}, step);
}

void persistence::end_checkpoint(const version& base, const replica_step& step) {
  static_cast<void>(disk_.notes_commit(base.seq));  // the checkpoint says so
  persist(kept_whole{}, step);
  disk_.holds(base.seq);
}

bool persistence::begin_copy(const ledger& data, const replica_step& step) {
  if (!disk_.on_disk() || !data.is_whole() || disk_copy_.is_under_way() || data.log().last_seq() == 0) return false;
  disk_copy_.begin(data.log().last(), disk_.has_engine() ? 1 : step.objects.parts());
  const std::deque<session_row> rows = data.sessions().rows();
  copied_item_ = 0;
  space_.copy_begins();
  replay_bytes_ = 0;
  for (const session_row& each : rows) space_.copy_grows(weight_of(each));
  persist(kept_copy{data.log().last(), {rows.begin(), rows.end()}}, step);
  if (disk_.has_engine()) persist(kept_elsewhere{}, step);
  persist_branches(step);
  disk_copy_.wrote_piece(disk_.items(), 0, step.now);
  return true;
}

void persistence::continue_copy(const ledger& data, copy_id& next_copy, const replica_step& step) {
  // The records up to the base are not kept any more, so the objects must include their effects.
  if (data.commit() < disk_copy_.base().seq && !mutant(mutation::copies_uncommitted)) return;
  if (disk_copy_.copying != 0 || !disk_.has(disk_copy_.piece()) || disk_copy_.is_early(step.now)) return;
  std::size_t weight = 0;
  const std::size_t weight_max = disk_copy_.piece_size(step.config.append_bytes_max, step.now);
  if (auto objects = disk_copy_.next_objects(weight_max, weight); !objects.empty()) {
    persist(kept_part{{}, std::move(objects)}, step);
    space_.copy_grows(weight);
    return disk_copy_.wrote_piece(disk_.items(), weight, step.now);
  }
  if (disk_copy_.goes_on()) {
    copy_request next = disk_copy_.next(next_copy++, data.commit());
    return disk_.has_engine() ? step.out.sync_engine(next.which) : step.out.copy(next);
  }
  persist(kept_copied{}, step);
  copied_item_ = disk_.items();
  disk_copy_.end();
}

void persistence::abandon_copy() {
  disk_copy_.end();
  space_.copy_ends(false);
}

void persistence::measured(const disk_usage& usage) noexcept {
  if (!disk_.knows_nothing() && !usage.is_blocked) return;  // it may count a log that is discarded
  space_.measured(usage);
  if (copied_item_ == 0 || !disk_.has(copied_item_)) return;
  copied_item_ = 0;
  space_.copy_ends(true);
}

void persistence::manage_space(const ledger& data, const replica_step& step) {
  // Another program or an earlier copy has taken the space. This one would use up the reserve, and block all erasures.
  if (disk_copy_.is_under_way() && !space_.copy_fits()) abandon_copy();
  held_data held = disk_.has_engine() ? held_data{0, data.log().weight()} : count(data, step);
  held.can_copy = data.is_whole() && data.log().last_seq() != 0;
  space_.update(held, step.now);
  if (space_.take_measurement(step.now)) step.out.measure_disk();
  const bool is_too_long = exceeds_memory(replay_bytes_, step.config) && copied_item_ == 0 && space_.copy_fits();
  if (space_.wants_copy() || is_too_long) static_cast<void>(begin_copy(data, step));
}

held_data persistence::count(const ledger& data, const replica_step& step) {
  const std::uint64_t uncommitted = data.log().weight();
  if (step.direct == nullptr) return {std::nullopt, uncommitted};
  constexpr std::uint64_t for_object = 32;
  constexpr std::uint64_t for_lifetime = 48;
  const std::uint64_t all =
      step.direct->payload_bytes() + for_object * step.objects.size() + for_lifetime * data.lifetimes().objects();
  return {all - std::min(all, uncommitted), uncommitted};
}

void persistence::restore(restored& found) {
  kept_epoch_ = found.epoch;
  for (const record& each : found.records) replay_bytes_ += disk_.has_engine() ? replay_bytes_of(each) : 0;
  static_cast<void>(disk_.notes_commit(found.base.seq));
  branches_ = branch_history{std::move(found.branches)};
}

void persistence::end_restore(const ledger& data, const replica_step& step) {
  // An incomplete checkpoint is useless, and must not damage what is written after it.
  // Evidence (uncommitted): it never counted as a copy.
  if (data.log().last_seq() == 0) {
    persist(kept_nothing{}, step);
    persist_branches(step);
  }
  // What was read may have been only in a cache. It counts once this mark is on disk.
  persist(kept_mark{}, step);
  disk_.holds(data.log().last_seq());
  if (mutant(mutation::trusts_what_it_read)) disk_.synced(1);
}

view persistence::fit_to_disk(view alone, const ledger& data) const {
  if (!disk_.on_disk()) return alone;
  alone.storage = storage_mode::disk;
  // The mark of a restore is the same for each restore of a backup, and no epoch of a view.
  const bool is_new = is_epoch_of_restored(kept_epoch_) && alone.epoch > data.log().last().epoch;
  if (!is_new) alone.epoch = std::max(alone.epoch, kept_epoch_ + 1);
  return alone;
}

std::optional<std::vector<branch_point>> persistence::branches_for(const hello& peer, const placement& place) const {
  const bool needs_them = peer.role == link_role::learner && peer.epoch == place.view().epoch && place.is_tail();
  if (!needs_them || peer.speaks < stream_version_with_branches) return std::nullopt;
  return branches_.points();
}

bool persistence::note_branch(const view_transition& from, const own_past& past, const replica_step& step) {
  const version last = past.last;
  const std::uint64_t before = from.before.epoch;
  const std::uint64_t epoch = step.place.view().epoch;
  if (before == 0 && is_epoch_of_restored(kept_epoch_) && step.place.is_listed_as_replica()) {
    branches_.add_restored(epoch, last);
  } else if (!step.place.is_replica() || (from.was_replica && epoch - before < epoch_jump_min)) {
    return false;
  } else if (from.was_replica || (before != 0 && epoch - before >= epoch_jump_min)) {  // a force, also at a learner
    branches_.add({epoch, last, true});
  } else if (before == 0) {  // a founding, a force without a view, or the start of a chain whose view never changes
    const bool is_shared = step.place.follows_views() && !step.place.is_private();
    branches_.add({epoch, last, last.seq == 0 || (is_shared && epoch - last.epoch >= epoch_jump_min)});
  } else if (past.alone_epoch == before + 1 &&
             step.place.has_one_replica()) {  // R14 keeps the disks, `begun_again` does not
    // A replica that was forced before it took part again has not marked the force yet.
    const bool was_forced = epoch - std::max(last.epoch, branches_.history_begins()) >= epoch_jump_min;
    const auto stamp = static_cast<std::uint64_t>(step.now.time_since_epoch().count());
    branches_.add({epoch, last, was_forced || step.place.view().storage != storage_mode::disk, stamp});
  } else {  // a promotion
    return true;
  }
  persist_branches(step);
  return false;
}

void persistence::follow(branch_history of_tail, const replica_step& step) {
  const bool differs = of_tail != branches_;
  branches_ = std::move(of_tail);
  if (differs) persist(kept_branches{branches_.points()}, step);
}

bool persistence::is_in_chain(const branch_history& of_chain, const version& at_tail,
                              const ledger& data) const noexcept {
  // The branch points were lost with the log. A version alone does not identify a history.
  if (data.is_only_in_engine() && branches_.points().empty() && !of_chain.points().empty()) return false;
  return of_chain.has_committed(data.known_committed(), at_tail) &&
         !of_chain.has_parted_from(branches_, data.known_committed());
}

/// Evidence (durable), for the caller that then deletes the log: the tail has the committed records by R15, and the
/// view waits for the disk of a replica. Otherwise they are saved as `aside-…`.
/// Evidence (uncommitted), for the later records: an ordinary view change has left them out. If a branch has, they are
/// saved as `unconfirmed-…`.
void persistence::save_unshared(const branch_history& of_chain, const version& at_tail, bool is_chain_durable,
                                const ledger& data, const replica_step& step) {
  if (!disk_.on_disk() || mutant(mutation::erases_unshared_data)) return;
  if (!is_in_chain(of_chain, at_tail, data)) return set_aside(data, step);
  if (auto end = of_chain.left_out(data.log(), branches_, at_tail, step.place.view().epoch))
    persist(*std::move(end), step);
  const bool has_data = data.log().last_seq() != 0 || data.is_only_in_engine();
  if (is_chain_durable || !has_data || mutant(mutation::erases_only_disk)) return;
  if (std::exchange(covered_in_, of_chain) != of_chain || cover_ == 0) cover_ = disk_.items() + 1;  // a new number
  persist(kept_aside{data.known_committed(), cover_}, step);
  aside_item_ = disk_.items();
}

void persistence::set_aside(const ledger& data, const replica_step& step) {
  persist(kept_aside{data.known_committed()}, step);
  aside_item_ = disk_.items();
}

void persistence::expire(std::uint64_t commit, const replica_step& step) {
  // R15: after a restart, the replica must be able to tell that its last record was committed.
  if (const auto due = disk_.commit_note_at(commit); due && *due <= step.now) note_commit(commit, step);
  static_cast<void>(disk_copy_.is_early(step.now));  // the deadline has passed; `flush` continues the copy
}

void persistence::hash(detail::state_hash& into, time_point now, hash_scope scope) const {
  disk_.hash(into, now);
  disk_copy_.hash(into, now);
  space_.hash(into, now);
  if (space_.is_measured()) into.add(copied_item_);
  if (!scope.disks) return;
  into.add(last_at_adoption_);
  if (is_saving_engine()) into.add(aside_item_);
  if (cover_ != 0) into.add(cover_);
  branches_.hash(into);
}

void persistence::note_commit(std::uint64_t commit, const replica_step& step) {
  if (disk_.notes_commit(commit)) persist(kept_committed{commit, disk_.has_engine()}, step);
}

/// Call this after each item that lets the disk delete the earlier ones.
void persistence::persist_branches(const replica_step& step) {
  if (!branches_.points().empty()) persist(kept_branches{branches_.points()}, step);
}

}  // namespace artillery::replication
