#pragma once

#include <optional>
#include <string>

#include "artillery/node_id.hpp"

// Inspects the directory of a replica or of a voter. The calls block, take no lock, and change nothing.

namespace artillery::replication {

/// Returns the node that has written the log in the directory at `path`. None if no header of a segment can be read.
[[nodiscard]] node_id owner_of_log(const std::string& path);
/// Returns false if the directory at `path` has no log, or an intact one without writes. Reads up to the first write.
[[nodiscard]] bool may_have_writes(const std::string& path);

/// Whether the directory at `path` has any file of a log, even a damaged one.
[[nodiscard]] bool has_log_files(const std::string& path);
/// Whether the directory at `path` has an earlier log that its replica has set aside.
[[nodiscard]] bool has_log_set_aside(const std::string& path);

/// Summary of a voter's file.
struct stored_vote {
  bool exists = false;
  std::optional<node_id> owner{};  ///< nothing if the file is missing, unreadable or damaged
  bool is_founded = false;         ///< the voter belongs to a chain
};

/// Reads the voter's file in the directory at `path`.
[[nodiscard]] stored_vote read_stored_vote(const std::string& path);

}  // namespace artillery::replication
