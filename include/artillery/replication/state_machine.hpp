#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/bytes.hpp"

namespace artillery::replication {

/// An entry of a `replicated_log`. Indexes begin at 1, and have no gaps.
struct committed_entry {
  std::uint64_t index = 0;  ///< the same at all nodes
  bytes data;               ///< the bytes that were submitted
};

/// Receives the bytes of a snapshot, of any size. Its functions throw `std::system_error` if the disk fails or the log
/// ends. Let that exception pass.
class snapshot_writer {
public:
  /// @{
  /// Appends bytes to the snapshot. The reader does not see where one call ended.
  virtual void write(bytes_view data) = 0;
  void write_text(std::string_view text) { write(as_bytes(text)); }
  /// @}
  /// Writes the content of a file. Pass a copy, not a file that your engine has open: closing it ends the process's
  /// POSIX locks on it.
  void write_file(const std::string& path);
  /// Lets the machine's other functions run again, on another thread, while `write_snapshot` continues. Call this once
  /// you hold a state that later entries do not change, such as a read transaction. `load_snapshot` still waits.
  virtual void resume_applying() = 0;
  /// Restarts `log_config::snapshot_timeout`, as `write` does. Call it during long work that writes nothing.
  virtual void report_progress() {}
  /// Returns the path of a folder that becomes part of the snapshot. It does not exist yet: create it, and fill it with
  /// files and subfolders before `write_snapshot` returns, as `rocksdb::Checkpoint` does. Hard links avoid a copy. The
  /// files must never change afterwards. The log syncs them, and later deletes the folder. Symbolic links and special
  /// files fail the snapshot. Each call returns the same path. You may also call `write`.
  /// The limits are 200,000 files and subfolders, 1,024 bytes for a relative path, and 16 MiB for the list of files.
  /// Only names and contents are transferred: the received files are private to the user of the node.
  [[nodiscard]] virtual std::string folder();

protected:
  snapshot_writer() = default;
  snapshot_writer(const snapshot_writer&) = default;
  snapshot_writer& operator=(const snapshot_writer&) = default;
  ~snapshot_writer() = default;
};

/// Supplies the bytes of a snapshot, which is complete and has passed its checksum. Throws like `snapshot_writer`.
class snapshot_reader {
public:
  /// Fills `into`, and returns the number of bytes. That is less than its size only at the end of the snapshot.
  [[nodiscard]] virtual std::size_t read(std::span<std::byte> into) = 0;
  /// Returns all remaining bytes.
  [[nodiscard]] std::string read_text();
  /// Creates or replaces a file with all remaining bytes, and syncs it. If it is your engine's file, first close the
  /// engine and remove its write-ahead log.
  void read_to_file(const std::string& path);
  /// Restarts `log_config::snapshot_timeout`, as `read` does. Call it during long work that reads nothing.
  virtual void report_progress() {}
  /// Returns the path of the folder with the snapshot's verified files; empty if it has none. It is valid until
  /// `load_snapshot` returns. Make hard links to files that never change, and copy the others. Do not move, change or
  /// add files there: after a crash, the same snapshot is loaded again.
  /// Copy a file if the link fails: a restored backup may be on another mount than your data.
  [[nodiscard]] virtual std::string folder() { return {}; }

protected:
  snapshot_reader() = default;
  snapshot_reader(const snapshot_reader&) = default;
  snapshot_reader& operator=(const snapshot_reader&) = default;
  ~snapshot_reader() = default;
};

/// Lets a long `state_machine::compute_digest` run in the background. It is valid until that function returns.
class digest_context {
public:
  /// Lets the state machine's other functions run again, on another thread, while `compute_digest` continues. Call this
  /// once you hold a state that later entries do not change, such as a read transaction. `load_snapshot`,
  /// `recover_after_exception` and the next digest still wait.
  virtual void resume_applying() = 0;
  /// Throws `std::system_error` if the digest is cancelled: the log ends, or must replace or recover the state. Let
  /// that exception pass. Call this at least once per second; it is cheap enough for each row.
  virtual void report_progress() = 0;

protected:
  digest_context() = default;
  digest_context(const digest_context&) = default;
  digest_context& operator=(const digest_context&) = default;
  ~digest_context() = default;
};

/// The application's state, of which each node has a copy. A `replicated_log` applies the same entries to all copies,
/// in the same order. Test your class with `check_state_machine`. A state in memory needs only the four abstract
/// functions. For one on disk, prefer `disk_state_machine`, which does what the optional functions below are for.
///
/// If `sync` returns true, safety depends on `stored_history_id`, `store_history_id`, `has_unreplicated_data` and
/// `recover_after_exception`. Without the first three, the log may serve a database of another history, or replace one
/// that was never replicated. Even with all four, never put another database under a node that belongs to a log. A
/// snapshot replaces it if a load was unfinished, or if the state machine throws and does not recover.
///
/// Threads: the log calls one function at a time, on threads of its own. The functions may block. Your own reads of the
/// state run at the same time, so protect it, for example with a mutex.
///
/// Exceptions: a machine that throws receives no more entries until `recover_after_exception` has returned true, or it
/// has loaded a snapshot. `write_snapshot` and `load_snapshot` are simply tried again.
class state_machine {
public:
  virtual ~state_machine() = default;

