#include "worlds/nodes/machine.hpp"

namespace artillery::sim {

std::shared_ptr<replica_disk> machine::new_log(chain_choice chain, const replica_disk* former,
                                               std::uint64_t incarnation, std::uint64_t seed, duration sync_max) const {
  using engines = replica_disk::engines;
  const bool is_root = !chain && config.chains.count != 0;
  auto made = std::make_shared<replica_disk>(incarnation, seed, sync_max,
                                             has_engine && !is_root ? engines::always : engines::never);
  if (former != nullptr) made->take_over(*former);
  if (on_deletion) made->on_deletion = [notify = on_deletion, chain] { notify(chain); };
  place_on_disk(chain, *made);
  return made;
}

void machine::place_on_disk(chain_choice chain, replica_disk& of_chain) const {
  if (space == nullptr) return;
  of_chain.capacity().measure_shared_disk = [on = space, chain](const disk_capacity& own) {
    return on->measure(chain, own);
  };
}

void machine::slow_down(duration sync, time_point until) {
  disk = {sync, clock.local(until)};
  for (replica_disk* each : directory.logs()) each->delay_syncs(sync, disk.until);
}

void draw_engines(std::vector<machine>& machines, std::uint64_t seed) {
  detail::random random{seed};
  const std::uint64_t kind = random.below(6);
  for (machine& each : machines) each.has_engine = kind == 0 || (kind == 1 && random.chance(1, 2));
}

}  // namespace artillery::sim
