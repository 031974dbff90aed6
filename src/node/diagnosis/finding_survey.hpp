#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

#include "node/node_step.hpp"

namespace artillery::detail {

/// Collects the findings of the other members when the user calls. While they show an outage, it keeps asking the
/// members that report it, so that readiness does not depend on the time of the last call. At other times it sends
/// nothing.
class finding_survey {
public:
  /// Calls share the answers this long for each member, so the load on a node does not grow with the cluster.
  static constexpr duration shared_per_member = std::chrono::milliseconds{100};
  /// The same during an outage, when every member may ask the few that report it.
  static constexpr duration watch_per_member = std::chrono::milliseconds{10};
  static constexpr std::size_t findings_max = 1024;

  void begin() noexcept { is_wanted_ = true; }
  void on_reply(node_reply reply) { reply_ = std::move(reply); }
  void update(node_step& step);

  [[nodiscard]] bool is_open() const noexcept { return is_open_; }
  [[nodiscard]] bool has_reply() const noexcept { return reply_.has_value(); }
  [[nodiscard]] const std::vector<finding>& findings() const noexcept { return findings_; }

private:
  void ask_everyone(node_step& step);
  void ask(std::vector<node_id> asked, node_step& step);
  void conclude(const node_reply& reply, const node_step& step);
  void add(finding next);

  bool is_wanted_ = false;
  bool is_open_ = false;
  std::optional<node_reply> reply_;
  std::vector<finding> findings_;
  std::vector<node_id> reporters_;  // of outages
  bool asks_reporters_ = false;
  time_point watches_at_{};
  duration shared_for_{};
  time_point shared_until_{};
};

}  // namespace artillery::detail
