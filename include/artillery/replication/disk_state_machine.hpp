#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <initializer_list>
#include <memory>
#include <optional>
#include <shared_mutex>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/replication/state_machine.hpp"

/// @file
/// The interface for a database on disk. docs/embedding/state-machine.md is its guide.

namespace artillery::replication {

/// The internals of the replicated log.
namespace machines {
class disk_adapter;
}

/// What `save_context` and `load_context` have in common. Their functions throw `std::system_error` if a disk fails or
/// the log ends. Let that exception pass.
class snapshot_context {
public:
  /// Restarts `log_config::snapshot_timeout`. Call it during long work.
  virtual void report_progress() = 0;
  /// Copies the content of `from` into the existing directory `to`, with subdirectories. Files with one of the
  /// `immutable` extensions, such as ".sst", become hard links where that is possible. Others become reflinks, or
  /// copies with the same holes. The library calls fsync later.
  /// Copying a file that your engine has open ends the process's POSIX locks on it.
  /// If `load` would fill more than half of the free space with a copy, it gets hard links to the snapshot's files, and
  /// the library gives up that snapshot.
  void copy_directory(const std::filesystem::path& from, const std::filesystem::path& to,
                      std::initializer_list<std::string_view> immutable = {});

protected:
  snapshot_context() = default;
  snapshot_context(const snapshot_context&) = default;
  snapshot_context& operator=(const snapshot_context&) = default;
  ~snapshot_context() = default;

private:
  /// Whether `copy_directory` may link this file, although its copy will change.
  [[nodiscard]] virtual bool gives_away(const std::filesystem::path& /*file*/) { return false; }
};

/// A file of a snapshot that the engine supplies on demand, so that it takes no disk space: see `save_context::stream`.
/// The log calls one function at a time, on threads of its own, while other threads may run `apply`, `sync` and
/// `digest`. Do not take `lock_for_reading`: the log destroys this object before `close`, and before the next `save`.
class streamed_file {
public:
  streamed_file() = default;
  streamed_file(const streamed_file&) = delete;
  streamed_file& operator=(const streamed_file&) = delete;
  /// Release here what has kept the content unchanged, such as a read transaction.
  virtual ~streamed_file() = default;

  /// Returns the size in bytes. It is called once, when `save` has returned.
  [[nodiscard]] virtual std::uint64_t size() = 0;
  /// Fills `into` with the bytes from `offset` on, and returns their number. No call reaches beyond `size`. The log
  /// reads the file several times, mostly in order, and must always get the same bytes. Throw if that is impossible.
  [[nodiscard]] virtual std::size_t read(std::uint64_t offset, std::span<std::byte> into) = 0;
};

/// The argument of `disk_state_machine::save`. `close_database` excludes its other two functions.
class save_context : public snapshot_context {
public:
  /// Lets `apply`, `sync` and `digest` run again, on other threads, while `save` continues. Call this once you hold a
  /// state that later entries do not change, such as a read transaction.
  virtual void resume_applying() = 0;
  /// For an engine that can be copied only while it is closed. Waits for reads and for a running digest, and calls
  /// `sync` and `close`. The library calls `open` when `save` has ended. New reads wait until then.
  virtual void close_database() = 0;
  /// Adds a file to the snapshot without a copy on this node's disk. `load` finds it as an ordinary file with this
  /// name, which must not contain a slash. The log keeps `content` after `save` has returned, until the transfers and
  /// backups of this snapshot have ended. That can take hours, during which this node applies entries.
  virtual void stream(std::string_view name, std::unique_ptr<streamed_file> content);

protected:
  save_context() = default;
  save_context(const save_context&) = default;
  save_context& operator=(const save_context&) = default;
  ~save_context() = default;
};

/// The argument of `disk_state_machine::load`.
class load_context : public snapshot_context {
public:
  /// Returns an empty directory that will replace `disk_state_machine::directory`. Throws if the engine has none.
  [[nodiscard]] virtual std::filesystem::path target() = 0;
  /// Only for a program that was a `state_machine` with streams before. `load` gets an empty path for a snapshot of
  /// that version, and this function writes the stream to a file.
  virtual void read_to_file(const std::filesystem::path& file) = 0;

protected:
  load_context() = default;
  load_context(const load_context&) = default;
  load_context& operator=(const load_context&) = default;
  ~load_context() = default;
};

/// A database on disk, of which each node has a copy. A `replicated_log` applies the same entries to all copies, in the
/// same order. Test your class with `check_state_machine`.
///
/// The database stores one value for the log: the *marker*. It has at most 140 letters, digits and hyphens, and names
/// the newest entry and its history. The log refuses a database with data but no marker, with a damaged marker, or with
/// that of another history. It does not call `apply` or `load` for such a database.
///
/// Threads: the log calls one function at a time, on threads of its own. The functions may block. Your own reads run
/// beside `apply`, and need `lock_for_reading`.
///
/// Exceptions: after `open`, `apply`, `sync` or `digest` has thrown, the log calls `close` and `open` until that
/// succeeds, and continues after the stored marker. The entries of a failed `apply` are then passed one by one. `save`
/// and `load` are retried.
/// The pauses grow from 1 s to 8 s. After 30 s, the log also fetches a snapshot. That replaces a database which does
/// not open only if it owns its directory, and has opened since the start.
///
/// Lifetime: the log opens the database. Close it in your destructor, which must run after that of the log. A later
/// log may use the same object: it calls `close` and `open` first.
class disk_state_machine {
public:
  /// What `open` has found.
  struct opened {
    /// Both arguments are required.
    opened(std::string stored_marker, bool has_other_data) noexcept
        : marker{std::move(stored_marker)}, has_data{has_other_data} {}

