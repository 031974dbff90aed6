#include "replication/views/repair.hpp"

#include <algorithm>

#include "replication/views/next_view.hpp"

namespace artillery::replication {

std::optional<view> repair::next_step(const view& now, const chain_health& seen, time_point at) const {
  std::vector<replica_id> failed = seen.failed;
  std::erase(failed, seen.self);
  if (!failed.empty()) {
    if (auto next = without(now, failed, seen.tail_opened)) return next;
  }
  const bool is_complete = now.replicas.size() + now.learners.size() >= wanted_ + (seen.needs_replacement ? 1 : 0);
  for (const member& each : seen.candidates) {
    if (is_complete && std::ranges::count(seen.required, each.id.node) == 0) continue;
    const bool is_barred = std::find(now.kept_out.begin(), now.kept_out.end(), each.id.node) != now.kept_out.end();
    if (is_barred || is_leaving(each.id.node, at) || kept_out_until(each.id.node, at)) continue;
    if (at < reserved_until_ && !reserved_for_.empty() && !includes_node(reserved_for_, each.id.node)) continue;
    if (auto next = with_learner(now, each, seen.tail_opened)) return next;
  }
  return std::nullopt;
}

void repair::forgive(const node_id& who) {
  std::erase_if(failures_, [&](const failures& of) { return of.who == who; });
}

void repair::leaves(const node_id& who, time_point at) {
  forgive(who);
  std::erase_if(leaving_, [&](const departure& of) { return of.who == who || at - of.since >= departure_max; });
  if (leaving_.size() < remembered_max) leaving_.push_back({who, at});
}

bool repair::is_leaving(const node_id& who, time_point at) const noexcept {
  return std::any_of(leaving_.begin(), leaving_.end(),
                     [&](const departure& of) { return of.who == who && at - of.since < departure_max; });
}

void repair::followed(const view& before, const view& after, time_point at) {
  const auto is_back = [&](const member& each) { return includes_node(after.replicas, each.id.node); };
  if (std::ranges::all_of(reserved_for_, is_back)) reserved_for_.clear();
  // A node that failed longer ago than twice the longest exclusion has a clean record.
  std::erase_if(failures_, [&](const failures& of) { return at - of.last > 2 * readmit_max_; });
  for (const std::vector<member>* list : {&before.replicas, &before.learners}) {
    for (const member& each : *list) {
      if (is_replica(after, each.id) || is_learner(after, each.id)) continue;
      const node_id& who = each.id.node;
      const bool was_removed = std::find(after.kept_out.begin(), after.kept_out.end(), who) != after.kept_out.end();
      if (!is_leaving(who, at) && !was_removed) count_failure(who, at);
    }
  }
}

void repair::count_failure(const node_id& who, time_point at) {
  const auto known =
      std::find_if(failures_.begin(), failures_.end(), [&](const failures& of) { return of.who == who; });
  if (known != failures_.end()) {
    *known = {who, known->times + 1, at};
    return;
  }
  if (failures_.size() == remembered_max) failures_.erase(failures_.begin());
  failures_.push_back({who, 1, at});
}

duration repair::kept_out_for(const failures& of) const noexcept {
  const duration longest = is_short_ ? readmit_min_ : readmit_max_;
  duration pause = readmit_min_;
  for (std::uint32_t i = 1; i < of.times && pause < longest; ++i) pause *= 2;
  // The first time, the node may return at once: most nodes that fail do so only once.
  return of.times <= 1 ? duration{0} : std::min(pause, longest);
}

std::optional<time_point> repair::kept_out_until(const node_id& who, time_point at) const noexcept {
  for (const failures& each : failures_) {
    if (each.who != who) continue;
    const time_point until = each.last + kept_out_for(each);
    if (until > at) return until;
  }
  return std::nullopt;
}

std::vector<readmission> repair::readmissions() const {
  std::vector<readmission> all;
  for (const failures& each : failures_) {
    if (each.times > 1) all.push_back({each.who, each.last + kept_out_for(each)});
  }
  return all;
}

void repair::hash(detail::state_hash& into, time_point now) const {
  into.add(failures_.size()).add(is_short_);
  for (const failures& each : failures_) into.add(each.who).add(each.times).add(each.last, now);
  into.add(leaving_.size());
  for (const departure& each : leaving_) into.add(each.who).add(each.since, now);
  for (const member& each : reserved_for_) into.add(each.id.node).add(reserved_until_, now);
}

}  // namespace artillery::replication
