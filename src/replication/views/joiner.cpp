#include "replication/views/joiner.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "replication/mutant.hpp"

namespace artillery::replication {

void joiner::begin_epoch() noexcept {
  rival_at_.reset();
  attempts_ = 0;
  told_contested_ = false;
}

void joiner::forget_view() noexcept {
  rival_at_.reset();
  settled_in_ = 0;
}

const member* joiner::begin(bool was_listed, bool is_first_view, placement& place, const replica_step& step) {
  if (place.is_removed()) return nullptr;
  // A node asks to join only when it knows a view. So the learner in its first view is an earlier process, whose
  // promotion may still be chosen.
  const bool inherits_name = is_first_view && !place.is_new_chain() && !mutant(mutation::trusts_its_name);
  const bool learns = place.is_learner() && !inherits_name;
  const member* const rival = place.successor_in_place();
  const bool is_displaced = place.follows_views() && settled_in_ != place.view().epoch && rival != nullptr;
  // In the first view, a later name belongs to an earlier process: a replica gets a new name when it returns.
  if (!learns && is_displaced && !is_first_view) {
    // The view lists another process of this node. That may be an earlier one, admitted late because of its last
    // request. So this process asks the other one whether it is alive.
    place.end_passivity();
    rival_at_ = rival->at;
    return rival;
  }
  if (!learns && (was_listed || is_displaced)) {
    place.remove();
    step.announce(event::kind::removed);
    return nullptr;
  }
  step.announce(learns ? event::kind::learning : event::kind::not_serving);
  return place.wants_feed() ? &place.tail() : nullptr;
}

endpoint joiner::next_target(const member* preferred, const placement& place) {
  if (rival_at_) {
    ++attempts_;
    return *rival_at_;
  }
  if (preferred != nullptr) return preferred->at;
  const std::size_t others = place.view().replicas.size() - 1;
  const std::uint32_t attempt = attempts_++;
  const bool asks_tail = others == 0 || attempt % 2 == 0;
  return (asks_tail ? place.tail() : place.view().replicas[attempt / 2 % others]).at;
}

void joiner::note_answer(const replica_id& by, placement& place, const replica_step& step) {
  if (by.node != place.self().node) {
    // A later process of the tail's node is not the tail, so other replicas are still asked, too.
    if (same_replica(by, place.tail().id)) attempts_ = 0;
    return;
  }
  const bool is_other = by.incarnation != place.self().incarnation;
  if (rival_at_) return end_rivalry(is_other, place, step);
  // Another process of this node answered, so it is alive. It is not replaced while it holds the only copy.
  if (is_other && place.wants_feed() && place.has_one_replica()) report_contest(by, step);
}

bool joiner::gives_up_on_rival(placement& place, const replica_step& step) {
  constexpr std::uint32_t attempts_max = 3;
  if (!rival_at_ || attempts_ < attempts_max) return false;
  end_rivalry(false, place, step);
  return true;
}

bool joiner::meets_rival(const hello& peer, health_monitor& health, const link_table& links, const replica_step& step) {
  const replica_id& self = step.place.self();
  const bool is_earlier = peer.former != 0 && step.place.former() == 0;
  if (peer.from.node != self.node || peer.from.incarnation <= self.incarnation || is_earlier) return false;
  if (!step.place.is_replica() || health.has_live_peer(links, step) || mutant(mutation::last_copy_gives_way)) {
    step.announce(event::kind::replaced);
  } else {
    report_contest(peer.from, step);
  }
  return true;
}

void joiner::hash(detail::state_hash& into, const placement& place) const {
  // The replicas are asked in rounds, so only the place in the round counts. Attempts to reach a rival are counted in
  // full.
  const std::size_t round = 2 * std::max<std::size_t>(place.view().replicas.size(), 2) - 2;
  into.add(settled_in_).add(rival_at_ ? attempts_ : attempts_ % round).add(told_contested_).add(rival_at_.has_value());
}

void joiner::end_rivalry(bool is_there, placement& place, const replica_step& step) {
  rival_at_.reset();
  place.remove();
  if (!is_there) settled_in_ = place.view().epoch;
  step.announce(is_there ? event::kind::replaced : event::kind::removed);
}

void joiner::report_contest(const replica_id& with, const replica_step& step) {
  if (!std::exchange(told_contested_, true)) step.announce(event::kind::node_id_contested, with);
}

}  // namespace artillery::replication
