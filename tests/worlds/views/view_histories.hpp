#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "worlds/chain/chain_figures.hpp"
#include "worlds/chain/chain_load.hpp"
#include "worlds/views/view_checks.hpp"

namespace artillery::sim {

/// A backup has the effects of all records up to its last one, of no later ones, and all that was acknowledged before
/// it was requested.
[[nodiscard]] std::optional<std::string> check_backup(const made_backup& made, const history& seen,
                                                      const journal& committed);

/// Checks at the end of a run with view changes whether the users' operations and backups fit the committed log. For
/// the first `searched` objects it also searches for a valid order of their operations without the log.
[[nodiscard]] std::optional<std::string> check_view_histories(const view_observer& observer, const chain_load& users,
                                                              std::size_t searched, chain_figures& figures);

}  // namespace artillery::sim
