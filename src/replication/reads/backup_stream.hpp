#pragma once

#include <optional>
#include <system_error>
#include <utility>

#include "replication/chain/disk_copy.hpp"
#include "replication/chain/ledger.hpp"
#include "replication/core_effects.hpp"
#include "replication/reads/epoch_checks.hpp"
#include "replication/reads/read_step.hpp"
#include "replication/replica_step.hpp"

namespace artillery::replication {

/// A backup: a strong read of everything that this replica holds, as of one committed record, passed on in parts.
class backup_stream {
public:
  /// A replica of the view in force has every acknowledged write in its log. Those that it does not know to be
  /// committed are committed before the first object is copied. Without leases, the authority is asked whether the view
  /// is in force, as for a read, and the backup ends only after its answer. If the lease has lapsed, no object is
  /// copied before the next renewal.
  [[nodiscard]] std::error_code begin(const read_step& step);
  /// Continues a backup that has waited for a lease, or fails it if there is still none.
  void end_lease_wait(const read_step& step);
  /// The driver has room for the next part.
  void await_part() noexcept { is_awaited_ = true; }
  [[nodiscard]] bool is_under_way() const noexcept { return copy_.has_value(); }
  /// Passes a record that was committed while the backup is under way.
  void add(const record& next, const replica_step& step) const;
  /// Passes the next objects. All records up to the watermark with which a part is copied were passed before. So the
  /// backup can end after the last part, unless it is still among the `unconfirmed` reads.
  void flush(const ledger& data, const epoch_checks& unconfirmed, copy_id& next_copy, const replica_step& step);
  [[nodiscard]] bool awaits(copy_id which) const noexcept { return copy_ && copy_->copying == which; }
  void copied(copied_range result) { copy_->take(std::move(result)); }
  void fail(std::error_code why, const step_context& step);

private:
  std::optional<disk_copy> copy_;
  bool is_awaited_ = false;
  bool needs_lease_ = false;
};

}  // namespace artillery::replication
