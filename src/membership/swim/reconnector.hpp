#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "membership/mutant.hpp"
#include "membership/step_context.hpp"

namespace artillery::membership {

/// Heals splits of the network. From time to time it contacts one failed member again, since perhaps only the network
/// had failed.
class reconnector {
public:
  struct attempt {
    const member_row* target = nullptr;  ///< the member to ping; null: none
    bool exchanges = false;              ///< also try a push-pull
  };
  [[nodiscard]] attempt expire(const step_context& step) {
    if (!has_expired(reconnect_at_, step.now)) return {};
    reconnect_at_.reset();
    std::vector<const member_row*> failed_ones = step.members.gone_rows();
    // A node that has lost all members long ago is probably offline, and has nothing else to send.
    const bool is_lost = step.members.present() == 0 && std::ranges::all_of(failed_ones, &member_row::buried);
    const bool searches = ++round_ % rounds_between_searches == 0 || (is_lost && !mutant(mutation::searches_rarely));
    std::erase_if(failed_ones, [searches](const member_row* row) {
      return row->standing.state != member_state::failed || row->buried != searches;
    });
    if (failed_ones.empty() || mutant(mutation::no_reconnect)) return {};
    const bool prefers = round_ % (2 * rounds_between_searches) == 0 && !mutant(mutation::searches_evenly);
    if (prefers && failed_ones.size() > preferred_max) {
      std::ranges::sort(failed_ones, ran_longer);
      failed_ones.resize(preferred_max);
    }
    const member_row& row = *failed_ones[static_cast<std::size_t>(step.random.below(failed_ones.size()))];
    return {&row, round_ % reconnects_per_exchange == 0};
  }

  /// Handles a member that is back: the network was split, or one of the two was away. Returns true if a push-pull
  /// should start now, which repairs the rest of both views.
  [[nodiscard]] bool on_member_back(const step_context& step) noexcept {
    return step.self.is_running() && healing_.try_start(step.now, step.settings.probe_interval);
  }

  void schedule(const step_context& step) noexcept {
    run_timer_if(step.self.is_running() && step.members.gone() > 0, reconnect_at_,
                 step.now + step.settings.reconnect_interval);
  }
  void add_deadlines(earliest_deadline& first) const noexcept { first.add(reconnect_at_); }
  void postpone(duration by) noexcept { postpone_timer(reconnect_at_, by); }
  void hash(detail::state_hash& into, time_point now) const {
    into.add(reconnect_at_, now).add(round_);
    healing_.hash(into, now);
  }

private:
  /// One in this many attempts to reach a failed member also uses TCP.
  static constexpr std::uint32_t reconnects_per_exchange = 4;
  /// One in this many attempts contacts a member that failed long ago, and always uses TCP, too.
  static constexpr std::uint32_t rounds_between_searches = 3 * reconnects_per_exchange;
  /// Every other search is among this many members that had run longest. Most of the others are jobs that crashed.
  static constexpr std::size_t preferred_max = 8;

  std::optional<time_point> reconnect_at_;
  std::uint32_t round_ = 0;
  cooldown healing_;
};

}  // namespace artillery::membership
