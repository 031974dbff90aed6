#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "replication/chain/durability.hpp"
#include "replication/storage/log_batch.hpp"

namespace artillery::replication {

/// Returns the version of a record, or the base of a copy or checkpoint. Nothing for other items.
[[nodiscard]] std::optional<version> log_position_of(const kept_item& what) noexcept;

/// Picks the records for a request from the items of a log, and checks that they continue the requested one (R4).
/// The items must not be older than the last `kept_nothing` or `kept_checkpoint`. Repeated items count once.
class record_scan {
public:
  explicit record_scan(const log_request& asked) : asked_{asked}, batch_{.next = asked.from} {}

  /// Passes the next item. It is ignored if the scan is done.
  void add(kept_item what);
  /// Call this if the log has no further item.
  void end_of_log() noexcept;
  /// Whether it has the newest requested record, or has found a gap.
  [[nodiscard]] bool is_done() const noexcept { return batch_.gap != log_gap::none || batch_.next.seq >= asked_.upto; }
  [[nodiscard]] bool is_full() const noexcept { return weight_ > 0 && weight_ >= asked_.bytes_max; }
  /// Returns the result. The next batch begins at this place, which must not be after an ignored item.
  [[nodiscard]] log_batch finish(std::uint64_t segment, std::uint64_t offset);

private:
  log_request asked_;
  log_batch batch_;
  std::size_t weight_ = 0;
};

}  // namespace artillery::replication
