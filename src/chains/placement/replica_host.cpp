#include "chains/placement/replica_host.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "chains/knobs.hpp"
#include "chains/mutant.hpp"
#include "chains/placement/planner.hpp"
#include "chains/reports.hpp"
#include "node/chain_role.hpp"
#include "node/life_cycle/copy_policy.hpp"
#include "node/module_configs.hpp"
#include "replication/interface/epochs.hpp"
#include "replication/views/epoch_layout.hpp"
#include "replication/views/next_view.hpp"

namespace artillery::chains {

namespace {

/// A tail reports no event when a node asks to join.
constexpr duration move_interval = std::chrono::milliseconds{50};
constexpr duration change_timeout = std::chrono::seconds{1};
/// A tail may admit a node for some time after it has last asked to join.
constexpr duration admission_time = std::chrono::seconds{3};
/// A replica reports no event when it has compared its data with the chain.
constexpr duration comparison_interval = std::chrono::milliseconds{250};

/// Whether the chain has all its copies at the wanted nodes.
bool has_arrived(const replication::view& chain, const wanted_row& wanted, const host_list& hosts) {
  return !wanted.nodes.empty() && chain.storage != replication::storage_mode::syncing &&
         std::ranges::all_of(wanted.nodes,
                             [&](const auto& each) { return has_replica_at(chain, each) && hosts.is_present(each); });
}

/// M3: whether there is evidence that the chain with this view has all data of the replica, and as durably.
bool is_covered_by(const replication::view& chain, const replication::replica_status& here, const settings& own) {
  if (mutant(chains_mutation::erases_uncompared)) return true;
  return here.is_redundant && chain.epoch == here.view.epoch &&
         (!own.stores_objects || chain.storage == replication::storage_mode::disk);
}

}  // namespace

/// Returns false while this node has no address for its replicas.
bool replica_host::prepare(const host_list& hosts, step& at) {
  const host_list::host* const self = hosts.find(at.settings.id);
  if (self == nullptr || self->at.is_none() || self->at.is_any()) return false;
  if (std::exchange(at_, self->at) != self->at && !(replicas_.empty() && inspected_.empty()))
    at.act(action::move_replicas{at_});
  std::erase_if(closing_, [&](std::size_t chain) { return !at.facts.replicas.contains(chain); });
  return true;
}

void replica_host::close(std::size_t chain, step& at) {
  read_.erase(chain);
  closing_.insert(chain);
  at.act(action::erase_replica{chain, false});
}

void replica_host::halt(step& at) {
  for (const auto& [chain, own] : std::exchange(replicas_, {})) {
    const auto here = at.facts.replicas.find(chain);
    if (!at.settings.stores_objects && !own.is_erased && here != at.facts.replicas.end() &&
        here->second.status.has_copy) {
      set_retired(replicas_[chain] = {.retired_at = own.retired_at}, chain, false, at);
      continue;
    }
    (own.is_erased ? closing_ : stored_).insert(chain);
    read_.erase(chain);
    if (!own.is_erased) close(chain, at);
  }
}

void replica_host::inspect(const host_list& hosts, step& at) {
  if (!prepare(hosts, at)) return;
  const std::size_t copies = copies_ == 0 ? at.settings.copies : copies_;
  for (const std::size_t chain : stored_) {
    if (suspended_.contains(chain) || replicas_.contains(chain) || closing_.contains(chain)) continue;
    if (!inspected_.insert(chain).second) continue;
    const std::uint64_t drawn = replication::incarnation_at(at.facts.time_of_day, random_.next());
    read_.erase(chain);
    at.act(action::start_replica{chain, drawn, copies, at_});
  }
}

bool replica_host::on_question(std::size_t chain) {
  if (closing_.contains(chain)) return false;
  read_.insert(chain);
  return !inspected_.contains(chain);
}

void replica_host::update(table_copy& copy, const host_list& hosts, const departure& leave, step& at) {
  const table_rows& table = copy.rows();
  if (!prepare(hosts, at)) return;
  copies_ = table.cluster.copies;
  std::erase_if(replicas_,
                [&](const auto& each) { return each.second.is_erased && !at.facts.replicas.contains(each.first); });

  for (auto& [chain, own] : replicas_) {
    const auto found = at.facts.replicas.find(chain);
    if (own.is_erased || found == at.facts.replicas.end() || !found->second.failure.empty()) continue;
    const situation now{chain,
                        found->second.status,
                        table,
                        table.wanted_of(chain),
                        hosts,
                        leave,
                        table.wanted_of(chain).nodes.size() >= copies_,
                        copies_};
    if (std::exchange(own.epoch, now.here.view.epoch) != now.here.view.epoch) {
      own = {.epoch = own.epoch,
             .epoch_since = at.now(),
             .retired_at = own.retired_at,
             .copies = own.copies,
             .fresh_copy = own.fresh_copy};
    }
    own.fresh_copy.observe(now.here, table.cluster);
    if (own.epoch == 0 || now.wanted.nodes.empty()) continue;
    if (std::exchange(own.copies, copies_) != copies_ && !mutant(chains_mutation::keeps_former_size))
      at.act(action::set_copies{chain, copies_});
    const bool serves = detail::is_replica_role(now.here.role);
    const bool is_given_up = mutant(chains_mutation::erases_early) && !now.wanted.has(at.settings.id);
    serves && !is_given_up ? tend_replica(own, now, at) : tend_outsider(own, now, copy, at);
  }
  if (leave.is_leaving()) return;
  // A replica that is restored from a backup starts before its chain has rows.
  for (const std::size_t chain : std::set{stored_}) {
    if (table.wanted.contains(chain) || table.cluster.backup != 0) start(chain, table, at);
  }
  for (const auto& [chain, wanted] : table.wanted) {
    if (wanted.has(at.settings.id) && !replicas_.contains(chain)) start(chain, table, at);
  }
}

void replica_host::suspend(std::size_t chain, step& at) {
  suspended_.insert(chain);
  stored_.insert(chain);
  if (inspected_.erase(chain) != 0) close(chain, at);
  const auto own = replicas_.find(chain);
  if (own != replicas_.end() && !std::exchange(own->second.is_erased, true))
    at.act(action::erase_replica{chain, false});
}

void replica_host::start(std::size_t chain, const table_rows& table, step& at) {
  if (suspended_.contains(chain) || closing_.contains(chain)) return;
  if (inspected_.erase(chain) != 0) {
    stored_.erase(chain);
    replicas_[chain] = {};
    return;
  }
  read_.erase(chain);
  const bool is_founder = is_replica(table.view_of(chain), {at.settings.id, founding_incarnation});
  const std::uint64_t drawn = replication::incarnation_at(at.facts.time_of_day, random_.next());
  const bool is_new = stored_.erase(chain) == 0;
  replicas_[chain] = {};
  const bool begins = is_founder && replication::begins_empty_chain(table.view_of(chain));
  at.act(action::start_replica{chain, begins ? founding_incarnation : drawn, table.cluster.copies, at_});
  if (is_new) at.log(log_level::info, "takes a replica of shard " + std::to_string(chain));
}

bool replica_host::should_withdraw(const hosted& own, const situation& now, step& at) {
  const replication::view& view = now.here.view;
  const node_id& self = at.settings.id;
  if (view.replicas.size() == 1) return false;
  if (now.leave.is_leaving()) return now.leave.is_released(now.chain);
  if (!now.wants_all_copies) return false;
  if (!now.wanted.has(self)) {
    if (!has_arrived(view, now.wanted, now.hosts)) return mutant(chains_mutation::withdraws_early);
    return detail::may_release({self}, view, {published_reports(now.chain, view, now.table, now.hosts, self)})
        .is_safe();
  }
  if (now.here.stopped) return false;  // this may be the only replica that can repair the chain
  // Replicas join at the tail. So each head before the wanted one withdraws, and joins again.
  return now.here.role == replication::role::head && now.wanted.nodes.front() != self &&
         is_in_place(view, now.wanted) && has_arrived(view, now.wanted, now.hosts) &&
         knobs::head_change_calm.reached_if(at.is_due(own.epoch_since + knobs::head_change_calm.value()));
}

void replica_host::tend_replica(hosted& own, const situation& now, step& at) {
  const bool withdraws = should_withdraw(own, now, at);
  // A head that retires holds new writes. So it keeps no record that the chain lacks.
  set_retired(own, now.chain, withdraws, at);
  if (withdraws) return change_view(own, now.chain, replication::view_change::withdraw(own.epoch), at);
  if (now.here.tail == replication::tail_state::none) return;
  admit_wanted(own, now, at);
  drop_learners(own, now, at);
}

/// The learner of an abandoned move may never be promoted. `view_change::remove` would keep it out for good.
void replica_host::drop_learners(hosted& own, const situation& now, step& at) {
  const replication::view& view = now.here.view;
  if (view.learners.empty() || !now.wants_all_copies || !has_arrived(view, now.wanted, now.hosts)) return;
  const time_point drops_at = std::max(own.changes_at, own.epoch_since + knobs::unwanted_learner_time.value());
  if (!knobs::unwanted_learner_time.reached_if(at.is_due(drops_at))) return;
  own.changes_at = at.now() + change_timeout;
  for (const replication::member& each : view.learners)
    at.act(action::hint{each.id.node, replication::peer_hint::failed, now.chain});
}

/// A chain admits nodes by itself only while it lacks copies.
void replica_host::admit_wanted(hosted& own, const situation& now, step& at) {
  const replication::view& view = now.here.view;
  const auto is_missing = [&](const node_id& each) {
    return now.wanted.has(each) && !lists(view, each) && now.hosts.is_present(each);
  };
  if (view.replicas.size() + view.learners.size() < std::min(now.wanted.nodes.size(), now.copies) ||
      std::ranges::none_of(now.wanted.nodes, is_missing))
    return;
  at.wake_after(move_interval);
  for (const replication::member& each : now.here.candidates) {
    const auto has_failed_often = [&](const replication::readmission& one) {
      return one.node == each.id.node && one.at > at.now();
    };
    if (is_missing(each.id.node) && std::ranges::none_of(now.here.readmissions, has_failed_often))
      return change_view(own, now.chain, replication::view_change::add(each.id.node), at);
  }
}

/// Deletes a replica that has moved away, with its log and engine, but not its saved data. It first stops asking to
/// join, waits for `admission_time`, and reads the table again.
/// Evidence (durable): R15 with the tail of the table's view, which waits for its disks, and whose replicas have all
/// just answered (M3). One of them must have a working disk and store. After a resize to one copy, see
/// `fresh_copy_check`.
void replica_host::tend_outsider(hosted& own, const situation& now, table_copy& copy, step& at) {
  const node_id& self = at.settings.id;
  const auto does_without = [&](const replication::view& view) {
    const bool has_moved = now.wants_all_copies && !lists(view, self) && has_arrived(view, now.wanted, now.hosts) &&
                           is_covered_by(view, now.here, at.settings);
    return !now.wanted.has(self) && (has_moved || mutant(chains_mutation::erases_early));
  };
  const bool is_kept = !own.fresh_copy.allows_deletion(now.here.view, copy.rows().cluster);
  const bool is_spare = !is_kept && does_without(now.here.view);
  if (!is_spare && !is_kept && !now.wanted.has(self)) at.wake_after(comparison_interval);
  // Without the evidence, the replica does not even retire: the chain may have to be restarted with its copy.
  const bool may_go = is_spare && now.here.alarms.empty() &&
                      (!own.holders.has_failed() || own.holders.poll(now.chain, now.here.view, at));
  set_retired(own, now.chain, may_go || now.leave.is_leaving(), at);
  if (!may_go) own.erases_by_copy_from = 0;
  if (!may_go || !at.is_due(own.retired_at.value_or(at.now()) + admission_time)) return;
  if (own.erases_by_copy_from == 0) {
    own.erases_by_copy_from = copy.refresh(at);
    own.holders = {};
  }
  if (!copy.is_from(own.erases_by_copy_from) || !does_without(copy.rows().view_of(now.chain))) return;
  const bool is_hasty = mutant(chains_mutation::erases_early) || mutant(chains_mutation::erases_uncompared);
  if (!is_hasty && !own.holders.poll(now.chain, now.here.view, at)) return;
  own.is_erased = true;
  at.act(action::erase_replica{now.chain, at.settings.stores_objects});
  at.log(log_level::info,
         "deletes its replica of shard " + std::to_string(now.chain) + ", which has moved to other nodes");
}

void replica_host::set_retired(hosted& own, std::size_t chain, bool retires, step& at) {
  if (own.retired_at.has_value() == retires) return;
  own.retired_at = retires ? std::optional{at.now()} : std::nullopt;
  own.erases_by_copy_from = 0;
  at.act(action::retire{chain, retires});
}

void replica_host::change_view(hosted& own, std::size_t chain, const replication::view_change& what, step& at) {
  if (!at.is_due(own.changes_at)) return;
  own.changes_at = at.now() + change_timeout;
  at.wake_after(change_timeout);
  at.act(action::change_view{chain, what, change_timeout});
}

}  // namespace artillery::chains
