#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

/// Texts about members, from the agent's JSON (docs/reference/control-protocol.md).
namespace tool {

/// Whether a member is alive or suspected.
[[nodiscard]] bool is_here(const nlohmann::json& member);
/// A member's name, with " (this)" for the agent itself.
[[nodiscard]] std::string member_name_text(const nlohmann::json& member);
/// The ids of a member's keys on one line; the one in use comes first.
[[nodiscard]] std::string keys_text(const nlohmann::json& member);
/// A member's tags on one line, without those of the chain and of the keys.
[[nodiscard]] std::string tags_text(const nlohmann::json& member);
/// A list of members as a table.
[[nodiscard]] std::string members_text(const nlohmann::json& members);

}  // namespace tool
