#include "node/backup_mark.hpp"

#include "base/state_hash.hpp"
#include "replication/views/epoch_layout.hpp"

namespace artillery::detail {

namespace {

constexpr unsigned mark_bits = 20;

}  // namespace

std::uint32_t backup_mark(std::uint64_t restored, std::uint64_t last) noexcept {
  if (restored == 0) return 0;
  const std::uint64_t data = state_hash{}.add(last).value() >> (64U - mark_bits);
  return static_cast<std::uint32_t>(replication::generation_of(restored) << mark_bits | data);
}

std::uint64_t first_epoch_of_mark(std::uint32_t mark) noexcept {
  return replication::first_epoch_of(mark >> mark_bits, 0);
}

}  // namespace artillery::detail
