#include "worlds/history/objects_history.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "artillery/error.hpp"
#include "worlds/history/lifetime_checks.hpp"
#include "worlds/history/objects_model.hpp"
#include "worlds/history/watch_checks.hpp"

namespace artillery::sim {
namespace {

/// Everything that the history says about one position of the log.
struct log_position {
  replication::version version{};
  std::map<std::string, std::optional<std::string>> changes{};
  time_point made_by = time_point::max();  // the record existed at this time
  const objects_call* write = nullptr;     // answered with this position
  std::vector<const objects_call*> reads{};
};

class objects_judge {
public:
  explicit objects_judge(const objects_history& seen) : seen_{seen}, lifetimes_{seen} {}

  objects_verdict judge() {
    place_changes();
    place_calls();
    for (auto& [seq, here] : positions_) {
      if (verdict_.violation) return verdict_;
      replay(here);
      for (const objects_call* read : here.reads) judge_read(*read, seq);
    }
    for (const auto& [key, object] : objects_) check_not_late(key, object, seen_.ended_at);
    for (const recorded_watch& watch : seen_.watches) {
      if (auto fault = check_watch(watch, changes_)) blame(*fault);
      for (const replication::change_batch& batch : watch.batches) verdict_.changes_watched += batch.changes.size();
    }
    return verdict_;
  }

private:
  using kind = objects_call::kind;
  using change_kinds = std::map<std::string, std::vector<replication::change::kind>>;

  void blame(const std::string& what) {
    if (!verdict_.violation) verdict_.violation = what;
  }

  void blame(const objects_call& call, const std::string& what) {
    constexpr std::array<std::string_view, 12> names{"write",   "transaction", "command", "range erasure",
                                                     "opening", "renewal",     "closing", "upload",
                                                     "write",   "read",        "scan",    "count"};
    blame(std::string{names[static_cast<std::size_t>(call.what)]} + ' ' + std::to_string(&call - seen_.calls.data()) +
          " at " + position_text(call.position) + ' ' + what);
  }

  // --- the order ---

  void place_changes() {
    std::uint64_t newest = 0;
    for (const logged_change& each : seen_.log) {
      const replication::change& what = each.what;
      log_position& here = positions_[what.version.seq];
      const auto value = what.value ? std::optional{std::string{what.value->text()}} : std::nullopt;
      const bool is_same_write = here.changes.empty() || here.version == what.version;
      if (what.version.seq < newest || !is_same_write || !here.changes.emplace(what.key.text(), value).second) {
        blame("the log repeats a change or is out of order at " + position_text(what.version));
      }
      newest = what.version.seq;
      here.version = what.version;
      here.made_by = std::min(here.made_by, each.seen_at);
    }
  }

  void place_calls() {
    std::vector<const objects_call*> answered;
    for (const objects_call& call : seen_.calls) {
      if (call.came_to == objects_call::outcome::unknown && call.is_write()) unknown_.push_back(&call);
      const bool is_placed = !call.refusal || !call.position.is_none();
      if (call.came_to == objects_call::outcome::answered && is_placed) answered.push_back(&call);
    }
    std::sort(answered.begin(), answered.end(),
              [](const objects_call* a, const objects_call* b) { return a->completed_at < b->completed_at; });
    std::vector<std::uint64_t> reached{0};  // by number of answers: the newest position in them
    for (const objects_call* call : answered) reached.push_back(std::max(reached.back(), call->position.seq));
    for (const objects_call* call : answered) {
      const auto earlier = std::partition_point(answered.begin(), answered.end(), [&](const objects_call* each) {
        return each->completed_at < call->invoked_at;
      });
      place(*call, reached[static_cast<std::size_t>(earlier - answered.begin())]);
    }
    time_point later = time_point::max();
    for (auto each = positions_.rbegin(); each != positions_.rend(); ++each) {
      later = each->second.made_by = std::min(later, each->second.made_by);
    }
  }

  /// `reached`: the newest position in any answer before the call began.
  void place(const objects_call& call, std::uint64_t reached) {
    log_position& here = positions_[call.position.seq];
    here.made_by = std::min(here.made_by, call.completed_at);
    if (!call.is_write()) {
      ++verdict_.reads;
      here.reads.push_back(&call);
      // A replica may answer at an older position, but only if the objects have not changed since.
      if (call.is_strong && reached > call.position.seq) positions_[reached].reads.push_back(&call);
      return;
    }
    ++verdict_.writes;
    if (call.position.seq <= reached) blame(call, "precedes an answer that was given before it began");
    if (here.write != nullptr) blame(call, "has the position of another write");
    if (!here.changes.empty() && here.version != call.position) blame(call, "has a version that is not in the log");
    here.write = &call;
    here.version = call.position;
  }

