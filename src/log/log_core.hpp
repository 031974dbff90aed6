#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <system_error>
#include <vector>

#include "log/append/leadership.hpp"
#include "log/append/submissions.hpp"
#include "log/append/window_relief.hpp"
#include "log/apply/adoption.hpp"
#include "log/apply/applier.hpp"
#include "log/apply/apply_pace.hpp"
#include "log/apply/machine_fitness.hpp"
#include "log/backup/backup_source.hpp"
#include "log/digest/digest_check.hpp"
#include "log/journal/compaction.hpp"
#include "log/journal/journal_repair.hpp"
#include "log/journal/local_log.hpp"
#include "log/log_effects.hpp"
#include "log/peers/follower_requests.hpp"
#include "log/peers/peer_reports.hpp"
#include "log/read/barriers.hpp"
#include "log/read/change_watch.hpp"
#include "log/read/entry_reads.hpp"
#include "log/read/follower.hpp"
#include "log/skip/known_skips.hpp"
#include "log/skip/skip_call.hpp"
#include "log/status_change.hpp"
#include "log/transfer/donor.hpp"
#include "log/transfer/gap_repair.hpp"

namespace artillery::replication::machines {

/// The pure core of a `replicated_log`: see docs/internals/replicated-log.md. It coordinates its parts. Inputs only
/// note what has happened. Call `flush` at the start, after each group of inputs, and at the deadline.
class log_core {
public:
  explicit log_core(const log_setup& setup);

  // --- the user's calls ---

  /// Call this before the first flush. `barrier_passed` answers it.
  void adopt(ticket request, const log_context& given) { adoption_.ask(request, make_step(given)); }
  void submit(ticket request, bytes entry, std::optional<time_point> deadline, const log_context& given,
              const entry_condition& condition = {});
  void lead(ticket request, const log_context& given) { leadership_.lead(request, make_step(given)); }
  void wait_deposed(ticket request, std::uint64_t term, const log_context& given) {
    leadership_.wait_deposed(request, term, make_step(given));
  }
  void resign(ticket request, std::uint64_t term, const node_id& successor, const log_context& given) {
    leadership_.resign(request, term, successor, submissions_.term(), make_step(given));
  }
  /// An entry with a term has failed before it reached the core. That ends this node's term.
  void entry_dropped() noexcept { submissions_.term().close(); }
  /// Lets another node lead at once. Its only effects are calls of other nodes. Only `stop` may follow.
  void abdicate(const log_context& given) { leadership_.abdicate(own_report(), make_step(given)); }
  void trim(ticket request, std::uint64_t before, std::optional<time_point> deadline, const log_context& given);
  void barrier(ticket request, std::optional<time_point> deadline, const log_context& given);
  /// Ends like a barrier.
  void wait_applied(ticket request, std::uint64_t index, std::optional<time_point> deadline, const log_context& given) {
    barriers_.add_wait(request, index, deadline, make_step(given));
  }
  /// Waits until there is an entry. `from` 0 is the oldest one.
  void read(ticket request, std::uint64_t from, std::size_t bytes_max, const log_context& given);
  /// Answered by `barrier_passed`.
  void snapshot(ticket request, const log_context& given) {
    snapshots_.add(request, make_step(given));
    mark_all_changed();
  }
  /// `members`: the other nodes that can host a replica.
  void skip(ticket request, std::uint64_t index, const std::vector<known_node>& members,
            std::optional<time_point> deadline, const log_context& given);
  /// Somebody has called `try_barrier` since the last flush.
  void barrier_tried(time_point now) noexcept { pace_.note_caller(now); }
  /// The call gets no answer.
  void cancel(ticket request);
  /// Answers all calls. No input may follow.
  void stop(const log_context& given);

  // --- the chain ---

  void set_chain(chain_facts facts);
  /// This node's replica has committed an append. It may skip any.
  void committed(const window_bounds& bounds, const std::optional<batch>& appended, const log_context& given);
  void appended(ticket which, const append_outcome& outcome, const log_context& given);
  void queried(ticket which, std::error_code error, const window_page& page, const log_context& given);
  void called(std::uint64_t caller, const bytes& request, const log_context& given);
  void call_ended(ticket which, std::error_code error, const bytes& answer, const log_context& given);

  // --- jobs ---

