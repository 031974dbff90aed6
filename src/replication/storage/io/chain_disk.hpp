#pragma once

#include <asio/any_io_executor.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "artillery/clock.hpp"
#include "artillery/node_id.hpp"
#include "net/file/log_files.hpp"
#include "replication/chain/disk_usage.hpp"
#include "replication/chain/durability.hpp"
#include "replication/storage/disk_problem.hpp"

namespace artillery::replication {

class engine;

/// The log of a durable replica, in a directory that is locked against other processes.
/// docs/internals/storage-format.md describes its files.
///
/// Create the object, `open` the directory once, then pass every item that the core keeps. The items that were passed
/// while the disk was busy are written and synced together.
///
/// Thread safety: one call at a time, except for `close`, `is_closing`, `bytes_since_copy`, `copy_bytes`,
/// `bytes_waiting` and `usage`.
class chain_disk {
public:
  /// Called from `open` on the calling thread.
  using progress = std::function<void(std::uint64_t bytes_read, std::uint64_t bytes_in_all)>;

  /// Called on the thread or executor that writes, also during the destructor, and never after it. They must not call
  /// this object or throw.
  struct events {
    /// The first `items` that were passed to `keep` since `open` are on disk.
    std::function<void(std::uint64_t items)> synced;
    /// The log has ended: the disk failed, and nothing more is written. Called at most once. Nothing is known about
    /// items that were not reported as synced. A new object may open the directory again, since it writes them anew.
    std::function<void(const disk_problem&)> failed;
    /// The disk is full. Items wait until there is space again, which is tried each second. Called once for each time
    /// that the disk becomes full.
    std::function<void(const disk_problem&)> full;
    /// There is space again after `full`.
    std::function<void()> free_again;
    /// The log was saved for a `kept_aside`, in the folder with this name.
    std::function<void(const std::string& name)> saved_log = {};
    /// The records of a `kept_unconfirmed` were saved in the file with this name.
    std::function<void(const std::string& name)> saved_records = {};
    /// `usage` has news, and `synced` does not follow. Only a log with this function measures the disk and has a
    /// reserve.
    std::function<void()> measured = {};
  };

  struct meaning {
    std::uint64_t chain = 0;
    node_id node;
  };

  struct contents {
    bool was_used = false;          ///< false: the directory had no log
    std::uint64_t incarnation = 0;  ///< the newest one that was kept; 0: none
    restored data;                  ///< for `core::restore`, which may take it from here
    std::uint64_t torn_bytes = 0;   ///< at the end: of a write that was interrupted. They are ignored.
  };
  /// Called from `open` on the calling thread, when `found()` is complete. A problem makes `open` fail.
  using acceptance = std::function<disk_problem()>;

  /// `disk`: executor on which files are written. If it is empty, this object starts a thread. `retry_after`: how long
  /// to wait before another attempt while the disk is full. `patience`: how long `close` waits for a disk that hangs.
  explicit chain_disk(events on, asio::any_io_executor disk = {}, duration retry_after = std::chrono::seconds{1},
                      duration patience = std::chrono::seconds{5});
  chain_disk(const chain_disk&) = delete;
  chain_disk& operator=(const chain_disk&) = delete;
  ~chain_disk();

  /// Writes and syncs what was passed to `keep`, unless the disk is full or has failed. Then unlocks the directory.
  /// Returns false if the disk hangs. It then does all this later. The destructor calls this function, too.
  /// If another thread is in `open`, ends that call early and waits for it, as for a write. A later `open` fails.
  bool close();
  /// Whether `close` was called.
  [[nodiscard]] bool is_closing() const noexcept;

  /// Names the engine that has the replica's objects. A `kept_aside` saves them with the log. Call it before `open`.
  void use_engine(std::weak_ptr<const engine> objects);
  /// Locks the directory at `path`, and creates it if it does not exist; its parent must exist. Clears `into`, and
  /// reads the log: the objects of its last copy go into `into`, all else into `found()`. If this fails, it has changed
  /// no file, and the directory is unlocked. Codes that are not errors of the system:
  /// - `errc::directory_in_use`: another process or object uses it
  /// - `errc::damaged_data`: call `set_aside` to start with an empty log, if other replicas have the data
  /// - `errc::foreign_data`: it belongs to another node or chain
  /// - `errc::newer_format`: a newer version of the program wrote it
  /// - `errc::store_failed`: `into` threw an exception
  /// - `std::errc::operation_canceled`: `close` was called
  [[nodiscard]] disk_problem open(const std::string& path, const meaning& meant, store& into,
                                  const progress& on_progress = {}, const acceptance& accept = {});
  /// The same with other files. `path` is for explanations.
  [[nodiscard]] disk_problem open(std::unique_ptr<net::log_files> files, const std::string& path, const meaning& meant,
                                  store& into, const progress& on_progress = {});
  [[nodiscard]] contents& found() noexcept;

  /// Passes the next item. Returns without waiting for the disk. There is no limit here to what waits: the core limits
  /// unacknowledged writes, and whoever makes a copy should watch `bytes_waiting`.
  void keep(const kept_item& what);
  /// Starts to write what was passed to `keep`. Call it after each batch of items. Returns without waiting for the
  /// disk.
  void flush();

  /// Size of the log from the beginning of the last complete copy, checkpoint or empty state on.
  [[nodiscard]] std::uint64_t bytes_since_copy() const noexcept;
  /// Size of the parts of the last complete copy or checkpoint, in the log. 0 if there is none.
  [[nodiscard]] std::uint64_t copy_bytes() const noexcept;
  /// Bytes that were passed to `keep` and are not on disk yet. A copy should pause while there are many.
  [[nodiscard]] std::uint64_t bytes_waiting() const noexcept;
  /// Returns the last measurement. It includes all items that were reported as synced.
  [[nodiscard]] disk_usage usage() const;
  /// Starts a measurement. `events::measured` follows.
  void measure();

  /// Moves the log in the directory at `path` into a new folder there, so that `open` finds an empty log. Sets `where`
  /// to the folder's path. Fails if the directory is in use.
  [[nodiscard]] static disk_problem set_aside(const std::string& path, std::string& where);
  /// Whether that has happened in this directory.
  [[nodiscard]] static bool has_set_aside(const std::string& path);

private:
  class log;

  [[nodiscard]] disk_problem read(std::unique_ptr<net::log_files> files, const std::string& path, const meaning& meant,
                                  store& into, const progress& on_progress, const acceptance& accept);

  std::shared_ptr<log> log_;
};

}  // namespace artillery::replication
