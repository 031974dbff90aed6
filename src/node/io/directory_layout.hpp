#pragma once

#include <string>
#include <system_error>
#include <vector>

#include "node/directory_check.hpp"
#include "node/io/node_directory.hpp"

// Reads which folders a node's directory has, and carries out a `directory_plan`. The calls block.

namespace artillery::detail {

/// Call this while the directory is locked, and before the replica starts. It reads the start of a log only if the plan
/// depends on it.
[[nodiscard]] directory_contents contents_of(const node_directory& directory, const node_settings& settings);

/// Deletes no data. `moves_engines`: see `upgrade_directory`.
[[nodiscard]] std::error_code arrange_directory(const std::string& path, const node_settings& settings,
                                                const directory_plan& plan, bool moves_engines);
[[nodiscard]] std::string explain_unarranged(const std::string& path, std::error_code error);

/// Returns the folders with logs that a node with these settings does not use.
[[nodiscard]] std::vector<std::string> unused_logs_in(const std::string& path, const node_settings& settings);

/// Renames a directory, durably. If that is interrupted, the next call completes it.
[[nodiscard]] std::error_code move_directory(const std::string& from, const std::string& to);

}  // namespace artillery::detail
