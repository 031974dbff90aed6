#include "log/apply/applier.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <iterator>
#include <utility>

#include "artillery/error.hpp"
#include "log/mutant.hpp"

namespace artillery::replication::machines {

namespace {

constexpr duration machine_pause_min = std::chrono::seconds{1};
constexpr duration machine_pause_max = std::chrono::minutes{1};
/// A machine that may recover is retried for so long before it also asks for a snapshot. That is longer than a busy
/// volume or a shortage of descriptors usually lasts.
constexpr duration recovery_time_max = std::chrono::seconds{30};

constexpr const char* failed_machine_advice =
    ". It continues if it recovers at a retry, or with a snapshot of another node. If all state machines "
    "keep failing, remove the cause or correct the program, and restart the nodes: the entries are kept";
constexpr const char* unchecked_data_advice =
    ". Its data cannot be checked, so no snapshot replaces it. It continues if it recovers at a retry. "
    "Otherwise remove the cause or move its data away, and restart this node";

std::string skip_advice(std::uint64_t entry) {
  const std::string index = std::to_string(entry);
  return ". To discard the entry instead, check it with `artillery log show " + index +
         "`, and run `artillery log skip " + index + " --yes` (replicated_log::async_skip)";
}

std::string at_entries(const entry_range& failed) {
  if (failed.first == failed.last) return "at entry " + std::to_string(failed.first);
  return "at one of the entries " + std::to_string(failed.first) + " to " + std::to_string(failed.last);
}

}  // namespace

void applier::flush(local_log& log, const log_step& step, const digest_demand& demand) {
  if (log.is_open()) crashes_.start(log.stored().suspects, step);
  if (!pause_setting_) pause_setting_ = step.setup.config.pause_at;
  if (!running_ && !log.is_being_replaced() && !unchecked_position()) begin_next(log, demand, step);
  if (hashing_ && running_ != machine_job::kind::digest) hashing_->supervise(!takes_calls() || should_load(log), step);
  if (!running_ || is_stalled()) return;
  const bool applies = running_ == machine_job::kind::apply;
  if (!step.is_due(progressed_at_ + (applies ? step.setup.config.apply_timeout : step.setup.config.snapshot_timeout)))
    return;
  stall_ = "the state machine stalls after entry " + std::to_string(applied_) +
           ", and does not count until its call returns. " +
           "If it hangs, restart this node. If it needs so long, raise " +
           (applies ? "apply_timeout" : "snapshot_timeout");
  if (applies && given_ == 1)
    stall_ += ". If all nodes hang at this entry, restart them with log_config::pause_at set to " +
              std::to_string(applied_ + 1) + ". You can then take a backup, and skip it";
}

void applier::set_limits(const entry_limits& next) {
  applied_elsewhere_ = next.applied_elsewhere;
  // Only a machine that has recovered can confirm a hold, or supply a backup.
  if (next.waits_at < std::exchange(waits_at_, next.waits_at)) retry_.hurry();
  if (std::ranges::equal(skipped_, next.skipped)) return;
  skipped_.assign(next.skipped.begin(), next.skipped.end());
  if (!is_skipped(stopped_at())) return;
  pause_setting_ = 0;
  retry_.hurry();
  failure_ = cause_ +
             ". That entry is skipped now. The state machine continues when it has recovered and computed a digest. If "
             "it has no recover_after_exception, restart the nodes: the entries are kept";
}

bool applier::is_skipped(std::uint64_t index) const noexcept {
  return std::ranges::binary_search(skipped_, index);
}

std::uint64_t applier::pauses_at() const noexcept {
  const std::uint64_t asked = pause_setting_.value_or(0);
  const std::uint64_t fatal = crashes_.fatal_entry();
  const bool is_excused = applied_elsewhere_ >= fatal && crashes_.may_be_innocent();
  const bool is_fatal = fatal > applied_ && !is_excused && !is_skipped(fatal);
  return std::min(asked == 0 || is_skipped(asked) ? UINT64_MAX : asked, is_fatal ? fatal : UINT64_MAX);
}

void applier::pause(const log_step& step) {
  stopped_at_ = applied_ + 1;
  retry_.pause_before(stopped_at_, step.now);
  const bool is_fatal = stopped_at_ == crashes_.fatal_entry();
  cause_ = "the state machine is paused before entry " + std::to_string(stopped_at_) +
           (is_fatal ? ", since this node's process has ended twice while applying it" : " by log_config::pause_at");
  failure_ = cause_ +
             (is_fatal ? ". To try it again, remove the cause or correct the program, and restart the nodes"
                       : ". To continue, restart this node without that setting") +
             skip_advice(stopped_at_);
}

std::uint64_t applier::may_have() const noexcept {
  if (!is_state_known_ && phase_ != phase::lacking) return UINT64_MAX;
  return std::max({applied_, running_to(), unsure_to_});
}

void applier::run(machine_job job, const log_step& step) {
  running_ = job.what;
  given_ = job.entries.size();
  began_at_ = progressed_at_ = step.now;
  step.out.run(std::move(job));
}

void applier::begin_next(local_log& log, const digest_demand& demand, const log_step& step) {
  if (is_retrying() && !is_history_checked_) return;
  if (phase_ == phase::starting && log.stored().outvoted_at != 0 && !mutant(log_mutation::forgets_verdict))
    note_verdict(log.stored().outvoted_at, log);
  if (should_load(log)) {
    if (is_writing_ || (hashing_ && !mutant(log_mutation::repairs_during_digest)) || !log.is_settled()) return;
    // L12: only the chain can show that this database is from before its adoption.
    if (synced_ && applied_ > 0 && !log.stored().must_load && !is_history_checked_) return;
    if (synced_ && !log.stored().must_load) return log.change(disk::mark_loaded{false});  // L6, for its own snapshot
    return load(log, step);
  }
  if (phase_ == phase::starting && (!log.stored().must_load || mutant(log_mutation::forgets_partial_load)))
    return sync(step);
  const bool is_empty = phase_ == phase::starting || (phase_ == phase::working && applied_ == 0);
  if (outvoted_at_ != 0 && is_empty) {
    was_emptied_ = true;
    phase_ = phase::lacking;
    failure_ = "this node's state machine was outvoted, and waits for a snapshot of another node";
  }
  if (phase_ == phase::starting || (takes_calls() && applied_ + 1 < log.stored().first)) {
    retry_.end();
    phase_ = phase::lacking;
    stall_.clear();
  }
  if (!takes_calls()) return;
  // The machine has loaded the snapshot, or has passed it.
  if (log.stored().must_load && log.is_settled()) log.change(disk::mark_loaded{true, std::exchange(linked_bytes_, 0)});
  // After a crash, only the snapshot's index shows that this load has ended.
  if (log.stored().must_load && has_taken_snapshot_) return;
  if (is_retrying()) return continue_retry(log, step);
  if (wants_digest(log, demand, step)) return begin_digest(step);
  if (applied_ + 1 >= pauses_at() && applied_ < log.end().index) return pause(step);
  apply_next(log, demand.meets_at > applied_ ? std::min(demand.applies_to, demand.meets_at) : demand.applies_to, step);
}

void applier::load(const local_log& log, const log_step& step) {
  worked_before_load_ = takes_calls();
  phase_ = phase::loading;
  is_load_deferred_ = false;
  is_state_known_ = true;
  ready_.clear();
  const position checked = history_ && !unchecked_position() ? history_->position_at(applied_) : position{};
  run({.what = machine_job::kind::load_snapshot,
       .at = log.stored().snapshot.value().at,
       .verified_stamp = log.stored().verified_stamp,
       .checked = checked,
       .is_check_doubtful = checked == doubtful_},
      step);
}

void applier::retry(local_log& log, const log_step& step) {
  if (phase_ != phase::failed || outvoted_at_ != 0 || running_ || uses_snapshot(log) || !log.is_settled()) return;
  if (hashing_ && !mutant(log_mutation::repairs_during_digest)) return;
  if ((half_loaded_ && half_loaded_ != log.stored().snapshot) || !retry_.is_due(step)) return;
  if (log.stored().is_streamed) return log.change(disk::erase_snapshot{});  // a recovery closes the database
  retry_.begin(step.now);
  if (!half_loaded_) return run({machine_job::kind::recover}, step);
  log.trust_snapshot();
  load(log, step);
}

/// The digest is the last call of an attempt.
void applier::continue_retry(const local_log& log, const log_step& step) {
  if (applied_ < retry_.goal()) return apply_next(log, retry_.goal(), step);
  if (!hashing_) begin_digest(step);
}

std::optional<position> applier::unchecked_position() const noexcept {
  if (is_history_checked_ || !history_ || history_->log == 0 || applied_ == 0 ||
      mutant(log_mutation::ignores_history_id))
    return std::nullopt;
  return history_->position_at(applied_);
}

/// A load may leave the machine without an id until it has ended.
bool applier::has_lost_history(const local_log& log) const noexcept {
  const std::uint64_t from = log.stored().identified_from;
  return history_ && history_->log == 0 && from != 0 && applied_ >= from && !log.stored().must_load &&
         !mutant(log_mutation::takes_missing_history);
}

/// Nothing waits for the record. Without it, L7 checks only the index of a machine that has no id.
void applier::record_identity(std::uint64_t from, const local_log& log, const log_step& step) const {
  const std::uint64_t recorded = log.stored().identified_from;
  if (step.setup.has_directory && synced_ && (recorded == 0 ? from != 0 : from < recorded))
    step.run(disk::set_identified{from});
}

void applier::outvote(std::uint64_t index, local_log& log) {
  note_verdict(index, log);
  log.change(disk::set_verdict{index});
}

void applier::note_verdict(std::uint64_t index, local_log& log) {
  outvoted_at_ = index;
  was_emptied_ = false;
  log.distrust_snapshot();
  failure_ =
      "after entry " + std::to_string(index) +
      ", this state machine differs from that of most replicas, so this node serves nothing. Nothing was deleted. "
      "Check its data and its disk, that apply is deterministic, and that a changed digest has a new digest_version. "
      "Then start this node with an empty state machine: it loads a snapshot of another node. If it then differs "
      "again, check the sender of that snapshot, which the log names. If you have corrected "
      "its state or its digest instead, stop it and remove the file 'chain/machine/diverged' in the node's directory";
}

bool applier::should_load(const local_log& log) const noexcept {
  const std::optional<snapshot_info> snapshot = log.usable_snapshot();
  if (!snapshot || has_wrong_state()) return false;
  if (phase_ == phase::starting) return log.stored().must_load && !mutant(log_mutation::forgets_partial_load);
  if (!takes_calls())
    return log.stored().must_load && (is_load_deferred_ || snapshot->at.index >= std::max(applied_, failed_at_));
  return snapshot->at.index > applied_ && (!synced_ || applied_ + 1 < log.stored().first || log.stored().must_load);
}

bool applier::wants_digest(const local_log& log, const digest_demand& demand, const log_step& step) noexcept {
  if (hashing_) return false;
  if (!digested_at_) return true;
  return has_digests_ && applied_ != digested_at_ && schedule_.is_due(applied_, log.end().index, demand, step);
}

void applier::begin_digest(const log_step& step) {
  hashing_ = {.index = applied_, .began_at = step.now, .progressed_at = step.now};
  run({machine_job::kind::digest}, step);
}

void applier::end_digest(const machine_result& result, time_point now) {
  release(result.of);
  const digest_call call = std::exchange(hashing_, std::nullopt).value_or(digest_call{applied_, now});
  if (call.is_cancelled || !takes_calls()) return;
  // A digest may need what the first entries create.
  if (result.error && call.index == 0) return note_digest(0, {});
  if (result.error) {
    late_failure_ = result;
    return;
  }
  note_digest(mutant(log_mutation::digest_takes_late_index) ? applied_ : call.index, result);
  schedule_.note_digest(now - call.began_at, call.resumes, now);
}

void applier::apply_next(const local_log& log, std::uint64_t last, const log_step& step) {
  if (applied_ >= last) return;
  // An existing database acquires its id without a new entry.
  const position& end = log.end();
  if (is_history_checked_ && applied_ == end.index && end.epoch != 0 &&
      store_history({end.log, end.epoch, end.index}, step))
    return;
  if (applied_ >= log.applicable() || applied_ + 1 >= first_withheld()) return;
  if (ready_.empty()) prepare(log.in_memory(applied_ + 1, step.setup.piece_size()), log);
  if (ready_.empty()) {
    if (reading_ == 0 && step.is_due(reads_at_)) reading_ = step.run(disk::read{applied_ + 1, step.setup.piece_size()});
    return;
  }
  if (store_history({end.log, ready_epoch_, applied_ + 1, epoch_}, step)) return;
  const std::uint64_t interval = step.setup.config.digest_interval;
  const std::uint64_t next = applied_ + 1;
  const auto skipped = std::ranges::lower_bound(skipped_, next);
  const std::uint64_t before_skip = skipped == skipped_.end() ? UINT64_MAX : *skipped - next;
  const auto count = std::min<std::uint64_t>({ready_.size(), credit_.at_once(), retry_.group_max(next),
                                              crashes_.group_max(next), interval - applied_ % interval, last - applied_,
                                              first_withheld() - next, std::max<std::uint64_t>(before_skip, 1)});
  const auto rest = ready_.begin() + static_cast<std::ptrdiff_t>(count);
  machine_job job{machine_job::kind::apply, {std::make_move_iterator(ready_.begin()), std::make_move_iterator(rest)}};
  ready_.erase(ready_.begin(), rest);
  job.skips = before_skip == 0;
  job.trace = crashes_.trace_of({next, applied_ + count}, step.setup);
  run(std::move(job), step);
}

/// Returns false if the machine needs no new id.
bool applier::store_history(const history_id& next, const log_step& step) {
  if (!history_ || (history_->first <= next.first && history_->log == next.log && history_->epoch == next.epoch))
    return false;
  history_ = next;
  run({.what = machine_job::kind::store_history, .history = next}, step);
  return true;
}

void applier::prepare(const std::vector<batch>& batches, const local_log& log) {
  if (batches.empty() || !batches.front().holds(applied_ + 1)) return;
  ready_epoch_ = batches.front().last.epoch;
  for (const batch& each : batches) {
    if (each.last.epoch != ready_epoch_ || each.last.index > log.applicable()) return;
    bytes_applied_ += each.encoded.size();
    for (committed_entry& entry : each.entries_from(mutant(log_mutation::applies_whole_batch) ? 0 : applied_ + 1))
      ready_.push_back(std::move(entry));
  }
}

void applier::on_read(ticket which, const disk_result& result, const local_log& log, time_point now) {
  if (which != reading_) return;
  reading_ = 0;
  // Writers must not wait for a machine whose entries cannot be read. Damage leads to a snapshot instead.
  if (!running_) stall_ = takes_calls() && result.error && result.error != errc::damaged_data ? result.problem : "";
  if (result.batches.empty()) reads_at_ = now + machine_pause_min;
  if (takes_calls() && ready_.empty() && running_ != machine_job::kind::apply) prepare(result.batches, log);
}

void applier::write_snapshot(const local_log& log, const log_step& step) {
  is_writing_ = true;
  if (synced_) schedule_.note_snapshot(applied_, step.now);
  const position at{log.end().log, applied_ == log.end().index ? log.end().epoch : epoch_, applied_};
  run({.what = machine_job::kind::write_snapshot, .at = at}, step);
  if (mutant(log_mutation::applies_in_snapshot)) resume(machine_job::kind::write_snapshot);
}

void applier::resume(machine_job::kind of) noexcept {
  if (of == machine_job::kind::digest && hashing_) {
    hashing_->resumes = true;
    if (!has_tried_digest()) return;  // L8: an unchecked state gets no entries
  }
  release(of);
}

void applier::note_progress(machine_job::kind of, time_point now) noexcept {
  if (of == machine_job::kind::digest && hashing_) hashing_->progressed_at = now;
  if (running_ != of) return;
  progressed_at_ = now;
  stall_.clear();
}

void applier::release(machine_job::kind of) noexcept {
  if (running_ != of) return;
  running_.reset();
  stall_.clear();
}

void applier::finished(const machine_result& result, local_log& log, const log_step& step) {
  if (result.of == machine_job::kind::digest)
    end_digest(result, step.now);
  else
    end_call(result, log, step);
  if (!late_failure_ || (running_ && running_ != machine_job::kind::write_snapshot)) return;
  given_ = 0;
  if (takes_calls()) fail(*late_failure_, log, step.now);
  late_failure_.reset();
}

void applier::end_call(const machine_result& result, local_log& log, const log_step& step) {
  if (result.of == machine_job::kind::write_snapshot) {
    is_writing_ = false;
    if (!result.error) ++snapshots_written_;
    if (result.needs_recovery) late_failure_ = result;
    return release(result.of);
  }
  running_.reset();
  stall_.clear();
  if (result.error == errc::damaged_data && worked_before_load_ && applied_ + 1 >= log.stored().first) {
    // The machine was not called, and the journal has all that it needs.
    log.distrust_snapshot();
    phase_ = phase::working;
    return step.out.report(log_level::warning, result.problem);
  }
  if (result.error) return fail(result, log, step.now);
  if (!result.problem.empty()) step.out.report(log_level::warning, result.problem);
  if (result.of == machine_job::kind::recover && !result.has_recovered) return retry_.refuse();
  const duration took = step.now - began_at_;
  if (result.of == machine_job::kind::apply) {
    if (works()) credit_.note(applied_, applied_ + result.results.size(), took);
    applied_ += result.results.size();
    epoch_ = ready_epoch_;
    return schedule_.note_applied(applied_, hashing_.has_value(), step);
  }
  if (result.of == machine_job::kind::store_history) return record_identity(applied_ + 1, log, step);
  if (works() && result.last_applied != applied_)
    return fail({.problem = "last_applied returns " + std::to_string(result.last_applied)}, log, step.now);
  if (result.of == machine_job::kind::load_snapshot) note_load(result, log, step);
  if (phase_ == phase::loading && result.has_recovered) return defer_load(result);
  note_state(result);
  // The sync has made an id durable. A version of the program without ids may lose it.
  if (!history_ || history_->log != 0) record_identity(history_ ? 1 : 0, log, step);
}

/// L7: the load is repeated when the chain has checked the database that it replaces.
void applier::defer_load(const machine_result& found) {
  phase_ = phase::lacking;
  is_load_deferred_ = true;
  is_history_checked_ = false;
  history_ = found.history;
  applied_ = found.last_applied;
}

/// A machine that has recovered is checked like one that starts. It may have reopened any file.
void applier::note_state(const machine_result& result) {
  if (result.has_recovered) {
    is_history_checked_ = false;
    digests_.clear();
    digested_at_.reset();
    if (result.last_applied != applied_) epoch_ = 0;
  }
  if ((phase_ == phase::starting || result.has_recovered) && result.history)
    epoch_ = result.history->position_at(result.last_applied).epoch;
  if (result.is_durable && (!result.history || (result.last_applied == 0 && !result.has_unreplicated_data.has_value())))
    lacks_checks_ = true;
  history_ = result.history;
  linked_bytes_ = result.linked_bytes;
  is_state_known_ = true;
  unsure_to_ = 0;
  phase_ = phase::working;
  applied_ = result.last_applied;
  synced_ = result.is_durable ? std::optional{applied_} : std::nullopt;
}

void applier::note_digest(std::uint64_t index, const machine_result& result) {
  if (is_retrying() && index >= retry_.goal()) {  // an earlier one may have begun before a pause
    failure_.clear();
    retry_.succeed();
  }
  digested_at_ = index;
  has_digests_ = result.digest || index == 0;  // an empty machine may have none yet
  if (std::exchange(digest_version_, result.digest_version) != result.digest_version || !result.digest)
    digests_.clear();
  if (digests_.size() == machine_report::digests_max) digests_.erase(digests_.begin());
  if (result.digest) digests_.push_back({index, *result.digest});
}

void applier::note_load(const machine_result& result, local_log& log, const log_step& step) {
  ++snapshots_loaded_;
  has_taken_snapshot_ = result.has_taken_snapshot;
  if (has_taken_snapshot_) log.distrust_snapshot();
  epoch_ = log.stored().snapshot.value_or(snapshot_info{}).at.epoch;
  half_loaded_.reset();
  if (!is_retrying()) failure_.clear();
  digests_.clear();
  digested_at_.reset();
  if (std::exchange(outvoted_at_, 0) != 0) log.change(disk::set_verdict{});
  step.out.report(log_level::info,
                  "the state machine has loaded a snapshot of entry " + std::to_string(result.last_applied));
}

void applier::fail(const machine_result& result, local_log& log, time_point now) {
  // Failed attempts do not delay the request for a snapshot.
  if (!is_retrying()) {
    const bool repeats = now < returns_at_ + machine_pause_max;
    pause_ = repeats ? std::min(2 * pause_, machine_pause_max) : machine_pause_min;
    returns_at_ = now + pause_;
    fails_since_ = now;
  }
  const bool applies = result.of == machine_job::kind::apply;
  const entry_range failed{applied_ + 1, applied_ + std::max<std::size_t>(given_, 1)};
  if (applies) stopped_at_ = given_ == 1 ? failed.first : 0;
  if (applies && synced_) unsure_to_ = failed.last;  // it may have thrown after its commit
  if (applies && given_ > 1)
    retry_.note_failed_group(failed, now);
  else
    retry_.note_failure(applies || !ready_.empty() ? failed.last : 0, now);
  ready_.clear();
  if (result.of == machine_job::kind::load_snapshot) {
    half_loaded_ = log.stored().snapshot.value_or(snapshot_info{});
    log.distrust_snapshot();
  }
  if (result.error == errc::damaged_data) {
    phase_ = phase::lacking;
    failure_ = result.problem;
    return;
  }
  phase_ = phase::failed;
  if (has_wrong_state()) return;
  // The results are only a hint: an engine may fail before the first one, or after the last.
  if (applies) failed_at_ = std::max(failed_at_, std::min(failed.first + result.results.size(), failed.last));
  const bool recovers = result.of == machine_job::kind::recover;
  if (!recovers) {
    is_system_error_ = result.is_system_error;
    cause_ = "the state machine has failed " +
             (applies ? at_entries(failed) : "after entry " + std::to_string(applied_)) + ": " + result.problem;
  }
  if (result.may_have_data && !log.stored().has_log()) may_be_foreign_ = true;
  refuses_snapshots_ = result.refuses_snapshots;
  failure_ = cause_ + (recovers && !cause_.ends_with(result.problem) ? "; then " + result.problem : "") +
             (has_unchecked_data() ? unchecked_data_advice : failed_machine_advice);
  if (stopped_at() != 0 && !is_skipped(stopped_at_)) failure_ += skip_advice(stopped_at_);
}

std::uint64_t applier::lacks_snapshot(const log_step& step) const noexcept {
  // An entry that ends only this node's process shows a fault of its state.
  if (is_resting() && stopped_at_ == crashes_.fatal_entry() && applied_elsewhere_ >= stopped_at_) return stopped_at_;
  if ((phase_ != phase::lacking && !has_failed()) || is_retrying() || !step.is_due(returns_at_)) return 0;
  const bool may_recover = phase_ == phase::failed && !retry_.is_refused() && outvoted_at_ == 0;
  if (may_recover && !mutant(log_mutation::fault_takes_snapshot) && !step.is_due(fails_since_ + recovery_time_max))
    return 0;
  return std::max<std::uint64_t>({applied_, failed_at_, 1});
}

void applier::update_credit(bool counts, std::uint64_t newest, const log_step& step) noexcept {
  // A suspension forgets the lag. So frequent short calls must not cause one.
  constexpr duration short_call = std::chrono::milliseconds{200};
  const bool applies = running_.value_or(machine_job::kind::apply) == machine_job::kind::apply;
  if (!counts || (!applies && step.is_due(began_at_ + short_call))) return credit_.suspend();
  credit_.update(applied_, newest);
}

void applier::describe(machine_report& into) const {
  into.allows = credit_.limit().value_or(machine_report::no_limit);
  into.outvoted_at = outvoted_at_;
  if (outvoted_at_ != 0) return;
  into.digests = digests_;
  into.digest_version = digest_version_;
  if (is_stalled() || has_failed() || phase_ == phase::lacking || is_digest_stuck()) return;
  into.has_blocking_digest = has_blocking_digest();
  into.hashes_at = hashing_ ? hashing_->index : 0;
  into.digest_millis = static_cast<std::uint64_t>(schedule_.cost() / std::chrono::milliseconds{1});
  into.offer = works() && has_tried_digest() ? digest_offer::ready : digest_offer::soon;
}

void applier::describe(log_status& into) const {
  into.snapshots_written = snapshots_written_;
  into.snapshots_loaded = snapshots_loaded_;
  into.lacks_checks = lacks_checks_;
  into.stopped_at = stopped_at();
  into.skipped = skipped_;
}

}  // namespace artillery::replication::machines
