#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <variant>

#include "node/surveyed_step.hpp"

namespace artillery::detail::survey_tests {

inline constexpr node_id b{0, 2};
inline constexpr node_id c{0, 3};

/// A node beside the members b and c.
struct asking_node {
  node_settings settings{.id = {0, 1}, .name = {}, .cluster = {}, .expect = 3};
  node_facts facts;
  peer_survey survey;
  node_output out;
  std::size_t answered = 0;  ///< actions in `out`

  asking_node() {
    facts.now = time_point{std::chrono::hours{1}};
    for (const node_id& each : {settings.id, b, c}) facts.members.emplace_back().id = each;
  }
  template <class Use>
  auto after(duration time, const Use& use) {
    facts.now += time;
    surveyed_step step{settings, facts, out, survey};
    return use(step);
  }
  /// Ends the open queries with the answers of these nodes. With `is_partial`, they stay open.
  void answer(const peer_reports& reports, bool is_partial = false) {
    for (std::size_t i = answered; i < out.actions.size(); ++i) {
      const auto* const asked = std::get_if<action::ask_members>(&out.actions[i]);
      if (asked == nullptr) continue;
      node_reply reply{.of = asked->reply, .is_partial = is_partial};
      for (const auto& [who, report] : reports) reply.answers.emplace_back(who, encode_peer_report(report).text());
      survey.on_reply(reply);
    }
    if (!is_partial) answered = out.actions.size();
  }
  template <class Action>
  [[nodiscard]] std::size_t count() const {
    return static_cast<std::size_t>(
        std::ranges::count_if(out.actions, [](const auto& each) { return std::holds_alternative<Action>(each); }));
  }
};

}  // namespace artillery::detail::survey_tests
