#pragma once

#include <string>

#include "artillery/replication/engine.hpp"

namespace artillery::replication {

/// Reads `checked` on another thread while this one writes batches, as readers of a replica do. Returns what these
/// reads show to be wrong. Empty if there is no fault. The engine must be empty. It has objects afterwards.
[[nodiscard]] std::string fault_seen_by_readers(engine& checked);

}  // namespace artillery::replication
