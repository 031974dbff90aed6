#include "log/log_core.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "artillery/error.hpp"
#include "log/apply/adoption.hpp"
#include "log/mutant.hpp"
#include "replication/interface/epochs.hpp"

namespace artillery::replication::machines {

namespace {

constexpr const char* older_release_advice = "a replica runs a release without a replicated log: upgrade it";

}  // namespace

/// The window may reach `log_append::overfull` times `memory_bytes`, and must leave memory for the other objects.
log_core::log_core(const log_setup& setup) : setup_{setup} {
  const std::size_t allowed = std::max<std::size_t>(setup.budget_bytes / 8, 1024);
  if (setup.budget_bytes != 0) setup_.config.memory_bytes = std::min(setup.config.memory_bytes, allowed);
}

log_step log_core::make_step(const log_context& given) noexcept {
  return {given, setup_, chain_, last_ticket_, wakes_at_};
}

// --- the user's calls ---

void log_core::submit(ticket request, bytes entry, std::optional<time_point> deadline, const log_context& given,
                      const entry_condition& condition) {
  follower_requests_.note_writer(given.now);
  submissions_.submit(request, std::move(entry), deadline, make_step(given), condition);
}

void log_core::trim(ticket request, std::uint64_t before, std::optional<time_point> deadline,
                    const log_context& given) {
  if (setup_.has_machine) return given.out.trimmed(request, errc::invalid_argument);
  mark_all_changed();
  peers_.follow_view(make_step(given));
  log_append what = next_append(own_report());
  what.kept_from = before;
  submissions_.trim(request, std::move(what), deadline, make_step(given));
}

void log_core::barrier(ticket request, std::optional<time_point> deadline, const log_context& given) {
  barriers_.add(request, deadline, make_step(given));
}

void log_core::read(ticket request, std::uint64_t from, std::size_t bytes_max, const log_context& given) {
  reads_.add(request, from, bytes_max, make_step(given));
}

void log_core::skip(ticket request, std::uint64_t index, const std::vector<known_node>& members,
                    std::optional<time_point> deadline, const log_context& given) {
  mark_all_changed();
  follower_.doubt();
  skip_call_.begin(request, index, members, deadline, make_step(given));
}

void log_core::cancel(ticket request) {
  skip_call_.cancel(request);
  submissions_.cancel(request);
  leadership_.cancel(request);
  barriers_.cancel(request);
  reads_.cancel(request);
  snapshots_.cancel(request);
  adoption_.cancel(request);
}

void log_core::stop(const log_context& given) {
  const log_step step = make_step(given);
  if (ending_) given.out.report(log_level::error, ending_->problem);
  if (ending_) submissions_.refuse(errc::not_running, ending_->problem, step);
  submissions_.stop(step);
  leadership_.stop(step);
  abdicate(given);
  barriers_.fail(errc::not_running, step);
  reads_.fail(errc::not_running, step);
  snapshots_.fail(errc::not_running, step);
  skip_call_.stop(step);
  adoption_.fail(ending_ ? ending_->error : make_error_code(errc::not_running), step);
}

// --- the chain and the other nodes ---

void log_core::set_chain(chain_facts facts) {
  mark_all_changed();
  if (facts.epoch != chain_.epoch) older_release_.clear();
  chain_ = std::move(facts);
}

void log_core::committed(const window_bounds& bounds, const std::optional<batch>& appended, const log_context& given) {
  if (!mutant(log_mutation::flush_misses_commit)) entries_.has_changed = true;
  older_release_.clear();
  follower_.note(bounds);
  if (skips_.note(bounds.skips)) mark_all_changed();
  leadership_.known().note(bounds.term, make_step(given));
  if (follower_.checked_in() != 0) check_kind(bounds);
  if (appended) take(*appended, make_step(given));
}

void log_core::appended(ticket which, const append_outcome& outcome, const log_context& given) {
  if (adoption_.is_active()) return adoption_.appended(outcome, given.now);
  entries_.has_changed = true;
  if (skip_call_.appended(which, outcome, make_step(given))) return follower_.doubt();
  const bool was_relief = relief_.finished(which);
  // Only a replica is notified when the window shrinks.
  if (outcome.error == errc::store_full || (was_relief && !peers_.is_at_replica())) follower_.doubt();
  if (was_relief) return;
  if (outcome.error == errc::unsupported_version)
    older_release_ = outcome.problem.empty() ? older_release_advice : outcome.problem;
  if (!outcome.error) {
    older_release_.clear();
    follower_.note_trim(submissions_.trims_before(which));
  }
  const log_step step = make_step(given);
  if (leadership_.appended(which, outcome, step)) return follower_.hint(outcome.error ? 0 : outcome.first - 1);
  submissions_.appended(which, relief_.judge(outcome, follower_.bounds(), step), step);
  follower_.hint(submissions_.newest());
}

void log_core::queried(ticket which, std::error_code error, const window_page& page, const log_context& given) {
  const log_step step = make_step(given);
  if (leadership_.known().answered(which, error, page, step)) return;
  if (adoption_.is_active()) return adoption_.queried(error, page, given.now);
  entries_.has_changed = true;
  if (follower_.is_poll(which) || (!error && skips_.note(page.bounds.skips))) mark_all_changed();
  if (follower_.is_poll(which) && !error) skips_.note_check(page.bounds.skips);
  const position asked = follower_.answered(which, error, page, step);
  barriers_.answered(which, error ? std::nullopt : std::optional{page.bounds.last.index}, step.now);
  damage_.on_batches(which, page.batches, step);
  if (error == errc::unsupported_version) {
    older_release_ = older_release_advice;
    submissions_.refuse(error, older_release_, step);
    barriers_.fail(error, step);
    leadership_.refuse(error, step);
  }
  if (error) return;
  check_kind(page.bounds);
  if (has_machine_without_files()) ending_ = unknown_state(applied());
  if (!page.has_position && !mutant(log_mutation::ignores_lost_position))
    ending_ = asked == applier_.unchecked_position() ? other_history(asked.index)
                                                     : lost_position(asked, page.bounds.last, log_.end().index);
  if (page.is_position_doubtful && asked == applier_.unchecked_position()) applier_.doubt_history();
  if (applier_.applied() > 0 && applier_.applied() < page.bounds.adopted_at &&
      !mutant(log_mutation::replaces_older_database))
    ending_ = older_than_adoption(applied(), page.bounds.adopted_at);
  for (const batch& each : page.batches) take(each, step);
}

void log_core::check_kind(const window_bounds& bounds) {
  if (bounds.last.log != 0) expect_kind(bounds.has_machines);
}

void log_core::expect_kind(bool has_machines) {
  if (has_machines == setup_.has_machine) return;
  ending_ = {errc::invalid_configuration,
             has_machines ? "the log of this chain has state machines: give this node one, too"
                          : "the log of this chain has no state machines: run it without one here, too"};
}

void log_core::take(const batch& next, const log_step& step) {
  submissions_.recognise(next, step);
  if (!takes_entries() || !next.holds(log_.end().index + 1)) return;
  // What the machine has beyond the journal is of no later epoch than the checked position.
  const position own = own_position();
  const bool fits_machine = own == log_.end() || next.last.epoch <= own.epoch;
  if ((!next.continues(log_.end()) || !fits_machine) && !mutant(log_mutation::ignores_lost_position))
    return follower_.doubt();
  log_.take(next, step);
}

void log_core::called(std::uint64_t caller, const bytes& request, const log_context& given) {
  mark_all_changed();
  const machine_report own = own_report();
  peer_message message = receive(request, own, given.now).value_or(peer_message{});
  if (changes_.hold(caller, message, given.now)) return;
  if (is_wrong() || (!may_donate() && message.what == peer_message::kind::snapshot))
    message.what = peer_message::kind::report;
  const bool is_snapshot_held = holds_files_ && log_.usable_snapshot();
  const bool can_snapshot =
      setup_.has_machine && !is_snapshot_held && own.state == machine_state::complete && compaction_.problem().empty();
  const auto supply = applier_.is_writing_snapshot() ? snapshot_supply::in_progress : snapshot_supply::on_request;
  donor_.serve(caller, message, own, can_snapshot ? supply : snapshot_supply::none, log_, make_step(given));
}

void log_core::call_ended(ticket which, std::error_code error, const bytes& answer, const log_context& given) {
  const log_step step = make_step(given);
  mark_all_changed();
  const std::optional<peer_message> reply = error ? std::nullopt : receive(answer, own_report(), step.now);
  const std::uint64_t before = log_.end().index;
  for (std::size_t i = 0; reply && i < reply->batches.size(); ++i) take(reply->batches[i], step);
  peers_.call_ended(which, error);
  skip_call_.call_ended(which, error, answer);
  // The query also makes the client of a follower look for a new view.
  if (changes_.call_ended(which, reply, follower_.bounds()) || (!reply && setup_.is_follower)) follower_.doubt();
  damage_.on_batches(which, reply ? reply->batches : std::vector<batch>{}, step);
  repair_.call_ended(which, reply, log_.end().index > before, step);
}

/// Returns nothing for a message that is malformed, or of another log. A chain that was forced from this one has the
/// same log, but other entries.
std::optional<peer_message> log_core::receive(const bytes& encoded, const machine_report& own, time_point now) {
  std::optional<peer_message> message = decode_peer_message(encoded);
  if (!message || (own.log != 0 && message->from.log != 0 && message->from.log != own.log)) return std::nullopt;
  const bool is_ahead = chain_.epoch != 0 && message->from.checked_in > chain_.epoch;
  if (is_ahead && !are_of_one_chain(message->from.checked_in, chain_.epoch)) return std::nullopt;
  peers_.note(message->from, own, now);
  skip_call_.note(message->from);
  if (skips_.is_outdated_by(message->from, chain_)) follower_.doubt();
  if (!message->from.is_follower) leadership_.note(message->from);
  donor_.holds().note_report(message->from, now, setup_);
  if (message->from.is_follower) follower_requests_.note(message->from, now);
  // The first entry decides the kind of the log. That of a follower must not end the logs of the replicas.
  if (setup_.is_follower && message->from.can_apply && !message->from.is_of_0_3) expect_kind(message->from.has_machine);
  if (message->from.checked_in < chain_.epoch) return message;
  follower_.hint(message->from.last);
  // A node that takes no entries does not poll for them. But a donor serves only nodes that know the id of its log.
  const bool misses_start = own.log == 0 && message->from.log != 0 && !takes_entries();
  if (misses_start || message->from.kept_from > own.kept_from) follower_.doubt();
  return message;
}

// --- jobs ---

void log_core::finished(ticket which, const disk_result& result, const log_context& given) {
  const log_step step = make_step(given);
  mark_all_changed();
  log_.finished(which, result, step);
  if (!log_.is_open()) ending_ = {result.error, result.problem};
  applier_.on_read(which, result, log_, step.now);
  reads_.on_read(which, result, step);
  backup_.on_read(which, result);
  repair_.on_written(which, result, step);
  damage_.finished(which, result, step);
  if (donor_.awaits(which)) donor_.on_read(which, result, own_report(), step);
}

void log_core::finished(machine_result result, const log_context& given) {
  if (adoption_.is_active()) return adoption_.finished(result, log_);
  adoption_.check_start(result, log_);
  const log_step step = make_step(given);
  const std::uint64_t next = applier_.applied() + 1;
  entries_.has_changed = true;
  if (result.of != machine_job::kind::apply) mark_all_changed();
  applier_.finished(result, log_, step);
  witnesses_.note(result, log_.stored(), step);
  if (result.error == errc::foreign_data) ending_ = {result.error, result.problem};
  if (result.history && applier_.has_lost_history(log_)) ending_ = missing_history(applied());
  if (result.of == machine_job::kind::write_snapshot) compaction_.snapshot_written(result, log_, step.now);
  if (result.of == machine_job::kind::write_snapshot && result.error) snapshots_.fail(result.error, step);
  if (result.of == machine_job::kind::apply && !result.error && !std::ranges::binary_search(skips_.entries(), next))
    submissions_.note_results(next, std::move(result.results));
  if (result.has_recovered && !result.error) {
    follower_.check_again();
    digests_.start_over();
  }
  if (result.of != machine_job::kind::load_snapshot || result.error) return;
  if (!digests_.is_confirmed()) submissions_.skip_to(applied(), {}, step);
  digests_ = {};
}

// --- decisions ---

std::optional<log_step> log_core::begin(flush_part& part, const log_context& given) noexcept {
  if (!part.has_changed && given.now < part.wakes_at) return std::nullopt;
  part = {.has_changed = false};
  return log_step{given, setup_, chain_, last_ticket_, part.wakes_at};
}

/// Whether new entries cannot affect the upkeep: nothing is being compared, repaired or backed up, and no pause or hold
/// lies ahead.
bool log_core::is_steady() const {
  if (applied() < std::max(setup_.config.pause_at, log_.stored().suspects.range.last)) return false;
  const std::uint64_t last = log_.end().index;
  return works() && state() == machine_state::complete && acute_problem().empty() && !holds_files_ && applied() > 0 &&
         own_index() == last && last + 1 >= std::max(follower_.bounds().first, follower_.bounds().kept_from) &&
         skips_.is_settled() && !skips_.has_hold() && !repair_.download().is_active() && !peers_.is_any_comparing() &&
         !witnesses_.arranges_meeting();
}

void log_core::flush(const log_context& given) {
  wakes_at_ = time_point::max();
  const log_step step = make_step(given);
  if (!submissions_.empty() || !barriers_.empty() || !reads_.empty() || holds_files_) pace_.note_caller(step.now);
  const bool was_steady = is_steady();
  if (!was_steady) mark_all_changed();
  const std::optional<log_step> upkeep = begin(upkeep_, given);
  if (!ending_ && adoption_.is_pending() && adopts(step)) return;
  if (upkeep && !ending_ && setup_.has_machine) tend_skips(*upkeep);
  if (upkeep && !ending_) tend_failure(*upkeep);
  if (ending_) {
    facts_ = {.has_entries = facts_.has_entries};
    return;
  }
  if (pace_.update(log_.end().index, step) || upkeep) entries_.has_changed = true;
  if (const auto entries = begin(entries_, given)) {
    flush_entries(*entries, upkeep);
    if (!was_steady || !is_steady()) mark_all_changed();
  }
  serve_calls(own_, step);
  leadership_.flush({own_, peers_, submissions_, follower_.newest(), compaction_.writes_backup(applier_)}, step);
  own_.term = leadership_.report();
  facts_.awaited_epoch = leadership_.awaited_epoch();
  skip_call_.flush({own_, skips_.of_chain(), follower_.bounds().last.index, peers_.is_at_replica()}, step);
  if (backup_.is_asked()) backup_.flush(held_files(), log_.stored(), backup_obstacle(), step);
  peers_.flush(own_, step);
  changes_.flush(own_, follower_.bounds(), follower_.newest(), peers_, step);
  if ((upkeep && !mutant(log_mutation::status_misses_others)) || upkeep_.has_changed) ++upkeeps_;
  if (setup_.has_machine) lag_.update(applied(), follower_.bounds().last.index, step.now);
}

/// L12: returns whether the ordinary start must wait. Calls only expire meanwhile.
bool log_core::adopts(const log_step& step) {
  if (adoption_.is_active()) peers_.follow_view(step);
  ending_ = adoption_.flush(log_, follower_, peers_, step);
  if (ending_ || !adoption_.is_active()) return false;
  entries_ = {};
  log_.flush(0, step);
  submissions_.expire("this node is adopting its database", step);
  barriers_.flush(std::nullopt, step);
  skip_call_.flush({own_, std::nullopt, 0, false}, step);
  if (backup_.is_asked()) backup_.flush({}, log_.stored(), "it is adopting its database", step);
  own_ = own_report();
  peers_.flush(own_, step);
  changes_.flush(own_, follower_.bounds(), follower_.newest(), peers_, step);
  ++upkeeps_;
  return true;
}

/// `upkeep`: set if that part runs, too.
void log_core::flush_entries(const log_step& step, const std::optional<log_step>& upkeep) {
  if (upkeep) peers_.follow_view(*upkeep);
  if (upkeep) follower_requests_.expire(*upkeep);
  if (upkeep && log_.is_open() && setup_.has_machine) compare_digests(*upkeep);
  if (upkeep && log_.is_open()) tend_snapshot(*upkeep);
  if (log_.is_open()) tend_copy(step);
  own_ = own_report();
  if (upkeep) donor_.flush(own_, *upkeep);
  if (has_started()) {
    const std::uint64_t next = takes_entries() ? log_.end().index + 1 : 0;
    if (follower_.poll_window(own_position(), applier_.unchecked_position(), next, step)) skips_.begin_check();
    if (upkeep) catch_up(own_, *upkeep);
  }
  log_.flush(applied(), step);
  watch_blockage(step);
  facts_.stored = stored_position();
  facts_.has_entries = own_position().index > 0;
  facts_.is_unfit = fitness_.judge_unfit(has_stopped(), own_.state, step);
  facts_.complete_others = peers_.complete_others(chain_);
  facts_.counted_in = chain_.epoch;
  if (problem() == reported_) return;
  reported_ = problem();
  step.out.report(reported_.empty() ? log_level::info : log_level::warning,
                  reported_.empty() ? "the log's last problem is over" : reported_);
}

void log_core::compare_digests(const log_step& step) {
  if (follower_.checked_in() != 0 && !follower_.is_checking_again()) applier_.accept_history();
  witnesses_.flush(applier_, follower_, peers_, log_, step);
  if (const std::uint64_t index = digests_.flush(applier_, follower_, peers_, witnesses_, step)) {
    applier_.outvote(index, log_);
    digests_ = {};
  }
  if (follower_.bounds().adopted_at != 0) initial_.note_own(applier_);
  if (works()) initial_.flush(applier_, log_.stored(), peers_, step);
}

void log_core::tend_snapshot(const log_step& step) {
  const snapshot_info stored = log_.usable_snapshot().value_or(snapshot_info{});
  if (applier_.has_failed() || is_wrong()) snapshots_.fail(errc::machine_failed, step);
  if (works() && !log_.is_erasing_snapshot() && snapshots_.answer(applied(), stored.at.index, step))
    donor_.holds().reserve(stored, step);
  donor_.holds().update(log_, works() && follower_.checked_in() != 0, applier_.is_writing_snapshot(), step);
}

void log_core::tend_copy(const log_step& step) {
  backup_.check_growth(log_.stored(), step);
  if (backup_.has_failed()) holds_files_ = false;
  const bool is_checked = follower_.checked_in() != 0;
  if (!setup_.has_machine) {
    if (is_checked && !holds_files_) compaction_.trim({follower_.bounds().kept_from, 0}, log_, step);
    return;
  }
  file_demand demand = donor_.holds().demand();
  demand.snapshot_from = std::max(demand.snapshot_from, snapshots_.wanted());
  demand.entries_from = peers_.oldest_needed(log_.stored().first);
  demand.followers_from = follower_requests_.oldest_needed(log_.stored().first);
  demand.is_backup = holds_files_;
  // A full disk must get space for the entries that lead to the first comparison.
  const bool is_trusted = digests_.is_confirmed() || (log_.may_be_full() && !is_wrong());
  if (applier_.stopped_at() != 0)
    compaction_.flush_stopped(holds_files_ && is_poisoned(), applier_, log_, step);
  else if (is_checked && is_trusted && !repair_.download().is_active() && applied() <= log_.end().index)
    compaction_.flush(demand, applier_, log_, step);
  digest_demand paced = digests_.demand();
  paced.meets_at = witnesses_.next_meeting();
  if (follower_requests_.wants_digest(applier_)) paced.is_requested = true;
  if (follower_requests_.spares_writers(applier_)) paced.others_at = 0;
  if (pace_.released() < log_.end().index) paced.applies_to = std::min(paced.applies_to, pace_.released());
  applier_.flush(log_, step, paced);
  fitness_.judge_speed(applier_, follower_.newest(), peers_, chain_);
  applier_.update_credit(state() == machine_state::complete, follower_.newest(), step);
}

/// L14: decides which entries the state machine gets.
void log_core::tend_skips(const log_step& step) {
  const std::uint64_t after_snapshot = repair_.download().continues_at();
  ending_ = skips_.flush(applier_, after_snapshot == 0 ? 0 : after_snapshot - 1, log_, step);
  if (follower_.checked_in() != 0) applier_.end_backlog(follower_.newest());
  entry_limits limits{skips_.entries(), skips_.waits_at(), peers_.newest_applied(own_)};
  // A backup needs a sound state, so the entry is not retried meanwhile.
  if (holds_files_ && is_poisoned() && !std::ranges::binary_search(limits.skipped, applier_.stopped_at()))
    limits.waits_at = std::min(limits.waits_at, applier_.stopped_at());
  applier_.set_limits(limits);
  skip_wait_ = skips_.explain_wait(applier_.applied());
}

/// L10: a failed machine is retried. If it cannot be, and no node is left to supply a snapshot, the program must act.
void log_core::tend_failure(const log_step& step) {
  constexpr duration snapshot_wait = std::chrono::seconds{10};
  if (!applier_.has_failed() || is_wrong()) return all_failed_at_.reset();
  const bool is_receiving = repair_.download().is_active();
  if (!is_receiving || !mutant(log_mutation::transfer_stops_retries)) applier_.retry(log_, step);
  bool have_all_failed = applier_.needs_restart() && follower_.checked_in() != 0 && !is_receiving;
  peers_.visit_others([&](const node_id&, const machine_report& other, bool is_replica) {
    // The log of another replica may have ended first.
    const bool has_failed =
        other.state == machine_state::failed || (all_failed_at_ && other.state == machine_state::absent);
    if (is_replica && !has_failed) have_all_failed = false;
  });
  if (!have_all_failed) return all_failed_at_.reset();
  if (!all_failed_at_) all_failed_at_ = step.now;
  // A restart does not help while the disk is still full.
  if (!log_.problem().empty() || !step.is_due(*all_failed_at_ + snapshot_wait)) return;
  ending_ = {errc::machine_failed,
             applier_.cause() +
                 ". No replica can supply a snapshot. Restart this program: the entries are kept. "
                 "To continue without a restart, implement state_machine::recover_after_exception"};
}

/// L4: the window waits for this replica's journal. So the chain should continue without one that makes no progress.
/// It is blocked if its journal fails or hangs, if its state machine does not start within `apply_timeout`, or if that
/// has stopped and the journal exceeds the limit for catching up.
void log_core::watch_blockage(const log_step& step) {
  if (can_continue_journal())
    halted_since_.reset();
  else if (!halted_since_)
    halted_since_ = step.now;
  const bool is_halted = halted_since_ && step.is_due(*halted_since_ + setup_.config.apply_timeout);
  const bool cannot_write = !log_.problem().empty() && log_.stored().synced < follower_.newest();
  const bool is_blocked = is_halted || cannot_write || (has_stopped() && is_far_ahead_of_machine());
  if (std::exchange(facts_.is_blocked, is_blocked) != is_blocked) mark_all_changed();  // the report depends on it
}

/// Gets what this node lacks and the window no longer has: from another node's journal, or as a snapshot.
void log_core::catch_up(const machine_report& own, const log_step& step) {
  const std::uint64_t next = log_.end().index + 1;
  if (follower_.checked_in() == 0 || log_.is_being_replaced()) return;
  if (const auto at = new_beginning()) {
    // Only a state that is not in doubt may take the place of the journal.
    const bool is_compared = applier_.has_tried_digest() && digests_.demand().applies_to > applied();
    if (is_wrong() || applier_.is_retrying() || (applier_.works() && !is_compared)) return;
    if (applied() >= next && applier_.uses_snapshot(log_)) return;  // that state is being replaced
    if (setup_.has_machine && setup_.has_directory && at->epoch == 0)
      step.out.report(log_level::warning, unchecked_state(at->index));
    return log_.change(disk::reset{*at});
  }
  const std::vector<entry_range> lost = lost_entries();
  if (!lost.empty() && mutant(log_mutation::resets_before_repair))
    return log_.change(disk::reset{{log_.end().log, 0, needed_from() - 1}});
  damage_.flush(lost, follower_, own, peers_, step);
  std::uint64_t snapshot_from = applier_.lacks_snapshot(step);
  // An older snapshot would displace the journal.
  if (snapshot_from != 0) snapshot_from = std::max(snapshot_from, log_.stored().first - 1);
  if (damage_.is_stuck() && lost.back().last > applied()) snapshot_from = std::max(snapshot_from, lost.back().last);
  const bool keeps_state = is_wrong() || applier_.has_unchecked_data() ||
                           delays_first_snapshot(follower_, own, peers_) ||
                           (applier_.works() && !applier_.has_tried_digest());
  repair_.flush({.entries_from = takes_entries() && next < follower_.bounds().first ? next : 0,
                 .snapshot_from = snapshot_from,
                 .uses_snapshot = keeps_state || applier_.uses_snapshot(log_) || !log_.is_settled(),
                 .leader = follower_.bounds().term.leader},
                own, peers_, log_, step);
}

/// Returns where the journal must begin anew, if it must.
/// Evidence (durable, or removed): as in `compaction::trim`, for all its entries.
std::optional<position> log_core::new_beginning() const noexcept {
  const window_bounds& window = follower_.bounds();
  const position own = own_position();
  const std::uint64_t next = log_.end().index + 1;
  if (own.index >= next && (own.epoch == 0 || next < window.first)) {
    const std::uint64_t index = own_index();
    const std::uint64_t epoch = index == own.index ? own.epoch : 0;
    return position{window.last.log, epoch == 0 && index == applied() ? applier_.epoch() : epoch, index};
  }
  if (next < window.kept_from) return position{window.last.log, 0, window.kept_from - 1};
  return std::nullopt;
}

void log_core::serve_calls(const machine_report& own, const log_step& step) {
  const bool is_checked = follower_.checked_in() != 0;
  const bool has_failed = applier_.has_failed() || is_wrong();
  if (works()) submissions_.complete(applied(), applier_.problem(), step);
  if (has_failed) submissions_.skip_to(UINT64_MAX, problem(), step);
  submissions_.expire(problem(), step);
  if (const auto goal = relief_.take_goal(follower_.bounds(), step))
    relief_.shrink(next_append(own), *goal, follower_.bounds(), step);
  if (submissions_.sendable() > 0 && is_checked) send_entries(own, step);
  peers_.wait_for(submissions_.sendable() > 0 ? follower_.newest() + 1 : 0);

  const bool ignores_verdict = applier_.has_wrong_state() && mutant(log_mutation::outvoted_serves);
  if (has_failed && !ignores_verdict) barriers_.fail(errc::machine_failed, step);
  if (is_wrong()) reads_.fail(errc::machine_failed, step);
  if (is_checked && barriers_.needs_query(step) && !awaits_adopter())
    barriers_.asked(follower_.ask({own_position()}, step));
  const std::uint64_t reached = mutant(log_mutation::barrier_skips_apply) ? log_.end().index : applied();
  barriers_.flush((works() && is_checked) || ignores_verdict ? std::optional{reached} : std::nullopt, step);
  if (is_checked && !log_.is_being_replaced()) reads_.flush(first(), damage_.is_stuck(), log_, step);
}

/// L12. An adopter reports that until the chain has its state, so each read of the log's end after this has it, too.
bool log_core::awaits_adopter() const {
  return setup_.has_machine && possible_adoption(follower_, peers_) && !mutant(log_mutation::barrier_ignores_adopter);
}

/// L1: entries wait until some machine can apply them.
void log_core::send_entries(const machine_report& own, const log_step& step) {
  if (is_wrong()) return submissions_.refuse(errc::machine_failed, problem(), step);
  if (const auto failure = peers_.common_failure(own)) return submissions_.refuse(errc::machine_failed, *failure, step);
  const bool needs_other = setup_.is_follower || (setup_.has_machine && !own.can_apply);
  if (needs_other && !peers_.can_any_apply() && !mutant(log_mutation::appends_for_nobody)) {
    if (repair_.is_stuck() || damage_.is_stuck()) return submissions_.refuse(errc::machine_failed, problem(), step);
    return submissions_.hold("no state machine can apply entries yet: see the status of the logs");
  }
  if (const auto obstacle = setup_.has_machine ? first_entry_obstacle(follower_, own, peers_, chain_) : std::nullopt)
    return submissions_.hold(obstacle->c_str());
  const std::uint64_t allowed = peers_.allowed(own);
  submissions_.send(allowed - std::min(allowed, follower_.newest()), next_append(own), step);
}

log_append log_core::next_append(const machine_report& own) const {
  return {.log = own.log,
          .has_machines = setup_.has_machine,
          .origin = {setup_.submitter},
          .stored = peers_.stored_by_all(own, chain_),
          .stored_in = chain_.epoch,
          .kept_weight = setup_.config.memory_bytes};
}

std::optional<time_point> log_core::next_deadline() const noexcept {
  const time_point next = std::min({wakes_at_, entries_.wakes_at, upkeep_.wakes_at});
  return ending_ || next == time_point::max() ? std::nullopt : std::optional{next};
}

// --- the state ---

bool log_core::has_started() const noexcept {
  return setup_.has_machine ? applier_.has_started() : log_.is_open();
}

bool log_core::works() const noexcept {
  return !ending_ && (setup_.has_machine ? applier_.works() && digests_.is_confirmed() : log_.is_open());
}

/// Like `works`, but a node that cannot reach its chain keeps counting as a copy. A chain can then be forced there.
bool log_core::has_state() const noexcept {
  return works() || (!ending_ && follower_.checked_in() == 0 && applier_.works());
}

/// Returns the oldest entry that the journal must hold.
std::uint64_t log_core::needed_from() const noexcept {
  return setup_.has_machine ? compaction::base(applier_, log_, setup_) + 1 : follower_.bounds().kept_from;
}

/// Returns the needed entries that damage has cost. A machine that lacks the start of its journal takes a snapshot.
std::vector<entry_range> log_core::lost_entries() const {
  std::vector<entry_range> lost;
  const std::uint64_t from = needed_from();
  if (!setup_.has_machine && from < log_.stored().first) lost.push_back({from, log_.stored().first - 1});
  for (const entry_range& each : log_.stored().holes) {
    if (each.last >= from) lost.push_back({std::max(each.first, from), each.last});
  }
  return lost;
}

/// L4: returns the newest entry that this node does not need from the window after a power cut.
std::uint64_t log_core::stored_index() const noexcept {
  std::uint64_t synced = mutant(log_mutation::window_ignores_sync) ? log_.end().index : log_.stored().synced;
  for (const entry_range& each : log_.stored().holes) {
    if (each.first >= follower_.bounds().first && each.last >= needed_from()) synced = std::min(synced, each.first - 1);
  }
  return setup_.has_machine && has_state() ? std::max(synced, needed_from() - 1) : synced;
}

/// L7: a journal is on disk before the first entry is applied. So this machine got its entries with another directory.
bool log_core::has_machine_without_files() const noexcept {
  return setup_.has_directory && applier_.applied() > 0 && log_.stored().journal_bytes == 0 && !log_.stored().snapshot;
}

bool log_core::is_far_ahead_of_machine() const noexcept {
  const stored_state& stored = log_.stored();
  return applied() < stored.last.index &&
         stored.journal_bytes > setup_.journal_bytes_max(stored.snapshot.value_or(snapshot_info{}).size);
}

bool log_core::can_continue_journal() const noexcept {
  return has_started() && !applier_.has_unknown_state() && !new_beginning();
}

/// The writers wait for the machine of a replica, unless it has stopped. Every other journal needs a limit.
bool log_core::takes_entries() const noexcept {
  return !ending_ && follower_.checked_in() != 0 && !follower_.is_checking_again() && log_.has_room(setup_) &&
         can_continue_journal() && ((peers_.is_at_replica() && !has_stopped()) || !is_far_ahead_of_machine());
}

/// A node that catches up without a problem may only be opening its database.
bool log_core::lacks_donor() const {
  const bool is_stuck = !own_.can_apply && (repair_.is_stuck() || damage_.is_stuck());
  bool may_get_one = !is_stuck || !peers_.knows_all() || peers_.can_any_apply();
  peers_.visit_others([&](const node_id&, const machine_report& other, bool /*is_replica*/) {
    if (other.state == machine_state::catching_up && other.problem.empty()) may_get_one = true;
  });
  return !may_get_one;
}

/// Beside a machine, damage is not repaired in entries that could be trimmed.
std::uint64_t log_core::first() const noexcept {
  if (!setup_.has_machine) return follower_.bounds().kept_from;
  std::uint64_t oldest = log_.stored().first;
  for (const entry_range& each : log_.stored().holes) {
    if (each.first < needed_from()) oldest = std::min(each.last + 1, needed_from());
  }
  return oldest;
}

std::uint64_t log_core::applied() const noexcept {
  return setup_.has_machine ? applier_.applied() : log_.end().index;
}

/// After a crash, the machine or its snapshot may be ahead of the journal.
std::uint64_t log_core::own_index() const noexcept {
  // A snapshot that is still being accepted is not of the journal's epoch.
  const auto snapshot = log_.is_being_replaced() ? std::nullopt : log_.usable_snapshot();
  return std::max({log_.end().index, applied(), snapshot.value_or(snapshot_info{}).at.index});
}

/// L7: returns a position that the chain has only if it has all entries of this node. If the state machine is ahead of
/// a journal that has lost its newest epoch, this is that epoch, at the higher of the two indexes.
position log_core::own_position() const noexcept {
  const std::uint64_t index = own_index();
  if (index == log_.end().index) return log_.end();
  position own = log_.lost_epoch().value_or(log_.end());
  own.index = std::max(own.index, index);
  return own;
}

std::optional<position> log_core::applied_position() const {
  if (!works() || follower_.checked_in() == 0 || applied() != log_.end().index || awaits_adopter()) return std::nullopt;
  const position& last = follower_.bounds().last;
  return log_.end().epoch == 0 && last.index == applied() ? last : log_.end();
}

std::optional<position> log_core::stored_position() const noexcept {
  if (!has_state() || is_stalled()) return std::nullopt;
  const bool knows_start = setup_.has_machine || follower_.checked_in() != 0;
  const std::uint64_t needed = knows_start ? needed_from() : log_.stored().first;
  if (needed < log_.stored().intact_from() && !mutant(log_mutation::trims_behind_applied)) return std::nullopt;
  const std::uint64_t stored = stored_index();
  if (stored + 1 < follower_.bounds().first) return std::nullopt;  // a spare's replica cannot tell
  return position{log_.end().log, 0, stored};
}

std::optional<stored_state> log_core::held_files() const {
  if (!holds_files_ || !log_.is_settled() || applier_.uses_snapshot(log_)) return std::nullopt;
  if (state() != machine_state::complete && !is_poisoned()) return std::nullopt;
  const bool needs_snapshot =
      setup_.has_machine && applied() > 0 && (!is_poisoned() || log_.stored().intact_from() > 1);
  if (needs_snapshot && !log_.usable_snapshot()) return std::nullopt;
  // A recovery ends a streamed snapshot.
  if (log_.stored().is_streamed && is_poisoned() && !applier_.is_resting()) return std::nullopt;
  stored_state held = log_.stored();
  held.snapshot = log_.usable_snapshot();
  return held;
}

/// Whether the state machine has stopped at an entry, and no replica is better off. Its state before that entry is then
/// the best source of a backup. Otherwise its own data may be at fault.
bool log_core::is_poisoned() const {
  return applier_.stopped_at() != 0 && !is_wrong() && !ending_ && follower_.checked_in() != 0 && peers_.knows_all() &&
         peers_.complete_others(chain_) == 0 && log_.end().index + 1 >= follower_.bounds().first;
}

/// Returns why it is useless for a backup to wait for the files.
std::optional<std::string> log_core::backup_obstacle() const {
  if (!compaction_.problem().empty()) return own_.state == machine_state::complete ? problem() : compaction_.problem();
  if (own_.state == machine_state::complete) return std::nullopt;
  if (!is_poisoned() || !log_.problem().empty()) return problem();
  if (!applier_.cannot_recover() || held_files()) return std::nullopt;
  return applier_.cause() + ", and does not recover. Restart this node with log_config::pause_at set to " +
         std::to_string(applier_.stopped_at());
}

machine_state log_core::state() const noexcept {
  if (applier_.has_failed() || ending_ || is_wrong()) return machine_state::failed;
  if (is_stalled() || !log_.problem().empty()) return machine_state::stalled;
  const bool is_complete = follower_.checked_in() != 0 && stored_position();
  return is_complete ? machine_state::complete : machine_state::catching_up;
}

const std::string& log_core::problem() const noexcept {
  const std::string& acute = acute_problem();
  return acute.empty() ? snapshot_obstacle_ : acute;
}

/// Leaves out a lack of room for future snapshots, which may last for months.
const std::string& log_core::acute_problem() const noexcept {
  if (ending_) return ending_->problem;
  if (is_wrong()) return applier_.has_wrong_state() ? applier_.problem() : digests_.problem();
  if (!applier_.has_failed() && damage_.is_stuck() && !repair_.download().is_active()) return damage_.problem();
  if (!applier_.has_failed() && !repair_.problem().empty()) return repair_.problem();
  for (const std::string* each : {&applier_.problem(), &skip_wait_, &log_.problem(), &fitness_.problem(),
                                  &digests_.problem(), &older_release_, &donor_.problem()}) {
    if (!each->empty()) return *each;
  }
  return peers_.problem().empty() ? compaction_.problem() : peers_.problem();
}

machine_report log_core::own_report() const {
  machine_report own{.self = chain_.self,
                     .log = follower_.bounds().last.log,
                     .checked_in = ending_ || !follower_.has_checked(chain_) ? 0 : follower_.checked_in(),
                     .state = state(),
                     .has_directory = setup_.has_directory,
                     .first = is_wrong() ? log_.end().index + 1 : log_.stored().intact_from(),
                     .last = log_.end().index,
                     .stored = stored_index(),
                     .applied = applied(),
                     .needs = repair_.download().continues_at(),
                     .kept_from = follower_.bounds().kept_from,
                     .problem = problem(),
                     .compares_from = digests_.compares_from(),
                     .is_follower = setup_.is_follower,
                     .has_machine = setup_.has_machine,
                     .replicas_min = chain_.replicas_min};
  own.is_behind = std::max(own.last, own.stored) + 1 < follower_.bounds().first;
  const bool has_gap = own.is_behind || own.applied + 1 < log_.stored().intact_from();
  own.can_apply = works() && follower_.checked_in() != 0 && !has_gap;
  if (own.needs == 0 && own.state == machine_state::catching_up) own.needs = own.last + 1;
  own.is_adopting = adoption_.may_adopt(setup_) && !ending_;
  own.term = leadership_.report();
  if (may_donate() && !log_.is_erasing_snapshot()) own.offers = tag_of(log_.usable_snapshot());
  if (log_.stored().partial) own.receives = tag_of(log_.stored().partial->of);
  own.skips = skips_.report(applier_, log_, own.checked_in);
  applier_.describe(own);
  initial_.describe(own);
  witnesses_.describe(own);
  own.is_contested = digests_.is_contested();
  if (has_gap || facts_.is_blocked || fitness_.is_slow() || digests_.is_refused()) own.offer = digest_offer::none;
  return own;
}

log_status log_core::status() const {
  log_status now{.state = state(),
                 .first = first(),
                 .committed = follower_.newest(),
                 .applied = applied(),
                 .disk_bytes = log_.stored().journal_bytes + log_.stored().snapshot_space(),
                 .snapshot_bytes_left = repair_.download().bytes_left(),
                 .diverged_at = applier_.outvoted_at() != 0 ? applier_.outvoted_at() : digests_.diverged_at(),
                 .problem = problem(),
                 .applies_late = lag_.is_late(),
                 .entries_failed_at = submissions_.timeouts().failed_at()};
  now.snapshot_bytes_sent = donor_.bytes_sent();
  now.snapshot_bytes_received = repair_.download().bytes_received();
  applier_.describe(now);
  peers_.describe(now);
  leadership_.describe(now, peers_, chain_);
  now.is_follower = setup_.is_follower;
  now.lacks_donor = lacks_donor();
  now.load_obstacle = load_obstacle_;
  if (now.state == machine_state::catching_up) now.activity = activity();
  return now;
}

/// Each of these steps reads the whole state, and applies no entry meanwhile.
const char* log_core::activity() const noexcept {
  const snapshot_download& download = repair_.download();
  if (log_.stored().must_load) return "loads a snapshot";
  if (download.is_active())
    return download.bytes_left() != 0 ? "receives a snapshot" : "waits for another node to write a snapshot";
  if (!applier_.works() || follower_.checked_in() == 0) return "";
  if (!applier_.has_tried_digest()) return "computes the digest of its state";
  return new_beginning() ? "waits for another node to compute a digest, which must confirm its state" : "";
}

}  // namespace artillery::replication::machines
