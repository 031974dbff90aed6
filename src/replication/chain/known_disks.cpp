#include "replication/chain/known_disks.hpp"

#include <algorithm>

namespace artillery::replication {

static_assert(view_replicas_max <= 64);

std::uint64_t known_disks::bits(const placement& place) const noexcept {
  std::uint64_t all = 0;
  for (std::size_t i = 0; i < place.view().replicas.size(); ++i) {
    const replica_id& who = place.view().replicas[i].id;
    if (who == place.self() ? has_own_ : std::ranges::count(replicas_, who) != 0) all |= std::uint64_t{1} << i;
  }
  return all;
}

void known_disks::add(std::uint64_t of_peer, const placement& place) {
  const std::uint64_t all = bits(place) | of_peer;
  replicas_.clear();
  for (std::size_t i = 0; i < place.view().replicas.size(); ++i) {
    if (((all >> i) & 1U) != 0) replicas_.push_back(place.view().replicas[i].id);
  }
}

}  // namespace artillery::replication
