#include "pages/completion.hpp"

#include <vector>

#include "pages/description.hpp"

namespace tool::pages {

namespace {

std::string joined(const std::vector<std::string>& words) {
  std::string text;
  for (const std::string& word : words) text += (text.empty() ? "" : " ") + word;
  return text;
}

std::string replaced(std::string text, const std::string& from, const std::string& to) {
  for (std::size_t at = text.find(from); at != std::string::npos; at = text.find(from, at + to.size()))
    text.replace(at, from.size(), to);
  return text;
}

/// Quotes for bash and zsh.
std::string in_quotes(const std::string& text) {
  return '\'' + replaced(text, "'", R"('\'')") + '\'';
}

std::string quoted_for_fish(const std::string& text) {
  return '\'' + replaced(replaced(text, "\\", R"(\\)"), "'", R"(\')") + '\'';
}

bool takes_directory(const CLI::Option& option) {
  return option.get_type_name() == "DIR";
}

bool takes_file(const CLI::Option& option) {
  return option.get_type_name() == "FILE" || option.get_type_name() == "PATH";
}

std::vector<std::string> command_names(const CLI::App& app) {
  std::vector<std::string> names;
  for (const CLI::App* command : commands_of(app)) names.push_back(command->get_name());
  return names;
}

/// Calls `visit(words, command)` for the program, whose words are empty, and all commands: `chain`, `chain add`.
template <class Visit>
void visit_commands(const CLI::App& command, const std::string& words, const Visit& visit) {
  visit(words, command);
  for (const CLI::App* each : commands_of(command))
    visit_commands(*each, words.empty() ? each->get_name() : words + ' ' + each->get_name(), visit);
}

/// The names of the commands that have commands of their own, as a pattern for `case`.
std::string groups_of(const CLI::App& program) {
  std::string groups;
  for (const CLI::App* command : commands_of(program)) {
    if (!commands_of(*command).empty()) groups += (groups.empty() ? "" : "|") + command->get_name();
  }
  return groups;
}

/// What bash does after an option that takes a value.
std::string bash_values(const CLI::Option& option) {
  if (takes_directory(option)) return "files=-d";
  if (takes_file(option)) return "files=-f";
  return "words=" + in_quotes(joined(choices_of(option)));
}

std::string zsh_option(const CLI::Option& option, const std::string& name) {
  std::string text = '*' + name;
  if (!is_flag(option)) text += name.starts_with("--") ? "=" : "+";
  text += '[' + replaced(replaced(summary_of(option), "[", "\\["), "]", "\\]") + ']';
  if (is_flag(option)) return in_quotes(text);
  text += ':' + replaced(option.get_type_name(), ":", "\\:") + ':';
  if (takes_directory(option)) return in_quotes(text + "_files -/");
  if (takes_file(option)) return in_quotes(text + "_files");
  const auto choices = choices_of(option);
  return in_quotes(text + (choices.empty() ? " " : '(' + joined(choices) + ')'));
}

std::string fish_option(const CLI::Option& option) {
  std::string text;
  for (const std::string& name : option.get_snames()) text += " -s " + name;
  for (const std::string& name : option.get_lnames()) text += " -l " + name;
  if (takes_directory(option)) {
    text += " -x -a '(__fish_complete_directories)'";
  } else if (takes_file(option)) {
    text += " -r -F";
  } else if (!is_flag(option)) {
    text += " -x -a " + quoted_for_fish(joined(choices_of(option)));
  }
  return text + " -d " + quoted_for_fish(summary_of(option));
}

}  // namespace

std::string bash_completion(const CLI::App& program) {
  std::string values;
  std::string words;
  visit_commands(program, "", [&](const std::string& command, const CLI::App& app) {
    std::vector<std::string> offered = command_names(app);
    for (const CLI::Option* option : options_of(app)) {
      for (const std::string& name : names_of(*option)) {
        offered.push_back(name);
        if (!is_flag(*option))
          values += "    " + in_quotes(command + ' ' + name) + ") " + bash_values(*option) + " ;;\n";
      }
    }
    words += "        " + in_quotes(command) + ") words=" + in_quotes(joined(offered)) + " ;;\n";
  });
  return R"(# Completion of artillery for bash. Made from the definitions of the command's options.
_artillery() {
  local current=${COMP_WORDS[COMP_CWORD]} previous=${COMP_WORDS[COMP_CWORD - 1]} command='' words='' files=''
  # bash makes a word of the = in --option=value.
  if [[ $current == = ]]; then current=''; fi
  if [[ $previous == = ]]; then previous=${COMP_WORDS[COMP_CWORD - 2]}; fi
  if ((COMP_CWORD > 1)); then command=${COMP_WORDS[1]}; fi
  case $command in
    )" + groups_of(program) +
         R"() if ((COMP_CWORD > 2)) && [[ ${COMP_WORDS[2]} != -* ]]; then command+=" ${COMP_WORDS[2]}"; fi ;;
  esac
  case "$command $previous" in
)" + values +
         R"(    *)
      case $command in
)" + words +
         R"(      esac
      ;;
  esac
  if [[ $files ]]; then
    compopt -o filenames
    mapfile -t COMPREPLY < <(compgen "$files" -- "$current")
  else
    mapfile -t COMPREPLY < <(compgen -W "$words" -- "$current")
  fi
}
complete -F _artillery artillery
)";
}

