#pragma once

#include <array>
#include <cstddef>
#include <memory>
#include <string>
#include <thread>

#include "log/io/log_inbox.hpp"
#include "log/io/machine_space.hpp"
#include "log/log_effects.hpp"
#include "net/serial_worker.hpp"

namespace artillery::replication::machines {

class open_database;

/// The directories that concern a log. Each may be empty.
struct log_places {
  std::string folder;     ///< its own; without one, the files are temporary
  std::string snapshots;  ///< see `node_config::snapshot_directory`
  std::string node;       ///< of its node or replica
};

/// Runs the jobs of a log: one thread has those of the disk, one the machine's, and one a snapshot while it is written.
/// A digest that resumes applying keeps the machine's thread, and a second one takes over the later jobs.
/// One more reads and receives snapshots, and one deletes them, so that the journal waits for neither.
/// The results go to the inbox. Thread safety: one call at a time.
class log_threads {
public:
  /// `machine` may be null. `database` is the same object, or null.
  log_threads(state_machine* machine, open_database* database, const log_places& places, const log_config& config,
              std::shared_ptr<log_inbox> results, const std::shared_ptr<machine_space>& space);
  log_threads(const log_threads&) = delete;
  log_threads& operator=(const log_threads&) = delete;
  /// Waits for the jobs that have begun.
  ~log_threads();

  /// Jobs wait for the first call. Throws `std::system_error`.
  void start();
  void run(ticket which, disk_job job);
  void run(machine_job job);
  void cancel_digest() noexcept;
  /// The result goes to `log_core::set_snapshot_obstacle`. `needs_copy`: no snapshot takes space yet.
  void check_snapshot_room(bool needs_copy);
  /// Drops the jobs that have not begun, without waiting. The folder stays locked until the others have ended.
  void stop() noexcept;

private:
  struct workers;

  void run_piece(ticket which, disk_job job);
  [[nodiscard]] net::serial_worker& machine_thread();

  open_database* database_;
  std::shared_ptr<workers> workers_;  // shared with the jobs; null after `stop`
  net::serial_worker disk_;
  net::serial_worker pieces_;
  net::serial_worker removals_;
  std::array<net::serial_worker, 2> machine_;
  std::size_t current_ = 0;  // in `machine_`
  std::thread snapshot_;
};

}  // namespace artillery::replication::machines
