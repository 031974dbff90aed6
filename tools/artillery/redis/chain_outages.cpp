#include "redis/chain_outages.hpp"

#include <algorithm>

#include "artillery/error.hpp"

namespace tool::redis {

bool chain_outages::is_timeout(std::error_code outcome) noexcept {
  using artillery::errc;
  return outcome && (outcome == errc::timed_out || outcome == errc::outcome_unknown || outcome == errc::not_serving);
}

bool chain_outages::is_down(target chain, access how) const {
  if (!chain)
    return std::ranges::any_of(
        suspects_, [how](const auto& each) { return each.first.second == how && each.second.is_confirmed; });
  const auto found = suspects_.find({*chain, how});
  return found != suspects_.end() && found->second.is_confirmed;
}

void chain_outages::examine(target chain, std::size_t chains, std::function<void()> then) {
  const std::uint64_t round = ++rounds_;
  for (std::size_t each = chain.value_or(0); each <= chain.value_or(chains - 1); ++each) {
    for (const access how : {access::read, access::write}) {
      if (suspects_.try_emplace({each, how}, suspicion{round}).second) probe({each, how});
    }
  }
  out_.after(confirmed_after, [this, round, then = std::move(then)] {
    for (auto& [which, each] : suspects_) each.is_confirmed = each.is_confirmed || each.round <= round;
    then();
  });
}

/// Any other error is an answer, too: requests then get it without a delay.
void chain_outages::probe(path which) {
  out_.probe(which.first, which.second, [this, which](std::error_code outcome) {
    if (is_timeout(outcome)) return out_.after(std::chrono::milliseconds{20}, [this, which] { probe(which); });
    suspects_.erase(which);
  });
}

}  // namespace tool::redis
