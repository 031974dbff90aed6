#pragma once

#include <cstddef>
#include <vector>

#include "artillery/clock.hpp"
#include "base/state_hash.hpp"
#include "replication/views/view_authority.hpp"

namespace artillery::replication {

/// The right to answer strong reads in one epoch until an instant (R6). It counts from the moment at which the granted
/// request was sent. Whatever a majority of voters did to grant it, they did after that moment.
class lease {
public:
  /// Maximum number of requests that may still be answered. A further one replaces the oldest.
  static constexpr std::size_t questions_max = 4;

  [[nodiscard]] time_point until() const noexcept { return until_; }
  /// Since when the lease has been held without a gap. Valid only while it is held.
  [[nodiscard]] time_point held_since() const noexcept { return held_since_; }
  /// When to request it again.
  [[nodiscard]] time_point next_question() const noexcept { return next_question_; }

  /// Whether a lease of this length that ends at `until` was requested after `moment`. If so, a majority of the voters
  /// still answered after `moment`. An earlier request may be answered later, by voters that have ended since then.
  [[nodiscard]] static bool is_requested_after(time_point moment, time_point until, duration length) noexcept {
    return until > moment && until - moment > length;
  }

  /// Drops the lease and forgets all open requests, because another epoch begins.
  void drop() noexcept { *this = {}; }
  /// Holds a lease that came with the view. A length of `duration::max()` is endless.
  void hold(time_point asked_at, duration length) noexcept;

  void asked(question_id id, time_point at, duration length);
  /// The request was granted. Ignored if it was not made in this epoch, or was replaced by later ones.
  void granted(question_id id, duration length, time_point now);

  /// Whether a grant of this request would still count.
  [[nodiscard]] bool awaits(question_id id) const noexcept;

  void hash(detail::state_hash& into, time_point now) const;

private:
  struct question {
    question_id id = 0;
    time_point at;
  };

  time_point until_ = time_point::min();
  time_point held_since_ = time_point::min();
  time_point next_question_ = time_point::min();
  std::vector<question> open_;
};

}  // namespace artillery::replication
