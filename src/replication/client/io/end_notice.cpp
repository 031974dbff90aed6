#include "replication/client/io/end_notice.hpp"

#include <utility>

namespace artillery::replication {

void end_notice::add(const std::shared_ptr<listener>& one) {
  std::unique_lock guard{mutex_};
  if (const std::error_code error = given_) {
    guard.unlock();
    return one->on_chain_ended(error);
  }
  if (listeners_.size() >= prunes_at_) {
    std::erase_if(listeners_, [](const std::weak_ptr<listener>& each) { return each.expired(); });
    prunes_at_ = 2 * listeners_.size();
  }
  listeners_.emplace_back(one);
}

void end_notice::give(std::error_code error) {
  std::unique_lock guard{mutex_};
  if (given_) return;
  given_ = error;
  const auto all = std::exchange(listeners_, {});
  guard.unlock();
  for (const std::weak_ptr<listener>& each : all) {
    if (const auto alive = each.lock()) alive->on_chain_ended(error);
  }
}

}  // namespace artillery::replication
