#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "artillery/membership/types.hpp"
#include "artillery/node/keys.hpp"

// Finds the members that a change of keys would cut off.

namespace artillery::detail {

/// Returns the members other than `self` that could not take part if all nodes used the key `next`.
[[nodiscard]] std::vector<cut_off_member> cut_off_by_use(const std::vector<membership::member>& members,
                                                         const node_id& self, std::uint8_t next);

/// Returns those that could not talk to this node if it retired the key `old`, and used the key `used`.
[[nodiscard]] std::vector<cut_off_member> cut_off_by_retirement(const std::vector<membership::member>& members,
                                                                const node_id& self, std::uint8_t old,
                                                                std::uint8_t used);

/// Throws `members_cut_off` if the change is checked and `needs_keys` holds for a member in `lost`.
/// Otherwise, returns the members to warn about.
std::vector<cut_off_member> check_key_change(std::vector<cut_off_member> lost, key_change how);

/// Names the members that a permitted change cuts off, and the remedy. `used` is the key in use after the change.
[[nodiscard]] std::string lockout_warning(const std::vector<cut_off_member>& lost, std::uint8_t used);

/// Returns the decision that all nodes use the key `id`: later than each one that `own` or a member follows.
[[nodiscard]] key_choice decision_for(std::uint8_t id, key_choice own, const std::vector<membership::member>& members);

}  // namespace artillery::detail
