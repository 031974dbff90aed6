#include "pages/manual_page.hpp"

#include <cctype>
#include <vector>

#include "artillery/version.hpp"
#include "command_line/program.hpp"
#include "pages/description.hpp"

namespace tool::pages {

namespace {

constexpr const char* introduction =
    "An agent is a process that finds the other agents of its cluster, tracks which of them are alive, and replicates "
    "a key-value store to some of them, with optional sharding. `artillery agent` runs one. The other commands talk to "
    "an agent on the same host over a Unix socket, except `discover`, `announce` and `seek`, which need no agent.";

constexpr const char* files = R"(  $XDG_RUNTIME_DIR/artillery/NAME@CLUSTER.sock    Socket of an agent.
  /tmp/artillery-UID/NAME@CLUSTER.sock    The same if XDG_RUNTIME_DIR names no directory.
  /run/artillery/agent.sock    Socket of the agent that `systemctl start artillery` runs.
  /etc/artillery/agent.toml    Configuration file of that agent, if it was installed from the Debian package.
  /etc/default/artillery    Its environment, and options that win over that file.)";

/// Escapes text for man(7). Words between backticks become bold.
std::string escaped(const std::string& text) {
  std::string out;
  bool bold = false;
  for (const char one : text) {
    switch (one) {
      case '`':
        bold = !bold;
        out += bold ? "\\fB" : "\\fR";
        break;
      case '\\': out += "\\e"; break;
      case '-': out += "\\-"; break;
      case '\'': out += "\\(aq"; break;
      case '^': out += "\\(ha"; break;
      case '~': out += "\\(ti"; break;
      default: out += one;
    }
  }
  return out;
}

/// A line of text. A period at its start must not look like a request.
std::string line(const std::string& text) {
  return (text.starts_with('.') ? "\\&" : "") + escaped(text) + '\n';
}

std::string bold(const std::string& text) {
  return "\\fB" + escaped(text) + "\\fR";
}

std::string italic(const std::string& text) {
  return "\\fI" + escaped(text) + "\\fR";
}

std::string paragraph(const std::string& text) {
  return ".PP\n" + line(text);
}

/// `Exit codes:` as the heading of a section.
std::string section(const std::string& text) {
  std::string title = text.substr(0, text.size() - 1);
  for (char& one : title) one = static_cast<char>(std::toupper(static_cast<unsigned char>(one)));
  return ".SH " + title + '\n';
}

/// Formats the free text of a help page. `heading` formats the line before a list, which ends in a colon.
std::string formatted(const std::string& text, std::string (*heading)(const std::string&)) {
  const auto blocks = blocks_of(text);
  std::string out;
  bool in_lines = false;  // in entries without an explanation, which follow each other without a gap
  for (std::size_t at = 0; at < blocks.size(); ++at) {
    const block& one = blocks[at];
    const bool is_line = !one.head.empty() && one.text.empty();
    if (is_line) {
      out += (in_lines ? ".br\n" : ".PP\n") + bold(one.head) + '\n';
    } else if (!one.head.empty()) {
      out += ".TP\n" + bold(one.head) + '\n' + line(one.text);
    } else {
      const bool is_heading = at + 1 < blocks.size() && !blocks[at + 1].head.empty() && one.text.ends_with(':');
      out += is_heading ? heading(one.text) : paragraph(one.text);
    }
    in_lines = is_line;
  }
  return out;
}

std::string option_entry(const CLI::Option& option) {
  std::string head;
  for (const std::string& name : names_of(option)) head += (head.empty() ? "" : ", ") + bold(name);
  if (!is_flag(option)) head += ' ' + italic(option.get_type_name());
  return ".TP\n" + head + '\n' + line(description_of(option) + '.');
}

/// `artillery put KEY [VALUE]`, and all that its help page says.
std::string command_section(const CLI::App& command, const std::string& words) {
  std::string out = ".SS " + escaped(words) + usage_of(command) + '\n' + line(description_of(command) + '.');
  for (const option_group& group : groups_of_options(command)) {
    if (!group.title.empty()) out += paragraph(group.title + ':');
    for (const CLI::Option* option : group.options) out += option_entry(*option);
  }
  out += formatted(own_footer_of(command), paragraph);
  for (const CLI::App* each : commands_of(command)) out += command_section(*each, words + ' ' + each->get_name());
  return out;
}

/// The options that every command has, and the environment variables that set them.
std::string common_sections(const CLI::App& command) {
  std::string options = ".SH COMMON OPTIONS\nAll commands that use an agent have these options.\n";
  std::string environment = ".SH ENVIRONMENT\n";
  for (const CLI::Option* option : options_of(command)) {
    if (!is_common(*option)) continue;
    options += option_entry(*option);
    if (!option->get_envname().empty())
      environment += ".TP\n" + bold(option->get_envname()) + "\nSets " + bold(names_of(*option).back()) + ".\n";
  }
  return options + environment;
}

}  // namespace

std::string manual_page(const CLI::App& program) {
  const auto commands = commands_of(program);
  std::string out = ".\\\" Made from the definitions of the command's options.\n.TH ARTILLERY 1 \"\" \"artillery " +
                    std::string{artillery::version_text} + "\" \"User Commands\"\n";
  out += ".SH NAME\nartillery \\- " + escaped(program_summary) + '\n';
  out += ".SH SYNOPSIS\n" + bold("artillery") + ' ' + italic("command") + " [" + italic("option") + " ...]\n.br\n" +
         bold("artillery") + " [" + italic("command") + "] " + bold("--help") + '\n';
  out += ".SH DESCRIPTION\n" + line(introduction);
  std::string group;
  for (const CLI::App* command : commands) {
    if (command->get_group() != group) out += section("Commands: " + command->get_group() + ':');
    group = command->get_group();
    out += command_section(*command, command->get_name());
  }
  out += common_sections(*commands.front());
  out += ".SH FILES\n" + formatted(files, paragraph);
  out += formatted(program.get_footer(), section);
  return out;
}

}  // namespace tool::pages
