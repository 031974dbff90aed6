#pragma once

#include <chrono>
#include <cstdint>
#include <set>
#include <string_view>

#include "node/node_step.hpp"

namespace artillery::detail {

/// Tells the replicas of a chain how far the leave of this node has come. Messages are repeated, since the replicas
/// change.
class leave_messages {
public:
  /// Its sender asks to be dropped, or withdraws either message. The first release ignores it.
  static constexpr std::string_view leaving_topic = "artillery.leaving";
  /// Its sender still serves, but its vote should move. Releases up to 0.5 ignore it.
  static constexpr std::string_view waiting_topic = "artillery.waiting";
  static constexpr duration interval = std::chrono::seconds{1};

  /// Whether a message on one of these topics says that its sender stays after all.
  [[nodiscard]] static bool says_stay(const membership::message& said) noexcept;

  void say_waiting(node_step& step) { repeat(waiting_topic, step); }
  void ask_to_be_dropped(node_step& step) { repeat(leaving_topic, step); }
  /// Withdraws all earlier messages.
  void say_stay(node_step& step);

private:
  void repeat(std::string_view topic, node_step& step);

  std::set<node_id> told_;
  std::set<node_id> told_lately_;  ///< on `topic_`, since `repeats_at_` was set
  std::string_view topic_;
  time_point repeats_at_{};
};

}  // namespace artillery::detail
