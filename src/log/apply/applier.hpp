#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "log/apply/crash_watch.hpp"
#include "log/apply/machine_retry.hpp"
#include "log/apply/write_credit.hpp"
#include "log/digest/digest_schedule.hpp"
#include "log/journal/local_log.hpp"
#include "log/log_effects.hpp"
#include "log/peers/peer_message.hpp"

namespace artillery::replication::machines {

/// L14: which entries the state machine may get.
struct entry_limits {
  std::span<const std::uint64_t> skipped{};  ///< in ascending order
  std::uint64_t waits_at = UINT64_MAX;       ///< it gets no entry from this one on
  std::uint64_t applied_elsewhere = 0;       ///< newest entry of another node's state machine
};

/// Makes all calls of the machine (L2, L6, L10), and knows its state.
class applier {
public:
  /// Starts the machine, loads a snapshot, or applies the next entries.
  void flush(local_log& log, const log_step& step, const digest_demand& demand = {});
  /// Call this before `flush` and `retry`.
  void set_limits(const entry_limits& next);
  /// The entries up to this one were waiting when this node started: see `crash_watch`.
  void end_backlog(std::uint64_t newest) noexcept { crashes_.end_backlog(newest); }
  /// Begins an attempt to continue a failed machine without another node, if one is due.
  void retry(local_log& log, const log_step& step);
  void finished(const machine_result& result, local_log& log, const log_step& step);
  void on_read(ticket which, const disk_result& result, const local_log& log, time_point now);
  // These two need `is_idle()` or `is_resting()`.
  void sync(const log_step& step) { run({machine_job::kind::sync}, step); }
  void write_snapshot(const local_log& log, const log_step& step);
  /// That call lets others run beside it.
  void resume(machine_job::kind of) noexcept;
  /// Restarts the time limit of that call.
  void note_progress(machine_job::kind of, time_point now) noexcept;
  /// L7: the chain has `unchecked_position()`, and that of the journal.
  void accept_history() noexcept { is_history_checked_ = true; }
  /// L7: the chain could check only the index of `unchecked_position()`.
  void doubt_history() noexcept { doubtful_ = unchecked_position(); }
  /// L7: whether the machine lacks the history id that this node has given to its own.
  [[nodiscard]] bool has_lost_history(const local_log& log) const noexcept;
  /// L8: stops the machine, also across restarts, until it starts empty and has loaded a snapshot of another node.
  void outvote(std::uint64_t index, local_log& log);
  /// Sets the writers' limit. `counts`: this node is complete.
  void update_credit(bool counts, std::uint64_t newest, const log_step& step) noexcept;

