#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "artillery/replication/engine.hpp"
#include "artillery/replication/store.hpp"

/// @file
/// Checks whether your own store or engine does what a replica relies on. Call these functions in your tests.

namespace artillery::replication {

/// Opens the engine that is to be checked. Each call must open the same data again.
using engine_opener = std::function<std::shared_ptr<engine>()>;

/// Writes, reads, clears and reopens an engine, and compares it with a model. Also reads on another thread while it
/// writes, and uses values after the engine was closed. The engine must be empty at first, and is empty in the end.
/// Returns what the engine did wrong, one text for each fault; nothing if there is no fault. `seed` determines the
/// keys, values and the order of the steps. The check does not end the process during a batch. So it cannot find an
/// engine that locks out all readers while it writes a batch in two transactions.
[[nodiscard]] std::vector<std::string> check_engine(const engine_opener& open, std::uint64_t seed = 1);

/// Does the same for a store that is derived from `store` itself.
[[nodiscard]] std::vector<std::string> check_store(store& checked, std::uint64_t seed = 1);

}  // namespace artillery::replication
