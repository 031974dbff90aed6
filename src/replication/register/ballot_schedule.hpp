#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "artillery/clock.hpp"
#include "base/backoff.hpp"
#include "base/random.hpp"
#include "base/state_hash.hpp"
#include "replication/views/view_authority.hpp"

namespace artillery::replication {

/// Decides which ballot a proposer uses next, and how long it pauses after a contention.
class ballot_schedule {
public:
  /// `node` and `incarnation` make the ballots of this process unique.
  ballot_schedule(const node_id& node, std::uint64_t incarnation, std::size_t voters,
                  const detail::backoff_limits& contention)
      : last_{0, node, incarnation}, promised_(voters, 0), contention_{contention} {}

  /// Returns a ballot above those of this process and above those that voters have promised. A promise too far ahead
  /// for any ballot is ignored if there is a majority without that voter. Returns nothing if there is no such ballot.
  [[nodiscard]] std::optional<ballot> next(std::size_t majority);
  /// Whether `next` is sure to exceed what this voter has promised.
  [[nodiscard]] bool can_outbid(std::size_t voter) const noexcept;
  void note_promise(std::size_t voter, const ballot& at) noexcept { promised_[voter] = at.round; }
  void forget_promises(std::size_t voters) { promised_.assign(voters, 0); }
  /// Starts again with the lowest ballot, and without a pause.
  void begin_term() noexcept;

  void on_chosen() noexcept;
  void on_refused(bool was_preparing, time_point now, detail::random& random) noexcept;
  void pause(time_point now, detail::random& random) noexcept { paused_until_ = now + contention_.next(random); }
  [[nodiscard]] std::optional<time_point> paused_until() const noexcept { return paused_until_; }
  /// No ballot should begin before this time, unless a view is chosen earlier.
  void hold_until(time_point end) noexcept { held_until_ = end; }
  [[nodiscard]] bool is_held(time_point now) const noexcept { return now < held_until_; }
  void expire(time_point now) noexcept;
  void hash(detail::state_hash& into, time_point now) const;

private:
  ballot last_;                          // of this process
  std::vector<std::uint64_t> promised_;  // the highest round that each voter is known to have promised
  detail::backoff contention_;
  std::optional<time_point> paused_until_;
  time_point held_until_ = time_point::min();
  bool is_rested_ = true;  // no ballot was refused since the last pause or success
};

}  // namespace artillery::replication
