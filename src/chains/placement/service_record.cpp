#include "chains/placement/service_record.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "chains/knobs.hpp"
#include "chains/mutant.hpp"

namespace artillery::chains {

namespace {

/// The renewals of leases and the reads of the table cause enough updates.
constexpr duration service_look_interval = std::chrono::milliseconds{500};
/// One crash counts twice: when the shards drop the node, and when it starts.
constexpr std::size_t failures_min = 3;
/// Longer than the pauses of a supervisor between two starts.
constexpr duration probation_min = std::chrono::minutes{5};
constexpr duration probation_max = std::chrono::hours{1};

}  // namespace

void service_record::update(const table_rows& table, const host_list& hosts, step& at) {
  if (at.now() < looked_at_ + service_look_interval) return;
  // What happened during a pause of this node, or an outage of the table, is not known.
  const bool was_watching = at.now() < looked_at_ + 4 * service_look_interval;
  const duration passed = was_watching ? at.now() - looked_at_ : duration{0};
  looked_at_ = at.now();
  const duration limit = std::max(at.settings.replace_after, knobs::unfit_patience.value());
  std::erase_if(accounts_, [&](const auto& each) { return hosts.find(each.first) == nullptr; });
  for (const auto& [id, host] : hosts.all()) {
    account& one = accounts_.try_emplace(id, account{.boot = host.boot, .probation = probation_min}).first->second;
    if (observe(one, id, table, host)) {
      ++one.failures;
      one.failed_at = at.now();
    }
    const bool owes = one.is_missed || !host.runs;
    if (owes && !host.tag.is_loading) one.debt += std::min(passed, limit - one.debt);
    if (!owes) one.debt -= std::min(passed, one.debt);
    if (one.debt >= limit && one.failures >= failures_min) one.is_unreliable = true;
    if (at.now() < one.failed_at + one.probation) continue;
    one.failures = 0;
    if (std::exchange(one.is_unreliable, false)) one.probation = std::min(2 * one.probation, probation_max);
  }
}

/// A learner counts as serving, since a copy can take hours. `move_watch` notices a copy without progress.
bool service_record::observe(account& one, const node_id& id, const table_rows& table, const host_list::host& host) {
  std::erase_if(one.served, [&](std::size_t chain) { return !table.wanted_of(chain).has(id); });
  for (const auto& [chain, wanted] : table.wanted) {
    if (wanted.has(id) && has_replica_at(table.view_of(chain), id)) one.served.insert(chain);
  }
  const bool is_missed =
      std::ranges::any_of(one.served, [&](std::size_t chain) { return !lists(table.view_of(chain), id); });
  const bool was_dropped = !std::exchange(one.is_missed, is_missed) && is_missed;
  return std::exchange(one.boot, host.boot) != host.boot || was_dropped;
}

std::set<node_id> service_record::unreliable() const {
  std::set<node_id> all;
  for (const auto& [id, one] : accounts_) {
    if (one.is_unreliable && !mutant(chains_mutation::forgives_crash_loop)) all.insert(id);
  }
  return all;
}

}  // namespace artillery::chains
