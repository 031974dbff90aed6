#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <optional>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "artillery/detail/enum_names.hpp"

/// @file
/// Checks whether the calls of concurrent clients are linearizable (Herlihy & Wing, 1990): is there one order of all
/// calls that respects real time, and in which a sequential model gives the same answers? The history may come from a
/// simulation or from real machines. Link `artillery::sim`. docs/embedding/simulator.md has an example.

namespace artillery::sim {

/// One call of a client. `invoked` and `completed` are times on any scale that all calls share. Two calls whose times
/// touch count as concurrent.
template <class Input, class Output>
struct recorded_call {
  Input input;  ///< what the client asked for
  /// Not set if the outcome is unknown, for example after a timeout or a crash. Such a call may take effect at any time
  /// after `invoked`, or never.
  std::optional<Output> output = {};
  std::uint64_t invoked = 0;    ///< when the call began
  std::uint64_t completed = 0;  ///< ignored without `output`
  bool is_discarded = false;    ///< the call certainly had no effect, and the check ignores it
};

/// Records calls and answers in the order in which they happen. Thread safety: none.
template <class Input, class Output>
class call_history {
public:
  /// Records the start of a call, and returns its number. Its outcome is unknown until `complete` or `discard`.
  std::size_t invoke(Input input) {
    calls_.push_back({std::move(input), std::nullopt, ++time_, 0, false});
    return calls_.size() - 1;
  }
  /// Records the answer. Throws `std::logic_error` if there is no such call, or if it has ended before.
  void complete(std::size_t call, Output output) {
    open(call).output = std::move(output);
    calls_[call].completed = ++time_;
  }
  /// Records that a call certainly had no effect, such as a read that failed. Throws like `complete`.
  void discard(std::size_t call) { open(call).is_discarded = true; }

  /// Returns all calls. The number from `invoke` is the index.
  [[nodiscard]] const std::vector<recorded_call<Input, Output>>& calls() const noexcept { return calls_; }

private:
  recorded_call<Input, Output>& open(std::size_t call) {
    if (call < calls_.size() && !calls_[call].output && !calls_[call].is_discarded) return calls_[call];
    throw std::logic_error{"call " + std::to_string(call) + " is not open: end each call of a history only once"};
  }

  std::vector<recorded_call<Input, Output>> calls_;
  std::uint64_t time_ = 0;
};

/// Result of `check_linearizable`. Calls are named by their index in the history.
struct linearizability {
  /// Verdict of the check.
  enum class outcome : std::uint8_t {
    holds,     ///< an order of all calls was found
    violated,  ///< there is no such order
    undecided  ///< the search reached `steps_max`
  };

  outcome what = outcome::holds;  ///< `explanation` gives the details
  /// The longest valid order that was found; with `key_of`, that of one key after the other. If the check fails, it has
  /// only calls of the key that fails.
  std::vector<std::size_t> order = {};
  /// If `violated`: the first answered call that cannot follow `order`.
  std::optional<std::size_t> stuck_at = {};
  std::string explanation = {};  ///< one line; empty if the history is linearizable

