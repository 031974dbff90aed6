#include "replication/chain/memory_policy.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <string_view>

#include "replication/model/reserved.hpp"

namespace artillery::replication {

namespace {

/// A copy may exceed the budget, since the writes in flight let a full chain do so.
std::size_t copy_allowance(std::size_t budget) noexcept {
  return std::max(budget / 8, std::min(budget / 2, std::size_t{64} << 20U));
}

}  // namespace

space_report memory_policy::poll(space_report of_disk, const replica_step& step) noexcept {
  constexpr duration interval = std::chrono::milliseconds{200};
  of_disk.lacks_memory = step.config.memory != nullptr && step.config.memory->is_full();
  if (!of_disk.lacks_memory) {
    polls_at_.reset();
  } else if (!polls_at_ || *polls_at_ <= step.now) {
    polls_at_ = step.now + interval;
  }
  return of_disk;
}

bool memory_policy::abandons_copy(const replica_step& step) noexcept {
  const memory_budget* const budget = step.config.memory.get();
  if (budget == nullptr || step.direct == nullptr || !budget->is_full()) return false;
  const std::size_t most = budget->limits().objects_bytes_max;
  return budget->used() > most + copy_allowance(most);
}

bool memory_policy::grows(const record& next, const store& objects) {
  std::size_t needed = 0;
  std::size_t freed = 0;
  for (const object_effect& each : next.effects) {
    const std::string_view key = each.key.text();
    // Erasing, holding a lock and trimming a log need the other reserved objects.
    if (!is_data(key)) continue;
    if (each.what == object_effect::kind::put) needed += key.size() + each.value.size();
    if (const auto before = objects.fetch(key).value) freed += key.size() + before->size();
  }
  return needed > freed;
}

}  // namespace artillery::replication
