#include "chains/placement/departure.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "artillery/error.hpp"
#include "base/deadline.hpp"
#include "chains/knobs.hpp"
#include "chains/mutant.hpp"
#include "chains/reports.hpp"
#include "node/chain_role.hpp"
#include "node/life_cycle/copy_policy.hpp"

namespace artillery::chains {

namespace {

constexpr duration departure_interval = std::chrono::milliseconds{50};
/// Time to learn of a view that was proposed before the tail received the notice, and to notify its tail, too.
constexpr duration departure_notice_time = std::chrono::milliseconds{200};

/// Whether an exit could make the tail wait for a lease of this node, which is no replica of the view. A learner may be
/// promoted at any moment. A former replica ends the wait with the handshake in which it compares its data.
bool may_hold_up_tail(const replication::replica_status& here, const host_list& hosts) {
  if (here.view.replicas.empty() || !hosts.is_present(here.view.replicas.back().id.node)) return false;
  const bool was_reader = std::ranges::count(here.view.readers, here.self.node, &replication::replica_id::node) != 0;
  return here.role == replication::role::learner || (was_reader && !here.is_redundant);
}

}  // namespace

void departure::begin(call_id call, const leave_options& how, time_point now) {
  calls_.push_back(call);
  if (!since_) since_ = needed_until_ = now;
  until_ = std::max(until_, detail::deadline_after(now, how.timeout()).value_or(time_point::max()));
  is_forced_ = is_forced_ || how.force();
}

void departure::update(const table_rows& table, const host_list& hosts, bool has_table, step& at) {
  if (!since_) return;
  // Only the last copy is worth an endless wait.
  const bool is_overdue =
      at.now() >= until_ || knobs::departure_wait.reached_if(at.now() >= *since_ + knobs::departure_wait.value());
  const std::set<std::size_t> were_released = std::exchange(released_, {});
  std::string needed;
  for (const auto& [chain, own] : at.facts.replicas) {
    const replication::replica_status& here = own.status;
    if (!detail::is_replica_role(here.role)) {
      if (own.failure.empty() && may_hold_up_tail(here, hosts)) notifies_until_ = at.now() + departure_notice_time;
      continue;
    }
    const detail::peer_reports reports = published_reports(chain, here.view, table, hosts, at.settings.id);
    const auto verdict = detail::may_release({at.settings.id, at.settings.replicas_min}, here.view, reports);
    const bool is_last_copy = verdict.holders.empty();
    // Without the table, no node can take the copy. One on a disk returns with this node.
    const bool may_wait = is_last_copy ? has_table || !at.settings.stores_objects : has_table && !is_overdue;
    if (verdict.is_worth_waiting() && may_wait && !is_forced_ && !calls_.empty() &&
        !mutant(chains_mutation::leaves_last_copy)) {
      needed += (needed.empty() ? "" : ", ") + std::to_string(chain);
    } else if (!is_last_copy) {
      released_.insert(chain);
      if (verdict.is_worth_waiting() && !were_released.contains(chain))
        at.log(log_level::warning, "this node leaves shard " + std::to_string(chain) +
                                       " with fewer healthy replicas than `replicas_min`, so its writes may stop. "
                                       "Start this node again, or wait for another one to join");
    }
  }
  if (calls_.empty()) return;
  const bool was_waiting = !remark_.empty();
  remark_ = needed.empty() ? "" : "waiting until another node has a copy of these shards: " + needed;
  at.wake_after(departure_interval);
  if (needed.empty()) {
    if (!released_.empty()) notifies_until_ = at.now() + departure_notice_time;
    const time_point gives_up_at = needed_until_ + knobs::withdrawal_time_max.value();
    if (at.is_due(notifies_until_) || knobs::withdrawal_time_max.reached_if(at.is_due(gives_up_at))) complete({}, at);
    return;
  }
  needed_until_ = at.now();
  if (!was_waiting) at.log(log_level::warning, "leaving: " + remark_);
  if (!at.is_due(until_)) return;
  at.log(log_level::error, "this node stays, since it has the last copy of these shards: " + needed +
                               ". Start their other nodes, wait longer, or leave by force");
  complete(errc::last_copy, at);
  *this = {};
}

void departure::complete(std::error_code error, step& at) {
  for (const call_id each : std::exchange(calls_, {})) at.out.results.push_back({each, error});
}

}  // namespace artillery::chains
