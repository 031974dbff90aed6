#pragma once

#include <cstddef>

#include "log/files/files.hpp"
#include "log/jobs.hpp"

namespace artillery::replication::machines {

/// The file that names the entries of a running call of `apply`: see `crash_watch`. Its last record counts.
/// It must only outlast the process, so it is never synced. It is advisory, so all errors are ignored.
class trace_file {
public:
  explicit trace_file(files& folder) noexcept : folder_{folder} {}

  [[nodiscard]] suspect_entries read() noexcept;
  void write(const suspect_entries& next) noexcept;

private:
  files& folder_;
  std::size_t written_ = 0;
};

/// The file that counts the calls of `write_snapshot` in a row that have not returned. It is never synced either.
class snapshot_trace {
public:
  explicit snapshot_trace(files& folder) noexcept : folder_{folder} {}

  // These two throw.
  void begin_call();
  void end_call();
  /// Like `end_call`, for a caller that has another error to report.
  void end_failed_call() noexcept;
  /// Returns whether snapshots keep ending the process. The next start then gets one attempt, since the program may
  /// have been corrected.
  [[nodiscard]] bool shows_deaths() noexcept;

private:
  files& folder_;
};

}  // namespace artillery::replication::machines
