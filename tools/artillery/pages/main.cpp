// Writes the manual page, the completion scripts and the reference page of `artillery`. They are made from
// the definitions that parse the command line, so they always agree with it.
#include <cstdio>
#include <map>
#include <string>

#include "command_line/program.hpp"
#include "pages/completion.hpp"
#include "pages/manual_page.hpp"
#include "pages/reference_page.hpp"

namespace {

/// Replaces the defaults that depend on the user and the machine, since the pages are read elsewhere.
void generalize_defaults(CLI::App& command) {
  for (CLI::App* each : command.get_subcommands([](CLI::App*) { return true; })) generalize_defaults(*each);
  if (command.get_option_no_throw("--socket") == nullptr) return;  // the commands of discovery have other defaults
  command.get_option("--cluster")->default_str("local-USER");
  command.get_option("--name")->default_str("the name of the host");
}

}  // namespace

int main(int count, char** words) {
  const std::map<std::string, std::string (*)(const CLI::App&)> pages{{"artillery.1", tool::pages::manual_page},
                                                                      {"artillery.bash", tool::pages::bash_completion},
                                                                      {"_artillery", tool::pages::zsh_completion},
                                                                      {"artillery.fish", tool::pages::fish_completion},
                                                                      {"commands.md", tool::pages::reference_page}};
  const auto page = count == 2 ? pages.find(words[1]) : pages.end();
  if (page == pages.end()) {
    std::fputs("usage: artillery_pages artillery.1 | artillery.bash | _artillery | artillery.fish | commands.md\n",
               stderr);
    return 2;
  }
  std::optional<tool::command> chosen;
  const auto program = tool::make_command_line(chosen);
  generalize_defaults(*program);
  return std::fputs(page->second(*program).c_str(), stdout) < 0 || std::fflush(stdout) != 0 ? 1 : 0;
}
