#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

/// Patterns as in Redis: `*`, `?`, `[a-z]`, `[^a]`, and `\` before a character that is meant literally.
namespace tool::redis {

/// Maximum length in bytes of a pattern, and of the name of a channel.
inline constexpr std::size_t pattern_size_max = 2048;

/// Sum of `glob_cost` after which other work of the thread must run. It usually takes less than a millisecond.
inline constexpr std::size_t glob_cost_at_once = std::size_t{2} << 20U;
/// Returns the number of steps of `glob_matches` at worst.
[[nodiscard]] constexpr std::size_t glob_cost(std::string_view pattern, std::string_view text) noexcept {
  return (pattern.size() + 1) * (text.size() + 1);
}

/// Takes time in proportion to the product of both lengths, at worst.
[[nodiscard]] bool glob_matches(std::string_view pattern, std::string_view text) noexcept;
/// Returns the bytes with which every match begins.
[[nodiscard]] std::string glob_prefix(std::string_view pattern);
/// Returns texts that every match contains.
[[nodiscard]] std::vector<std::string> glob_literals(std::string_view pattern);

}  // namespace tool::redis
