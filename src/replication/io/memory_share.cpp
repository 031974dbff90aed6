#include "replication/io/memory_share.hpp"

namespace artillery::replication {

bool memory_share::update(const store_usage& usage) noexcept {
  constexpr std::size_t index_bytes = 24;  // for each object, in the hash table and among the sorted keys
  if (budget_ == nullptr) return false;
  const std::size_t now = usage.bytes + index_bytes * usage.objects;
  budget_->update(std::exchange(counted_, now), now);
  was_full_ = was_full_ && is_nearly_full();
  return budget_->is_full() && !std::exchange(was_full_, true);
}

std::string memory_share::remark() const {
  if (budget_ == nullptr || !is_nearly_full()) return {};
  const memory_limits& limits = budget_->limits();
  return "the keys and values of this node take " + std::to_string(budget_->used()) +
         " bytes of memory. Writes that add data are refused above " + std::to_string(limits.objects_bytes_max) +
         " bytes, which follows from its memory limit (" + limits.source + ")";
}

bool memory_share::is_nearly_full() const noexcept {
  const std::size_t most = budget_->limits().objects_bytes_max;
  return most != 0 && budget_->used() >= most - most / 10;
}

}  // namespace artillery::replication
