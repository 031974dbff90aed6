#include "log/apply/crash_watch.hpp"

#include <string>
#include <utility>

#include "log/mutant.hpp"

namespace artillery::replication::machines {

void crash_watch::start(const suspect_entries& found, const log_step& step) {
  if (std::exchange(has_started_, true) || mutant(log_mutation::forgets_fatal_entry)) return;
  found_ = found;
  if (found.deaths == 0) return;
  const std::string first = std::to_string(found.range.first);
  step.out.report(log_level::warning,
                  "the last process of this node ended while its state machine applied " +
                      (found.range.first == found.range.last
                           ? "entry " + first
                           : "one of the entries " + first + " to " + std::to_string(found.range.last)) +
                      ". If that repeats, a later start pauses before the entry, so that you can skip it");
}

std::uint64_t crash_watch::group_max(std::uint64_t next) const noexcept {
  if (next > found_.range.last) return UINT64_MAX;
  return next < found_.range.first ? found_.range.first - next : 1;
}

call_trace crash_watch::trace_of(const entry_range& call, const log_setup& setup) const noexcept {
  call_trace trace{.records_exception = setup.has_directory};
  if (!setup.has_directory || call.first > backlog_end_.value_or(UINT64_MAX)) return trace;
  trace.during = {call, call == found_.range ? found_.deaths + 1 : 1};
  // A state in memory first replays earlier entries, which must not erase the finding.
  if (call.last < found_.range.last) trace.after = found_.for_next_start();
  return trace;
}

}  // namespace artillery::replication::machines
