#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "artillery/chains.hpp"
#include "artillery/replication/backup.hpp"

/// @file
/// Backups of a sharded cluster: one file per chain. Together they hold every write that was acknowledged before the
/// first one began, but they do not show one moment. docs/operating/backup.md has the steps.

namespace artillery::chains {

/// Provides a backup piece by piece. Call `give` once for each call, on any thread: with the next bytes of the file,
/// with no bytes at its end, or with an error, which cancels the restore.
using backup_supplier = std::function<void(std::function<void(std::error_code, bytes piece)> give)>;

/// Options of `async_restore`.
struct restore_options {
  bool is_dry_run = false;  ///< makes all checks and reads the whole backup, but changes nothing
  /// Accepts a backup of another cluster, or from before this cluster was restored or its table was rebuilt.
  /// A backup with later versions than the chain is always refused.
  bool allows_other_cluster = false;
  /// Accepts the backup although a running node has, or may have, later writes of the chain. That node sets them aside.
  bool allows_older_copy = false;
  /// Number of bytes that a `backup_supplier` will give, to check the free disk space first. 0 (default): unknown.
  std::uint64_t size = 0;
};

/// Result of `async_restore`.
struct restore_result {
  std::string explanation{};        ///< what is wrong and what to do; empty if there is no error
  replication::backup_info info{};  ///< of the backup, as far as it was read
  std::string former_folder{};      ///< has what this node held of the chain before; empty if it had no directory
};

namespace call_detail {

using restore_signature = void(std::error_code, restore_result);
void start_restore(const chains_at& at, std::size_t chain, std::string path, backup_supplier from,
                   const restore_options& how, detail::completion<restore_signature> done);

using backup_done = detail::completion<replication::backup_signature>;
void start_backup(const chains_at& at, std::size_t chain, replication::backup_sink to, backup_done done);
void start_backup_file(const chains_at& at, std::size_t chain, std::string path, backup_done done);

}  // namespace call_detail

/// Passes a backup of the chain with this index to `to`. A node without a replica of it fetches the
/// backup from another node, which must run 0.4 or later. With certificates, that needs the role `replica`.
/// Call the function for each chain to back up the whole cluster.
/// Signature, errors and cancellation: as for `replication::async_back_up`.
template <class Token>
auto async_back_up(const node& at, std::size_t chain, replication::backup_sink to, Token&& token) {
  return call_detail::initiate<replication::backup_signature>(at, std::forward<Token>(token), call_detail::start_backup,
                                                              chain, std::move(to));
}
/// Overload that writes a `replication::backup_file` to `path`.
template <class Token>
auto async_back_up(const node& at, std::size_t chain, std::string path, Token&& token) {
  return call_detail::initiate<replication::backup_signature>(at, std::forward<Token>(token),
                                                              call_detail::start_backup_file, chain, std::move(path));
}

/// Continues a chain that has lost all its replicas with the backup at `path`, while the other chains serve. All later
/// writes to that chain are lost. New versions are above all that it has assigned. The node must host replicas on a
/// disk. It becomes the chain's first replica, as after `async_restart`, and the other nodes copy from it.
/// Its disk needs room for twice the backup. If the node crashes during the call, repeat it.
/// Signature: void(std::error_code, restore_result).
/// Errors that change nothing: `errc::chain_in_use` (a replica serves); `errc::invalid_argument` (the backup is of
/// another chain); `errc::wrong_cluster` and `errc::stale_epoch` (see `restore_options`); `errc::disk_full`;
/// `errc::already_running`; `errc::invalid_configuration`; those of `replication::check_backup`. After an error of
/// `async_restart`, the node may keep the restored copy: the explanation says so.
template <class Token>
auto async_restore(const node& at, std::size_t chain, std::string path, const restore_options& how, Token&& token) {
  return call_detail::initiate<call_detail::restore_signature>(
      at, std::forward<Token>(token), call_detail::start_restore, chain, std::move(path), backup_supplier{}, how);
}
/// Overload that gets the backup from a function, which is called on the node's executor.
template <class Token>
auto async_restore(const node& at, std::size_t chain, backup_supplier from, const restore_options& how, Token&& token) {
  return call_detail::initiate<call_detail::restore_signature>(
      at, std::forward<Token>(token), call_detail::start_restore, chain, std::string{}, std::move(from), how);
}

/// Result of `find_stored_chains`.
struct stored_chains {
  std::size_t count = 0;  ///< number of chains of the cluster; 0 if the directory has no readable layout of chains
  std::map<std::size_t, std::string> folders{};  ///< of the replicas, by the index of their chain
};

/// Lists the replicas in the directory of a node. Pass each of their directories to `back_up_directory`. The call
/// blocks.
[[nodiscard]] stored_chains find_stored_chains(const std::string& directory);

/// Which chains of the new cluster one node begins.
struct restore_config {
  /// Number of chains of the new cluster: a multiple of the backup's. With 0 (default), it stays.
  std::size_t count = 0;
  /// The data is divided among `parts` nodes. This one takes the part with this number, from 1 to `parts`. A part may
  /// have at most `replicas_per_node_max` chains.
  std::size_t part = 1;
  std::size_t parts = 1;  ///< number of nodes that restore
};

/// Result of `check_backups` and `restore_backups`.
struct backup_set {
  std::error_code error{};    ///< not set after success
  std::string explanation{};  ///< what is wrong and what to do; empty if there is no error
  /// By the index of their chain. Of a file that was not needed, only `cluster`, `chain` and `begun_at` are known.
  std::vector<replication::backup_info> files{};
  std::size_t count = 0;                ///< of a restore: the number of chains of the new cluster
  std::vector<std::size_t> restored{};  ///< of a restore: the chains that this node begins
};

/// Checks that these files are the backups of all chains of one cluster, and reads each whole. The call blocks.
/// Errors: `errc::invalid_argument` (a chain has no file, or two; the files are of different clusters), and those of
/// `replication::check_backup`.
[[nodiscard]] backup_set check_backups(const std::vector<std::string>& files,
                                       const replication::backup_progress& on_progress = {});

/// Prepares the directory of a node that bootstraps a new cluster with these backups. The backup of a single chain is
/// such a set, too. Start the nodes that were restored first, and then the others with empty directories. If the
/// cluster bootstraps without a restored node, that node halts its chains and keeps its data. The call blocks.
/// If there is an error, nothing in the directory has changed.
/// Errors: those of `check_backups` and of `artillery::restore_backup`; `errc::invalid_argument` (`how` is invalid, or
/// the backup has a replicated log).
[[nodiscard]] backup_set restore_backups(const std::vector<std::string>& files, const std::string& directory,
                                         const restore_config& how = {},
                                         const replication::backup_progress& on_progress = {});

}  // namespace artillery::chains
