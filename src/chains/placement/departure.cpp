#include "chains/placement/departure.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include "artillery/error.hpp"
#include "base/deadline.hpp"
#include "chains/mutant.hpp"
#include "node/life_cycle/copy_policy.hpp"

namespace artillery::chains {

namespace {

/// Without a table, no replica can withdraw. The others then drop it when it is gone.
constexpr duration withdrawal_time_max = std::chrono::seconds{2};
constexpr duration departure_interval = std::chrono::milliseconds{50};
/// Time for a replica that was dropped to notify its tail, which then need not wait for its lease.
constexpr duration departure_notice_time = std::chrono::milliseconds{200};

/// The tags and the table show what `may_release` needs, so no node is asked.
detail::peer_reports reports_on(std::size_t chain, const replication::view& view, const table_rows& table,
                                const host_list& hosts) {
  std::map<node_id, std::size_t> loads;
  for (const auto& [index, wanted] : table.wanted) {
    for (const node_id& each : wanted.nodes) loads[each] += index == chain ? 0 : 1;
  }
  detail::peer_reports reports;
  for (const auto& [id, each] : hosts.all()) {
    if (!each.is_present) continue;
    const auto row = table.nodes.find(id);
    const bool is_usable = row != table.nodes.end() ? !row->second.is_draining : each.tag.cluster == table.cluster.id;
    reports[id] = {.can_host = is_usable && loads[id] < replicas_per_node_max,
                   .is_sound = true,
                   .epoch = has_replica_at(view, id) ? view.epoch : 0};
  }
  return reports;
}

}  // namespace

void departure::begin(call_id call, const leave_options& how, time_point now) {
  calls_.push_back(call);
  if (!since_) since_ = alone_until_ = now;
  until_ = std::max(until_, detail::deadline_after(now, how.timeout()).value_or(time_point::max()));
  is_forced_ = is_forced_ || how.force();
}

void departure::update(const table_rows& table, const host_list& hosts, bool has_table, step& at) {
  if (calls_.empty()) return;
  bool withdraws = false;
  std::string only_here;
  for (const auto& [chain, own] : at.facts.replicas) {
    const replication::replica_status& here = own.status;
    if (here.role == replication::role::none || here.role == replication::role::learner) continue;
    detail::peer_reports reports = reports_on(chain, here.view, table, hosts);
    reports.try_emplace(at.settings.id);
    const detail::release_verdict verdict = detail::may_release({at.settings.id}, here.view, reports);
    withdraws = withdraws || verdict.is_safe();
    // Without the table, no node can take the copy. One on a disk returns with this node.
    const bool can_move = (has_table || !at.settings.stores_objects) && !mutant(chains_mutation::leaves_last_copy);
    if (verdict.is_worth_waiting() && can_move && !is_forced_)
      only_here += (only_here.empty() ? "" : ", ") + std::to_string(chain);
  }
  const bool was_waiting = !remark_.empty();
  remark_ = only_here.empty() ? "" : "waiting until another node has a copy of these chains: " + only_here;
  at.wake_after(departure_interval);
  if (only_here.empty()) {
    if (withdraws) notifies_until_ = at.now() + departure_notice_time;
    if (at.is_due(std::min(notifies_until_, alone_until_ + withdrawal_time_max))) complete({}, at);
    return;
  }
  alone_until_ = at.now();
  if (!was_waiting) at.log(log_level::warning, "leaving: " + remark_);
  if (!at.is_due(until_)) return;
  at.log(log_level::error, "this node stays, since it has the last copy of these chains: " + only_here +
                               ". Start their other nodes, wait longer, or leave by force");
  complete(errc::last_copy, at);
  *this = {};
}

void departure::complete(std::error_code error, step& at) {
  for (const call_id each : std::exchange(calls_, {})) at.out.results.push_back({each, error});
}

}  // namespace artillery::chains
