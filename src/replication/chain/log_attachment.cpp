#include "replication/chain/log_attachment.hpp"

#include <chrono>

namespace artillery::replication {

std::optional<machine_state> log_attachment::state(const ledger& data) const noexcept {
  const std::optional<machines::window_bounds>& window = data.log_window();
  // A spare node follows the log without the window.
  if (!window)
    return is_attached_ && stored_ && stored_->index > 0 ? std::optional{machine_state::complete} : std::nullopt;
  if (!is_attached_) return machine_state::absent;
  const bool is_of_log = stored_ && (stored_->log == 0 || stored_->log == window->last.log);
  return is_of_log && stored_->index + 1 >= window->first ? machine_state::complete : machine_state::catching_up;
}

void log_attachment::poll(const ledger& data, const replica_step& step) {
  constexpr duration absence_max = std::chrono::seconds{10};
  if (is_attached_) has_warned_ = false;
  if (!data.log_window() || is_attached_ || has_warned_ || !step.place.is_replica()) return warns_at_.reset();
  if (!warns_at_) warns_at_ = step.now + absence_max;
  if (step.now < *warns_at_) return;
  warns_at_.reset();
  has_warned_ = true;
  step.out.warn(
      "the chain has a replicated log, but this replica runs none. It keeps only the newest entries, and does not "
      "count as a copy of the log. Run a replicated_log on this node, or remove the node from the chain");
}

void log_attachment::hash(detail::state_hash& into, time_point now) const {
  into.add(is_attached_).add(has_warned_).add(warns_at_, now).add(stored_.has_value());
  if (stored_) into.add(stored_->log).add(stored_->index);
}

}  // namespace artillery::replication
