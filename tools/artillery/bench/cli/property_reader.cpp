#include "bench/cli/property_reader.hpp"

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <iterator>
#include <stdexcept>

#include "bench/workload.hpp"
#include "config/suggestion.hpp"
#include "notation.hpp"

namespace tool::bench {

const std::string* property_reader::find(const std::string& name) {
  skip(name);
  const auto found = given_.find(name);
  return found == given_.end() ? nullptr : &found->second.value;
}

std::optional<std::uint64_t> property_reader::number(const std::string& name, std::uint64_t least, std::uint64_t most) {
  const std::string* const text = find(name);
  if (text == nullptr) return std::nullopt;
  const auto value = parse_number(text->substr(text->starts_with('+') ? 1 : 0));
  if (!value || *value < least || *value > most)
    refuse(name, "expected a whole number from " + std::to_string(least) + " to " + std::to_string(most));
  return value;
}

std::optional<double> property_reader::decimal(const std::string& name, double least, double most) {
  const std::string* const text = find(name);
  if (text == nullptr) return std::nullopt;
  char* end = nullptr;
  const double value = std::strtod(text->c_str(), &end);
  if (!text->empty() && end == text->c_str() + text->size() && value >= least && value <= most) return value;
  refuse(name, "expected a number from " + decimal_text(least) + " to " + decimal_text(most) + ", such as 0.5");
}

std::optional<bool> property_reader::boolean(const std::string& name) {
  const std::string* const text = find(name);
  if (text == nullptr) return std::nullopt;
  std::string lower = *text;
  for (char& each : lower) each = static_cast<char>(std::tolower(static_cast<unsigned char>(each)));
  if (lower != "true" && lower != "false") refuse(name, "expected true or false");
  return lower == "true";
}

std::optional<std::size_t> property_reader::choice(const std::string& name, std::span<const std::string_view> choices) {
  const std::string* const text = find(name);
  if (text == nullptr) return std::nullopt;
  std::string expected;
  for (std::size_t i = 0; i < choices.size(); ++i) {
    if (choices[i] == *text) return i;
    if (i != 0) expected += i + 1 == choices.size() ? " or " : ", ";
    expected += choices[i];
  }
  refuse(name, "not supported: expected " + expected);
}

void property_reader::refuse(const std::string& name, const std::string& reason) const {
  constexpr std::size_t shown_max = 100;
  const property& wrong = given_.at(name);
  const bool has_comment = wrong.value.find('#') != std::string::npos;
  throw std::invalid_argument{wrong.origin + ": " + name + '=' + wrong.value.substr(0, shown_max) + ": " + reason +
                              (has_comment ? ". A comment needs a line of its own" : "")};
}

std::vector<std::string> property_reader::unread() const {
  std::vector<std::string> names;
  for (const auto& each : given_) {
    if (std::ranges::find(known_, each.first) == known_.end()) names.push_back(each.first);
  }
  return names;
}

std::string property_reader::intended_name(const std::string& name) const {
  const std::string similar = similar_name(name, known_);
  // Being a part of a name is not enough: `port` is no misspelling of `readproportion`.
  return std::abs(std::ssize(similar) - std::ssize(name)) <= 4 ? similar : std::string{};
}

}  // namespace tool::bench
