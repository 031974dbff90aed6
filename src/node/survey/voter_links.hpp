#pragma once

#include <chrono>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "node/node_step.hpp"

namespace artillery::detail {

/// Finds voters that run, but do not reach each other. Their chain works as long as a third voter connects them, so
/// neither a count of the voters nor their reports show that it cannot lose that one.
///
/// The voters probe each other, as witnesses. They do so only when the user calls.
class voter_links {
public:
  /// The lower id is first.
  using link = std::pair<node_id, node_id>;

  /// Time for the probes of the first round, beside the round trip. Each further round has twice as much.
  static constexpr duration first_probe_time = std::chrono::milliseconds{125};
  /// A link is cut if it has failed in this many rounds in a row.
  static constexpr int rounds_max = 3;

  /// Begins a check, unless one is open or has just ended.
  void begin() noexcept { is_wanted_ = true; }
  void on_reply(node_reply reply) { reply_ = std::move(reply); }
  void update(node_step& step);

  [[nodiscard]] bool is_open() const noexcept { return is_wanted_ || check_.has_value(); }
  /// The result of the last check, if that is recent.
  [[nodiscard]] const std::set<link>& cut() const noexcept { return cut_; }

private:
  struct check {
    std::vector<node_id> voters;
    std::set<link> doubted{};  ///< all that have not worked yet
    int rounds = 0;
  };

  void start(node_step& step);
  void ask(check& open, node_step& step);
  void judge(check& open, const node_reply& reply, node_step& step);
  void end(std::set<link> cut, const node_step& step);

  bool is_wanted_ = false;
  std::optional<check> check_;
  std::optional<node_reply> reply_;
  std::set<link> cut_;
  time_point ended_at_ = time_point::min();
};

}  // namespace artillery::detail
