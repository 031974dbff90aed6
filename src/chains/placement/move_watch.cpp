#include "chains/placement/move_watch.hpp"

#include <algorithm>

#include "chains/knobs.hpp"

namespace artillery::chains {

namespace {

constexpr duration progress_interval = std::chrono::seconds{1};

const replication::learner_status* find_learner(const replication::replica_status& tail, const node_id& node) {
  const auto found = std::ranges::find(tail.learners, node, [](const auto& each) { return each.id.node; });
  return found == tail.learners.end() ? nullptr : &*found;
}

bool awaits_readmission(const replication::replica_status& tail, const node_id& node, time_point now) {
  return std::ranges::any_of(tail.readmissions, [&](const auto& each) { return each.node == node && each.at > now; });
}

}  // namespace

std::optional<stall_cause> copy_progress::update(const replication::learner_status* learner, bool is_excused,
                                                 time_point now) {
  const duration passed = now - std::exchange(seen_at_, now);
  if (learner != nullptr) {
    unreachable_since_ = learner->reachable ? std::nullopt : std::optional{unreachable_since_.value_or(now)};
    if (phase_ == stall_cause::no_request) advanced_at_ = now;
    phase_ = learner->has_checkpoint ? stall_cause::not_caught_up : stall_cause::copy_stopped;
    if (advances(*learner)) {
      extension_ += passed;
      const duration most = knobs::stall_extension_max.value();
      if (knobs::stall_extension_max.reached_if(extension_ >= most)) extension_ = most;
      advanced_at_ = now;
    }
  } else if (is_excused && phase_ == stall_cause::no_request && now < began_at_ + excuse_max) {
    advanced_at_ = now;
  }
  const bool is_unreachable = unreachable_since_ && *unreachable_since_ + knobs::unreachable_timeout.value() <= now;
  if (knobs::unreachable_timeout.reached_if(is_unreachable)) return stall_cause::unreachable;
  const bool has_stalled = advanced_at_ + knobs::stall_timeout.value() + extension_ <= now;
  return knobs::stall_timeout.reached_if(has_stalled) ? std::optional{phase_} : std::nullopt;
}

bool copy_progress::advances(const replication::learner_status& learner) {
  if (learner.has_checkpoint) return learner.lag < std::exchange(least_lag_, std::min(least_lag_, learner.lag));
  if (learner.objects_sent < most_sent_ && !knobs::copy_restarts_max.is_reached_by(restarts_)) {
    ++restarts_;
    most_sent_ = 0;
    least_lag_ = no_lag_seen;
  }
  return learner.objects_sent > std::exchange(most_sent_, std::max(most_sent_, learner.objects_sent));
}

void move_watch::update(table_copy& copy, const host_list& hosts, step& at) {
  if (at.now() < looks_at_) return;  // the renewals of leases cause enough updates
  looks_at_ = at.now() + progress_interval;
  const table_rows& table = copy.rows();
  auto former = std::exchange(copies_, {});
  std::map<node_id, node_row> changed;
  for (const auto& [chain, own] : at.facts.replicas) {
    const replication::replica_status& tail = own.status;
    if (tail.tail == replication::tail_state::none || tail.stopped) continue;
    for (const node_id& node : table.wanted_of(chain).nodes) {
      if (has_replica_at(tail.view, node) || !hosts.is_present(node) || !table.nodes.contains(node)) continue;
      const host_list::host& host = hosts.all().at(node);
      // 0.3 does not report that it reads its disk.
      const bool is_excused = host.tag.is_loading || host.is_older || awaits_readmission(tail, node, at.now());
      copy_progress& progress = former.try_emplace({chain, node}, at.now()).first->second;
      const auto cause = progress.update(find_learner(tail, node), is_excused, at.now());
      copies_.emplace(std::pair{chain, node}, progress);
      if (cause.has_value() == table.nodes.at(node).stalls.contains(chain)) continue;
      node_row& row = changed.try_emplace(node, table.nodes.at(node)).first->second;
      row.stalls.erase(chain);
      if (cause) row.stalls[chain] = *cause;
    }
  }
  for (const auto& [node, row] : changed) {
    table_update update;
    update.put_node(node, row);
    static_cast<void>(at.write(update.finish(), progress_interval));
    static_cast<void>(copy.refresh(at));
  }
}

}  // namespace artillery::chains