    std::string marker;  ///< the last one that `apply` has stored; empty if there is none
    bool has_data;       ///< whether the database holds anything that a new one lacks, apart from the marker
  };

  disk_state_machine(const disk_state_machine&) = delete;
  disk_state_machine& operator=(const disk_state_machine&) = delete;
  /// Does not call `close`.
  virtual ~disk_state_machine();

  /// Opens the database, or creates an empty one. Change no rows of an existing one: the log may still refuse it. The
  /// engine may rewrite its files, as in its own recovery.
  [[nodiscard]] virtual opened open() = 0;
  /// Closes the database, and discards unfinished work. Also called after an `open` that has thrown.
  virtual void close() = 0;
  /// Applies the entries and stores `marker`, **in one atomic write**. It need not sync. Adds one result for each entry
  /// to `results`. `entries` may be empty, and omits skipped ones. The outcome must depend only on the state and the
  /// entries: not on the time, on chance, or on how they are grouped. Report a bad entry in its result; throw only if
  /// the database fails.
  virtual void apply(std::span<const committed_entry> entries, std::string_view marker,
                     std::vector<bytes>& results) = 0;
  /// Makes all earlier calls of `apply` durable. A power cut may lose later ones, but only the newest.
  virtual void sync() = 0;
  /// Writes a copy of the database, with its marker, into the empty directory `snapshot`. Those files must never change
  /// afterwards, so link only immutable ones. This node applies no entries meanwhile, unless you resume that.
  virtual void save(const std::filesystem::path& snapshot, save_context& context) = 0;
  /// Replaces the database by the copy in `snapshot`, which is verified and must stay unchanged. With a `directory`,
  /// only fill `context.target()`: the library then closes the database, swaps the two, and opens it. Otherwise the
  /// database is open, and you replace it atomically, as in one transaction. `close` and `open` follow.
  virtual void load(const std::filesystem::path& snapshot, load_context& context) = 0;

  /// Returns a hash of the content, without the marker, if the engine offers one. The nodes compare it to detect a
  /// divergence. If hashing takes long, call `context.resume_applying`.
  [[nodiscard]] virtual std::optional<std::uint64_t> digest(digest_context& /*context*/) { return std::nullopt; }
  /// Only digests of equal versions are compared. Change the version whenever equal states get another digest.
  [[nodiscard]] virtual std::uint64_t digest_version() { return 0; }

  /// Return true if some valid entries cannot share a transaction. Each call of `apply` then gets at most one entry.
  [[nodiscard]] virtual bool commits_each_entry() const { return false; }
  /// Returns about how many bytes of disk space `save` would need now, or 0 if that is unknown. The log warns if they
  /// are not free. The default is the size of all files in `directory`: override it if `save` streams or makes hard
  /// links, or if there is no directory. Called every few seconds like one of your own reads, with `lock_for_reading`
  /// already taken.
  [[nodiscard]] virtual std::uint64_t space_for_save() const;

  /// Keeps the database open while you read it, on any thread. Take it after the barrier. While you hold it, do not
  /// take it again, and do not wait for the log. Within the functions above, it has no effect.
  /// Throws `std::system_error` with `errc::machine_failed` if the database is not open, is refused or outvoted, or
  /// still lacks entries that it had before an error.
  [[nodiscard]] std::shared_lock<std::shared_mutex> lock_for_reading() const;
  /// Returns the index of the newest entry in the database, on any thread; 0 before the log has opened it.
  [[nodiscard]] std::uint64_t last_applied() const noexcept;
  /// Returns the argument of the constructor as an absolute path, or an empty one.
  [[nodiscard]] const std::filesystem::path& directory() const noexcept;

protected:
  /// For an engine whose `load` replaces the data in place.
  disk_state_machine();
  /// For an engine that owns a directory. The library creates it, and **replaces it with all its content** when it
  /// loads a snapshot. So it must hold nothing else, and must not be a mount point. Its parent must be writable.
  /// During a load, it has siblings named `<name>.artillery-*`, which the library removes.
  explicit disk_state_machine(const std::filesystem::path& directory);

private:
  friend class machines::disk_adapter;

  std::unique_ptr<machines::disk_adapter> adapter_;
};

/// Returns the marker of a database that a `state_machine` has written, from its `last_applied` and its
/// `stored_history_id`. Return it from `open` until `apply` has stored a marker.
///
/// To port such a class, also delete its old index in the write that stores the first marker. If its snapshots and
/// backups were streams, handle them with `load_context::read_to_file`.
///
/// The old version of your program cannot read the marker, so start a node that you roll back with an empty database.
/// That version refuses a new snapshot, too. Until all nodes are upgraded, add or empty
/// none, and let no restarting node miss more than `log_config::kept_bytes`.
[[nodiscard]] std::string make_marker(std::uint64_t last_applied, std::string_view history_id = {});

}  // namespace artillery::replication
