#pragma once

#include <algorithm>
#include <optional>
#include <vector>

#include "membership/mutant.hpp"
#include "membership/step_context.hpp"

namespace artillery::membership {

/// While this node leaves, it sends pings with its `left` claim to a few members, until one of them answers. Without
/// that answer all copies of the claim may have been lost.
class leave_handshake {
public:
  /// `used` is the part of `leave_timeout` that has already passed.
  void begin(duration used, const step_context& step) noexcept {
    timeout_at_ = step.now + step.settings.leave_timeout - used;
    ping_at_ = step.now;
  }

  /// Returns the members to ping now.
  [[nodiscard]] std::vector<const member_row*> expire(const step_context& step) {
    if (!has_expired(ping_at_, step.now)) return {};
    ping_at_.reset();
    if (is_acknowledged_) return {};
    ping_at_ = step.now + step.settings.gossip_interval;
    std::vector<const member_row*> present;
    for (const member_row& row : step.members) {
      if (row.present()) present.push_back(&row);
    }
    step.random.shuffle(present);
    present.resize(std::min<std::size_t>(present.size(), step.settings.gossip_fanout));
    return present;
  }

  /// A member that has left as well says so in its ack. Such an ack does not count, since it does not pass the claim
  /// on.
  void on_ack(const member_row& from) noexcept { is_acknowledged_ |= from.present(); }
  [[nodiscard]] bool is_acknowledged() const noexcept { return is_acknowledged_ || mutant(mutation::leaves_unheard); }
  [[nodiscard]] bool has_timed_out(time_point now) const noexcept { return has_expired(timeout_at_, now); }

  void add_deadlines(earliest_deadline& first) const noexcept {
    first.add(timeout_at_);
    first.add(ping_at_);
  }
  void postpone(duration by) noexcept {
    postpone_timer(timeout_at_, by);
    postpone_timer(ping_at_, by);
  }
  void hash(detail::state_hash& into, time_point now) const {
    into.add(is_acknowledged_).add(timeout_at_, now).add(ping_at_, now);
  }

private:
  std::optional<time_point> timeout_at_;
  std::optional<time_point> ping_at_;
  bool is_acknowledged_ = false;
};

}  // namespace artillery::membership
