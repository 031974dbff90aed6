#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "artillery/chains.hpp"
#include "artillery/replication/backup.hpp"

/// @file
/// Backups of many chains: one file for each chain. Together they hold every write that was acknowledged before the
/// first one began, but they do not show one moment. docs/guides/many-chains.md has the steps.

namespace artillery::chains {

namespace call_detail {

using backup_done = detail::completion<replication::backup_signature>;
void start_backup(const chains_at& at, std::size_t chain, replication::backup_sink to, backup_done done);
void start_backup_file(const chains_at& at, std::size_t chain, std::string path, backup_done done);

}  // namespace call_detail

/// Passes a backup of the chain with this index to `to`. The node must have a replica of it (`chain_status::view`).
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

/// Prepares the directory of a node that founds a new cluster with these backups. The backup of a single chain is such
/// a set, too. Start the nodes that were restored first, and then the others with empty directories. The call blocks.
/// If there is an error, nothing in the directory has changed.
/// Errors: those of `check_backups` and of `artillery::restore_backup`; `errc::invalid_argument` (`how` is invalid, or
/// the backup has a replicated log).
[[nodiscard]] backup_set restore_backups(const std::vector<std::string>& files, const std::string& directory,
                                         const restore_config& how = {},
                                         const replication::backup_progress& on_progress = {});

}  // namespace artillery::chains
