#include "replication/chain/placement.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "replication/chain/branch_history.hpp"
#include "replication/views/epoch_layout.hpp"
#include "replication/views/next_view.hpp"

namespace artillery::replication {

view_transition placement::adopt(const chosen_view& chosen, const own_past& past, time_point now) {
  // A replica that missed an epoch may have been in its view. Its name must then not be used again.
  const bool skips = managed_ && chosen.view.epoch > view_.epoch + 1;
  view_transition from{.before = {},
                       .was_replica = is_replica(),
                       .was_tail = is_tail(),
                       .was_learner = is_learner(),
                       .was_listed = is_replica() || is_learner() || skips || passive_};
  from.before = std::exchange(view_, chosen.view);
  chosen_in_ = chosen.chosen_in;
  begins_empty_ = begins_empty_chain(view_);
  adopted_at_ = now;
  tail_opened_ = false;

  const bool has_lost = from.before.epoch == 0 && !private_ && has_lost_copy(past.last);
  if (has_lost || may_resume(past)) passive_ = false;
  const auto own = std::find_if(view_.replicas.begin(), view_.replicas.end(),
                                [&](const member& m) { return same_replica(m.id, self_); });
  const bool is_listed = own != view_.replicas.end();
  const bool takes_part = is_listed && !passive_ && !has_lost && !removed_;  // a view may come before the new name
  position_ = takes_part ? static_cast<std::size_t>(own - view_.replicas.begin()) : nowhere;
  if (is_listed && has_lost) from.was_listed = true;
  if (is_replica()) has_served_ = true;
  return from;
}

void placement::forget_view() {
  view_ = {};
  begins_empty_ = false;
  chosen_in_ = {};
}

replication::role placement::role() const noexcept {
  if (!is_replica()) return is_learner() ? role::learner : role::none;
  if (has_one_replica()) return role::single;
  if (is_head()) return role::head;
  return is_tail() ? role::tail : role::middle;
}

bool placement::has_link_to(const node_id& who) const {
  const auto is = [&](const member& other) { return other.id.node == who; };
  if (has_successor() && (is(successor()) || is(tail()))) return true;
  return has_predecessor() && is(predecessor());
}

bool placement::continues_copy(const replica_id& learner, const replication::view& next) const noexcept {
  const auto listed = std::ranges::find(view_.learners, learner, &member::id);
  if (listed == view_.learners.end() || removed_ || mutant(mutation::view_change_ends_copy)) return false;
  // After a force, the chain has another history.
  const bool has_same_history = next.epoch > view_.epoch && next.epoch - view_.epoch < epoch_jump_min;
  return has_same_history && next.replicas.back() == tail() && std::ranges::count(next.learners, *listed) != 0;
}

bool placement::is_listed_as_learner() const noexcept {
  return replication::is_learner(view_, self_);
}

bool placement::is_listed_as_replica() const noexcept {
  return replication::is_replica(view_, self_);
}

const member* placement::successor_in_place() const noexcept {
  // A process that has served before is the earlier one, whatever the names are.
  const auto is_later = [&](const member& m) {
    const std::uint64_t own = self_.incarnation;
    return m.id.node == self_.node && (former_ == 0 ? m.id.incarnation > own : m.id.incarnation != own);
  };
  for (const std::vector<member>* list : {&view_.replicas, &view_.learners}) {
    const auto found = std::find_if(list->begin(), list->end(), is_later);
    if (found != list->end()) return &*found;
  }
  return nullptr;
}

std::uint64_t placement::next_incarnation(detail::random& random) const noexcept {
  constexpr std::uint64_t drawn_max = std::uint64_t{1} << 20U;
  std::uint64_t newest = self_.incarnation;
  const auto consider = [&](const replica_id& each) {
    if (each.node == self_.node) newest = std::max(newest, each.incarnation);
  };
  for (const member& each : view_.replicas) consider(each.id);
  for (const member& each : view_.learners) consider(each.id);
  for (const replica_id& each : view_.readers) consider(each);
  return newest + 1 + random.below(drawn_max);
}

void placement::begin_anew(std::uint64_t incarnation) {
  ARTILLERY_INVARIANT(removed_ && incarnation != self_.incarnation);
  // A name that this process found in the view but never served under may belong to another process, which may still
  // answer.
  if (std::exchange(has_served_, false)) former_ = self_.incarnation;
  self_.incarnation = incarnation;
  removed_ = false;
  passive_ = false;
}

void placement::move(const endpoint& listens_at) noexcept {
  if (!listens_at_.is_none()) listens_at_ = listens_at;  // a retired node stays retired
  has_moved_ = true;
}

bool placement::take_outdated_listing() noexcept {
  const auto is_outdated = [this](const member& each) { return each.id == self_ && each.at != listens_at_; };
  if (!has_moved_ || listens_at_.is_none() || !is_learner() || std::ranges::none_of(view_.learners, is_outdated))
    return false;
  has_moved_ = false;
  return true;
}

std::optional<replication::view> placement::step_after_move() {
  if (!has_moved_ || listens_at_.is_none() || is_new_chain()) return std::nullopt;
  has_moved_ = view_.replicas[position_].at != listens_at_;
  return has_moved_ ? with_address(view_, {self_, listens_at_}, tail_opened_) : std::nullopt;
}

void placement::hash(detail::state_hash& into, time_point now, hash_scope scope) const {
  into.add(view_.epoch).add(position_).add(managed_).add(removed_).add(has_moved_).add(tail_opened_);
  if (scope.views) into.add(adopted_at_, now).add(has_served_).add(former_);
  if (scope.disks) into.add(passive_);
  if (private_) into.add(private_);
}

/// Whether its first view lists this process under the name of an earlier one, and it does not hold all that the
/// earlier one held: it has no disk, or the chain did not wait for disks.
bool placement::has_lost_copy(const version& last) const noexcept {
  const bool is_new_chain = begins_empty_ || mutant(mutation::trusts_its_name);
  // A log that went on in a forced chain has higher versions than this chain would give to its next writes.
  const bool is_of_later_chain = last.epoch >= view_.epoch + epoch_jump_min;
  const bool has_all =
      passive_ && !is_of_later_chain && (view_.storage == storage_mode::disk || mutant(mutation::counts_any_disk));
  // After `forget_view`, it may hold the log of another chain. That must not become the start of an empty one.
  const bool is_foreign = !passive_ && last.seq != 0;
  // Only this process can have made a view in which it is the only replica and voter: it has forced a chain with that
  // log.
  const bool is_own_force = is_foreign && !is_new_chain && !is_of_later_chain && has_one_replica() &&
                            head().id == self_ && view_.voters.size() == 1 &&
                            view_.voters.front().id.node == self_.node;
  return follows_views() && !has_all && !is_own_force && (!is_new_chain || is_foreign);
}

/// R14: whether a passive replica takes part in the view that it has just adopted.
bool placement::may_resume(const own_past& past) const noexcept {
  // In the first epoch, nothing was written that this replica might have forgotten.
  if (is_new_chain() && past.last.seq == 0) return true;
  // A chain of this replica alone, which no other process decides on, has no other that might serve.
  if ((!managed_ || private_) && has_one_replica()) return true;
  if (mutant(mutation::resumes_its_epoch) && view_.epoch == past.kept_epoch) return true;
  if (mutant(mutation::restarted_takes_part) && view_.epoch > past.kept_epoch) return true;
  // Otherwise only in the view that this process proposed for its restart.
  const bool is_proposed = past.alone_epoch == view_.epoch || mutant(mutation::takes_former_restart);
  return is_proposed && has_one_replica() && head().id == self_;
}

}  // namespace artillery::replication
