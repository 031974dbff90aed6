#pragma once

#include <map>
#include <optional>

#include "worlds/history/objects_model.hpp"

namespace artillery::sim {

/// Knows between which times objects and sessions must end. A history shows only bounds for the time of each write, so
/// a session can be open, ended, or either.
class lifetime_bounds {
public:
  explicit lifetime_bounds(const objects_history& seen);

  // To be called in the order of the log.
  /// Takes an opening or a renewal that was not refused.
  void extend(const objects_call& call);
  void end(replication::session_id session) { sessions_[session].has_ended = true; }

  [[nodiscard]] bool has_ended(replication::session_id session) const;
  [[nodiscard]] bool may_have_ended(replication::session_id session, time_point at) const;
  /// Whether the chain may have erased the object by this time.
  [[nodiscard]] bool may_be_due(const model_object& object, time_point at) const;
  /// Whether the chain must have erased the object by this time.
  [[nodiscard]] bool is_overdue(const model_object& object, time_point at) const;

private:
  struct session_bounds {
    duration time_to_live{};
    time_point open_until = time_point::min();    // unless it is closed
    time_point closed_from = time_point::max();   // first call that may have closed it
    time_point last_renewal = time_point::min();  // last call that may have renewed it
    bool has_ended = false;
  };

  /// Returns the true time in which a lifetime passes on the fastest clock.
  [[nodiscard]] duration shortest(duration lifetime) const;
  /// Returns how far two clocks may have drifted apart since the history began.
  [[nodiscard]] duration drift(time_point at) const;

  const objects_history& seen_;
  time_point begun_at_ = time_point::max();
  std::map<replication::session_id, session_bounds> sessions_;
};

}  // namespace artillery::sim
