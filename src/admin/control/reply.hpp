#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <system_error>

namespace artillery::admin::control {

/// An error reply: `{"ok": false, "error": {"code", "message"}}`. `code` is stable.
[[nodiscard]] nlohmann::json error_reply(std::string_view code, const std::string& message);
[[nodiscard]] nlohmann::json error_reply(const std::error_code& error);
/// Likewise, with `problem` as the message, unless that is empty.
[[nodiscard]] nlohmann::json explained_refusal(const std::error_code& error, const std::string& problem);

// Error codes that the library does not have.
inline constexpr std::string_view bad_request = "bad_request";
inline constexpr std::string_view other_protocol = "other_protocol";
inline constexpr std::string_view lock_lost = "lock_lost";
inline constexpr std::string_view too_many_connections = "too_many_connections";
inline constexpr std::string_view not_stored = "not_stored";
inline constexpr std::string_view agent_only = "agent_only";

}  // namespace artillery::admin::control
