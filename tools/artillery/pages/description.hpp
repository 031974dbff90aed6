#pragma once

#include <CLI/App.hpp>
#include <string>
#include <vector>

/// Reads what the command line says about itself, for the manual page and for completion in shells.
namespace tool::pages {

[[nodiscard]] std::vector<const CLI::App*> commands_of(const CLI::App& command);
/// The options that have a name, without --help.
[[nodiscard]] std::vector<const CLI::Option*> options_of(const CLI::App& command);
/// The arguments without a name, in their order.
[[nodiscard]] std::vector<const CLI::Option*> arguments_of(const CLI::App& command);

/// The names with their dashes, short ones first: -o, --format.
[[nodiscard]] std::vector<std::string> names_of(const CLI::Option& option);
[[nodiscard]] bool is_flag(const CLI::Option& option);
/// The words that the option accepts, if its type lists them, such as `local|lan|wan`.
[[nodiscard]] std::vector<std::string> choices_of(const CLI::Option& option);
/// The first clause of the option's description.
[[nodiscard]] std::string summary_of(const CLI::Option& option);

/// Returns true for the options that all commands with an agent have.
[[nodiscard]] bool is_common(const CLI::Option& option);

/// Options below one title.
struct option_group {
  std::string title;  ///< empty for the options that belong to no group
  std::vector<const CLI::Option*> options;
};

/// Returns the options of a command, except the common ones.
[[nodiscard]] std::vector<option_group> groups_of_options(const CLI::App& command);

/// Returns the arguments as they follow the name of the command, such as ` KEY [VALUE]`.
[[nodiscard]] std::string usage_of(const CLI::App& command);

/// Returns the description with the default value.
[[nodiscard]] std::string description_of(const CLI::Option& option);
/// Returns the description with the aliases.
[[nodiscard]] std::string description_of(const CLI::App& command);

/// Returns the text at the end of a command's help, unless the command has only inherited it.
[[nodiscard]] std::string own_footer_of(const CLI::App& command);

/// A paragraph, or an entry of a list.
struct block {
  std::string head;  ///< of an entry of a list; empty for a paragraph
  std::string text;
};

/// Splits the free text of a help page. Lines that begin with two blanks are entries of a list. Their explanation
/// follows after at least two blanks, and continues in lines that begin with more blanks.
[[nodiscard]] std::vector<block> blocks_of(const std::string& text);

}  // namespace tool::pages
