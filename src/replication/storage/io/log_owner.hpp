#pragma once

#include <string>

#include "artillery/node_id.hpp"

namespace artillery::replication {

/// Returns the node that has written the log in the directory at `path`. None if no header of a segment can be read.
[[nodiscard]] node_id owner_of_log(const std::string& path);
/// Returns false if the directory at `path` has no log, or an intact one without writes. Reads up to the first write.
[[nodiscard]] bool may_have_writes(const std::string& path);

}  // namespace artillery::replication
