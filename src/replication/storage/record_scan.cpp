#include "replication/storage/record_scan.hpp"

#include <utility>
#include <variant>

#include "replication/mutant.hpp"

namespace artillery::replication {

std::optional<version> log_position_of(const kept_item& what) noexcept {
  if (const auto* next = std::get_if<kept_record>(&what)) return next->record.version();
  if (const auto* copy = std::get_if<kept_copy>(&what)) return copy->base;
  if (const auto* checkpoint = std::get_if<kept_checkpoint>(&what)) return checkpoint->base;
  return std::nullopt;
}

void record_scan::add(kept_item what) {
  const std::optional<version> at = log_position_of(what);
  if (is_done() || !at || at->seq <= batch_.next.seq) return;
  const std::uint64_t before = std::exchange(batch_.next.seq, at->seq);
  if (at->seq < asked_.after.seq) return;
  if (at->seq == asked_.after.seq) {
    if (*at != asked_.after && !mutant(mutation::disk_continues_any_log)) batch_.gap = log_gap::diverged;
    return;
  }
  auto* const next = std::get_if<kept_record>(&what);
  if (next == nullptr || at->seq != before + 1) {
    batch_.gap = before == 0 ? log_gap::compacted : log_gap::damaged;
    return;
  }
  weight_ += next->record.weight();
  batch_.records.push_back(std::move(next->record));
}

void record_scan::end_of_log() noexcept {
  if (!is_done()) batch_.gap = log_gap::damaged;
}

log_batch record_scan::finish(std::uint64_t segment, std::uint64_t offset) {
  batch_.next.segment = segment;
  batch_.next.offset = offset;
  return std::move(batch_);
}

}  // namespace artillery::replication
