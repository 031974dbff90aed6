#include "log/io/log_driver.hpp"

#include <algorithm>
#include <asio/error.hpp>
#include <asio/post.hpp>
#include <cstddef>
#include <variant>

#include "artillery/replication/backup.hpp"
#include "base/deadline.hpp"
#include "base/entropy.hpp"
#include "base/metrics.hpp"
#include "log/io/folder_files.hpp"
#include "replication/io/replica_driver.hpp"

namespace artillery::replication {

namespace {

/// A log shares the strand of its replica and its client.
asio::any_io_executor log_executor_of(const log_host& host) {
  if (host.port != nullptr) return host.strand;
  return host.own == nullptr ? host.executor : detail::replica_access::of(*host.own)->executor().for_sharing();
}

std::string machine_folder_of(const log_host& host) {
  const std::string& directory =
      host.own == nullptr ? host.directory : detail::replica_access::of(*host.own)->options().directory;
  return directory.empty() ? directory : machines::machine_folder_in(directory);
}

std::size_t budget_bytes_of(const log_host& host) {
  if (host.own == nullptr) return 0;
  const auto budget = detail::replica_access::of(*host.own)->configuration().memory;
  return budget == nullptr ? 0 : budget->limits().objects_bytes_max;
}

/// The core has a limit for each of the four kinds, and explains it.
std::size_t log_calls_max(const log_config& config) noexcept {
  return 4 * std::clamp<std::size_t>(config.waiting_max, 1024, SIZE_MAX / 4);
}

}  // namespace

std::shared_ptr<log_driver> make_log_driver(const log_host& host, state_machine* machine, const log_config& config) {
  auto made = std::make_shared<log_driver>(host, machine, config);
  const std::weak_ptr<log_driver> weak = made;
  const auto own = host.own == nullptr ? nullptr : detail::replica_access::of(*host.own);
  made->port_ = own == nullptr ? host.port : own->log_port();
  made->inputs_ = std::make_shared<machines::log_inbox>(made->executor(), [weak] {
    if (const auto alive = weak.lock()) alive->wake();
  });
  made->chain_.emplace(own, host.calls, made->inputs_, [weak](std::error_code why) {
    if (const auto alive = weak.lock()) net::submit(alive, [why](log_driver& self) { self.stop(why); });
  });
  return made;
}

std::shared_ptr<log_driver> make_log_driver(const log_host& host, disk_state_machine& machine,
                                            const log_config& config) {
  auto database = std::make_unique<machines::open_database>(machine);
  auto made = make_log_driver(host, database.get(), config);
  made->database_ = std::move(database);
  made->engine_ = &machines::disk_adapter::of(machine);
  return made;
}

std::unique_ptr<state_machine> as_state_machine(disk_state_machine& machine) {
  return std::make_unique<machines::open_database>(machine);
}

log_driver::log_driver(const log_host& host, state_machine* machine, const log_config& config)
    : driver_base{log_executor_of(host), {.component = "log", .log = host.log}},
      machine_{machine},
      config_{config},
      fault_{host.problem.empty() ? config.validate() : host.problem},
      places_{.folder = machine_folder_of(host), .snapshots = host.snapshot_directory, .node = host.node_directory},
      members_{host.members},
      calls_{log_calls_max(config)},
      core_{{.config = config,
             .has_machine = machine != nullptr,
             .has_directory = !places_.folder.empty(),
             .submitter = detail::entropy() | 1U,
             .budget_bytes = budget_bytes_of(host),
             .is_follower = host.port != nullptr}} {}

// --- life ---

std::error_code log_driver::on_start() {
  const std::lock_guard guard{mutex_};
  if (!chain_) return asio::error::operation_aborted;
  if (!fault_.empty()) {
    end_with(errc::invalid_configuration, fault_);
  } else if (!port_->claim(inputs_)) {
    end_with(errc::already_running,
             "this node or replica has a replicated_log already: use that one, or destroy it first");
  } else {
    threads_ = std::make_unique<machines::log_threads>(machine_, database_.get(), places_, config_, inputs_, space_);
    space_->account().on_news([this] {
      asio::post(executor(), detail::task::of([this, weak = weak_from_this()] {
                   if (const auto alive = weak.lock()) wake();
                 }));
    });
  }
  return ending_ ? ending_->error : std::error_code{};
}

/// Call this under the mutex.
void log_driver::end_with(std::error_code error, std::string problem) {
  if (error != asio::error::operation_aborted) report(log_level::error, problem);
  ending_ = {error, std::move(problem)};
}

void log_driver::on_stop(std::error_code why) {
  std::error_code ended = errc::not_running;
  {
    const std::lock_guard guard{mutex_};
    if (!chain_) ended = asio::error::operation_aborted;
    if (!ending_) ending_ = {why, "the log has ended: " + why.message()};
    applied_.publish({});
    if (!is_broken_) core_.stop({clock::now(), *this});
    if (threads_ != nullptr) threads_->stop();
    if (threads_ != nullptr) port_->refuse_backups();
    chain_.reset();
  }
  inputs_->close();
  pass_on_results(ended);
  // A core that has thrown answers nothing.
  submits_.fail_all(errc::outcome_unknown);
  trims_.fail_all(errc::outcome_unknown);
  skips_.fail_all(errc::outcome_unknown);
  barriers_.fail_all(ended);
  reads_.fail_all(ended);
  refuse_calls(ended);
}

void log_driver::let_go() noexcept {
  is_detached_ = true;
  std::unique_lock guard{mutex_};
  if (chain_) core_.abdicate({clock::now(), *this});
  chain_.reset();
  std::unique_ptr<machines::log_threads> threads = std::move(threads_);
  guard.unlock();
  inputs_->close();
  stop_soon();
  if (threads == nullptr) return;
  threads.reset();  // not under the mutex: the machine may ask for the status
  port_->release();
}

// --- steps ---

void log_driver::wake() {
  if (!input([this](time_point now) { take_step(now); })) refuse_calls(errc::not_running);
}

void log_driver::take_step(time_point now) {
  const std::lock_guard guard{mutex_};
  wakes_at_.reset();
  if (!chain_) return;
  const machines::log_context at{now, *this};
  inputs_->take(taken_inputs_);  // first, so that a later change of the host causes another step
  if (const auto host = running() ? port_->take_change() : std::nullopt) follow(*host);
  for (const machines::log_inbox::input& each : taken_inputs_) each(core_, at);
  taken_inputs_.clear();
  calls_.take(taken_calls_);
  if (has_dropped_entry_ && has_dropped_entry_.exchange(false)) core_.entry_dropped();
  for (machines::log_call& each : taken_calls_) begin(each, at);
  taken_calls_.clear();
  if (!running() || ending_) return;
  if (has_tried_barrier_ && has_tried_barrier_.exchange(false)) core_.barrier_tried(now);
  core_.measured(space_->usage());
  core_.flush(at);
  space_->claim(core_.claim());
  ending_ = core_.ending();
  if (!status_waits_.empty()) status_waits_.note(core_.stamp());
  applied_.publish(core_.applied_position());
  if (engine_ != nullptr) engine_->set_refused(core_.refuses_state());
  chain_->set_copy(core_.facts());
  chain_->set_awaited(core_.is_awaited());
  inputs_->defer_commits(core_.defers_commits());
  if (const auto answer = core_.backup().take_answer()) port_->answer_backup(*answer);
  chain_->expire(now);
  wakes_at_ = detail::earlier_of(core_.next_deadline(), chain_->next_deadline());
  if (!places_.snapshots.empty() || database_ != nullptr) check_snapshot_room(now);
}

/// A lack of space must show before a node or a backup needs a snapshot.
void log_driver::check_snapshot_room(time_point now) {
  constexpr duration interval = std::chrono::seconds{5};
  if (now >= checks_room_at_) {
    threads_->check_snapshot_room(!core_.has_snapshot_files());
    checks_room_at_ = now + interval;
  }
  wakes_at_ = std::min(wakes_at_.value_or(checks_room_at_), checks_room_at_);
}

void log_driver::follow(const machines::host_state& host) {
  if (host.ended)
    return end_with(asio::error::operation_aborted, "its node or replica has ended: " + host.ended.message());
  if (host.bound.is_none()) return;
  core_.set_chain(host.chain);
  chain_->follow(host);
  try {
    threads_->start();
  } catch (const std::system_error& failed) {
    end_with(failed.code(), "the log cannot start a thread: raise the limit on threads (ulimit -u)");
  }
}

void log_driver::hand_on_events() {
  if (ending_) return stop(ending_->error);
  pass_on_results(errc::not_running);
  if (status_waits_.is_due()) status_waits_.update(status());
}

void log_driver::pass_on_results(std::error_code ended) {
  for (const auto& [level, text] : std::exchange(reports_, {})) log(level, text);
  if (submits_.has_answers()) executor().expect_calls();
  submits_.complete(ended);
  barriers_.complete(ended);
  reads_.complete(ended);
  trims_.complete(ended);
  skips_.complete(ended);
}

void log_driver::append(ticket which, machines::log_append what, std::optional<time_point> deadline) {
  ++appends_;
  chain_->set_awaited(core_.is_awaited());  // before the append reaches the replica
  chain_->append(which, std::move(what), deadline);
}

void log_driver::submitted(ticket request, std::error_code error, submit_result result) {
  ++(error ? submit_errors_ : submitted_);
  submits_.answer(request, error, std::move(result));
}

// --- the user's calls ---

void log_driver::put(machines::log_call asked) {
  const auto shared = [this] { return std::static_pointer_cast<log_driver>(shared_from_this()); };
  asked.number = next_call_.fetch_add(1, std::memory_order_relaxed);
  if (auto* lead = std::get_if<machines::lead_call>(&asked.what)) guard_lead(*lead, asked.number);
  const auto slot = std::visit([](const auto& each) { return each.done.slot(); }, asked.what);
  if (slot.is_connected())
    detail::on_cancel(slot, shared(), [number = asked.number](log_driver& self) { self.cancel(number); });
  const auto taken = calls_.put(asked);
  if (taken == inbox<machines::log_call>::taken::full) {
    const auto* submit = std::get_if<machines::submit_call>(&asked.what);
    if (submit != nullptr && submit->condition.term != 0) drop_entry_of_term();
    return asked.fail(errc::would_overflow);
  }
  // The step runs after all handlers that are ready now, so their calls share it.
  if (taken == inbox<machines::log_call>::taken::first)
    asio::post(executor(), detail::task::of([self = shared()] { self->wake(); }));
}

void log_driver::skip(std::uint64_t index, duration timeout, detail::completion<skip_signature> done) {
  if (timeout <= duration{0}) return done(errc::invalid_argument, "the timeout must be above 0");
  put({machines::skip_entry_call{index, members_ ? members_() : std::vector<known_node>{}, std::move(done)}, timeout});
}

/// Ends a term whose call is cancelled just before its handler runs. The node would otherwise lead without a writer.
void log_driver::guard_lead(machines::lead_call& call, ticket number) {
  const auto self = std::static_pointer_cast<log_driver>(shared_from_this());
  detail::acquisition<std::uint64_t> caller{std::move(call.done)};
  caller.on_cancel(self, [number](log_driver& own) { own.cancel(number); });
  auto ended = [weak = std::weak_ptr{self}, caller = std::move(caller)](std::error_code error,
                                                                        std::uint64_t term) mutable {
    caller(error, term, [weak, term](bool is_delivered) {
      const auto own = weak.lock();
      if (own == nullptr) return;
      if (is_delivered) own->delivered_term_ = term;
      if (own->delivered_term_ != term)
        own->put({machines::resign_call{term, {}, {[](std::error_code) {}, own->user_executor()}}});
    });
  };
  call.done = {std::move(ended), user_executor()};
}

void log_driver::drop_entry_of_term() {
  if (!has_dropped_entry_.exchange(true)) inputs_->wake();
}

void log_driver::begin(machines::log_call& asked, const machines::log_context& at) {
  const auto deadline = detail::deadline_after(at.now, asked.timeout);
  if (auto* submit = std::get_if<machines::submit_call>(&asked.what)) {
    submits_.add(asked.number, std::move(submit->done));
    core_.submit(asked.number, std::move(submit->entry), deadline, at, submit->condition);
  } else if (auto* lead = std::get_if<machines::lead_call>(&asked.what)) {
    barriers_.add(asked.number, std::move(lead->done));
    core_.lead(asked.number, at);
  } else if (auto* deposed = std::get_if<machines::deposed_call>(&asked.what)) {
    trims_.add(asked.number, std::move(deposed->done));
    core_.wait_deposed(asked.number, deposed->term, at);
  } else if (auto* resign = std::get_if<machines::resign_call>(&asked.what)) {
    trims_.add(asked.number, std::move(resign->done));
    core_.resign(asked.number, resign->term, resign->successor, at);
  } else if (auto* barrier = std::get_if<machines::barrier_call>(&asked.what)) {
    barriers_.add(asked.number, std::move(barrier->done));
    if (barrier->index) return core_.wait_applied(asked.number, *barrier->index, deadline, at);
    ++waited_barriers_;
    core_.barrier(asked.number, deadline, at);
  } else if (auto* snapshot = std::get_if<machines::snapshot_call>(&asked.what)) {
    barriers_.add(asked.number, std::move(snapshot->done));
    core_.snapshot(asked.number, at);
  } else if (auto* entries = std::get_if<machines::entries_call>(&asked.what)) {
    reads_.add(asked.number, std::move(entries->done));
    core_.read(asked.number, entries->from, entries->bytes_max, at);
  } else if (auto* adopt = std::get_if<machines::adopt_call>(&asked.what)) {
    barriers_.add(asked.number, std::move(adopt->done));
    core_.adopt(asked.number, at);
  } else if (auto* wait = std::get_if<machines::status_call>(&asked.what)) {
    status_waits_.add(asked.number, std::move(*wait));
  } else if (auto* trim = std::get_if<machines::trim_call>(&asked.what)) {
    trims_.add(asked.number, std::move(trim->done));
    core_.trim(asked.number, trim->before, deadline, at);
  } else if (auto* skip = std::get_if<machines::skip_entry_call>(&asked.what)) {
    skips_.add(asked.number, std::move(skip->done));
    core_.skip(asked.number, skip->index, skip->members, deadline, at);
  }
}

void log_driver::cancel(ticket number) {
  input([this, number](time_point now) {
    take_step(now);  // the call may still be in the inbox
    status_waits_.cancel(number);
    const std::lock_guard guard{mutex_};
    core_.cancel(number);
    inputs_->wake();  // it may have ended a term or a candidacy
    submits_.fail(number, asio::error::operation_aborted);
    barriers_.fail(number, asio::error::operation_aborted);
    reads_.fail(number, asio::error::operation_aborted);
    trims_.fail(number, asio::error::operation_aborted);
    skips_.fail(number, asio::error::operation_aborted);
  });
}

/// Fails the calls that have not reached the core, and ends the waits for a status.
void log_driver::refuse_calls(std::error_code why) {
  for (machines::log_call& each : std::exchange(taken_calls_, {})) each.fail(why);  // of a step that has thrown
  calls_.take(taken_calls_);
  for (machines::log_call& each : std::exchange(taken_calls_, {})) {
    if (auto* const wait = std::get_if<machines::status_call>(&each.what))
      status_waits_.add(each.number, std::move(*wait));
    else if (auto* const submit = std::get_if<machines::submit_call>(&each.what))
      submit->done(why, {.problem = status().problem});
    else
      each.fail(why);
  }
  if (!status_waits_.empty()) status_waits_.end(is_detached_ ? asio::error::operation_aborted : why, status());
}

// --- other threads ---

std::optional<std::uint64_t> log_driver::try_barrier() const {
  if (!has_tried_barrier_) has_tried_barrier_ = true;  // most readers write nothing
  const auto end = port_ == nullptr ? std::nullopt : port_->try_read_end();
  return end && applied_.equals(*end) ? std::optional{end->index} : std::nullopt;
}

log_status log_driver::status() const {
  const std::lock_guard guard{mutex_};
  log_status now = core_.status();
  if (is_detached_) now.state = machine_state::absent;  // its node may get the next log before this one has stopped
  if (!ending_) return now;
  now.state = ending_->error == asio::error::operation_aborted ? machine_state::absent : machine_state::failed;
  now.problem = ending_->problem;
  now.leader.reset();
  return now;
}

void log_driver::visit_metrics(const metric_sink& visit) const {
  using detail::counter;
  using detail::gauge;
  const log_status now = status();
  const std::uint64_t own = now.state == machine_state::complete ? 1 : 0;
  const auto others = std::ranges::count(now.others, machine_state::complete, &machine_status::state);
  std::unique_lock guard{mutex_};
  const std::vector<metric> all{
      gauge("log.complete", own, "1 if this node counts as a copy of the log, or is a follower that works, else 0"),
      gauge("log.follower", now.is_follower ? 1 : 0, "1 if this node only follows the log (expect 0), else 0"),
      gauge("log.complete_others", static_cast<std::uint64_t>(others), "Other replicas that count as copies"),
      gauge("log.problem", now.problem.empty() ? 0 : 1, "1 if the log's status names a problem, else 0"),
      gauge("log.diverged_at", now.diverged_at, "Index at which the digests of two state machines differ; 0 if none"),
      gauge("log.term", now.term, "Newest term that this node knows of; 0 if the log has never had a leader"),
      gauge("log.has_leader", now.leader ? 1 : 0, "1 if this node knows of a leader, else 0"),
      gauge("log.is_leader", core_.is_leading() ? 1 : 0, "1 if this node leads, else 0"),
      gauge("log.first", now.first, "Oldest entry that this node keeps"),
      gauge("log.committed", now.committed, "Newest entry that this node knows of"),
      gauge("log.applied", now.applied, "Newest entry that this node's state machine has applied"),
      gauge("log.stopped_at", now.stopped_at,
            "Entry at which this node's state machine has failed or is paused; 0 if none"),
      gauge("log.disk_bytes", now.disk_bytes, "Bytes of this node's entries and snapshot on disk"),
      gauge("log.snapshot_bytes_left", now.snapshot_bytes_left, "Bytes of a snapshot that this node still awaits"),
      counter("log.snapshot_bytes_sent", now.snapshot_bytes_sent, "Bytes of snapshots that this node has sent"),
      counter("log.snapshot_bytes_received", now.snapshot_bytes_received,
              "Bytes of snapshots that this node has received"),
      counter("log.snapshots_written", now.snapshots_written, "Snapshots that this node's state machine has written"),
      counter("log.snapshots_loaded", now.snapshots_loaded, "Snapshots that this node's state machine has loaded"),
      counter("log.submitted", submitted_, "Entries of this node that were acknowledged"),
      counter("log.submit_errors", submit_errors_, "Entries of this node that ended with an error"),
      counter("log.appends", appends_, "Writes to the chain, each with entries that waited"),
      counter("log.waited_barriers", waited_barriers_, "Barriers that could not pass at once")};
  guard.unlock();
  for (const metric& each : all) visit(each);
}

}  // namespace artillery::replication
