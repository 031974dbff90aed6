#pragma once

#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>

namespace artillery::admin {

/// Whether `text` is UTF-8 as defined by RFC 3629: no overlong forms, no surrogates, nothing beyond U+10FFFF.
[[nodiscard]] bool is_utf8(std::string_view text) noexcept;

/// Encodes as base64 with padding (RFC 4648, section 4).
[[nodiscard]] std::string to_base64(std::string_view bytes);
/// Decodes the output of `to_base64`. Returns nothing for any other text.
[[nodiscard]] std::optional<std::string> from_base64(std::string_view text);

/// Converts bytes to JSON: a string if they are UTF-8, otherwise `{"base64": "…"}`.
[[nodiscard]] nlohmann::json bytes_to_json(std::string_view bytes);
/// Converts the output of `bytes_to_json` back. Returns nothing for any other value.
[[nodiscard]] std::optional<std::string> bytes_from_json(const nlohmann::json& value);

/// Writes JSON on one line. Invalid UTF-8, for example in the name of a peer, becomes replacement characters.
[[nodiscard]] std::string to_line(const nlohmann::json& value);

/// Returns the size of the first character of `text` if it can control a terminal, else 0. `text` must not be empty.
[[nodiscard]] std::size_t control_size(std::string_view text) noexcept;

/// Writes JSON in which all such characters are escaped. With an `indent` of -1, it is one line.
[[nodiscard]] std::string to_json_text(const nlohmann::json& value, int indent);

}  // namespace artillery::admin
