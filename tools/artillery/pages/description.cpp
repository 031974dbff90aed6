#include "pages/description.hpp"

#include <algorithm>
#include <sstream>

#include "command_line/shared_options.hpp"

namespace tool::pages {

std::vector<const CLI::App*> commands_of(const CLI::App& command) {
  return command.get_subcommands([](const CLI::App*) { return true; });
}

std::vector<const CLI::Option*> options_of(const CLI::App& command) {
  return command.get_options(
      [&command](const CLI::Option* option) { return option->nonpositional() && option != command.get_help_ptr(); });
}

std::vector<const CLI::Option*> arguments_of(const CLI::App& command) {
  return command.get_options([](const CLI::Option* option) { return !option->nonpositional(); });
}

std::vector<std::string> names_of(const CLI::Option& option) {
  std::vector<std::string> names;
  for (const std::string& name : option.get_snames()) names.push_back('-' + name);
  for (const std::string& name : option.get_lnames()) names.push_back("--" + name);
  return names;
}

bool is_flag(const CLI::Option& option) {
  return option.get_items_expected_max() == 0;
}

std::vector<std::string> choices_of(const CLI::Option& option) {
  const auto is_word = [](const std::string& text) {
    return std::all_of(text.begin(), text.end(), [](char one) { return one >= 'a' && one <= 'z'; });
  };
  std::vector<std::string> choices;
  std::istringstream type{option.get_type_name()};
  for (std::string choice; std::getline(type, choice, '|');) {
    if (is_word(choice)) choices.push_back(choice);
  }
  return choices;
}

std::string summary_of(const CLI::Option& option) {
  const std::string& text = option.get_description();
  return text.substr(0, std::min({text.find("; "), text.find(": "), text.find(". ")}));
}

bool is_common(const CLI::Option& option) {
  return option.get_group() == common_options_group;
}

std::vector<option_group> groups_of_options(const CLI::App& command) {
  std::vector<option_group> groups;
  for (const CLI::Option* option : options_of(command)) {
    if (is_common(*option)) continue;
    const std::string title = option->get_group() == CLI::OptionDefaults{}.get_group() ? "" : option->get_group();
    if (groups.empty() || groups.back().title != title) groups.push_back({title, {}});
    groups.back().options.push_back(option);
  }
  return groups;
}

std::string usage_of(const CLI::App& command) {
  std::string usage;
  for (const CLI::Option* argument : arguments_of(command)) {
    const std::string name = argument->get_name(true);
    const std::string shown = argument->get_items_expected_max() > 1 ? name + "..." : name;
    usage += ' ' + (argument->get_required() ? shown : '[' + shown + ']');
  }
  return usage;
}

std::string description_of(const CLI::Option& option) {
  if (is_flag(option) || option.get_default_str().empty()) return option.get_description();
  return option.get_description() + " (default " + option.get_default_str() + ")";
}

std::string description_of(const CLI::App& command) {
  std::string text = command.get_description();
  for (const std::string& alias : command.get_aliases()) text += ". Alias: `" + alias + '`';
  return text;
}

std::string own_footer_of(const CLI::App& command) {
  return command.get_footer() == command.get_parent()->get_footer() ? "" : command.get_footer();
}

std::vector<block> blocks_of(const std::string& text) {
  std::vector<block> blocks;
  std::istringstream lines{text};
  bool begins = true;
  for (std::string one; std::getline(lines, one);) {
    const std::size_t indent = one.find_first_not_of(' ');
    if (indent == std::string::npos) {
      begins = true;
    } else if (indent == 2) {
      const std::size_t gap = one.find("  ", indent);
      const std::size_t next = one.find_first_not_of(' ', gap);
      blocks.push_back({one.substr(indent, gap - indent), next == std::string::npos ? "" : one.substr(next)});
      begins = true;
    } else if (begins && indent == 0) {
      blocks.push_back({{}, one});
      begins = false;
    } else {
      blocks.back().text += ' ' + one.substr(indent);
    }
  }
  return blocks;
}

}  // namespace tool::pages
