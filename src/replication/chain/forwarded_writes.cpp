#include "replication/chain/forwarded_writes.hpp"

#include <algorithm>

namespace artillery::replication {

std::uint64_t forwarded_writes::add(const asker& who, std::size_t weight) {
  weight_ += weight;
  waiting_.push_back({next_, who, weight});
  return next_++;
}

std::optional<asker> forwarded_writes::take(std::uint64_t number) {
  const auto found = std::lower_bound(waiting_.begin(), waiting_.end(), number,
                                      [](const write& each, std::uint64_t wanted) { return each.number < wanted; });
  if (found == waiting_.end() || found->number != number) return std::nullopt;
  const asker who = found->who;
  weight_ -= found->weight;
  waiting_.erase(found);
  return who.stream == 0 ? std::nullopt : std::optional{who};
}

void forwarded_writes::forget(std::uint64_t stream) noexcept {
  for (write& each : waiting_) {
    if (each.who.stream == stream) each.who.stream = 0;
  }
}

std::vector<asker> forwarded_writes::take_all() {
  std::vector<asker> asking;
  for (const write& each : waiting_) {
    if (each.who.stream != 0) asking.push_back(each.who);
  }
  waiting_.clear();
  weight_ = 0;
  return asking;
}

void forwarded_writes::hash(detail::state_hash& into) const {
  into.add(waiting_.size()).add(weight_);
  for (const write& each : waiting_) into.add(next_ - each.number).add(each.who.stream).add(each.who.request);
}

}  // namespace artillery::replication
