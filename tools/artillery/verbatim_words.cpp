#include "verbatim_words.hpp"

#include <algorithm>
#include <utility>

namespace tool {

namespace {

constexpr char word_mark = '\x1f';

std::string unmarked(std::string word) {
  if (word.ends_with(word_mark)) word.pop_back();
  return word;
}

}  // namespace

void keep_words_verbatim(CLI::App& app) {
  std::vector<CLI::App*> left{&app};
  while (!left.empty()) {
    CLI::App* next = left.back();
    left.pop_back();
    for (CLI::Option* option : next->get_options()) option->transform(unmarked);
    for (CLI::App* inner : next->get_subcommands([](CLI::App*) { return true; })) left.push_back(inner);
  }
}

std::string marked(std::string word) {
  if (word.ends_with(']') || word.ends_with(word_mark) || word == "++") word += word_mark;
  return word;
}

void parse_marked(CLI::App& app, const std::vector<std::string>& words) {
  std::vector<std::string> reversed(words.size());  // CLI11 expects the last word first
  std::transform(words.rbegin(), words.rend(), reversed.begin(), marked);
  app.parse(std::move(reversed));
}

std::string without_marks(std::string message) {
  std::erase(message, word_mark);
  return message;
}

CLI::Option* add_optional_text(CLI::App& app, const std::string& name, std::optional<std::string>& text,
                               const std::string& description) {
  return app.add_option_function<std::string>(name, [&text](const std::string& given) { text = given; }, description);
}

}  // namespace tool
