#include "sim/runner/run_words.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <cstdio>
#include <utility>

namespace artillery::sim::running {

namespace {

/// Longest list of numbers. No run has as many choices, so a longer list is an error.
constexpr std::uint64_t numbers_max = 1'000'000;

constexpr std::size_t hash_digits = 16;

constexpr std::array<std::pair<std::string_view, duration>, 6> time_units{{{"h", std::chrono::hours{1}},
                                                                           {"m", std::chrono::minutes{1}},
                                                                           {"s", std::chrono::seconds{1}},
                                                                           {"ms", std::chrono::milliseconds{1}},
                                                                           {"us", std::chrono::microseconds{1}},
                                                                           {"ns", std::chrono::nanoseconds{1}}}};

std::vector<std::string_view> split(std::string_view text) {
  std::vector<std::string_view> parts;
  for (std::size_t comma = text.find(','); comma != std::string_view::npos; comma = text.find(',')) {
    parts.push_back(text.substr(0, comma));
    text.remove_prefix(comma + 1);
  }
  parts.push_back(text);
  return parts;
}

}  // namespace

std::optional<std::uint32_t> parse_families(std::string_view text) {
  if (text == "all") return run_options::all_families;
  if (text == "none") return 0;
  std::uint32_t families = 0;
  for (const std::string_view name : split(text)) {
    const auto& names = fault_family_names;
    const auto found = std::find(names.begin(), names.end(), name);
    if (found == names.end()) return std::nullopt;
    families |= 1U << static_cast<unsigned>(found - names.begin());
  }
  return families;
}

std::string families_text(std::uint32_t families) {
  if (families == run_options::all_families) return "all";
  std::string text;
  for (std::size_t i = 0; i < fault_families; ++i) {
    if ((families >> i & 1U) == 0) continue;
    text += (text.empty() ? "" : ",") + std::string{fault_family_names[i]};
  }
  return text.empty() ? "none" : text;
}

std::string known_families() {
  std::string text = "all, none, or some of:";
  for (const std::string_view name : fault_family_names) text += ' ' + std::string{name};
  return text;
}

std::optional<std::uint64_t> parse_count(std::string_view text) {
  std::uint64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  return error == std::errc{} && end == text.data() + text.size() ? std::optional{value} : std::nullopt;
}

std::optional<duration> parse_time(std::string_view text) {
  const std::size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
  const auto number = parse_count(text.substr(0, digits));
  std::string given{text.substr(digits)};
  if (given == "M") return std::nullopt;  // months in other programs
  for (char& letter : given) {
    if (letter >= 'A' && letter <= 'Z') letter = static_cast<char>(letter - 'A' + 'a');
  }
  for (const auto& [name, unit] : time_units) {
    if (number && given == name && *number <= static_cast<std::uint64_t>(std::chrono::hours{24} / unit))
      return unit * static_cast<duration::rep>(*number);
  }
  return std::nullopt;
}

std::string time_text(duration length) {
  for (const auto& [name, unit] : time_units) {
    if (length > duration{0} && length % unit == duration{0}) return std::to_string(length / unit) + std::string{name};
  }
  return "0s";
}

std::optional<std::vector<std::uint64_t>> parse_numbers(std::string_view text) {
  std::vector<std::uint64_t> numbers;
  for (const std::string_view part : split(text)) {
    const std::size_t dash = part.find('-');
    const auto first = parse_count(part.substr(0, dash));
    const auto last = dash == std::string_view::npos ? first : parse_count(part.substr(dash + 1));
    if (!first || !last || *last < *first || *last - *first >= numbers_max - numbers.size()) return std::nullopt;
    for (std::uint64_t more = 0; more <= *last - *first; ++more) numbers.push_back(*first + more);
  }
  std::sort(numbers.begin(), numbers.end());
  numbers.erase(std::unique(numbers.begin(), numbers.end()), numbers.end());
  return numbers;
}

std::string numbers_text(const std::vector<std::uint64_t>& ascending) {
  std::string text;
  for (std::size_t i = 0; i < ascending.size();) {
    std::size_t end = i + 1;
    while (end < ascending.size() && ascending[end] == ascending[end - 1] + 1) ++end;
    if (!text.empty()) text += ',';
    text += std::to_string(ascending[i]);
    if (end - i > 1) text += '-' + std::to_string(ascending[end - 1]);
    i = end;
  }
  return text;
}

std::string words_of(const run_options& options) {
  std::string words;
  if (options.families != run_options::all_families) words += " --faults " + families_text(options.families);
  if (options.nodes) words += " --nodes " + std::to_string(*options.nodes);
  if (options.time) words += " --time " + time_text(*options.time);
  if (options.operations) words += " --operations " + std::to_string(*options.operations);
  if (!options.without.empty()) words += " --without " + numbers_text(options.without);
  return words;
}

std::string hash_text(std::uint64_t hash) {
  std::array<char, hash_digits + 1> text{};
  std::snprintf(text.data(), text.size(), "%016llx", static_cast<unsigned long long>(hash));
  return text.data();
}

bool is_unrestricted(const run_options& options) {
  return words_of(options).empty();
}

}  // namespace artillery::sim::running
