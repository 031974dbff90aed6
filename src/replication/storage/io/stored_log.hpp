#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <system_error>

#include "artillery/replication/backup.hpp"
#include "artillery/replication/memory_store.hpp"
#include "replication/chain/durability.hpp"
#include "replication/storage/disk_problem.hpp"

namespace artillery::replication {

/// The log in a directory that no replica uses, as the source of a backup. Its objects are in memory.
class stored_log {
public:
  using writer = std::function<std::error_code(const bytes& piece)>;

  /// Reads the log in the directory at `path`, and changes nothing there.
  [[nodiscard]] disk_problem read(const std::string& path, const backup_progress& on_progress);

  /// Newest record that the log shows to be committed.
  [[nodiscard]] const version& committed() const noexcept { return data_.base; }
  /// Passes the pieces of a backup with all records to `to`, and describes it in `info`. Returns the first error of
  /// `to`, or that of the replicated log, with `backup_info::problem`.
  [[nodiscard]] std::error_code back_up(const writer& to, backup_info& info) const;

private:
  memory_store objects_;
  restored data_;
  std::string path_;
  std::uint64_t chain_ = 0;
};

/// Explains why the directory at `path` cannot be opened for a backup.
[[nodiscard]] disk_problem cannot_back_up(const std::string& path, std::error_code error);

}  // namespace artillery::replication
