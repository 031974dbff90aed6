#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace artillery::admin {

/// Escapes control characters and invalid UTF-8 as \xNN, so that a name chosen by a peer cannot control the terminal.
/// Text longer than `columns_max` characters is cut and ends with `…`.
[[nodiscard]] std::string printable(std::string_view text, std::size_t columns_max = std::string_view::npos);

/// Number of characters; wide ones count as one.
[[nodiscard]] std::size_t columns_of(std::string_view text) noexcept;

}  // namespace artillery::admin
