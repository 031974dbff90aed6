#include "chains/rebuild/rebuilt_chains.hpp"

#include <chrono>
#include <utility>

#include "artillery/replication/slots.hpp"
#include "chains/placement/planner.hpp"
#include "chains/rebuild/inventory.hpp"
#include "replication/views/epoch_layout.hpp"

namespace artillery::chains {

namespace {

constexpr duration first_view_timeout = std::chrono::seconds{1};

/// As after a force, the replica records a new history (R15), and waits for all leases of the lost table (R8).
replication::view rebuilt_view(std::size_t chain, const cluster_row& cluster, const endpoint& address, const step& at) {
  const auto hosted = at.facts.replicas.find(chain);
  const replication::replica_status* const own = hosted == at.facts.replicas.end() ? nullptr : &hosted->second.status;
  const bool is_usable = own != nullptr && (own->has_copy || own->last == 0);
  const replication::replica_id holder =
      is_usable ? own->self : replication::replica_id{at.settings.id, founding_incarnation};
  const std::uint64_t epoch = cluster.epoch_floor + (chain + 1) * replication::epoch_gap;
  replication::view first;
  first.chain = replication::chain_share{chain, cluster.count}.number();
  first.epoch = 1;
  first.replicas = {{holder, address}};
  first.readers = {holder, replication::unknown_reader};
  at.settings.set_leases_of(first);
  if (!is_usable || !own->has_copy) return replication::timed_first_view(std::move(first), epoch).value();
  first.epoch = epoch;
  if (at.settings.stores_objects) first.storage = replication::storage_mode::disk;
  replication::mark_as_not_empty(first);
  return first;
}

}  // namespace

void rebuilt_chains::update(const table_rows& table, const host_list& hosts, const replica_host& replicas, step& at) {
  lost_.clear();
  if (table.sources.size() != at.settings.count) return;
  const host_list::host* const self = hosts.find(at.settings.id);
  const bool may_write = self != nullptr && self->is_present && at.is_due(writes_at_);
  const auto copies = stored_copies(replicas, at.facts);
  table_update update;
  for (std::size_t chain = 0; chain < table.sources.size(); ++chain) {
    const chain_source& source = table.sources[chain];
    if (table.views.contains(chain) || source.nodes.front() != at.settings.id) continue;
    const stored_copy own = copies.contains(chain) ? copies.at(chain) : stored_copy{.is_read = true};
    // The operator's consent does not cover a copy that has lost records since.
    if (own.has_failed || (own.is_read && is_fuller(source.last, own.last))) lost_.insert(chain);
    if (!own.is_read || lost_.contains(chain) || !may_write || update.is_full()) continue;
    update.replace_wanted(chain, {{}, table.version_of(wanted_key(chain))}, source.nodes);
    update.replace_view(chain, {{}, table.version_of(view_key(chain))},
                        rebuilt_view(chain, table.cluster, self->at, at));
  }
  if (update.empty()) return;
  writes_at_ = at.now() + first_view_timeout;
  at.wake_after(first_view_timeout);
  static_cast<void>(at.write(update.finish(), first_view_timeout));
}

}  // namespace artillery::chains
