#include "worlds/log/log_leaders.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "artillery/error.hpp"
#include "worlds/nodes/node_process.hpp"

namespace artillery::sim {

using namespace std::chrono_literals;

void log_leaders::begin(const std::vector<machine*>& machines) {
  machines_ = machines;
  const std::uint64_t kind = random_.below(6);
  if (kind < 3) next_call();
  if (kind >= 2) return;
  // The first term begins on an empty log, or among entries without a term.
  world_.schedule(world_.now() + std::chrono::milliseconds{kind * random_.below(10'000)}, [this] {
    users_.forward = [this](std::size_t padding, const log_users::outcome& into) {
      forward(padding, into, world_.now() + log_users::timeout);
    };
    start_candidates();
  });
}

void log_leaders::start_candidates() {
  world_.schedule(world_.now() + 200ms, [this] { start_candidates(); });
  for (const machine* each : machines_) {
    writer& own = writers_[each->index];
    if (log_at(*each) == nullptr || each->config.expect == 0 || own.submitter == log_at(*each)->submitter()) continue;
    own = {log_at(*each)->submitter(), own.term};
    campaign(*each);
  }
}

void log_leaders::campaign(const machine& at) {
  users_.lead(at, [this, &at](std::uint64_t term) {
    cluster_.note("terms", at);
    writers_[at.index] = {log_at(at)->submitter(), term, true};
    users_.wait_deposed(at, term, [this, &at] {
      writers_[at.index].leads = false;
      campaign(at);
    });
  });
}

/// Returns the running node with the newest term, or null.
machine* log_leaders::leader() {
  machine* found = nullptr;
  for (machine* each : machines_) {
    const writer& own = writers_[each->index];
    if (!own.leads || log_at(*each) == nullptr || log_at(*each)->submitter() != own.submitter) continue;
    if (found == nullptr || own.term > writers_[found->index].term) found = each;
  }
  return found;
}

machine& log_leaders::any_machine() {
  return *machines_[static_cast<std::size_t>(random_.below(machines_.size()))];
}

void log_leaders::forward(std::size_t padding, const log_users::outcome& into, time_point deadline) {
  if (const machine* const at = leader()) {
    users_.begin_submit(*at, padding, into, {.term = writers_[at->index].term});
  } else if (world_.now() < deadline) {
    world_.schedule(world_.now() + 100ms, [this, padding, into, deadline] { forward(padding, into, deadline); });
  } else {
    *into = log_answer{errc::not_leader};
  }
}

void log_leaders::next_call() {
  if (!has_load_) return;
  world_.schedule(world_.now() + std::chrono::milliseconds{random_.below(1000)}, [this] { next_call(); });
  const machine& at = any_machine();
  if (log_at(at) == nullptr) return;
  const std::uint64_t term = writers_[at.index].term;  // it may have ended
  const std::uint64_t kind = random_.below(8);
  if (term == 0 || kind == 0) {
    const std::uint64_t last = log_status_at(&at).committed;
    for (std::uint64_t i = 0; i < 3; ++i) users_.submit_with(at, {.after = last + random_.below(i + 1)});
    return;
  }
  submit_series(at);
  if (kind == 1) users_.resign(at, term);
  if (kind == 2) users_.resign(at, term, any_machine().directory.id);
}

/// Submits enough for several appends. Some entries expire, are refused, or are cancelled.
void log_leaders::submit_series(const machine& at) {
  for (std::uint64_t left = random_.below(16); left > 0; --left) {
    const std::uint64_t fate = random_.below(100);
    replication::submit_options options{.term = writers_[at.index].term};
    if (fate == 0) options.timeout = 1ms;
    if (fate == 1) options.after = 0;
    const auto padding = static_cast<std::size_t>(random_.below(at.log.config.memory_bytes / 8));
    const logs::ticket request = users_.begin_submit(at, padding, {}, options);
    if (fate == 2) log_at(at)->cancel(request);
  }
}

bool log_leaders::check_leader(bool may_pause) {
  machine* const at = leader();
  if (at == nullptr || std::exchange(has_checked_, true)) return false;
  const std::uint64_t term = writers_[at->index].term;
  const std::uint64_t epoch = cluster_.checks().newest_view().epoch;
  world_.run_for(3s);
  if (cluster_.checks().newest_view().epoch != epoch) return true;
  for (const machine* each : machines_) {
    const replication::log_status status = log_status_at(each);
    if (status.term == term && status.leader == at->directory.id) continue;
    cluster_.checks_of_log().fail(*each, "does not name the healthy leader " + at->config.name);
    return true;
  }
  if (may_pause) pause_until_deposed(*at);
  return true;
}

/// The next leader appends nothing meanwhile, so only the term can fence the paused one's entry.
void log_leaders::pause_until_deposed(machine& at) {
  const std::uint64_t term = writers_[at.index].term;
  at.process->modules().pause();
  users_.submit_with(at, {.term = term});
  const bool is_deposed = world_.run_until([&] { return leader() != &at; }, 5s);
  at.process->modules().resume();
  if (!is_deposed) return;  // the chain may need this node
  cluster_.note("paused_leaders", at);
  const writer& own = writers_[at.index];
  if (!world_.run_until([&] { return !own.leads || own.term != term || log_at(at) == nullptr; }, 10s))
    cluster_.checks_of_log().fail(at, "is not notified that it was deposed");
}

}  // namespace artillery::sim
