#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "worlds/explorer/explore_search.hpp"

namespace artillery::sim {

/// One kind of event at a node of a model. `take` leaves the state unchanged if the event cannot happen.
template <class Model>
struct model_step {
  std::string_view name;
  void (Model::*take)(std::size_t at, std::size_t other);
  std::size_t others = 1;  ///< number of values of its second argument
};

/// Makes an abstract model explorable. The model is its own state, and has `nodes`, `steps`, `hash`, and the checks
/// `fault` and `fault_at_end`.
template <class Model>
struct model_setup {
  using state = Model;

  Model first;

  [[nodiscard]] state initial() const { return first; }
  static void choices(const state& at, std::vector<explore_choice>& into) {
    const auto steps = Model::steps();
    for (std::size_t kind = 0; kind < steps.size(); ++kind) {
      for (std::size_t i = 0; i < at.nodes.size() * steps[kind].others; ++i) {
        const explore_choice choice{explore_choice::kind::step, static_cast<std::uint8_t>(i % at.nodes.size()),
                                    static_cast<std::uint8_t>(kind), static_cast<std::uint8_t>(i / at.nodes.size())};
        state next = at;
        (next.*steps[kind].take)(choice.place, choice.second);
        if (next != at) into.push_back(choice);
      }
    }
  }
  static std::optional<std::string> apply(state& at, const explore_choice& choice) {
    (at.*Model::steps()[choice.first].take)(choice.place, choice.second);
    return at.fault();
  }
  [[nodiscard]] static std::optional<std::string> check_end(const state& at) { return at.fault_at_end(); }
  [[nodiscard]] static std::uint64_t hash(const state& at) { return at.hash(); }
  [[nodiscard]] static std::string describe(const state& /*at*/, const explore_choice& choice) {
    const auto step = Model::steps()[choice.first];
    return std::to_string(choice.place) + ' ' + std::string{step.name} +
           (step.others == 1 ? "" : ' ' + std::to_string(choice.second));
  }
};

/// Tries every run. Returns a fault with the events that lead to it, or an empty text.
template <class Model>
[[nodiscard]] std::string fault_of_model(const Model& first) {
  const explore_report report = explore(model_setup<Model>{first}, {.shortest = false});
  if (!report.found) return report.complete && report.ends != 0 ? "" : "the search is incomplete";
  std::string text = report.found->what + ':';
  for (const std::string& each : report.found->trace) text += "\n  " + each;
  return text;
}

}  // namespace artillery::sim
