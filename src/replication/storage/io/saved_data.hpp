#pragma once

#include <cstdint>
#include <string>
#include <system_error>
#include <vector>

#include "net/file/log_files.hpp"
#include "replication/chain/durability.hpp"
#include "replication/storage/io/saved_engine.hpp"

// Writes and finds the data that a replica saves in its directory (saved_data.hpp). All calls block.

namespace artillery::replication {

/// Saves the segments from `oldest` to `newest` in a folder, durably, and sets `folder` to its name. Changes nothing if
/// an earlier process has saved this log. After an error, the call can be repeated. `objects` is null without an
/// engine.
[[nodiscard]] std::error_code save_log(net::log_files& files, std::uint64_t oldest, std::uint64_t newest,
                                       const version& committed, engine_saver* objects, std::string& folder);
/// Saves records as a backup, durably, and sets `file` to its name. After an error, the call can be repeated.
[[nodiscard]] std::error_code save_unconfirmed(net::log_files& files, std::uint64_t chain, const kept_unconfirmed& what,
                                               std::string& file);

/// Returns the absolute path of something in a directory.
[[nodiscard]] std::string full_path(const std::string& directory, const std::string& name);
/// The absolute paths of the saved data in a directory, sorted.
struct saved_paths {
  std::vector<std::string> logs;
  std::vector<std::string> unconfirmed;
  std::error_code error;  ///< the lists may be incomplete
};
[[nodiscard]] saved_paths saved_in(const std::string& directory);
/// Returns those of the paths that certainly do not exist.
[[nodiscard]] std::vector<std::string> missing_paths(const std::vector<std::string>& paths);

}  // namespace artillery::replication
