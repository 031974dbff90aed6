// Searches for a valid order of concurrent calls: see artillery/sim/linearizability.hpp.
#include <algorithm>
#include <map>
#include <tuple>
#include <utility>
#include <vector>

#include "artillery/sim/linearizability.hpp"

namespace artillery::sim::order_finding {
namespace {

constexpr std::size_t explained_calls_max = 4;

/// Records which answered calls have a position in the order.
class placed_calls {
public:
  explicit placed_calls(std::size_t count) : is_placed_(count, false) {}

  [[nodiscard]] bool has(std::size_t i) const { return is_placed_[i]; }
  void add(std::size_t i) {
    is_placed_[i] = true;
    end_ = std::max(end_, i + 1);
    while (first_ < is_placed_.size() && is_placed_[first_]) ++first_;
    ++count_;
  }
  void remove(std::size_t i) {
    is_placed_[i] = false;
    first_ = std::min(first_, i);
    while (end_ > first_ && !is_placed_[end_ - 1]) --end_;
    --count_;
  }
  /// Index of the first call without a position.
  [[nodiscard]] std::size_t first() const noexcept { return first_; }
  [[nodiscard]] std::size_t count() const noexcept { return count_; }

  /// Combines the placed calls and the model's state into a key for the search's memory.
  [[nodiscard]] std::vector<std::uint64_t> key(std::size_t state) const {
    constexpr std::size_t word_bits = 64;
    std::vector<std::uint64_t> words{state, first_};
    for (std::size_t i = first_; i < end_; ++i) {
      if ((i - first_) % word_bits == 0) words.push_back(0);
      words.back() |= std::uint64_t{is_placed_[i]} << ((i - first_) % word_bits);
    }
    return words;
  }

private:
  std::vector<bool> is_placed_;
  std::size_t first_ = 0;
  std::size_t end_ = 0;  // one past the last call that is placed
  std::size_t count_ = 0;
};

/// A depth-first search with its own stack, since a history may be longer than a thread's stack allows. Answered calls
/// come first in `calls_`. Calls of unknown outcome follow; they may never get a position.
class order_finder {
public:
  order_finder(std::span<const timed_call> calls, const transition& after) : after_{after} {
    for (std::size_t i = 0; i < calls.size(); ++i) {
      if (calls[i].completed != unanswered || !calls[i].is_read) calls_.push_back({calls[i], i});
      if (calls[i].completed != unanswered) ++answered_;
    }
    std::sort(calls_.begin(), calls_.end(), [](const numbered& a, const numbered& b) {
      return std::tuple{a.at.completed == unanswered, a.at.invoked, a.number} <
             std::tuple{b.at.completed == unanswered, b.at.invoked, b.number};
    });
    placed_ = placed_calls{answered_};
  }

  linearizability run(std::size_t first_state, std::uint64_t steps_max) {
    using outcome = linearizability::outcome;
    enter(first_state, 0);
    for (std::uint64_t steps = 1; !path_.empty();) {
      if (placed_.count() == answered_) return result(outcome::holds);
      const std::size_t length = order_.size();
      if (const auto state = place_next()) {
        if (++steps > steps_max) return result(outcome::undecided);
        enter(*state, length);
      } else {
        leave();
      }
    }
    return result(outcome::violated);
  }

private:
  struct numbered {
    timed_call at;
    std::size_t number;
  };
  /// A point of the search.
  struct choice {
    std::size_t state;
    std::size_t length_before;  // of the order, without the calls that led here
    std::size_t next;           // the first call that was not tried yet
    std::uint64_t until;        // a call that was invoked later cannot be next
  };

  /// Returns the call without a position that was answered first.
  [[nodiscard]] std::size_t first_answered() const {
    std::size_t first = placed_.first();
    for (std::size_t i = first; i < answered_ && calls_[i].at.invoked <= calls_[first].at.completed; ++i) {
      if (!placed_.has(i) && calls_[i].at.completed < calls_[first].at.completed) first = i;
    }
    return first;
  }
  [[nodiscard]] std::uint64_t first_answer() const {
    return placed_.count() == answered_ ? unanswered : calls_[first_answered()].at.completed;
  }

  void place(std::size_t i) {
    order_.push_back(i);
    if (i < answered_) return placed_.add(i);
    guessed_.insert(std::upper_bound(guessed_.begin(), guessed_.end(), i), i);
  }

