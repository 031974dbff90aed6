#include "worlds/log/log_process.hpp"

#include <chrono>
#include <utility>

#include "base/assert.hpp"
#include "node/module_configs.hpp"
#include "replication/model/log_window.hpp"
#include "worlds/log/flush_check.hpp"
#include "worlds/nodes/node_process.hpp"

namespace artillery::sim {

using namespace std::chrono_literals;
using logs::log_context;
using logs::log_core;

log_process::log_process(world& where, node_process& node, machine& on, log_checks& checks, detail::random random)
    : world_{where},
      node_{node},
      on_{on},
      checks_{checks},
      submitter_{random.next() | 1U},
      core_{{on.log.config, on.log.kind != log_kind::alone, on.has_directory(), submitter_, 0, !has_replica()}},
      workers_{where, node.modules(), on, checks, random, [this](const log_input& what) { input(what); }} {
  if (on.log.adopts) {
    requests_.emplace(++last_request_, [this](const log_answer& answer) { adopted_ = answer; });
    core_.adopt(last_request_, {world_.now(), *this});
  }
  if (!has_replica()) {
    watch_view();
    input({});
    return;
  }
  node.modules().ask_replica([this](replica_program& replica, auto&&...) {
    replica.on_log_committed = [this](const logs::window_bounds& bounds, const std::optional<logs::batch>& appended) {
      const std::uint64_t epoch = node_.modules().replica()->core().in_force().epoch;
      checks_.on_window(on_, bounds, epoch);
      has_seen_hold_ = bounds.skips.held != 0;
      if (!has_stopped_ && epoch == chain_.epoch &&
          std::ranges::count(chain_.replicas, chain_.self.id, &replication::member::id) > 0)
        checks_.copies().check_window(on_, bounds.first, epoch, world_.now());
      if (appended) checks_.on_batch(*appended, epoch);
      if (appended) checks_.terms().on_commit(bounds.term, *appended);
      node_.modules().post([this, bounds, appended] { on_committed(bounds, appended); });
    };
    replica.on_called = [this](std::uint64_t caller, const bytes& request) {
      node_.modules().post([this, caller, request] {
        input([&](log_core& to, const log_context& at) { to.called(caller, request, at); });
      });
    };
  });
  const bool has_entries = !intact_entries(on.directory.entries.files).empty();
  node.modules().with_replica(
      [has_entries](replication::core& replica, const auto&) { replica.set_log(true, {.has_entries = has_entries}); });
  watch_view();
}

// --- steps ---

void log_process::on_committed(const logs::window_bounds& bounds, const std::optional<logs::batch>& appended) {
  if (has_stopped_) return;
  deferred_commits_.emplace_back(
      [bounds, appended](log_core& to, const log_context& at) { to.committed(bounds, appended, at); });
  if (is_flush_posted_ || !core_.defers_commits()) input({});
}

void log_process::abdicate() {
  if (!std::exchange(has_stopped_, true)) core_.abdicate({world_.now(), *this});
}

void log_process::set_resigned(bool is_resigned) {
  chain_.is_resigned = is_resigned;
  core_.set_chain(chain_);
  input({});
}

void log_process::input(const log_input& what) {
  if (has_stopped_) return;
  follow_view();
  for (const log_input& each : std::exchange(deferred_commits_, {})) each(core_, {world_.now(), *this});
  if (what) what(core_, {world_.now(), *this});
  if (!std::exchange(is_flush_posted_, true)) node_.modules().post([this] { flush(); });
}

void log_process::flush() {
  if (++steps_ > steps_max_) return checks_.fail(on_, "runs in a busy loop");
  is_flush_posted_ = false;
  if (std::exchange(has_tried_barrier_, false)) core_.barrier_tried(world_.now());
  constexpr std::uint64_t check_interval = 7;  // a check costs far more than a flush
  if (const auto missed = steps_ % check_interval == 0 ? missed_by_flush(core_, world_.now()) : ""; !missed.empty())
    checks_.fail(on_, "skips work: a whole flush has " + missed);
  core_.flush({world_.now(), *this});
  pass_on_awaited();
  has_stopped_ = core_.ending().has_value();
  if (!has_stopped_) check_stamp();
  if (has_stopped_) core_.stop({world_.now(), *this});
  if (has_stopped_ || copy_ != core_.facts()) tell_replica();
  if (copy_.awaited_epoch > chain_.epoch && !std::exchange(is_awaiting_view_, true)) await_view();
  const auto deadline = core_.next_deadline();
  ARTILLERY_INVARIANT(!deadline || *deadline > world_.now());
  if (!deadline || (timer_ && *timer_ <= *deadline)) return;
  timer_ = deadline;
  node_.modules().schedule(*deadline, [this, deadline] {
    if (timer_ != deadline) return;
    timer_.reset();
    input({});
  });
}

/// `async_wait_status` compares the status only after a new stamp.
void log_process::check_stamp() {
  const replication::log_status before = std::exchange(stamped_, core_.status());
  if (std::exchange(stamp_, core_.stamp()) == core_.stamp() && logs::is_status_change(before, stamped_))
    checks_.fail(on_, "changes its status without waking those who wait for that");
}

/// Causes no step unless the view has changed, since that would hide a lost wake-up.
void log_process::watch_view() {
  steps_max_ = steps_ + 3000;
  if (follow_view()) input({});
  node_.modules().schedule(world_.now() + 100ms, [this] { watch_view(); });
}

/// A real replica notifies its log at once. That matters only for a view that the log has asked for.
void log_process::await_view() {
  if (follow_view()) input({});
  is_awaiting_view_ = !has_stopped_ && copy_.awaited_epoch > chain_.epoch;
  if (is_awaiting_view_) node_.modules().schedule(world_.now() + 5ms, [this] { await_view(); });
}

bool log_process::has_replica() const noexcept {
  return node_.modules().replica() != nullptr;
}

bool log_process::follow_client() {
  const client_program* const client = node_.modules().client();
  if (client == nullptr) return false;
  const replication::view& view = client->core().view();
  if (view.epoch == 0 || view.epoch == chain_.epoch) return false;
  chain_ = {.self = {{on_.directory.id, logs::follower_incarnation}, on_.at(machine::port::membership)},
            .replicas_wanted = std::max(view.voters.size(), view.replicas.size())};
  chain_.follow(view);
  core_.set_chain(chain_);
  return true;
}

bool log_process::follow_view() {
  if (!has_replica()) return follow_client();
  const replication::core& replica = node_.modules().replica()->core();
  const replication::view& view = replica.in_force();
  if (view.epoch == chain_.epoch && replica.self() == chain_.self.id &&
      replica.replicas_wanted() == chain_.replicas_wanted)
    return false;
  chain_ = {.self = {replica.self(), on_.at(machine::port::replica)},
            .replicas_min = detail::replica_config_of(node_.modules().config(), 1).replicas_min,
            .replicas_wanted = replica.replicas_wanted(),
            .is_resigned = chain_.is_resigned,
            .can_change_view = replica.follows_views()};
  chain_.follow(view);
  core_.set_chain(chain_);
  return true;
}

void log_process::tell_replica() {
  copy_ = core_.facts();
  if (!has_replica()) return;
  const auto is_other = [this](const replication::member& each) { return each.id.node != chain_.self.id.node; };
  if (std::cmp_greater(copy_.complete_others, std::ranges::count_if(chain_.replicas, is_other)))
    checks_.fail(on_, "counts a node outside the view as a copy");
  node_.modules().with_replica(
      [this](replication::core& replica, const auto&) { replica.set_log(!has_stopped_, copy_); });
}

void log_process::pass_on_awaited() {
  if (std::exchange(is_awaited_, core_.is_awaited()) == core_.is_awaited() || !has_replica()) return;
  node_.modules().with_replica(
      [this](replication::core& replica, const auto&) { replica.set_log_awaited(is_awaited_); });
}

// --- the user's calls ---

logs::ticket log_process::begin(const user_call& what, handler done) {
  requests_.emplace(++last_request_, std::move(done));
  node_.modules().post([this, what, request = last_request_] {
    if (has_stopped_) return complete(request, {errc::not_running});
    input([&](log_core& to, const log_context& at) { what(to, request, at); });
  });
  return last_request_;
}

void log_process::notify(log_input what) {
  node_.modules().post([this, next = std::move(what)] { input(next); });
}

void log_process::cancel(logs::ticket request) {
  node_.modules().post([this, request] {
    if (requests_.erase(request) != 0) input([&](log_core& to, const log_context&) { to.cancel(request); });
  });
}

void log_process::complete(logs::ticket request, const log_answer& answer) {
  auto open = requests_.extract(request);
  open.empty() ? checks_.fail(on_, "answers a call twice") : open.mapped()(answer);
}

void log_process::try_barrier(const handler& done) {
  has_tried_barrier_ = true;
  if (!has_replica()) return done({errc::busy});
  node_.modules().ask_replica(
      [](replica_program& replica, replication::request_id id, time_point now, network_effects& out) {
        replica.try_read({{id, std::string{replication::window_bounds_key}}}, now, out);
      },
      [this, done](const call_answer& answer) {
        const auto bounds = replication::decode_window_bounds(answer.outcome).value_or(logs::window_bounds{});
        if (answer.error || core_.applied_position() != bounds.last) return done({errc::busy});
        answered_in_ = node_.modules().replica()->core().in_force().epoch;
        done({{}, {bounds.last.index}});
      });
}

// --- the chain ---

void log_process::append(logs::ticket which, logs::log_append what, std::optional<time_point> deadline) {
  if (deadline) deadline = on_.clock.local(*deadline);  // the log's core runs on the true time
  pass_on_awaited();
  checks_.on_append(what);
  if (what.adopted_index != 0) checks_.on_adoption(what.origin.submitter, adopted_state(on_.log.imported));
  const bytes plan = replication::encode_plan(std::move(what));
  node_.call([&](client_program& client, replication::request_id id, time_point now,
                 network_effects& out) { client.execute(id, plan, deadline, now, out); },
             [this, which](const call_answer& answer) {
               // A real node waits for its chain.
               const std::error_code error =
                   answer.error == errc::not_serving ? make_error_code(errc::timed_out) : answer.error;
               const auto outcome =
                   error ? replication::append_outcome_of(error) : replication::append_outcome_of(answer.outcome);
               checks_.on_outcome({submitter_, which}, outcome);
               input([&](log_core& to, const log_context& at) { to.appended(which, outcome, at); });
             });
}

void log_process::query(logs::ticket which, const logs::window_query& what) {
  const auto done = [this, which, own = what.own](const call_answer& answer) { on_page(which, own, answer); };
  const auto ask_others = [what](client_program& client, replication::request_id id, time_point now,
                                 network_effects& out) {
    client.query(id, replication::query_of(what), replication::strong, {}, now + 10s, now, out);
  };
  if (!has_replica()) return node_.call(ask_others, done);
  node_.modules().ask_replica(
      [what](replica_program& replica, replication::request_id id, time_point now, network_effects& out) {
        replica.query(id, replication::query_of(what), now + 1s, now, out);
      },
      [this, ask_others, done](const call_answer& answer) {
        answer.error ? node_.call(ask_others, done) : done(answer);
      });
}

void log_process::on_page(logs::ticket which, const logs::position& own, const call_answer& answer) {
  const logs::window_page page = answer.error ? logs::window_page{} : replication::window_page_of(answer.query).value();
  if (!answer.error) {
    answered_in_ = page.epoch;
    checks_.on_page(on_, own, page);
  }
  input([&](log_core& to, const log_context& at) { to.queried(which, answer.error, page, at); });
}

void log_process::call(logs::ticket which, const endpoint& to, bytes request) {
  const auto done = [this, which](const call_answer& answer) {
    input([&](log_core& own, const log_context& at) { own.call_ended(which, answer.error, answer.outcome, at); });
  };
  const auto by_client = [&](client_program& client, replication::request_id id, time_point now, network_effects& out) {
    client.call_log(id, chain_.self.id.node, to, request, now, out);
  };
  if (!has_replica()) return node_.call(by_client, done);
  node_.modules().ask_replica([to, request](replica_program& replica, replication::request_id id, time_point now,
                                            network_effects& out) { replica.call(id, to, request, now, out); },
                              done);
}

void log_process::reply(std::uint64_t caller, bytes answer) {
  checks_.transfers().on_reply(on_, answer, world_.now());
  node_.modules().with_replica(
      [caller, answer](replication::core& replica, const auto& step) { replica.reply(caller, answer, step); });
}

}  // namespace artillery::sim
