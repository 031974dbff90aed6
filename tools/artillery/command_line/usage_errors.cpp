#include "command_line/usage_errors.hpp"

#include <cctype>
#include <vector>

#include "command_line/verbatim_words.hpp"
#include "config/suggestion.hpp"
#include "output/table.hpp"

namespace tool {

namespace {

std::string shown_word(const std::string& word) {
  constexpr std::size_t columns_max = 60;
  return output::printable(word, columns_max);
}

/// Negative numbers, `-` and `--` are no options.
bool looks_like_option(const std::string& word) {
  const std::size_t letter = word.find_first_not_of('-');
  return letter != 0 && letter != std::string::npos && std::isalpha(static_cast<unsigned char>(word[letter])) != 0;
}

/// `path` is the words between `artillery` and the missing command. `word` is empty if nothing followed them.
std::string explain_missing_command(const CLI::App& at, const std::string& path, const std::string& word) {
  std::vector<std::string> names;
  std::string listed;
  std::string nested;  // a command of that name one level further down, such as `chain replace`
  for (const CLI::App* one : at.get_subcommands([](const CLI::App*) { return true; })) {
    names.push_back(one->get_name());
    names.insert(names.end(), one->get_aliases().begin(), one->get_aliases().end());
    listed += ' ' + one->get_name();
    const auto inner = one->get_subcommands([&word](const CLI::App* each) { return each->get_name() == word; });
    if (nested.empty() && !inner.empty()) nested = one->get_name() + ' ' + word;
  }
  if (word.empty()) return "a command is missing; the commands are:" + listed;
  const std::string meant = nested.empty() ? similar_name(word, names) : nested;
  return "there is no command '" + path + shown_word(word) + "'; " +
         (meant.empty() ? "the commands are:" + listed : "did you mean '" + path + meant + "'?");
}

/// Returns an empty text if `at` has left no option unread.
std::string explain_unknown_option(const CLI::App& at) {
  for (const std::string& word : at.remaining()) {
    if (word == "--") break;
    if (!looks_like_option(word)) continue;
    const std::string given = without_marks(word.substr(0, word.find('=')));
    std::vector<std::string> names;
    for (const CLI::Option* option : at.get_options())
      names.insert(names.end(), option->get_lnames().begin(), option->get_lnames().end());
    const std::string meant = similar_name(given, names);
    const std::string text = "there is no option '" + shown_word(given) + "'";
    if (!meant.empty()) return text + "; did you mean '--" + meant + "'?";
    return at.get_require_subcommand_min() > 0 ? text + " before the command: write options after it" : text;
  }
  return {};
}

}  // namespace

std::string text_with_remedy(const CLI::ParseError& error) {
  const std::string text = without_marks(error.what());
  if (dynamic_cast<const CLI::ExcludesError*>(&error) != nullptr) return text + ": remove one of the two";
  if (dynamic_cast<const CLI::RequiresError*>(&error) != nullptr) return text + ": give both, or neither";
  for (const char* wording : {": At Most 1 required but received", ": At most 1 required but received"}) {
    if (const auto repeated = text.find(wording); repeated != std::string::npos)
      return text.substr(0, repeated) + " can be given only once";
  }
  return text;
}

bool has_unknown_command(const CLI::App& program) {
  const CLI::App* at = &program;
  while (!at->get_subcommands().empty()) at = at->get_subcommands().front();
  const std::vector<std::string> left = at->remaining();
  return at->get_require_subcommand_min() > 0 && !left.empty() && !looks_like_option(left.front());
}

std::string explain_usage_error(const CLI::App& program, const CLI::ParseError& error) {
  const CLI::App* at = &program;
  std::string path;
  // An unknown option comes first, since it causes other errors: its value is taken for an argument.
  std::string text = explain_unknown_option(program);
  while (!at->get_subcommands().empty()) {
    at = at->get_subcommands().front();
    path += at->get_name() + ' ';
    if (text.empty()) text = explain_unknown_option(*at);
  }
  if (at->get_require_subcommand_min() > 0) {
    const std::vector<std::string> left = at->remaining();
    if (left.empty() || !looks_like_option(left.front()))
      text = explain_missing_command(*at, path, left.empty() ? "" : without_marks(left.front()));
  }
  return (text.empty() ? text_with_remedy(error) : text) + "\nSee `artillery " + path + "--help`";
}

}  // namespace tool
