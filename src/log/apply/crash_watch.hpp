#pragma once

#include <cstdint>
#include <optional>

#include "log/log_effects.hpp"

namespace artillery::replication::machines {

/// L10: finds an entry that ends the process, or at which a state machine fails that cannot recover.
///
/// Such an entry is waiting at the next start. So only the calls for that backlog leave a trace in the files, and a
/// running node pays nothing. The entries of a call that has not returned are then applied one by one.
class crash_watch {
public:
  /// Takes what the last process has left. Only the first call counts.
  void start(const suspect_entries& found, const log_step& step);
  /// The backlog ends at this entry. Only the first call counts.
  void end_backlog(std::uint64_t newest) noexcept { backlog_end_ = backlog_end_.value_or(newest); }

  /// Returns how many entries from this one on may share a call.
  [[nodiscard]] std::uint64_t group_max(std::uint64_t next) const noexcept;
  [[nodiscard]] call_trace trace_of(const entry_range& call, const log_setup& setup) const noexcept;
  /// Returns the entry before which the state machine pauses; 0: none.
  [[nodiscard]] std::uint64_t fatal_entry() const noexcept {
    return found_.deaths >= suspect_entries::deaths_max ? found_.range.first : 0;
  }
  /// Whether that entry gets one more attempt once another node has applied it. The deaths may have had other causes.
  [[nodiscard]] bool may_be_innocent() const noexcept { return found_.deaths == suspect_entries::deaths_max; }

private:
  bool has_started_ = false;
  suspect_entries found_;
  std::optional<std::uint64_t> backlog_end_;
};

}  // namespace artillery::replication::machines
