#pragma once

#include <functional>
#include <memory>
#include <string>
#include <system_error>
#include <utility>

#include "artillery/node.hpp"
#include "artillery/replication/backup.hpp"
#include "artillery/replication/disk_state_machine.hpp"
#include "artillery/replication/engine.hpp"
#include "artillery/replication/state_machine.hpp"

/// @file
/// Backups of a directory, and new chains that begin with a backup. docs/operating/backup.md explains them.

namespace artillery {

/// Deprecated form of `node::async_back_up`.
template <class Token>
auto async_back_up(const node& from, replication::backup_sink to, Token&& token) {
  return from.async_back_up(std::move(to), std::forward<Token>(token));
}
/// Deprecated form of `node::async_back_up`.
template <class Token>
auto async_back_up(const node& from, std::string path, Token&& token) {
  return from.async_back_up(std::move(path), std::forward<Token>(token));
}

/// Result of `back_up_directory`.
struct directory_backup {
  std::error_code error;    ///< not set after success
  std::string explanation;  ///< what is wrong and what to do; empty if there is no error
  /// Describes the backup. `cluster` is empty, since a log does not contain it. The backup lacks the writes that the
  /// chain acknowledged after `last`.
  replication::backup_info info;
  /// Newest record that the log shows to be committed. The later ones, up to `info.last`, are in the backup, too. They
  /// may never have been acknowledged.
  replication::version committed;
  std::string log;  ///< the directory whose log was read
};

/// Opens the storage engine that belongs to the log in the directory `log`, without changing it: see
/// `open_rocksdb_to_read`. Returns null if there is none. It may throw `std::exception`. With sharding, the engine
/// is in `log + "/engine"`.
using engine_opener = std::function<std::shared_ptr<const replication::engine>(const std::string& log)>;

/// Writes a backup of the data in `directory` to the `replication::backup_file` at `path`, without a running cluster.
/// `directory` is that of a node or of a replica that does not run, or a directory `aside-…` that an alarm names
/// (`replication::replica_status::alarms`). It may be read-only, and nothing in it changes. No node can start in it
/// meanwhile. The call blocks, and needs memory for the replica's log, or without an engine for all data. `on_progress`
/// is also called while the file is written. An exception from it cancels the backup, and removes the incomplete file.
/// `open_engine` is called only if the log lacks the data. For sharding, see `chains::find_stored_chains`.
/// Errors: `errc::directory_in_use`; `std::errc::no_such_file_or_directory` (there is no log, or it has no complete
/// data); `errc::damaged_data`; `errc::newer_format`; `errc::foreign_data` (the engine is missing or belongs to another
/// log, or the files are of different logs); `errc::store_failed` (the engine cannot be read);
/// `errc::machine_failed` (the files lack a part of the replicated log);
/// `errc::invalid_argument` (the directory has two logs, or contains `path`); those of `replication::backup_file`; or a
/// system error.
[[nodiscard]] directory_backup back_up_directory(const std::string& directory, const std::string& path,
                                                 const replication::backup_progress& on_progress = {},
                                                 const engine_opener& open_engine = {});
/// Overload for a node whose state machine keeps its data on disk. Open `machine` with that node's data, and run no log
/// with it. It may have to write a snapshot, so the call temporarily needs twice the backup's size beside `path`.
/// Another error: `errc::foreign_data` if the index or the history id of `machine` does not fit the log in `directory`.
/// The call recognises a foreign database only by its marker or history id.
[[nodiscard]] directory_backup back_up_directory(const std::string& directory, const std::string& path,
                                                 replication::state_machine& machine,
                                                 const replication::backup_progress& on_progress = {},
                                                 const engine_opener& open_engine = {});
/// Likewise for a `disk_state_machine`, which the call opens.
[[nodiscard]] directory_backup back_up_directory(const std::string& directory, const std::string& path,
                                                 replication::disk_state_machine& machine,
                                                 const replication::backup_progress& on_progress = {},
                                                 const engine_opener& open_engine = {});
/// Overload that passes the content of the file to `to`, piece by piece, on the calling thread. An error of `to` ends
/// the call. To learn only what a backup would contain, discard the pieces.
[[nodiscard]] directory_backup back_up_directory(const std::string& directory,
                                                 const std::function<std::error_code(const bytes& piece)>& to,
                                                 const replication::backup_progress& on_progress = {},
                                                 const engine_opener& open_engine = {});

/// Prepares the directory of a node that will bootstrap a new chain with the data of a backup. The call blocks. Then
/// start the node with `node_config::directory` set to `directory`, and the other nodes of the new chain with empty
/// directories: they copy the data. Restore the backup at one node only, and use a cluster name that no running chain
/// has.
/// The directory is created if necessary. If there is an error, nothing in it has changed.
///
/// The call writes a log, with memory that does not depend on the amount of data (`./dev bench backup_memory` measures
/// it). At its first start, the node loads its engine from that log, and then compacts the log. That needs disk space
/// of twice the backup's size. An interrupted load starts over at the next start.
///
/// Keys keep their versions, and new writes get higher ones. TTLs resume with their remaining time, and sessions are
/// restored. A retry of a write that is in the backup gets the original result. Session tokens from before the end of
/// the backup stay valid. A read with a later token fails with `errc::token_void`, waits for as many new writes, or
/// ignores the token.
///
/// The backup's snapshot never replaces a state machine that has applied entries, or reports unreplicated data. The
/// log's `async_run` then fails with `errc::foreign_data`. To allow the replacement for a plain `state_machine`, remove
/// the file `machine/restored`.
///
/// If several nodes were restored from the same backup, one of them bootstraps the chain. Nodes with different backups
/// do not bootstrap, and report the conflict `backup_unused`. So does a restored node that finds a running chain.
///
/// Errors: those of `replication::check_backup`; `errc::directory_in_use` (`directory` already holds data of a node, or
/// another process restores there); `errc::invalid_argument` (the data was restored or forced more than 500 times); or
/// a system error.
[[nodiscard]] replication::backup_result restore_backup(const std::string& path, const std::string& directory,
                                                        const replication::backup_progress& on_progress = {});

}  // namespace artillery
