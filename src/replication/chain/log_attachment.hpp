#pragma once

#include <optional>

#include "artillery/replication/log_types.hpp"
#include "base/state_hash.hpp"
#include "replication/chain/ledger.hpp"
#include "replication/replica_step.hpp"
#include "replication/views/eviction.hpp"

namespace artillery::replication {

/// What a replica knows of the `replicated_log` of its own node.
class log_attachment {
public:
  /// Entries stay on disk when the log ends, and are there before it opens its files.
  void set(bool is_attached, machines::copy_facts copy) noexcept {
    is_attached_ = is_attached;
    was_attached_ = was_attached_ || is_attached;
    if (!is_attached) copy.stored = copy_.stored;
    copy.has_entries = copy.has_entries || copy_.has_entries;
    copy_ = copy;
  }
  [[nodiscard]] bool is_attached() const noexcept { return is_attached_; }
  /// Returns nothing while a log runs.
  [[nodiscard]] std::optional<machines::log_absence> absence() const noexcept {
    if (is_attached_) return std::nullopt;
    return copy_.has_entries ? machines::log_absence::has_entries : machines::log_absence::has_no_entries;
  }
  void set_awaited(bool is_awaited) noexcept { is_awaited_ = is_awaited; }
  [[nodiscard]] bool is_awaited() const noexcept { return is_attached_ && is_awaited_; }
  /// L11: whether the log needs a later view for its next term.
  [[nodiscard]] bool awaits_view(const placement& place) const noexcept {
    return is_attached_ && place.view().epoch < copy_.awaited_epoch;
  }
  /// See `replica_status::machine`.
  [[nodiscard]] std::optional<machine_state> state(const ledger& data) const noexcept;

  void describe(const ledger& data, const placement& place, replica_status& into) const noexcept;
  [[nodiscard]] std::optional<eviction_reason> defect() const noexcept;
  /// Returns the number of other replicas that are known to be complete in this view. Nothing without a log.
  [[nodiscard]] std::optional<std::size_t> complete_others(const placement& place) const noexcept;
  /// Warns if a restart of the chain at this node may lose entries.
  void check_restart(const ledger& data, const replica_step& step) const;
  /// Warns once if this replica stays without a log, although the chain has one.
  void poll(const ledger& data, const replica_step& step);
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept { return warns_at_; }
  void hash(detail::state_hash& into, time_point now) const;

private:
  [[nodiscard]] bool reaches(const machines::window_bounds& window) const noexcept;

  bool is_attached_ = false;
  bool was_attached_ = false;
  bool is_awaited_ = false;  // only chooses between two correct moments, so it is not hashed
  bool has_warned_ = false;
  machines::copy_facts copy_;
  std::optional<time_point> warns_at_;
};

}  // namespace artillery::replication
