#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <system_error>

#include "artillery/node_id.hpp"
#include "artillery/replication/backup.hpp"
#include "net/file/locked_directory.hpp"
#include "replication/storage/disk_problem.hpp"

// Backs up and restores the directory of a replica that does not run, including its replicated log. The calls block.

namespace artillery::replication {

class backup_reader;
class engine;
class state_machine;

/// Locks the directory at `path`, so that no process starts in it during a backup.
[[nodiscard]] disk_problem lock_for_backup(const std::string& path, net::locked_directory& lock);

struct stored_backup {
  disk_problem problem{};
  backup_info info{};
  version committed{};  ///< newest record that the log shows to be committed
};

/// Supplies what a replica does not keep in its directory.
struct outside_data {
  std::function<std::shared_ptr<const engine>(const std::string& log)> open_engine{};
  state_machine* machine = nullptr;
  std::string scratch{};  ///< folder for a temporary snapshot of `machine`
};

/// Passes a backup of the replica's directory at `path` to `to`, piece by piece. Changes nothing in the directory.
[[nodiscard]] stored_backup back_up_replica(const std::string& path,
                                            const std::function<std::error_code(const bytes& piece)>& to,
                                            const backup_progress& on_progress, const outside_data& outside);

/// Turns a backup into the directory of a new replica. It reads the file once, so that may be a pipe.
class backup_restorer {
public:
  backup_restorer(std::string path, backup_progress on_progress);
  backup_restorer(const backup_restorer&) = delete;
  backup_restorer& operator=(const backup_restorer&) = delete;
  ~backup_restorer();

  /// Reads the header of the file. Call it first.
  [[nodiscard]] disk_problem open();
  /// Writes the data durably, for the replica `owner` of `chain`. The incarnation is raised if its time is behind the
  /// backup. After an error, the caller must remove the directory.
  [[nodiscard]] disk_problem restore(const std::string& directory, std::uint64_t chain, const replica_id& owner);
  /// Describes what was read so far.
  [[nodiscard]] const backup_info& info() const noexcept;

private:
  std::unique_ptr<backup_reader> file_;
};

}  // namespace artillery::replication
