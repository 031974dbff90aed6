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

}  // namespace artillery::replication::machines
