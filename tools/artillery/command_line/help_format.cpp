#include "help_format.hpp"

#include <cstddef>
#include <sstream>
#include <vector>

namespace tool {

namespace {

constexpr std::size_t name_columns = 32;
constexpr std::size_t description_columns = 80;

/// Breaks `text` at blanks into lines of at most `columns`.
std::string wrapped(const std::string& text, std::size_t columns) {
  std::istringstream words{text};
  std::string out;
  std::size_t used = 0;
  for (std::string word; words >> word; used += word.size()) {
    const bool fits = used + 1 + word.size() <= columns;
    if (!out.empty()) out += fits ? ' ' : '\n';
    used = fits && !out.empty() ? used + 1 : 0;
    out += word;
  }
  return out;
}

/// A name, and its description in the second column.
std::string help_row(const std::string& name, const std::string& description) {
  const std::string indent(name_columns, ' ');
  std::string row = "  " + name;
  if (description.empty()) return row + '\n';
  row += row.size() < name_columns ? indent.substr(row.size()) : '\n' + indent;
  for (const char one : description) row += one == '\n' ? '\n' + indent : std::string{one};
  return row + '\n';
}

std::string option_row(const CLI::Option& option) {
  const bool is_flag = option.get_items_expected_max() == 0;
  std::string name = option.nonpositional() ? option.get_name(false, true) : option.get_name(true, false);
  if (!is_flag && !option.get_type_name().empty()) name += ' ' + option.get_type_name();
  std::string text = option.get_description();
  if (!is_flag && !option.get_default_str().empty()) text += " (default " + option.get_default_str() + ")";
  if (!option.get_envname().empty()) text += " [$" + option.get_envname() + "]";
  return help_row(name, wrapped(text, description_columns));
}

std::string help_section(const std::string& title, const std::string& rows) {
  return rows.empty() ? "" : '\n' + title + ":\n" + rows;
}

/// The options of one group. CLI11 hides an option by an empty group.
std::string group_section(const CLI::App& app, const std::string& group) {
  std::string rows;
  for (const CLI::Option* option : app.get_options()) {
    if (option->nonpositional() && !group.empty() && option->get_group() == group) rows += option_row(*option);
  }
  return help_section(group == CLI::OptionDefaults{}.get_group() ? "Options" : group, rows);
}

/// The commands of `app`, below the titles of their groups.
std::string command_sections(const CLI::App& app) {
  std::string text;
  std::string title;
  for (const CLI::App* inner : app.get_subcommands([](const CLI::App*) { return true; })) {
    const std::string group = app.get_parent() == nullptr ? inner->get_group() : "Subcommands";
    if (group != title) text += '\n' + group + ":\n";
    title = group;
    std::string names = inner->get_name();
    for (const std::string& alias : inner->get_aliases()) names += ", " + alias;
    text += help_row(names, wrapped(inner->get_description(), description_columns));
  }
  return text;
}

}  // namespace

std::string help_format::make_help(const CLI::App* app, std::string name, CLI::AppFormatMode /*mode*/) const {
  std::string usage = "Usage: " + name + " [OPTIONS]";
  std::string positionals;
  for (const CLI::Option* option : app->get_options()) {
    if (option->nonpositional()) continue;
    const std::string word = option->get_name(true, false) + (option->get_expected_max() > 1 ? "..." : "");
    usage += option->get_required() ? ' ' + word : " [" + word + ']';
    positionals += option_row(*option);
  }
  const std::string commands = command_sections(*app);
  if (!commands.empty()) usage += app->get_require_subcommand_min() > 0 ? " SUBCOMMAND" : " [SUBCOMMAND]";

  std::string text = app->get_description() + '\n' + usage + '\n' + help_section("Positionals", positionals);
  for (const std::string& group : app->get_groups()) text += group_section(*app, group);
  text += commands;
  return app->get_footer().empty() ? text : text + '\n' + app->get_footer() + '\n';
}

}  // namespace tool
