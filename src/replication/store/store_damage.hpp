#pragma once

#include <exception>
#include <string>

#include "artillery/replication/engine.hpp"
#include "replication/chain/durability.hpp"

namespace artillery::replication {

/// Whether this exception of a store or an engine reports damaged data.
[[nodiscard]] bool means_damage(const std::exception_ptr& failure) noexcept;

/// Reads all that a replica needs from its engine to start with this log. Returns the text of an exception that reports
/// damage, or an empty text.
[[nodiscard]] std::string find_damage_at_start(const engine& objects, const restored& found);

}  // namespace artillery::replication
