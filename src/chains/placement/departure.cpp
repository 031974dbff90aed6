#include "chains/placement/departure.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "artillery/error.hpp"
#include "base/deadline.hpp"

namespace artillery::chains {

namespace {

/// Without a table, no replica can withdraw. The others then drop it when it is gone.
constexpr duration withdrawal_time_max = std::chrono::seconds{2};
/// Time for a replica that was dropped to notify its tail, which then need not wait for its lease.
constexpr duration departure_interval = std::chrono::milliseconds{50};

}  // namespace

void departure::begin(call_id call, const leave_options& how, time_point now) {
  calls_.push_back(call);
  if (!since_) since_ = alone_until_ = now;
  until_ = std::max(until_, detail::deadline_after(now, how.timeout()).value_or(time_point::max()));
  is_forced_ = is_forced_ || how.force();
}

void departure::update(const table_rows& table, const host_list& hosts, step& at) {
  if (calls_.empty()) return;
  const auto stays = [&](const node_id& each) { return each != at.settings.id && hosts.is_present(each); };
  const bool has_company = std::ranges::any_of(hosts.all(), [&](const auto& each) { return stays(each.first); });
  bool withdraws = false;
  std::string only_here;
  for (const auto& [chain, own] : at.facts.replicas) {
    const replication::replica_status& here = own.status;
    if (here.role == replication::role::none || here.role == replication::role::learner) continue;
    if (std::ranges::any_of(here.view.replicas, [&](const auto& each) { return stays(each.id.node); })) {
      withdraws = true;
      continue;
    }
    // A copy on a disk returns with this node. So it waits only for a node that is about to take one.
    const bool has_heir =
        at.settings.stores_objects ? std::ranges::any_of(table.wanted_of(chain).nodes, stays) : has_company;
    if (has_heir && !is_forced_) only_here += (only_here.empty() ? "" : ", ") + std::to_string(chain);
  }
  const bool was_waiting = !remark_.empty();
  remark_ = only_here.empty() ? "" : "waiting until another node has a copy of these chains: " + only_here;
  at.wake_after(departure_interval);
  if (only_here.empty()) {
    if (!withdraws || at.is_due(alone_until_ + withdrawal_time_max)) complete({}, at);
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