  // --- answers ---

  void judge_read(const objects_call& read, std::uint64_t seq) {
    const auto difference = read_differs(objects_, read);
    if (!difference) return;
    if (seq == read.position.seq) return blame(read, "is wrong: " + *difference);
    blame(read, "is stale, since " + std::to_string(seq) + " was reported before it began: " + *difference);
  }

  void replay(log_position& here) {
    // A plain erase of an absent object is in the log, but changes nothing.
    std::erase_if(here.changes, [&](const auto& each) { return !each.second && !objects_.contains(each.first); });
    if (here.write == nullptr) {
      if (!here.changes.empty()) explain(here);
      return;
    }
    const objects_call& write = *here.write;
    model_outcome outcome = outcome_in_model(objects_, write, here.version, seen_);
    if (write.refusal) {
      judge_refusal(write, outcome, here.made_by);
      outcome.changes.clear();
    } else {
      judge_result(write, outcome);
    }
    if (!has_changes_of(here, write, outcome)) return blame(write, "has other effects than in the model");
    change_kinds kinds;
    for (const auto& [key, change] : outcome.changes) kinds[key] = {change.what};
    apply(here, outcome, write.invoked_at, kinds);
  }

  void judge_refusal(const objects_call& write, const model_outcome& outcome, time_point at) {
    if (std::find(outcome.refusals.begin(), outcome.refusals.end(), write.refusal) != outcome.refusals.end()) return;
    if (write.refusal == errc::session_ended) {
      // The history does not show when the session of an upload ends.
      if (write.what == kind::finish_upload || write.what == kind::other_write) return;
      const std::set<replication::session_id> named = write.what == kind::close_session
                                                          ? std::set{write.session}
                                                          : std::set(outcome.sessions.begin(), outcome.sessions.end());
      for (const replication::session_id each : named) {
        if (!lifetimes_.may_have_ended(each, at)) continue;
        if (named.size() == 1) lifetimes_.end(each);
        return;
      }
    }
    blame(write, "is refused without a cause: " + write.refusal.message());
  }

  void judge_result(const objects_call& write, const model_outcome& outcome) {
    if (!outcome.refusals.empty()) return blame(write, "is not refused: " + outcome.refusals.front().message());
    if (uses_ended_session(write, outcome)) return blame(write, "uses a session that has ended");
    if (write.what == kind::transaction && write.succeeded != outcome.succeeded) {
      blame(write, "decides its conditions otherwise than the model");
    }
    if (write.what == kind::transaction && write.numbers != outcome.numbers) {
      blame(write, "has other numbers than in the model");
    }
    if (write.what == kind::command && write.value.text() != outcome.value) {
      blame(write, "returns '" + std::string{write.value.text()} + "', and in the model '" + outcome.value + "'");
    }
    if (write.what == kind::erase_range && write.count != outcome.changes.size()) {
      blame(write, "counts other objects than the model");
    }
    if (write.what == kind::open_session || write.what == kind::renew_session) lifetimes_.extend(write);
    if (write.what == kind::close_session) lifetimes_.end(write.session);
  }

  [[nodiscard]] bool uses_ended_session(const objects_call& write, const model_outcome& outcome) const {
    if (write.what == kind::renew_session) return lifetimes_.has_ended(write.session);
    return std::any_of(outcome.changes.begin(), outcome.changes.end(),
                       [&](const auto& each) { return lifetimes_.has_ended(each.second.lifetime.session()); });
  }

  [[nodiscard]] static bool has_changes_of(const log_position& here, const objects_call& write,
                                           const model_outcome& outcome) {
    return std::equal(here.changes.begin(), here.changes.end(), outcome.changes.begin(), outcome.changes.end(),
                      [&](const auto& logged, const auto& modelled) {
                        const bool is_descriptor = write.what == kind::finish_upload && logged.second;
                        return logged.first == modelled.first &&
                               (is_descriptor || logged.second == modelled.second.value);
                      });
  }

  // --- changes that no answer claims ---

