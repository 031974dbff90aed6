#pragma once

#include <optional>
#include <string>
#include <vector>

#include "artillery/membership/types.hpp"
#include "artillery/replication/types.hpp"

/// Finds members by name or id.
namespace artillery::admin {

/// Returns `name (0123abcd)`, with control characters escaped.
[[nodiscard]] std::string shown(const artillery::membership::member& who);

/// Returns whether `text` is this id, or at least four characters from its start.
[[nodiscard]] bool abbreviates(const std::string& text, const artillery::node_id& id);

/// Returns the id of the member with this name, id, or start of an id. Throws `bad_field`, which lists the members, if
/// none or several match. A complete id is accepted without a match, because other members may still know it.
[[nodiscard]] artillery::node_id node_called(const std::string& text,
                                             const std::vector<artillery::membership::member>& members);

/// Likewise, but a member that failed or left is preferred to one that is present.
[[nodiscard]] artillery::node_id gone_node_called(const std::string& text,
                                                  const std::vector<artillery::membership::member>& members);

/// Likewise, but a member that is present is preferred.
[[nodiscard]] artillery::node_id present_node_called(const std::string& text,
                                                     const std::vector<artillery::membership::member>& members);

/// Returns the members, and those voters of the chain that membership has forgotten. They have no name any more.
[[nodiscard]] std::vector<artillery::membership::member> with_voters(
    std::vector<artillery::membership::member> members, const std::optional<artillery::replication::view>& chain);

/// Returns the members that neither failed nor left.
[[nodiscard]] std::vector<artillery::membership::member> present(std::vector<artillery::membership::member> members);

}  // namespace artillery::admin