  /// Whether `applied()` is known, or does not matter since the state will be replaced.
  [[nodiscard]] bool has_started() const noexcept { return phase_ != phase::starting; }
  [[nodiscard]] bool works() const noexcept { return takes_calls() && !is_retrying(); }
  [[nodiscard]] bool has_failed() const noexcept { return phase_ == phase::failed || is_retrying(); }
  [[nodiscard]] bool is_retrying() const noexcept { return retry_.is_active(); }
  /// Returns the entry at which it has failed or is paused; 0 if there is none, or it is one of several.
  [[nodiscard]] std::uint64_t stopped_at() const noexcept {
    return has_failed() && stopped_at_ > applied_ ? stopped_at_ : 0;
  }
  /// Whether it has a sound state just before that entry, and waits there.
  [[nodiscard]] bool is_resting() const noexcept {
    return stopped_at() == applied_ + 1 && stopped_at_ >= first_withheld() && takes_calls() && !running_ &&
           is_history_checked_;
  }
  /// Whether only a snapshot or a restart can repair it.
  [[nodiscard]] bool cannot_recover() const noexcept { return has_failed() && retry_.is_refused(); }
  /// Returns the last entry of a running `apply`; otherwise 0.
  [[nodiscard]] std::uint64_t running_to() const noexcept {
    return running_ == machine_job::kind::apply ? applied_ + given_ : 0;
  }
  /// L14: returns the newest entry that it may have, or may have after a restart.
  [[nodiscard]] std::uint64_t may_have() const noexcept;
  /// Whether it cannot recover from an error that a new process may not have.
  [[nodiscard]] bool needs_restart() const noexcept { return cannot_recover() && is_system_error_; }
  /// Returns where it has failed, and why.
  [[nodiscard]] const std::string& cause() const noexcept { return cause_; }
  /// Whether it has thrown before it named its index. It may then have entries that L7 could not check.
  [[nodiscard]] bool has_unknown_state() const noexcept { return has_failed() && !is_state_known_; }
  /// L12: whether that state may be a database from elsewhere, which no snapshot may replace.
  [[nodiscard]] bool has_unchecked_data() const noexcept {
    return (has_unknown_state() && may_be_foreign_) || (has_failed() && refuses_snapshots_);
  }
  [[nodiscard]] std::uint64_t outvoted_at() const noexcept { return outvoted_at_; }
  /// Whether it still has the state that was outvoted. Only an operator removes that.
  [[nodiscard]] bool has_wrong_state() const noexcept { return outvoted_at_ != 0 && !was_emptied_; }
  [[nodiscard]] bool is_stalled() const noexcept { return !stall_.empty(); }
  [[nodiscard]] bool is_idle() const noexcept { return works() && !running_; }
  [[nodiscard]] bool is_writing_snapshot() const noexcept { return is_writing_; }
  /// Whether the machine writes or loads a snapshot, or will load one next.
  [[nodiscard]] bool uses_snapshot(const local_log& log) const noexcept {
    return is_writing_ || phase_ == phase::loading || should_load(log);
  }
  [[nodiscard]] std::uint64_t applied() const noexcept { return applied_; }
  /// Returns the epoch of that entry; 0 if it is not known.
  [[nodiscard]] std::uint64_t epoch() const noexcept { return epoch_; }
  /// Returns the position that its history id names, until `accept_history`. The machine gets no call meanwhile.
  [[nodiscard]] std::optional<position> unchecked_position() const noexcept;
  /// Whether it was asked for a digest since its start or its last load.
  [[nodiscard]] bool has_tried_digest() const noexcept { return digested_at_.has_value(); }
  [[nodiscard]] const std::vector<state_digest>& digests() const noexcept { return digests_; }
  [[nodiscard]] std::uint64_t digest_version() const noexcept { return digest_version_; }
  /// Returns the index up to which the machine has synced. Nothing for a machine in memory.
  [[nodiscard]] std::optional<std::uint64_t> synced() const noexcept { return synced_; }
  [[nodiscard]] const write_credit& credit() const noexcept { return credit_; }
  /// Returns the size of all entries that it was given.
  [[nodiscard]] std::uint64_t bytes_applied() const noexcept { return bytes_applied_; }
  /// Returns the lowest index of a snapshot that must now come from another node; 0 if none must.
  [[nodiscard]] std::uint64_t lacks_snapshot(const log_step& step) const noexcept;

  [[nodiscard]] const std::string& problem() const noexcept {
    if (is_stalled()) return stall_;
    return is_digest_stuck() && outvoted_at_ == 0 ? hashing_->problem : failure_;
  }
  [[nodiscard]] duration digest_cost() const noexcept { return schedule_.cost(); }
  [[nodiscard]] bool has_blocking_digest() const noexcept { return schedule_.pauses_entries(); }
  void describe(machine_report& into) const;
  void describe(log_status& into) const;

private:
  enum class phase : std::uint8_t { starting, loading, working, lacking, failed };

