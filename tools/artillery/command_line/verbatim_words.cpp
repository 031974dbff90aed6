#include "verbatim_words.hpp"

#include <algorithm>
#include <sstream>
#include <utility>

#include "notation.hpp"

namespace tool {

namespace {

constexpr char word_mark = '\x1f';

std::string unmarked(std::string word) {
  if (word.ends_with(word_mark)) word.pop_back();
  return word;
}

/// Returns the word of `choices`, such as `local|lan|wan`, that `given` spells. Otherwise returns `given`.
std::string as_listed(const std::string& given, const std::string& choices) {
  if (choices.find('|') == std::string::npos) return given;
  std::istringstream list{choices};
  for (std::string choice; std::getline(list, choice, '|');) {
    if (is_spelling_of(given, choice)) return choice;
  }
  return given;
}

std::vector<CLI::Option*> all_options(CLI::App& app) {
  std::vector<CLI::Option*> all;
  std::vector<CLI::App*> left{&app};
  while (!left.empty()) {
    CLI::App* next = left.back();
    left.pop_back();
    for (CLI::Option* option : next->get_options()) all.push_back(option);
    for (CLI::App* inner : next->get_subcommands([](CLI::App*) { return true; })) left.push_back(inner);
  }
  return all;
}

/// Name of the validator that marks an option for `allow_any_text`.
constexpr const char* any_text = "any text";

bool takes_any_text(CLI::Option& option) {
  try {
    return option.get_validator(any_text) != nullptr;
  } catch (const CLI::OptionNotFound&) {
    return false;
  }
}

}  // namespace

void keep_words_verbatim(CLI::App& app) {
  for (CLI::Option* option : all_options(app)) {
    option->transform(
        [type = option->get_type_name()](std::string word) { return as_listed(unmarked(std::move(word)), type); });
  }
}

std::string marked(std::string word) {
  // After `--dir=`, CLI11 would take the next word as the value.
  const bool has_empty_value = word.starts_with("--") && word.ends_with('=');
  if (word.ends_with(']') || word.ends_with(word_mark) || word == "++" || has_empty_value) word += word_mark;
  return word;
}

void parse_marked(CLI::App& app, const std::vector<std::string>& words) {
  std::vector<std::string> reversed(words.size());  // CLI11 expects the last word first
  std::transform(words.rbegin(), words.rend(), reversed.begin(), marked);
  app.parse(std::move(reversed));
  for (CLI::Option* option : all_options(app)) require_values(*option);
}

void require_values(CLI::Option& option) {
  for (const std::string& value : option.results()) {
    const bool is_option = option.nonpositional() && value.starts_with("--");
    if ((!value.empty() && !is_option) || takes_any_text(option)) continue;
    const std::string expected = option.get_items_expected_max() == 0 ? "true or false" : option.get_type_name();
    throw CLI::ValidationError(
        option.get_name(), (is_option ? "the value is missing before " + value : std::string{"the value is empty"}) +
                               ": expected " + expected);
  }
}

CLI::Option* allow_any_text(CLI::Option* option) {
  return option->check([](const std::string&) { return std::string{}; }, "", any_text);
}

std::string without_marks(std::string message) {
  std::erase(message, word_mark);
  return message;
}

CLI::Option* add_optional_text(CLI::App& app, const std::string& name, std::optional<std::string>& text,
                               const std::string& description) {
  return allow_any_text(
      app.add_option_function<std::string>(name, [&text](const std::string& given) { text = given; }, description));
}

}  // namespace tool
