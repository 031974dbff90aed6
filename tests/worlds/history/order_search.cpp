// Searches for a valid order of the operations on one object without the log: see search_order in linearizability.hpp.
#include <algorithm>
#include <map>
#include <vector>

#include "artillery/sim/linearizability.hpp"
#include "worlds/history/linearizability.hpp"

namespace artillery::sim {
namespace {

/// An object's state is the index of the put that created it. This value means "absent".
constexpr std::size_t absent = static_cast<std::size_t>(-1);

class order_search {
public:
  order_search(const history& operations, const std::string& key) {
    for (const history_operation& op : operations) {
      const bool is_answered = op.came_to == history_operation::outcome::done;
      if (op.key != key || (!op.is_write() && !(is_answered && op.is_strong_read()))) continue;
      if (op.came_to == history_operation::outcome::void_) continue;
      (is_answered ? answered_ : unknown_).push_back(&op);
    }
    std::sort(answered_.begin(), answered_.end(),
              [](const history_operation* a, const history_operation* b) { return a->invoked < b->invoked; });
    learn_values();
    drop_unseen();
  }

  [[nodiscard]] search_result run(std::uint64_t steps_max) const {
    std::vector<const history_operation*> all = answered_;
    all.insert(all.end(), unknown_.begin(), unknown_.end());
    std::vector<order_finding::timed_call> calls;
    for (const history_operation* op : answered_) calls.push_back({op->invoked, op->completed, !op->applied});
    for (const history_operation* op : unknown_) calls.push_back({op->invoked, order_finding::unanswered, false});
    const auto step = [&](std::size_t call, std::size_t state) { return after(*all[call], state); };
    const linearizability found = order_finding::find_order(calls, absent, step, steps_max);
    if (found) return search_result::ok;
    return found.what == linearizability::outcome::undecided ? search_result::gave_up : search_result::violated;
  }

private:
  /// Learns from the answers which value and version belong to which put.
  void learn_values() {
    for (const auto* operations : {&answered_, &unknown_}) {
      for (const history_operation* op : *operations) {
        if (op->what != history_operation::kind::put) continue;
        by_value_[op->value] = puts_.size();
        puts_.push_back(op);
      }
    }
    versioned_.assign(puts_.size(), false);
    for (const history_operation* op : answered_) {
      const bool tells = op->is_write() ? op->applied && op->what == history_operation::kind::put : op->found;
      const auto put = tells ? by_value_.find(op->value) : by_value_.end();
      if (put == by_value_.end()) continue;
      by_version_[op->version] = put->second;
      versioned_[put->second] = true;
    }
  }

  /// Drops puts of unknown outcome that no answer and no condition can refer to. They may as well never have happened.
  void drop_unseen() {
    const auto versions_known = [this](const history_operation* op) {
      const bool tells = op->is_write() && !op->applied && !op->version.is_none();
      const bool asks = op->when.what() == replication::condition::kind::if_version;
      return (!tells || by_version_.contains(op->version)) && (!asks || by_version_.contains(op->when.expected()));
    };
    if (!std::all_of(answered_.begin(), answered_.end(), versions_known)) return;
    // A write of unknown outcome may have the version of another one as its condition, if its user learned that from a
    // weak read.
    if (!std::all_of(unknown_.begin(), unknown_.end(), versions_known)) return;
    std::erase_if(unknown_, [this](const history_operation* op) {
      return op->what == history_operation::kind::put && !versioned_[by_value_.at(op->value)];
    });
  }

  /// Returns the state after `op` in `state`, or nothing if the operation's answer does not fit.
  [[nodiscard]] std::optional<std::size_t> after(const history_operation& op, std::size_t state) const {
    if (!op.is_write()) {
      const bool fits = op.found ? state != absent && puts_[state]->value == op.value : state == absent;
      return fits ? std::optional{state} : std::nullopt;
    }
    const bool known = op.came_to == history_operation::outcome::done;
    const fit condition = fits(op.when, state);
    if (known && ((condition == fit::yes && !op.applied) || (condition == fit::no && op.applied))) return std::nullopt;
    // A write of unknown outcome takes effect here if it can. The case that it does not is the same as leaving it out.
    const bool applies = known ? op.applied : condition != fit::no;
    if (applies) return op.what == history_operation::kind::put ? by_value_.at(op.value) : absent;
    if (known && op.version.is_none() != (state == absent)) return std::nullopt;
    if (known && state != absent && is_version(op.version, state) == fit::no) return std::nullopt;
    return state;
  }

  /// `perhaps`: no answer reported the value of this version, or the version of this value.
  enum class fit : std::uint8_t { no, yes, perhaps };

  [[nodiscard]] fit fits(const replication::condition& when, std::size_t state) const {
    switch (when.what()) {
      case replication::condition::kind::always: return fit::yes;
      case replication::condition::kind::if_absent: return state == absent ? fit::yes : fit::no;
      case replication::condition::kind::if_version:
        return state == absent ? fit::no : is_version(when.expected(), state);
    }
    return fit::no;
  }
  [[nodiscard]] fit is_version(const replication::version& v, std::size_t put) const {
    const auto known = by_version_.find(v);
    if (known != by_version_.end()) return known->second == put ? fit::yes : fit::no;
    return versioned_[put] ? fit::no : fit::perhaps;
  }

  std::vector<const history_operation*> answered_;  // in the order of their calls
  std::vector<const history_operation*> unknown_;   // writes that may or may not have happened
  std::vector<const history_operation*> puts_;
  std::map<std::string_view, std::size_t> by_value_;  // indexes in `puts_`
  std::map<replication::version, std::size_t> by_version_;
  std::vector<bool> versioned_;  // puts whose version is known
};

}  // namespace

search_result search_order(const history& operations, const std::string& key, std::uint64_t steps_max) {
  return order_search{operations, key}.run(steps_max);
}

}  // namespace artillery::sim
