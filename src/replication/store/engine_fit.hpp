#pragma once

#include <cstdint>

#include "replication/chain/durability.hpp"

namespace artillery::replication {

/// How the content of an engine relates to the log beside it, at the start of a replica.
enum class engine_fit : std::uint8_t {
  continues,    ///< the engine has the state after a record of the log
  rebuilt,      ///< the log has all objects, and all that the engine has. The engine is filled from it
  without_log,  ///< only the engine has data. R15 decides whether that is saved
  damaged,      ///< one of the two has lost data
  foreign       ///< the log is complete, and the engine has another history
};

/// `in_engine`: the result of `engine::last_applied`.
[[nodiscard]] engine_fit fit_of_engine(const version& in_engine, const restored& found);

/// Whether an `engine_loader` must fill the engine from the log. `found` may be from a replay into a `dry_store`.
[[nodiscard]] bool needs_load(engine_fit fit, const restored& found) noexcept;

}  // namespace artillery::replication
