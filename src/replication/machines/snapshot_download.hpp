#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "replication/machines/local_log.hpp"
#include "replication/machines/log_effects.hpp"
#include "replication/machines/peer_reports.hpp"

namespace artillery::replication::machines {

/// Fetches a snapshot from another node into a file, one piece at a time (L6).
class snapshot_download {
public:
  /// `lowest`: the index that the snapshot must include; 0 if none is needed.
  void flush(std::uint64_t lowest, const machine_report& own, const peer_reports& peers, const log_step& step);
  void call_ended(ticket which, const std::optional<peer_message>& reply, const log_step& step);
  void on_written(ticket which, const disk_result& result, local_log& log, const log_step& step);

  [[nodiscard]] bool is_active() const noexcept { return source_.has_value(); }
  /// Returns the first entry after the snapshot that is arriving; otherwise 0.
  [[nodiscard]] std::uint64_t continues_at() const noexcept { return of_.size == 0 ? 0 : of_.at.index + 1; }
  [[nodiscard]] std::uint64_t bytes_left() const noexcept { return of_.size - offset_; }
  [[nodiscard]] const std::string& problem() const noexcept { return problem_; }
  /// Whether a node has refused a snapshot a moment ago, and none has sent a piece since.
  [[nodiscard]] bool is_refused(const log_step& step) const noexcept { return !step.is_due(refused_until_); }

private:
  void end() noexcept;

  std::optional<member> source_;
  node_id former_;
  snapshot_info of_;
  std::uint64_t offset_ = 0;
  bool is_damaged_ = false;  // and the source does not know yet
  ticket running_ = 0;
  std::uint32_t failed_calls_ = 0;
  time_point continues_at_ = time_point::min();
  std::string problem_;
  time_point refused_until_ = time_point::min();
};

}  // namespace artillery::replication::machines