  void finished(ticket which, const disk_result& result, const log_context& given);
  void finished(machine_result result, const log_context& given);
  /// The machine has called `resume_applying` in that job.
  void resume_applying(machine_job::kind of) noexcept {
    applier_.resume(of);
    entries_.has_changed = true;
  }
  /// The machine has made progress in that job.
  void machine_progressed(machine_job::kind of, time_point now) noexcept {
    applier_.note_progress(of, now);
    if (of == machine_job::kind::write_snapshot) compaction_.snapshot_progressed(now);
    mark_all_changed();
  }

  // --- the space budget ---

  void measured(const disk_usage& disk) noexcept {
    if (compaction_.measured(disk, applier_, log_)) entries_.has_changed = true;
  }
  [[nodiscard]] space_claim claim() const noexcept { return compaction::claim(applier_, log_); }

  /// Names why no snapshot could be written now; empty if one could.
  void set_snapshot_obstacle(const std::string& obstacle) {
    if (std::exchange(snapshot_obstacle_, obstacle) != obstacle) mark_all_changed();
  }

  /// Whether a snapshot takes disk space now.
  [[nodiscard]] bool has_snapshot_files() const noexcept {
    return log_.stored().snapshot || log_.stored().partial || applier_.is_writing_snapshot() || !log_.is_settled();
  }
  /// See `log_status::load_obstacle`.
  void set_load_obstacle(const std::string& obstacle, const log_context& given) {
    load_obstacle_ = obstacle;
    if (!obstacle.empty()) given.out.report(log_level::error, obstacle);
  }

  // --- backups ---

  /// While this is set, the files come to hold the whole state, and then only grow, up to a limit.
  void hold_files(bool holds) {
    holds_files_ = holds;
    backup_ = {};
  }
  /// Returns the state of the files once they are held: the snapshot, if there is one, and all entries after it.
  [[nodiscard]] std::optional<stored_state> held_files() const;
  /// The replica asks this part while the files are held. The driver takes the answer after each flush.
  [[nodiscard]] backup_source& backup() noexcept { return backup_; }

  /// Runs the parts whose inputs have changed, or whose deadline has come.
  void flush(const log_context& given);
  /// Makes the next flush run all parts.
  void mark_all_changed() noexcept { upkeep_.has_changed = true; }
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept;
  /// Whether the driver may keep `committed` back until any other input, or the deadline.
  [[nodiscard]] bool defers_commits() const noexcept { return pace_.is_pausing(); }
  /// Whether callers at this node wait for commits, or did so a moment ago. The replica is notified of that, since the
  /// chain delays only acknowledgements that nobody waits for.
  [[nodiscard]] bool is_awaited() const noexcept { return pace_.is_awaited(); }

  /// If this is set, the driver calls `stop`.
  [[nodiscard]] const std::optional<log_ending>& ending() const noexcept { return ending_; }
  /// L3 without a message: a barrier has passed if a strong read of the window's end returns this position.
  [[nodiscard]] std::optional<position> applied_position() const;
  /// Returns the position up to which this node needs no other one. Nothing if its machine does not work, or lags
  /// behind the window.
  [[nodiscard]] std::optional<position> stored_position() const noexcept;
  /// Returns what the replica must know, as of the last flush.
  [[nodiscard]] const copy_facts& facts() const noexcept { return facts_; }
  [[nodiscard]] log_status status() const;
  /// Whether the state has diverged, or is not of this log.
  [[nodiscard]] bool refuses_state() const noexcept {
    return is_wrong() || (ending_ && ending_->error == errc::foreign_data);
  }
  [[nodiscard]] bool is_leading() const noexcept { return leadership_.is_leading(); }
  [[nodiscard]] status_stamp stamp() const { return leadership_.stamp(upkeeps_, chain_); }

private:
  /// A part of the flush that can be skipped.
  struct flush_part {
    bool has_changed = true;
    time_point wakes_at = time_point::max();
  };

