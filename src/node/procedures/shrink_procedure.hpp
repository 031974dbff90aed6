#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/survey/survey_rounds.hpp"

namespace artillery::detail {

/// Finishes a resize, at the head. It chooses the replicas that stay, waits until they are the voters, and lets the
/// others withdraw one at a time. Then it marks the size as trimmed. A new head continues from the stored size.
class shrink_procedure {
public:
  /// Topic of the head's request to withdraw. The payload names the epoch and the serial for which it is valid.
  static constexpr std::string_view topic = "artillery.surplus";

  void on_message(const membership::message& said) { request_ = said.payload.text(); }
  /// Sets `node_step::staying`.
  void update(node_step& step);

private:
  /// What the head has concluded for one view and size.
  struct attempt {
    std::string terms;
    time_point since{};
    std::string obstacle{};
    std::vector<node_id> staying{};
    time_point confirmed_until{};
  };

  void decide(const peer_reports& answers, node_step& step);
  [[nodiscard]] std::string find_obstacle(const peer_reports& answers, const node_step& step) const;
  void drop_surplus(const peer_reports& answers, node_step& step) const;
  void finish(node_step& step) const;

  survey_rounds survey_;
  attempt attempt_;
  std::string request_;
};

}  // namespace artillery::detail
