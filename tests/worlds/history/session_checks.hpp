#pragma once

#include <optional>
#include <string>

#include "sim/protocols/history.hpp"

namespace artillery::sim {

/// Checks the reads that had a session token. Each must reflect everything that the token does, and its answer must say
/// so. It must not return an older version of the object than the session knew. It must not come from a log without the
/// write that the session has seen. `committed`: the chain's log.
[[nodiscard]] std::optional<std::string> check_sessions(const history& operations, const journal& committed);

}  // namespace artillery::sim