  /// Applies the next entries, and adds one result for each to `results`, which is empty at first. The outcome must
  /// depend only on the state and the entries: not on the time, on chance, or on how they are grouped. Report a bad
  /// entry in its result, and throw only if this machine cannot continue. A machine on disk stores the last index
  /// atomically with the changes. It need not sync.
  virtual void apply(std::span<const committed_entry> entries, std::vector<bytes>& results) = 0;
  /// Returns the index of the newest entry in the state; 0 for a new machine. The log continues after it.
  [[nodiscard]] virtual std::uint64_t last_applied() = 0;
  /// Writes the whole state.
  virtual void write_snapshot(snapshot_writer& out) = 0;
  /// Replaces the whole state. `last_applied` is then `index`. If a crash interrupts the call, it is repeated at the
  /// next start.
  virtual void load_snapshot(std::uint64_t index, snapshot_reader& in) = 0;

  /// A machine on disk makes its state durable, and returns true. Otherwise the log keeps a snapshot of it on disk.
  /// Called at the start, and before old entries are deleted.
  [[nodiscard]] virtual bool sync() { return false; }
  /// Returns a hash of the state, if the machine offers one. The nodes compare it at the start and at intervals. A
  /// machine that differs from a majority of the replicas stops serving.
  [[nodiscard]] virtual std::optional<std::uint64_t> digest() { return std::nullopt; }
  /// Override this instead of `digest` if hashing takes long, and call `digest_context::resume_applying`. Until that
  /// call, this node applies no entries, so its barriers wait.
  [[nodiscard]] virtual std::optional<std::uint64_t> compute_digest(digest_context& /*context*/) { return digest(); }
  /// Only digests of equal versions are compared. Change the version whenever equal states get another digest.
  [[nodiscard]] virtual std::uint64_t digest_version() { return 0; }

  /// A machine on disk should return the last argument of `store_history_id`, or an empty text if there was none. The
  /// log then refuses data of another history, such as a database file from before a restore.
  [[nodiscard]] virtual std::optional<std::string> stored_history_id() { return std::nullopt; }
  /// Stores an id of up to 100 digits and hyphens in the machine's data. It need not sync, but a crash that keeps a
  /// later entry must keep the id. Leave the id out of digests and snapshots. Called between entries when the chain
  /// has changed, and after `load_snapshot`.
  virtual void store_history_id(const std::string& /*id*/) {}

  /// Called after another function has thrown. Discards all half-done work, for example by a rollback or by reopening
  /// the database, and returns true. The state must then be exactly that after the entry `last_applied`, and the log
  /// continues there. Throw if that is not possible yet: the call is retried after a pause. Return false if only a
  /// snapshot or a restart can repair the state.
  ///
  /// Only at a node with a directory may the state go back, as far as in a power cut. Reads whose barrier passed before
  /// this call must then fail.
  [[nodiscard]] virtual bool recover_after_exception() { return false; }

  /// A state machine on disk should return whether it holds data that a new one lacks, such as the rows of a database
  /// from before replication. The log refuses such data with `errc::foreign_data`, unless it is to adopt it. Without an
  /// answer, a snapshot may replace that data. A history id is not such data. Called while `last_applied` is 0, and
  /// after an exception has left the index unknown.
  [[nodiscard]] virtual std::optional<bool> has_unreplicated_data() { return std::nullopt; }

  /// Called in place of `apply` for an entry that an operator has skipped. It must only advance `last_applied`. The
  /// default passes an empty entry with this index to `apply`, so override it if that would change the state, or throw.
  virtual void pass_skipped_entry(std::uint64_t index);

protected:
  state_machine() = default;
  state_machine(const state_machine&) = default;
  state_machine& operator=(const state_machine&) = default;
};

}  // namespace artillery::replication
