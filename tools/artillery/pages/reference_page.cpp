#include "pages/reference_page.hpp"

#include <vector>

#include "pages/description.hpp"

namespace tool::pages {

namespace {

/// Escapes what Markdown would interpret outside of code. In a table, that includes `|`, also within code.
std::string markdown(const std::string& text, bool is_in_table = false) {
  std::string out;
  bool is_code = false;
  for (const char one : text) {
    if (one == '`') is_code = !is_code;
    if ((one == '|' && is_in_table) || (one == '*' && !is_code)) out += '\\';
    out += one == '<' && !is_code ? "&lt;" : std::string{one};
  }
  return out;
}

std::string table_row(const std::string& name, const std::string& text) {
  return "| " + markdown(name, true) + " | " + markdown(text, true) + " |\n";
}

std::string table_head(const std::string& title) {
  return '\n' + table_row(title, "Meaning") + "|---|---|\n";
}

std::string option_table_row(const CLI::Option& option) {
  if (!option.nonpositional()) return table_row('`' + option.get_name(true) + '`', description_of(option));
  std::string names;
  for (const std::string& name : names_of(option)) names += (names.empty() ? "" : ", ") + name;
  if (!is_flag(option)) names += ' ' + option.get_type_name();
  const std::string variable = option.get_envname().empty() ? "" : ". Environment: `" + option.get_envname() + '`';
  return table_row('`' + names + '`', description_of(option) + variable);
}

/// The free text of a help page. Its lists become blocks of code.
std::string footer_text(const std::string& footer) {
  std::string out;
  bool is_in_list = false;
  for (const block& one : blocks_of(footer)) {
    if (one.head.empty() == is_in_list) out += is_in_list ? "```\n" : "\n```\n";
    is_in_list = !one.head.empty();
    out += is_in_list ? one.head + (one.text.empty() ? "" : "  # " + one.text) : '\n' + markdown(one.text);
    out += '\n';
  }
  return is_in_list ? out + "```\n" : out;
}

std::string command_text(const CLI::App& command, const std::string& words) {
  std::string out = "\n### " + words + "\n\n`" + words + usage_of(command) + "`\n\n";
  out += markdown(description_of(command)) + ".\n";
  std::vector<option_group> groups = groups_of_options(command);
  if (const auto arguments = arguments_of(command); !arguments.empty()) {
    if (groups.empty()) groups.emplace_back();
    groups.front().options.insert(groups.front().options.begin(), arguments.begin(), arguments.end());
  }
  for (const option_group& group : groups) {
    out += table_head(group.title.empty() ? "Argument or option" : group.title);
    for (const CLI::Option* option : group.options) out += option_table_row(*option);
  }
  out += footer_text(own_footer_of(command));
  for (const CLI::App* each : commands_of(command)) out += command_text(*each, words + ' ' + each->get_name());
  return out;
}

/// The list that follows `Exit codes:` in the program's help.
std::string exit_code_table(const CLI::App& program) {
  const std::vector<block> blocks = blocks_of(program.get_footer());
  std::string out = table_head("Code");
  bool is_wanted = false;
  for (const block& one : blocks) {
    if (one.head.empty()) is_wanted = one.text == "Exit codes:";
    if (is_wanted && !one.head.empty()) out += table_row(one.head, one.text);
  }
  return out;
}

}  // namespace

std::string reference_page(const CLI::App& program) {
  const auto commands = commands_of(program);
  std::string out = "## Exit codes\n" + exit_code_table(program);
  out += "\n## Common options\n\nAll commands that use an agent have these options.\n" + table_head("Option");
  for (const CLI::Option* option : options_of(*commands.front())) {
    if (is_common(*option)) out += option_table_row(*option);
  }
  std::string group;
  for (const CLI::App* command : commands) {
    if (command->get_group() != group) out += "\n## " + command->get_group() + '\n';
    group = command->get_group();
    out += command_text(*command, "artillery " + command->get_name());
  }
  return out;
}

}  // namespace tool::pages