  void explain(const log_position& here) {
    change_kinds kinds;
    std::vector<const objects_call*>& authors = possible_authors_[here.version.seq];
    for (const objects_call* call : unknown_) {
      if (call->invoked_at > here.made_by) continue;
      const model_outcome outcome = outcome_in_model(objects_, *call, here.version, seen_);
      if (!outcome.refusals.empty() || uses_ended_session(*call, outcome)) continue;
      if (!has_changes_of(here, *call, outcome)) continue;
      authors.push_back(call);
      for (const auto& [key, change] : outcome.changes) kinds[key].push_back(change.what);
    }
    const bool only_erases = std::none_of(here.changes.begin(), here.changes.end(),
                                          [](const auto& each) { return each.second.has_value(); });
    if (only_erases && std::all_of(here.changes.begin(), here.changes.end(), [&](const auto& each) {
          return lifetimes_.may_be_due(objects_.at(each.first), here.made_by);
        })) {
      return expire(here, authors.empty(), std::move(kinds));
    }
    std::set<const objects_call*> tried;
    if (const objects_call* author = assign_author(here.version.seq, tried)) {
      ++verdict_.unknown_applied;
      return apply(here, outcome_in_model(objects_, *author, here.version, seen_), author->invoked_at, kinds);
    }
    const std::string what = "the change of '" + here.changes.begin()->first + "' at " + position_text(here.version);
    if (!authors.empty()) return blame(what + " applies a call for the second time");
    blame(what + (only_erases ? " erases an object before its time" : " is the effect of no open call"));
  }

  /// Finds a call for the position, and other calls for earlier positions if necessary (bipartite matching).
  const objects_call* assign_author(std::uint64_t seq, std::set<const objects_call*>& tried) {
    const std::vector<const objects_call*>& authors = possible_authors_.at(seq);
    for (const objects_call* call : authors) {
      if (position_of_author_.emplace(call, seq).second) return call;
    }
    for (const objects_call* call : authors) {
      if (!tried.insert(call).second || assign_author(position_of_author_.at(call), tried) == nullptr) continue;
      position_of_author_[call] = seq;
      return call;
    }
    return nullptr;
  }

  /// `is_certain`: no call can have erased these objects.
  void expire(const log_position& here, bool is_certain, change_kinds kinds) {
    model_outcome outcome;
    for (const auto& [key, value] : here.changes) {
      const replication::session_id session = objects_.at(key).lifetime.session();
      if (is_certain && session != replication::session_id::none) lifetimes_.end(session);
      outcome.changes[key] = {};
      kinds[key].push_back(replication::change::kind::expire);
    }
    verdict_.expired += here.changes.size();
    apply(here, outcome, {}, kinds);
  }

  // --- the objects ---

  void check_not_late(const std::string& key, const model_object& object, time_point at) {
    if (!lifetimes_.is_overdue(object, at)) return;
    blame("'" + key + "' of " + position_text(object.version) + " outlives its time");
  }

  void apply(const log_position& here, const model_outcome& outcome, time_point invoked_at, const change_kinds& kinds) {
    for (const auto& [key, value] : here.changes) {
      model_object& object = objects_[key];
      check_not_late(key, object, here.made_by);
      replication::change made{.key = bytes{key}, .version = here.version, .former = object.version};
      if (value) {
        const replication::lifetime lasts = outcome.changes.at(key).lifetime;
        if (lasts != replication::lifetime::unchanged()) object = {{}, {}, lasts, invoked_at, here.made_by};
        object.value = *value;
        object.version = here.version;
        made.value = bytes{*value};
        made.is_endless = object.lifetime == replication::lifetime{};
      } else {
        objects_.erase(key);
      }
      changes_.push_back({std::move(made), kinds.at(key)});
    }
  }

  const objects_history& seen_;
  lifetime_bounds lifetimes_;
  std::map<std::uint64_t, log_position> positions_;  // by seq
  std::vector<const objects_call*> unknown_;         // writes of unknown outcome
  std::map<std::uint64_t, std::vector<const objects_call*>> possible_authors_;
  std::map<const objects_call*, std::uint64_t> position_of_author_;
  model_objects objects_;
  std::vector<expected_change> changes_;
  objects_verdict verdict_;
};

}  // namespace

objects_verdict judge_objects(const objects_history& seen) {
  return objects_judge{seen}.judge();
}

}  // namespace artillery::sim