  [[nodiscard]] bool takes_calls() const noexcept { return phase_ == phase::working && outvoted_at_ == 0; }
  void run(machine_job job, const log_step& step);
  void begin_next(local_log& log, const digest_demand& demand, const log_step& step);
  void continue_retry(const local_log& log, const log_step& step);
  [[nodiscard]] bool is_skipped(std::uint64_t index) const noexcept;
  [[nodiscard]] std::uint64_t pauses_at() const noexcept;
  [[nodiscard]] std::uint64_t first_withheld() const noexcept { return std::min(waits_at_, pauses_at()); }
  void pause(const log_step& step);
  void load(const local_log& log, const log_step& step);
  void defer_load(const machine_result& found);
  void note_state(const machine_result& result);
  void record_identity(std::uint64_t from, const local_log& log, const log_step& step) const;
  void note_verdict(std::uint64_t index, local_log& log);
  [[nodiscard]] bool should_load(const local_log& log) const noexcept;
  [[nodiscard]] bool is_digest_stuck() const noexcept { return hashing_ && !hashing_->problem.empty(); }
  [[nodiscard]] bool wants_digest(const local_log& log, const digest_demand& demand, const log_step& step) noexcept;
  void begin_digest(const log_step& step);
  void end_digest(const machine_result& result, time_point now);
  void end_call(const machine_result& result, local_log& log, const log_step& step);
  void release(machine_job::kind of) noexcept;
  void apply_next(const local_log& log, std::uint64_t last, const log_step& step);
  [[nodiscard]] bool store_history(const history_id& next, const log_step& step);
  void note_digest(std::uint64_t index, const machine_result& result);
  void note_load(const machine_result& result, local_log& log, const log_step& step);
  void prepare(const std::vector<batch>& batches, const local_log& log);
  void fail(const machine_result& result, local_log& log, time_point now);

  phase phase_ = phase::starting;
  std::optional<machine_job::kind> running_;  // keeps all other calls out
  std::size_t given_ = 0;                     // entries in that call
  bool is_writing_ = false;
  bool worked_before_load_ = false;
  bool is_load_deferred_ = false;
  bool is_state_known_ = false;
  bool may_be_foreign_ = false;
  bool refuses_snapshots_ = false;
  bool lacks_checks_ = false;
  time_point began_at_{};
  time_point progressed_at_{};
  std::uint64_t applied_ = 0;
  std::uint64_t epoch_ = 0;  // of that entry; 0: not known
  std::optional<std::uint64_t> synced_;
  std::uint64_t bytes_applied_ = 0;
  write_credit credit_;

  std::deque<committed_entry> ready_;  // the next ones
  std::uint64_t ready_epoch_ = 0;
  ticket reading_ = 0;
  time_point reads_at_ = time_point::min();

  std::optional<history_id> history_;  // as the machine has it
  bool is_history_checked_ = false;
  std::optional<position> doubtful_;
  bool has_taken_snapshot_ = false;  // in the last load
  std::uint64_t outvoted_at_ = 0;
  bool was_emptied_ = false;  // since that verdict

  bool has_digests_ = true;
  std::optional<std::uint64_t> digested_at_;
  std::uint64_t digest_version_ = 0;
  std::vector<state_digest> digests_;
  digest_schedule schedule_;
  std::optional<digest_call> hashing_;
  std::optional<machine_result> late_failure_;  // of a digest or a snapshot; it waits for the call beside that one

  std::vector<std::uint64_t> skipped_;
  std::uint64_t waits_at_ = UINT64_MAX;
  std::uint64_t applied_elsewhere_ = 0;
  std::optional<std::uint64_t> pause_setting_;  // `log_config::pause_at`; 0 once it has ended
  crash_watch crashes_;
  std::uint64_t stopped_at_ = 0;
  std::uint64_t unsure_to_ = 0;  // last entry of a call that has thrown, until the machine names its index

  machine_retry retry_;
  std::optional<snapshot_info> half_loaded_;  // only a load can repair the machine
  bool is_system_error_ = false;
  std::string cause_;
  std::string failure_;
  std::string stall_;
  std::uint64_t failed_at_ = 0;
  duration pause_{};
  time_point returns_at_ = time_point::min();
  time_point fails_since_{};
  std::uint64_t snapshots_written_ = 0;
  std::uint64_t linked_bytes_ = 0;  // of the snapshot that was just loaded
  std::uint64_t snapshots_loaded_ = 0;
};

}  // namespace artillery::replication::machines