  /// Returns the context for this part if it must run.
  [[nodiscard]] std::optional<log_step> begin(flush_part& part, const log_context& given) noexcept;
  [[nodiscard]] bool is_steady() const;
  [[nodiscard]] bool adopts(const log_step& step);
  void flush_entries(const log_step& step, const std::optional<log_step>& upkeep);
  void compare_digests(const log_step& step);
  [[nodiscard]] log_step make_step(const log_context& given) noexcept;
  void check_kind(const window_bounds& bounds);
  void expect_kind(bool has_machines);
  void take(const batch& next, const log_step& step);
  [[nodiscard]] std::optional<peer_message> receive(const bytes& encoded, const machine_report& own, time_point now);
  void tend_snapshot(const log_step& step);
  [[nodiscard]] bool may_donate() const noexcept {
    return !is_wrong() && !digests_.is_contested() && applier_.outvoted_at() == 0;
  }
  void tend_copy(const log_step& step);
  void tend_skips(const log_step& step);
  [[nodiscard]] bool is_poisoned() const;
  [[nodiscard]] std::optional<std::string> backup_obstacle() const;
  void tend_failure(const log_step& step);
  void watch_blockage(const log_step& step);
  void catch_up(const machine_report& own, const log_step& step);
  [[nodiscard]] std::optional<position> new_beginning() const noexcept;
  [[nodiscard]] const char* activity() const noexcept;
  void serve_calls(const machine_report& own, const log_step& step);
  [[nodiscard]] bool awaits_adopter() const;
  void send_entries(const machine_report& own, const log_step& step);
  [[nodiscard]] log_append next_append(const machine_report& own) const;

  [[nodiscard]] bool has_started() const noexcept;
  [[nodiscard]] bool works() const noexcept;
  [[nodiscard]] bool has_state() const noexcept;
  [[nodiscard]] bool is_wrong() const noexcept { return applier_.has_wrong_state() || digests_.is_refused(); }
  [[nodiscard]] bool is_stalled() const noexcept { return applier_.is_stalled() || fitness_.is_slow(); }
  [[nodiscard]] bool has_stopped() const noexcept { return is_stalled() || applier_.has_failed() || is_wrong(); }
  [[nodiscard]] std::uint64_t needed_from() const noexcept;
  [[nodiscard]] std::vector<entry_range> lost_entries() const;
  [[nodiscard]] std::uint64_t stored_index() const noexcept;
  [[nodiscard]] bool has_machine_without_files() const noexcept;
  [[nodiscard]] bool is_far_ahead_of_machine() const noexcept;
  [[nodiscard]] bool can_continue_journal() const noexcept;
  [[nodiscard]] bool takes_entries() const noexcept;
  [[nodiscard]] std::uint64_t first() const noexcept;
  [[nodiscard]] std::uint64_t applied() const noexcept;
  [[nodiscard]] std::uint64_t own_index() const noexcept;
  [[nodiscard]] position own_position() const noexcept;
  [[nodiscard]] machine_state state() const noexcept;
  [[nodiscard]] const std::string& problem() const noexcept;
  [[nodiscard]] const std::string& acute_problem() const noexcept;
  [[nodiscard]] bool lacks_donor() const;
  [[nodiscard]] machine_report own_report() const;

  log_setup setup_;
  chain_facts chain_;
  ticket last_ticket_ = 0;
  time_point wakes_at_ = time_point::max();  // for the calls and the reports, which each flush serves
  flush_part entries_;                       // journal, state machine and `own_`
  flush_part upkeep_;                        // view, digests and repairs; it implies `entries_`
  std::uint64_t upkeeps_ = 0;                // flushes that ran the upkeep, or called for it
  machine_report own_;
  bool holds_files_ = false;
  copy_facts facts_;
  std::optional<time_point> halted_since_;  // the journal cannot be continued
  std::optional<time_point> all_failed_at_;
  std::optional<log_ending> ending_;
  std::string skip_wait_;
  std::string older_release_;  // why the chain refuses the log; kept until the next view or append
  std::string snapshot_obstacle_;
  std::string load_obstacle_;
  std::string reported_;  // the last problem

  local_log log_;
  follower follower_;
  adoption adoption_;
  applier applier_;
  known_skips skips_;
  skip_call skip_call_;
  apply_lag lag_;
  apply_pace pace_;
  machine_fitness fitness_;
  compaction compaction_;
  gap_repair repair_;
  journal_repair damage_;
  witnesses witnesses_;
  digest_check digests_;
  initial_digest initial_;
  donor donor_;
  snapshot_requests snapshots_;
  peer_reports peers_;
  follower_requests follower_requests_;
  change_watch changes_;
  submissions submissions_;
  leadership leadership_;
  window_relief relief_;
  barriers barriers_;
  entry_reads reads_;
  backup_source backup_;
};

}  // namespace artillery::replication::machines
