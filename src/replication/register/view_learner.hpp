#pragma once

#include <cstddef>
#include <map>
#include <optional>

#include "base/state_hash.hpp"
#include "replication/views/view_authority.hpp"

namespace artillery::replication {

/// The learner of Paxos, for one read without a ballot. A view is chosen if a majority has accepted it in one ballot.
/// It is the newest if these voters have accepted nothing else since.
class view_learner {
public:
  /// A voter has reported the ballot that it accepted last.
  void note_report(std::size_t voter, const ballot& accepted) { accepted_[voter] = accepted; }
  /// A voter has sent the view of a ballot. Only that of the highest ballot is kept.
  void note_view(const view& value, const ballot& accepted);

  [[nodiscard]] bool has_reports() const noexcept { return !accepted_.empty(); }
  /// Whether a majority agrees on a ballot whose view has arrived, or can still arrive.
  [[nodiscard]] bool is_agreed(std::size_t majority) const noexcept;
  [[nodiscard]] std::optional<chosen_view> chosen(std::size_t majority) const;
  void hash(detail::state_hash& into) const;

private:
  [[nodiscard]] std::size_t votes_for(const ballot& at) const noexcept;

  std::map<std::size_t, ballot> accepted_;  // by voter
  chosen_view candidate_;                   // epoch 0: none
};

}  // namespace artillery::replication
