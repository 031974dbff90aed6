#include "replication/register/ballot_schedule.hpp"

#include <algorithm>

#include "replication/register/acceptor.hpp"

namespace artillery::replication {

std::optional<ballot> ballot_schedule::next(std::size_t majority) {
  std::vector<std::uint64_t> promised = promised_;
  std::sort(promised.begin(), promised.end());
  const std::uint64_t needed = std::max(last_.round, promised[majority - 1]);
  std::uint64_t highest = needed;
  for (const std::uint64_t each : promised) {
    if (each > needed && each - needed <= acceptor::leap_max) highest = each;
  }
  if (highest + 1 == 0) {
    forget_promises(promised_.size());  // asked for again after a pause, in case they were damaged
    return std::nullopt;
  }
  last_.round = highest + 1;
  return last_;
}

bool ballot_schedule::can_outbid(std::size_t voter) const noexcept {
  return promised_[voter] <= last_.round || promised_[voter] - last_.round <= acceptor::leap_max;
}

void ballot_schedule::begin_term() noexcept {
  last_.round = 0;
  paused_until_.reset();
  on_chosen();
}

void ballot_schedule::on_chosen() noexcept {
  contention_.reset();
  held_until_ = time_point::min();
  is_rested_ = true;
}

/// Another proposer has a higher ballot. If this process was refused at a promise, it tries again at once, but only one
/// time. The refusal has shown how high ballots are by now. After a pause they would be higher, and a process that asks
/// seldom would always be too late where others ask all the time. After a second refusal, or if a proposal was in
/// progress, it pauses to let the other proposer finish.
void ballot_schedule::on_refused(bool was_preparing, time_point now, detail::random& random) noexcept {
  if (!was_preparing || !is_rested_) pause(now, random);
  is_rested_ = false;
}

void ballot_schedule::expire(time_point now) noexcept {
  if (!paused_until_ || now < *paused_until_) return;
  paused_until_.reset();
  is_rested_ = true;
}

void ballot_schedule::hash(detail::state_hash& into, time_point now) const {
  // Promises below this process's own ballots make no difference.
  for (const std::uint64_t each : promised_) into.add(std::max(each, last_.round));
  into.add(last_.round).add(paused_until_, now).add(is_rested_).add(contention_.failures());
  if (is_held(now)) into.add(held_until_, now);
}

}  // namespace artillery::replication