  /// Returns true only for `holds`.
  explicit operator bool() const noexcept { return what == outcome::holds; }
};

/// Default limit of the search for each key. A step takes some hundred bytes, and the memory of the model's new states.
inline constexpr std::uint64_t linearizability_steps_max = 1'000'000;

/// Implementation of `check_linearizable`. Do not use it directly.
namespace order_finding {

inline constexpr std::uint64_t unanswered = std::numeric_limits<std::uint64_t>::max();

struct timed_call {
  std::uint64_t invoked = 0;
  std::uint64_t completed = unanswered;
  bool is_read = false;  ///< changes no state in which it fits
};
/// Returns the number of the state after a call, or nothing if the call's answer does not fit the state.
using transition = std::function<std::optional<std::size_t>(std::size_t call, std::size_t state)>;

/// The calls of the result are indexes in `calls`. It has no explanation.
[[nodiscard]] linearizability find_order(std::span<const timed_call> calls, std::size_t first_state,
                                         const transition& after, std::uint64_t steps_max);
[[nodiscard]] std::string explain(const linearizability& found, const std::function<std::string(std::size_t)>& text_of);

/// Checks the calls with the indexes `chosen`.
template <class Model, class Input, class Output>
linearizability check_some(const std::vector<recorded_call<Input, Output>>& calls,
                           const std::vector<std::size_t>& chosen, const Model& initial, std::uint64_t steps_max) {
  std::vector<timed_call> timed;
  for (const std::size_t each : chosen) {
    timed.push_back({calls[each].invoked, calls[each].output ? calls[each].completed : unanswered, false});
    if constexpr (requires { Model::is_read(calls[each].input); })
      timed.back().is_read = Model::is_read(calls[each].input);
  }
  std::map<Model, std::size_t> numbers{{initial, 0}};
  std::vector<const Model*> states{&numbers.begin()->first};
  const auto after = [&](std::size_t index, std::size_t state) -> std::optional<std::size_t> {
    const recorded_call<Input, Output>& call = calls[chosen[index]];
    Model next = *states[state];
    if constexpr (requires { next.accepts(call.input, call.output); }) {
      if (!next.accepts(call.input, call.output)) return std::nullopt;
    } else {
      const Output expected = next.apply(call.input);
      if (call.output && !(*call.output == expected)) return std::nullopt;
    }
    const auto [entry, is_new] = numbers.emplace(std::move(next), states.size());
    if (is_new) states.push_back(&entry->first);
    if (timed[index].is_read && entry->second != state)
      throw std::logic_error{"call " + std::to_string(chosen[index]) + " changes the model, but is_read returns true"};
    return entry->second;
  };
  linearizability found = find_order(timed, 0, after, steps_max);
  for (std::size_t& each : found.order) each = chosen[each];
  if (found.stuck_at) found.stuck_at = chosen[*found.stuck_at];
  found.explanation = explain(found, [&](std::size_t each) {
    std::string text = "call " + std::to_string(each);
    if constexpr (requires { Model::describe(calls[each].input, calls[each].output); })
      text += " (" + std::string{Model::describe(calls[each].input, calls[each].output)} + ")";
    return text;
  });
  return found;
}

}  // namespace order_finding

/// Checks a history against a model. `initial` is the state before the first call.
///
/// A model is a copyable value with `operator<`, which must compare the whole state. It has one of these members:
/// - `Output apply(const Input&)` performs a call and returns the only correct answer. `Output` needs `operator==`.
/// - `bool accepts(const Input&, const std::optional<Output>&)` performs a call, and returns whether the answer is
///   allowed. The answer is not set if the outcome is unknown. Use this form if several answers are correct.
///
/// These public static functions of the model are optional:
/// - `key_of(const Input&)` returns a value with `operator<`. Calls with different keys must be independent. Each key
///   is then checked alone, with its own copy of `initial`, which is much faster.
/// - `bool is_read(const Input&)` returns true for calls that never change the state. This shortens the search.
/// - `std::string describe(const Input&, const std::optional<Output>&)` names a call in the explanation.
///
/// The search is that of Wing & Gong (1993) with the memoization of Lowe (2017). Its time is linear in the length of
/// the history, but exponential in the number of concurrent calls, including those of unknown outcome.
/// Throws `std::logic_error` if a call is completed before it is invoked, or if `is_read` is found to be wrong.
template <class Model, class Input, class Output>
[[nodiscard]] linearizability check_linearizable(const std::vector<recorded_call<Input, Output>>& calls,
                                                 const Model& initial,
                                                 std::uint64_t steps_max = linearizability_steps_max) {
  const auto key_of = [](const Input& input) {
    if constexpr (requires { Model::key_of(input); })
      return Model::key_of(input);
    else
      return 0;
  };
  std::map<std::invoke_result_t<decltype(key_of), const Input&>, std::vector<std::size_t>> by_key;
  for (std::size_t i = 0; i < calls.size(); ++i) {
    if (calls[i].output && calls[i].completed < calls[i].invoked)
      throw std::logic_error{"call " + std::to_string(i) + " is completed before it is invoked"};
    if (!calls[i].is_discarded) by_key[key_of(calls[i].input)].push_back(i);
  }
  linearizability all;
  for (const auto& [key, chosen] : by_key) {
    linearizability found = order_finding::check_some(calls, chosen, initial, steps_max);
    if (found.what == linearizability::outcome::violated) return found;
    if (all && found) all.order.insert(all.order.end(), found.order.begin(), found.order.end());
    if (all && !found) all = std::move(found);
  }
  return all;
}

/// Overload for a recorded history.
template <class Model, class Input, class Output>
[[nodiscard]] linearizability check_linearizable(const call_history<Input, Output>& recorded, const Model& initial,
                                                 std::uint64_t steps_max = linearizability_steps_max) {
  return check_linearizable(recorded.calls(), initial, steps_max);
}

/// Returns the name of an enumerator.
template <class = void>
[[nodiscard]] constexpr std::string_view to_string(detail::enumerator_of<linearizability::outcome> value) noexcept {
  return value.name;
}

}  // namespace artillery::sim
