#include "worlds/history/lifetime_checks.hpp"

#include <algorithm>

namespace artillery::sim {

lifetime_bounds::lifetime_bounds(const objects_history& seen) : seen_{seen} {
  using kind = objects_call::kind;
  for (const objects_call& call : seen.calls) {
    begun_at_ = std::min(begun_at_, call.invoked_at);
    if (call.came_to == objects_call::outcome::failed || call.session == replication::session_id::none) continue;
    const bool is_answered = call.came_to == objects_call::outcome::answered;
    session_bounds& session = sessions_[call.session];
    if (call.what == kind::open_session) session.time_to_live = call.time_to_live;
    if (call.what == kind::close_session && !is_answered) {
      session.closed_from = std::min(session.closed_from, call.invoked_at);
    }
    if ((call.what == kind::open_session || call.what == kind::renew_session) && !call.refusal) {
      session.last_renewal = std::max(session.last_renewal, is_answered ? call.completed_at : call.invoked_at);
    }
  }
}

void lifetime_bounds::extend(const objects_call& call) {
  session_bounds& session = sessions_[call.session];
  session.open_until = std::max(session.open_until, call.invoked_at + shortest(session.time_to_live));
}

duration lifetime_bounds::shortest(duration lifetime) const {
  return lifetime - (lifetime / (1'000'000 + seen_.drift_ppm) + duration{1}) * seen_.drift_ppm;
}

duration lifetime_bounds::drift(time_point at) const {
  return (at - begun_at_) / 1'000'000 * (2 * seen_.drift_ppm) + std::chrono::microseconds{1};
}

bool lifetime_bounds::has_ended(replication::session_id session) const {
  const auto found = sessions_.find(session);
  return found != sessions_.end() && found->second.has_ended;
}

bool lifetime_bounds::may_have_ended(replication::session_id session, time_point at) const {
  const auto found = sessions_.find(session);
  if (found == sessions_.end()) return true;
  return found->second.has_ended || found->second.closed_from <= at || found->second.open_until <= at;
}

bool lifetime_bounds::may_be_due(const model_object& object, time_point at) const {
  switch (object.lifetime.what()) {
    case replication::lifetime::kind::expires: return object.begun_from + shortest(object.lifetime.time()) <= at;
    case replication::lifetime::kind::ends_with_session: return may_have_ended(object.lifetime.session(), at);
    default: return false;
  }
}

/// Time before the calm phase need not count, since all replicas may have been down.
bool lifetime_bounds::is_overdue(const model_object& object, time_point at) const {
  if (!seen_.calm_from || object.lifetime == replication::lifetime{}) return false;
  time_point due = std::max(*seen_.calm_from, object.begun_until) + object.lifetime.time();
  if (object.lifetime.what() == replication::lifetime::kind::ends_with_session) {
    const auto session = sessions_.find(object.lifetime.session());
    if (session == sessions_.end()) return false;
    due = std::max(due, session->second.last_renewal) + session->second.time_to_live;
  }
  const time_point judged_at = std::min(at, seen_.ended_at);
  return judged_at > due + seen_.late_max + drift(judged_at);
}

}  // namespace artillery::sim
