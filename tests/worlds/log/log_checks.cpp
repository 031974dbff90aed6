#include "worlds/log/log_checks.hpp"

#include <algorithm>
#include <ranges>
#include <set>

#include "artillery/error.hpp"
#include "replication/interface/epochs.hpp"

namespace artillery::sim {

namespace {

std::uint64_t number_of_entry(const replication::committed_entry& entry) {
  return std::stoull(std::string{entry.data.text()});
}

auto place_of(const logs::position& at) noexcept {
  return std::tuple{at.index, at.epoch, at.index == 0 ? 0 : at.log};
}

template <class Map>
auto values_at(const Map& all, const typename Map::key_type& key) {
  const auto [first, last] = all.equal_range(key);
  return std::ranges::subrange{first, last} | std::views::values;
}

}  // namespace

// --- what the chain says ---

void log_checks::on_window(const machine& at, const logs::window_bounds& bounds, std::uint64_t epoch) {
  if (std::pair{epoch, bounds.last.index} > std::pair{newest_.epoch, newest_.index})
    newest_ = {epoch, bounds.last.index};
  for (const std::uint64_t each : bounds.skips.entries) {
    if (skipped_.insert(each).second) on_skip(each);
  }
  if (bounds.weight > (logs::log_append::overfull + 1) * at.log.config.memory_bytes)
    fail(at, "has a window of " + std::to_string(bounds.weight) + " bytes");
}

void log_checks::on_page(const machine& at, const logs::position& own, const logs::window_page& page) {
  on_window(at, page.bounds, page.epoch);
  for (const logs::batch& each : page.batches) on_batch(each, page.epoch);
  if (page.has_position || own.epoch == foreign_epoch || at.directory.entries.is_irreplaceable) return;
  std::uint64_t committed_in = own.epoch;
  for (const auto& [before, each] : batches_) {
    if (each.batch.holds(own.index) && each.batch.last.epoch == own.epoch) committed_in = each.epoch;
  }
  suspect(committed_in, page.epoch, "the chain has lost entry " + std::to_string(own.index) + " of " + at.config.name);
}

void log_checks::on_batch(const logs::batch& committed, std::uint64_t seen_in) {
  const place before = place_of(committed.previous);
  const auto rivals = values_at(batches_, before);
  const auto is_same = [&](const known_batch& each) { return each.batch.encoded == committed.encoded; };
  if (std::ranges::any_of(rivals, is_same)) return;
  // After a force or a restart with an older copy, the chain commits the records that its replica had taken before.
  // Their epochs do not show that.
  const std::uint64_t epoch = of_nodes_.is_one_history(committed.last.epoch, seen_in) ? committed.last.epoch : seen_in;
  for (const known_batch& each : rivals)
    suspect(each.epoch, epoch, "two entries have the index " + std::to_string(committed.first()));
  batches_.emplace(before, known_batch{committed, epoch});
  for (const replication::committed_entry& each : committed.entries_from(0)) {
    for (const known_entry& same : values_at(entries_, number_of_entry(each)))
      suspect(same.epoch, epoch,
              "entry " + std::to_string(each.index) + " repeats entry " + std::to_string(same.index));
    entries_.emplace(number_of_entry(each), known_entry{epoch, each.index});
  }
  const auto adopted = adoptions_.find(committed.previous.log);
  if (adopted != adoptions_.end() && adopted->second.index == committed.previous.index && !ends_.contains(before))
    ends_.emplace(before, adopted->second);
  const auto found = values_at(ends_, before);
  for (const hashed_state& each : std::vector<hashed_state>{found.begin(), found.end()}) add_states(committed, each);
}

/// The states with that entry stay known, since a node that was away may have one.
void log_checks::on_skip(std::uint64_t index) {
  for (const auto& [state, number] : states_) {
    if (state.index >= index) overruled_.insert(state);
  }
  std::vector<std::pair<logs::batch, hashed_state>> starts;
  for (const auto& [before, each] : batches_) {
    if (!each.batch.holds(index)) continue;
    for (const hashed_state& state : values_at(ends_, before)) starts.emplace_back(each.batch, state);
  }
  for (const auto& [holder, state] : starts) add_states(holder, state);
}

void log_checks::add_states(const logs::batch& next, hashed_state state) {
  for (const replication::committed_entry& each : next.entries_from(0)) {
    const bool stays_overruled = overruled_.contains(state);
    state = state.after(skipped_.contains(each.index) ? replication::committed_entry{each.index, {}} : each);
    if (stays_overruled) overruled_.insert(state);
    states_.emplace(state, number_of_entry(each));
  }
  ends_.emplace(place_of(next.last), state);
  for (const known_batch& later : values_at(batches_, place_of(next.last))) add_states(later.batch, state);
}

// --- what the logs send ---

void log_checks::on_append(const logs::log_append& sent) {
  if (sent.after == 0) return;
  ++pipelined_.sent;
  predecessors_[{sent.origin.submitter, sent.origin.number}] = sent.after;
}

void log_checks::on_outcome(const logs::batch_origin& of, const logs::append_outcome& outcome) {
  if (!outcome.error || !predecessors_.contains({of.submitter, of.number})) return;
  if (outcome.error == errc::outcome_unknown)
    ++pipelined_.unknown;
  else
    ++(outcome.error == errc::future_version ? pipelined_.orphaned : pipelined_.refused);
}

/// L1: a pipeline leaves no hole, also among entries that were cancelled or have an unknown outcome.
void log_checks::check_pipelines() {
  // If the votes were put back, epochs repeat. Batches of two histories may then end at the same place.
  std::multimap<place, const logs::batch*> by_end;
  for (const auto& [before, each] : batches_) by_end.emplace(place_of(each.batch.last), &each.batch);
  const auto follows = [&](const place& from, const logs::batch_origin& named) {
    for (std::set<place> open{from}; !open.empty();) {
      const auto ending = values_at(by_end, open.extract(std::prev(open.end())).value());
      if (ending.empty()) return true;  // the start of what is known
      for (const logs::batch* earlier : ending) {
        if (earlier->origin == named) return true;
        if (earlier->origin.submitter != named.submitter) open.insert(place_of(earlier->previous));
      }
    }
    return false;
  };
  for (const auto& [before, each] : batches_) {
    const logs::batch_origin& origin = each.batch.origin;
    const auto named = predecessors_.find({origin.submitter, origin.number});
    if (named != predecessors_.end() && !follows(before, {origin.submitter, named->second}))
      of_nodes_.fail("entry " + std::to_string(each.batch.first()) + " was appended without its predecessor");
  }
}

// --- what users see ---

void log_checks::on_use(const machine& at) {
  if (at.directory.entries.is_outvoted) fail(at, "uses a state that was outvoted");
}

/// Each divergence has a flaw of its own, so a right state can lose only against two of them.
void log_checks::on_verdict(const machine& at) {
  if (flaws_.size() < 2 && !flawed_machines_.contains(at.index) && at.directory.entries.written.flaw == 0)
    fail(at, "is outvoted by copies of one wrong state");
}

void log_checks::on_state(const machine& at, const hashed_state& state) {
  if (state.flaw != 0) {
    flaws_.insert(state.flaw);
    flawed_machines_.insert(at.index);
  }
  if (!states_.contains(state))
    fail(at, "has a state that the entries up to " + std::to_string(state.index) + " do not yield");
}

void log_checks::on_submitted(std::uint64_t submitter, std::uint64_t number, std::error_code error,
                              replication::submit_result result) {
  if (result.value) {
    const auto state = states_.find({result.index, std::stoull(std::string{result.value->text()})});
    if (state == states_.end() || state->second != number)
      of_nodes_.fail("entry " + std::to_string(result.index) + " has a wrong result");
  }
  if (error != errc::outcome_unknown) submissions_.emplace(number, submission{submitter, error, std::move(result)});
}

void log_checks::on_barrier(const machine& at, const progress& before, const progress& seen) {
  on_use(at);
  if (seen.index < before.index)
    suspect(before.epoch, seen.epoch,
            "a barrier at " + at.config.name + " misses entry " + std::to_string(before.index));
}

void log_checks::on_read(const machine& at, const replication::committed_entry& found) {
  if (std::ranges::count(values_at(entries_, number_of_entry(found)), found.index, &known_entry::index) == 0)
    fail(at, "returns a wrong entry " + std::to_string(found.index));
}

void log_checks::check_submissions() {
  std::map<std::uint64_t, known_entry> last_of_submitter;
  for (const auto& [number, each] : submissions_) {
    const auto places = values_at(entries_, number);
    if (each.error && !places.empty())
      of_nodes_.fail("entry " + std::to_string(places.front().index) + " was refused: " + each.error.message());
    if (each.error) continue;
    const std::string name = "the acknowledged entry " + std::to_string(each.result.index);
    const auto found = std::ranges::find(places, each.result.index, &known_entry::index);
    if (found == places.end()) {
      // No log has seen it, so it can be of any epoch.
      suspect(of_nodes_.first_epoch(), newest_.epoch, name + " is not in the log");
      continue;
    }
    const known_entry earlier = std::exchange(last_of_submitter[each.submitter], *found);
    if (earlier.index >= each.result.index)
      suspect(earlier.epoch, (*found).epoch, name + " has overtaken an earlier call");
  }
}

void log_checks::finish() {
  check_submissions();
  check_pipelines();
  for (const auto& [epochs, what] : suspects_) {
    if (of_nodes_.is_one_history(epochs.first, epochs.second)) of_nodes_.fail(what);
  }
}

}  // namespace artillery::sim
