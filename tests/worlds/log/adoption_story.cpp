#include "worlds/log/adoption_story.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>

#include "artillery/error.hpp"

namespace artillery::sim {

using namespace std::chrono_literals;

namespace {

constexpr duration adoption_time_max = 90s;

}  // namespace

void import_database(machine& at, const hashed_state& content, log_checks& checks) {
  at.log.adopts = true;
  at.log.imported = content;
  checks.on_import(adopted_state(content));
  if (at.log.kind != log_kind::on_disk) return;
  log_directory& kept = at.directory.entries;
  kept.written = kept.synced = content;
  kept.is_irreplaceable = true;
}

void adoption_story::stage() {
  for (machine& each : cluster_.machines()) {
    const bool has_machine = each.log.kind == log_kind::in_memory || each.log.kind == log_kind::on_disk;
    each.log.reports_data = true;
    if (has_machine && each.config.expect != 0)
      machines_.insert(machines_.begin() + static_cast<std::ptrdiff_t>(random_.below(machines_.size() + 1)), &each);
  }
  if (machines_.empty() || !random_.chance(1, 3)) return;
  // Other chains may need an operator after a crash.
  has_crashes_ = options_.has(fault_family::crash) && std::ranges::all_of(machines_, [](const machine* each) {
                   return each->has_directory() && each->config.store_objects;
                 });
  if (has_crashes_ && machines_.size() > 2 && random_.chance(1, 6)) return adopt_late();
  adopt_first();
}

void adoption_story::adopt_first() {
  const bool has_rival = has_crashes_ && machines_.size() > 1 && random_.chance(1, 3);
  const std::uint64_t index = random_.chance(1, 2) ? 0 : random_.between(2, 1000);
  const bool starts_together = !has_crashes_ || random_.chance(2, 3);
  if (!starts_together) {  // the others serve the empty log already
    start_all();
    world_.run_for(4s);
  }
  give_database(*machines_[0], index);
  if (has_rival) give_database(*machines_[1], index + random_.below(3) / 2);
  start_all();
  // Nobody can know of an adopter that is down, or that is no replica and has sent no report yet.
  const bool has_early_entries =
      starts_together && !has_rival && machines_.size() == machines_[0]->config.expect && random_.chance(1, 2);
  if (has_early_entries) {
    machines_[0]->ailments.disk_takes = 200ms;
    for (const machine* each : machines_) users_.submit(*each);
  }
  for (std::uint64_t left = has_crashes_ && !has_early_entries ? random_.below(6) : 0; left > 0; --left)
    interrupt(*machines_[has_rival ? random_.below(2) : 0]);
  if (has_rival && is_adopted(*machines_[1])) std::swap(machines_[0], machines_[1]);
  machine& adopter = *machines_[0];
  if (!is_adopted(adopter))
    return cluster_.checks_of_log().fail(adopter, "adopts nothing: " + log_status_at(&adopter).problem);
  cluster_.note("adoptions", adopter);
  adopter.ailments = {};
  if (!has_rival && !has_early_entries) check_copies(adopter);
  if (has_rival) check_refusal(*machines_[1]);
  if (has_crashes_ && random_.chance(1, 2)) {
    restart(adopter);
    if (!is_adopted(adopter)) cluster_.checks_of_log().fail(adopter, "refuses to repeat its adoption");
  }
  adopter.log.adopts = adopter.directory.entries.is_irreplaceable = false;
  if (has_crashes_ && machines_.size() > 2 && (index != 0 || random_.chance(1, 2)))
    check_older_database(*machines_.back(), index == 0 ? 0 : 1);
}

void adoption_story::adopt_late() {
  start_all();
  world_.run_for(4s);
  machine& late = *machines_[0];
  const bool has_journal = random_.chance(1, 2);
  if (!has_journal) cluster_.kill(late, false);
  users_.submit(*machines_[1]);
  world_.run_for(log_users::timeout);
  if (cluster_.checks_of_log().newest().index == 0) return;
  give_database(late, random_.below(3));
  start_all();
  check_refusal(late);
}

/// A database with an index comes from a lost cluster.
void adoption_story::give_database(machine& at, std::uint64_t index) {
  cluster_.kill(at, false);
  const logs::history_id stale{random_.next() | 1U, foreign_epoch, 1};
  import_database(at, {index, random_.next(), 0, index == 0 ? "" : stale.text()}, cluster_.checks_of_log());
}

/// Ends the process after any step of its log, or all processes.
void adoption_story::interrupt(machine& at) {
  if (random_.chance(3, 4)) world_.run_until([&] { return log_at(at)->answered_in() != 0; }, 10s);
  const std::uint64_t last = log_at(at)->steps() + random_.below(24);
  world_.run_until([&] { return log_at(at)->steps() >= last; }, 1s);
  cluster_.note("adoptions_interrupted", at);
  if (random_.chance(1, 4)) {
    for (machine* each : machines_) cluster_.kill(*each, true);
  }
  restart(at);
}

void adoption_story::restart(machine& at) {
  cluster_.kill(at, random_.chance(1, 2));
  world_.run_for(std::chrono::milliseconds{random_.between(1, 500)});
  start_all();
}

void adoption_story::start_all() {
  for (machine& each : cluster_.machines()) cluster_.start(each);
}

/// Waits for the answer. After a success, a power cut must leave the state.
bool adoption_story::is_adopted(const machine& at) {
  const std::optional<log_answer>& answer = log_at(at)->adopted();
  if (!world_.run_until([&] { return answer.has_value(); }, adoption_time_max) || answer->error) return false;
  const std::uint64_t index = adopted_state(at.log.imported).index;
  if (answer->result.index != index) cluster_.checks_of_log().fail(at, "adopts another index");
  cluster_.checks_of_log().copies().check_recovery(at, index, 1);
  return true;
}

/// While the adopter's snapshot is late, the others pass no barrier, and entries wait for `replicas_min` copies.
void adoption_story::check_copies(const machine& adopter) {
  for (machine* each : machines_) {
    each->ailments.hangs = each != &adopter && log_status_at(each).committed != 0 && options_.has(fault_family::pause);
    users_.barrier(*each);
  }
  const log_users::outcome entry = users_.submit(adopter);
  world_.run_until([&] { return entry->has_value(); }, 1500ms);
  std::size_t copies = 0;
  for (machine* each : machines_) {
    if (log_at(*each)->workers().state().index != 0) ++copies;
    if (log_status_at(each).diverged_at != 0) cluster_.checks_of_log().fail(*each, "reports a divergence");
    each->ailments.hangs = false;
  }
  if (*entry && !(*entry)->error && copies < adopter.config.replicas_min)
    cluster_.checks_of_log().fail(adopter, "acknowledges an entry for a state with too few copies");
}

/// The refusal outlasts a start without the call.
void adoption_story::check_refusal(machine& at) {
  if (is_adopted(at) || log_at(at)->adopted().value_or(log_answer{}).error != errc::foreign_data)
    return cluster_.checks_of_log().fail(at, "is not refused, although the log has begun without its database");
  cluster_.note("adoptions_refused", at);
  at.log.adopts = false;
  restart(at);
  empty(at);
}

void adoption_story::check_older_database(machine& at, std::uint64_t index) {
  if (at.log.kind != log_kind::on_disk) return;
  world_.run_for(3s);
  cluster_.kill(at, false);
  if (logs::has_file(at.directory.entries.files, "snapshot.unloaded")) return;
  import_database(at, {index, random_.next()}, cluster_.checks_of_log());
  at.log.adopts = false;
  start_all();
  empty(at);
}

/// Waits for the refusal of the node's database, and follows its advice.
void adoption_story::empty(machine& at) {
  if (!world_.run_until([&] { return log_at(at)->core().ending().has_value(); }, adoption_time_max))
    cluster_.checks_of_log().fail(at, "runs with a database from elsewhere");
  const hashed_state& kept = at.directory.entries.written;
  if (at.log.kind == log_kind::on_disk && kept != at.log.imported && kept != adopted_state(at.log.imported))
    cluster_.checks_of_log().fail(at, "has changed a refused database");
  cluster_.kill(at, false);
  at.directory.entries = {};
  restart(at);
}

}  // namespace artillery::sim
