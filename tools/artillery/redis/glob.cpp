#include "redis/glob.hpp"

#include <algorithm>
#include <optional>

namespace tool::redis {
namespace {

/// Removes the rest of a class in brackets from `pattern`, and returns whether it contains `c`. As in Redis, the end of
/// the pattern also ends a class.
bool take_class(std::string_view& pattern, char c) noexcept {
  const auto code = [](char of) { return static_cast<unsigned char>(of); };
  const bool is_negated = pattern.starts_with('^');
  if (is_negated) pattern.remove_prefix(1);
  bool is_listed = false;
  while (!pattern.empty() && pattern.front() != ']') {
    const bool is_escape = pattern.front() == '\\' && pattern.size() >= 2;
    const bool is_range = !is_escape && pattern.size() >= 3 && pattern[1] == '-';
    if (is_escape) pattern.remove_prefix(1);
    const unsigned char first = code(pattern.front());
    const unsigned char last = is_range ? code(pattern[2]) : first;
    is_listed = is_listed || (code(c) >= std::min(first, last) && code(c) <= std::max(first, last));
    pattern.remove_prefix(is_range ? 3 : 1);
  }
  if (!pattern.empty()) pattern.remove_prefix(1);
  return is_listed != is_negated;
}

/// Removes the first element from `pattern`, and returns whether it matches `c`. A star matches only itself.
bool take_element(std::string_view& pattern, char c) noexcept {
  char first = pattern.front();
  pattern.remove_prefix(1);
  if (first == '?') return true;
  if (first == '[') return take_class(pattern, c);
  if (first == '\\' && !pattern.empty()) {
    first = pattern.front();
    pattern.remove_prefix(1);
  }
  return first == c;
}

}  // namespace

bool glob_matches(std::string_view pattern, std::string_view text) noexcept {
  // After a mismatch, only the last star needs to take more.
  std::optional<std::string_view> after_star;
  std::string_view not_taken;
  while (!text.empty()) {
    if (pattern.starts_with('*')) {
      pattern.remove_prefix(1);
      if (pattern.empty()) return true;
      after_star = pattern;
      not_taken = text;
    } else if (!pattern.empty() && take_element(pattern, text.front())) {
      text.remove_prefix(1);
    } else if (after_star) {
      not_taken.remove_prefix(1);
      pattern = *after_star;
      text = not_taken;
    } else {
      return false;
    }
  }
  return pattern.find_first_not_of('*') == std::string_view::npos;
}

std::string glob_prefix(std::string_view pattern) {
  return glob_literals(pattern).front();
}

std::vector<std::string> glob_literals(std::string_view pattern) {
  std::vector<std::string> literals(1);
  while (!pattern.empty()) {
    const char first = pattern.front();
    if (first == '*' || first == '?' || first == '[') {
      literals.emplace_back();
    } else {
      literals.back() += first == '\\' && pattern.size() > 1 ? pattern[1] : first;
    }
    take_element(pattern, first);
  }
  return literals;
}

}  // namespace tool::redis
