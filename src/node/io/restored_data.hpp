#pragma once

#include <functional>
#include <string>

#include "artillery/node/types.hpp"
#include "replication/interface/io/backups.hpp"

// The data of a backup, between `restore_backup` and the founding of a chain.

namespace artillery::detail {

/// The folder with the restored data, in a node's directory.
inline constexpr const char* restored_name = "/restored";

/// Returns a problem if the directory already holds data of a node.
[[nodiscard]] replication::disk_problem refusal_to_restore(const std::string& directory);

/// Writes a folder with the logs of this node into the directory `work`.
using folder_writer = std::function<replication::disk_problem(const std::string& work, const node_id& node)>;
/// Adds the folder that `write` makes to a directory without data, whole or not at all. `name` begins with a slash.
[[nodiscard]] replication::disk_problem restore_folder(const std::string& directory, const std::string& name,
                                                       const folder_writer& write);

/// Returns why the node must not start: a restore was interrupted, or the node would not use its data. Empty if it may.
[[nodiscard]] std::string objection_to_restored_data(const node_config& node);
/// Moves restored data to where the node's replica keeps its objects. Does nothing if there is none. Returns what
/// prevents that, as text for users. Empty: nothing.
[[nodiscard]] std::string place_restored_data(const node_config& node);

}  // namespace artillery::detail
