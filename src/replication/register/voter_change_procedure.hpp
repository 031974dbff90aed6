#pragma once

#include <cstdint>
#include <string>
#include <system_error>
#include <utility>
#include <variant>
#include <vector>

#include "artillery/replication/voters.hpp"
#include "replication/register/register_event.hpp"

namespace artillery::replication {

using voter_request = std::variant<voter_change, voter_hand_over>;

/// Changes the voters of a chain: reads the newest view, asks the next voters who they are, and proposes a view that
/// lists them. It begins again if another view was chosen meanwhile. Each input returns the next step. Copyable.
class voter_change_procedure {
public:
  /// A change that is interrupted so often by other views is given up.
  static constexpr int attempts_max = 10;

  /// Step: ask these nodes who they are.
  struct survey {
    std::vector<member> whom;
  };
  /// The last step.
  struct result {
    std::error_code error;
    view now{};
    std::string explanation{};  ///< of an error, for operators; may be empty
  };
  /// The ids of questions are not set.
  using step = std::variant<authority_question, survey, result>;

  voter_change_procedure(question_id call, voter_request what) noexcept : call_{call}, what_{std::move(what)} {}

  /// Begins the first attempt, or another one.
  [[nodiscard]] step attempt();
  [[nodiscard]] step answered(const authority_answer& answer);
  /// The last step got no answer.
  [[nodiscard]] step failed(std::error_code error);
  /// `genesis`: that of the chain.
  [[nodiscard]] step surveyed(const std::vector<met_voter>& met, std::uint64_t genesis);

  [[nodiscard]] question_id call() const noexcept { return call_; }

private:
  question_id call_;
  voter_request what_;
  int attempts_ = 0;
  std::vector<member> proposed_;  // the voters of the last proposal
  view newest_;                   // the view from which the change is proposed
};

}  // namespace artillery::replication