  /// Places all reads that can be next. No other position would be better for them.
  void place_reads(std::size_t state) {
    for (bool again = true; again;) {
      again = false;
      const std::uint64_t until = first_answer();
      for (std::size_t i = placed_.first(); i < answered_ && calls_[i].at.invoked <= until; ++i) {
        if (placed_.has(i) || !calls_[i].at.is_read || after_(calls_[i].number, state) != state) continue;
        place(i);
        again = true;
      }
    }
  }

  void enter(std::size_t state, std::size_t length_before) {
    place_reads(state);
    keep_if_longest();
    path_.push_back({state, length_before, is_new(state) ? placed_.first() : calls_.size(), first_answer()});
  }

  /// Returns false if the search was here before, with the same calls of unknown outcome or only some of them.
  bool is_new(std::size_t state) {
    std::vector<std::vector<std::size_t>>& before = seen_[placed_.key(state)];
    for (const std::vector<std::size_t>& each : before) {
      if (std::includes(guessed_.begin(), guessed_.end(), each.begin(), each.end())) return false;
    }
    before.push_back(guessed_);
    return true;
  }

  void leave() {
    for (; order_.size() > path_.back().length_before; order_.pop_back()) {
      if (order_.back() < answered_) {
        placed_.remove(order_.back());
      } else {
        std::erase(guessed_, order_.back());
      }
    }
    shared_length_ = std::min(shared_length_, order_.size());
    path_.pop_back();
  }

  /// Places the next call that fits, and returns the state after it.
  std::optional<std::size_t> place_next() {
    choice& here = path_.back();
    while (here.next < calls_.size()) {
      const std::size_t i = here.next++;
      if (calls_[i].at.invoked > here.until) {
        here.next = i < answered_ ? answered_ : calls_.size();
        continue;
      }
      if (i < answered_ ? placed_.has(i) : std::binary_search(guessed_.begin(), guessed_.end(), i)) continue;
      const auto state = after_(calls_[i].number, here.state);
      if (!state || (i >= answered_ && is_useless(i, *state))) continue;
      place(i);
      return state;
    }
    return std::nullopt;
  }

  /// Whether a call of unknown outcome changes nothing, or only overwrites another such call.
  [[nodiscard]] bool is_useless(std::size_t i, std::size_t state) const {
    if (state == path_.back().state) return true;
    const bool follows_guess = !order_.empty() && order_.back() >= answered_;
    return follows_guess && after_(calls_[i].number, path_[path_.size() - 2].state) == state;
  }

  void keep_if_longest() {
    if (!path_.empty() && placed_.count() <= longest_count_) return;
    longest_count_ = placed_.count();
    longest_.resize(shared_length_);
    for (; shared_length_ < order_.size(); ++shared_length_) longest_.push_back(calls_[order_[shared_length_]].number);
    if (placed_.count() < answered_) stuck_at_ = calls_[first_answered()].number;
  }

  linearizability result(linearizability::outcome what) {
    const bool is_violated = what == linearizability::outcome::violated;
    return {what, std::move(longest_), is_violated ? std::optional{stuck_at_} : std::nullopt, {}};
  }

  const transition& after_;
  std::vector<numbered> calls_;
  std::size_t answered_ = 0;
  placed_calls placed_{0};
  std::vector<std::size_t> guessed_;  // placed calls of unknown outcome, ascending
  std::vector<std::size_t> order_;
  std::vector<choice> path_;
  std::map<std::vector<std::uint64_t>, std::vector<std::vector<std::size_t>>> seen_;

  std::vector<std::size_t> longest_;
  std::size_t longest_count_ = 0;  // of answered calls in `longest_`
  std::size_t shared_length_ = 0;  // of the start that `longest_` and `order_` have in common
  std::size_t stuck_at_ = 0;
};

}  // namespace

linearizability find_order(std::span<const timed_call> calls, std::size_t first_state, const transition& after,
                           std::uint64_t steps_max) {
  return order_finder{calls, after}.run(first_state, steps_max);
}

std::string explain(const linearizability& found, const std::function<std::string(std::size_t)>& text_of) {
  if (found) return {};
  if (!found.stuck_at) {
    return "linearizability is undecided: the search reached steps_max. Use fewer concurrent calls, discard those "
           "that certainly failed, give the model key_of and is_read, or raise the limit";
  }
  std::string text = "the history is not linearizable: no order explains " + text_of(*found.stuck_at);
  const std::size_t first = found.order.size() - std::min(found.order.size(), explained_calls_max);
  for (std::size_t i = first; i < found.order.size(); ++i)
    text += (i == first ? "; the longest valid order ends with " : ", ") + text_of(found.order[i]);
  return text;
}

}  // namespace artillery::sim::order_finding
