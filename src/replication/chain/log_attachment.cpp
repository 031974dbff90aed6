#include "replication/chain/log_attachment.hpp"

#include <chrono>

namespace artillery::replication {

std::optional<machine_state> log_attachment::state(const ledger& data) const noexcept {
  const std::optional<machines::window_bounds>& window = data.log_window();
  // A spare node follows the log without the window.
  if (!window) {
    if (!is_attached_ || !has_entries_) return std::nullopt;
    return stored_ ? machine_state::complete : machine_state::catching_up;
  }
  if (!is_attached_) return machine_state::absent;
  const bool is_of_log = stored_ && (stored_->log == 0 || stored_->log == window->last.log);
  return is_of_log && stored_->index + 1 >= window->first ? machine_state::complete : machine_state::catching_up;
}

/// A restart accepts the loss of data, as `force_options::older_copy` does. A refusal would leave no way to continue.
void log_attachment::check_restart(const ledger& data, const replica_step& step) const {
  if (state(data).value_or(machine_state::complete) == machine_state::complete) return;
  step.out.warn(
      "a restart of the chain was requested at this node, which has no complete copy of the replicated log. Its older "
      "entries may be lost. Keep the directories and the machines' data of the other nodes, or restore a backup");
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
  into.add(is_attached_).add(has_entries_).add(has_warned_).add(warns_at_, now).add(stored_.has_value());
  if (stored_) into.add(stored_->log).add(stored_->index);
}

}  // namespace artillery::replication
