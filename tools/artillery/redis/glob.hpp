#pragma once

#include <cstddef>
#include <string>
#include <string_view>

/// Patterns as in Redis: `*`, `?`, `[a-z]`, `[^a]`, and `\` before a character that is meant literally.
namespace tool::redis {

/// Maximum length in bytes of a pattern, and of the name of a channel.
inline constexpr std::size_t pattern_size_max = 2048;

/// Takes time in proportion to the product of both lengths, at worst.
[[nodiscard]] bool glob_matches(std::string_view pattern, std::string_view text) noexcept;
/// Returns the bytes with which every match begins.
[[nodiscard]] std::string glob_prefix(std::string_view pattern);

}  // namespace tool::redis