std::string zsh_completion(const CLI::App& program) {
  std::string text = R"(#compdef artillery
# Completion of artillery for zsh. Made from the definitions of the command's options.
local command='' depth=1
local -a commands
if ((CURRENT > 2)); then command=$words[2] depth=2; fi
case $command in
  )" + groups_of(program) +
                     R"() if ((CURRENT > 3)) && [[ $words[3] != -* ]]; then command+=" $words[3]" depth=3; fi ;;
esac
# _arguments expects the command as the first word.
shift $((depth - 1)) words
((CURRENT -= depth - 1))
case $command in
)";
  visit_commands(program, "", [&](const std::string& command, const CLI::App& app) {
    text += "  " + in_quotes(command) + ")\n";
    const auto commands = commands_of(app);
    if (app.get_require_subcommand_min() == 0) {
      text += "    _arguments";
      if (!commands.empty()) text += ' ' + in_quotes("1::command:(" + joined(command_names(app)) + ')');
      for (const CLI::Option* option : options_of(app)) {
        for (const std::string& name : names_of(*option)) text += " \\\n      " + zsh_option(*option, name);
      }
    } else {
      text += "    commands=(\n";
      for (const CLI::App* each : commands) {
        const std::string description = replaced(each->get_description(), ":", "\\:");
        text += "      " + in_quotes(each->get_name() + ':' + description) + '\n';
      }
      text += "    )\n    _describe command commands";
    }
    text += "\n    ;;\n";
  });
  return text + "esac\n";
}

std::string fish_completion(const CLI::App& program) {
  std::string text = R"(# Completion of artillery for fish. Made from the definitions of the command's options.
function __artillery_after -d 'Whether exactly these words stand between artillery and the cursor'
    set -l words (commandline -opc)
    test "$words[2..-1]" = "$argv"
end
function __artillery_in -d 'Whether the command line begins with this command'
    set -l words (commandline -opc)
    string match -q -- "$argv *" "$words[2..-1] "
end
complete -c artillery -f
)";
  visit_commands(program, "", [&](const std::string& command, const CLI::App& app) {
    for (const CLI::App* each : commands_of(app))
      text += "complete -c artillery -n '__artillery_after " + command + "' -a " + each->get_name() + " -d " +
              quoted_for_fish(each->get_description()) + '\n';
    for (const CLI::Option* option : options_of(app))
      text += "complete -c artillery -n '__artillery_in " + command + "'" + fish_option(*option) + '\n';
  });
  return text;
}

}  // namespace tool::pages
