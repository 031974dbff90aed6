#pragma once

#include <optional>

#include "artillery/replication/log_types.hpp"
#include "base/state_hash.hpp"
#include "replication/chain/ledger.hpp"
#include "replication/replica_step.hpp"

namespace artillery::replication {

/// What a replica knows of the `replicated_log` of its own node.
class log_attachment {
public:
  void set(bool is_attached, const std::optional<machines::position>& reached, bool has_entries) noexcept {
    is_attached_ = is_attached;
    stored_ = reached;
    has_entries_ = has_entries;
  }
  [[nodiscard]] bool is_attached() const noexcept { return is_attached_; }
  /// See `replica_status::machine`.
  [[nodiscard]] std::optional<machine_state> state(const ledger& data) const noexcept;

  /// Warns if a restart of the chain at this node may lose entries.
  void check_restart(const ledger& data, const replica_step& step) const;
  /// Warns once if this replica stays without a log, although the chain has one.
  void poll(const ledger& data, const replica_step& step);
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept { return warns_at_; }
  void hash(detail::state_hash& into, time_point now) const;

private:
  bool is_attached_ = false;
  bool has_entries_ = false;
  bool has_warned_ = false;
  std::optional<machines::position> stored_;
  std::optional<time_point> warns_at_;
};

}  // namespace artillery::replication
