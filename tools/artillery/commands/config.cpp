#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "config/agent_options.hpp"

namespace tool {

void add_config_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<config_check_options>();
  CLI::App* config = app.add_subcommand("config", "Check a configuration file of the agent");
  config->require_subcommand(1);
  config->footer(R"(Examples:
  artillery config check agent.toml)");
  CLI::App* check = config->add_subcommand("check", "Check a configuration file, and show its settings");
  check->footer(
      R"(Checks names and values as the agent does when it starts, and reads the key file. Needs no agent, and changes
nothing. A mistake is reported with file and line.

Examples:
  artillery config check /etc/artillery/agent.toml && systemctl reload artillery
  artillery config check agent.toml -- --key shop.key      for an agent that has further options)");
  check->add_option("FILE", options->file, "The file of `artillery agent --config`")->type_name("FILE")->required();
  CLI::Option* words = add_words(*check, "OPTION", "Options on the agent's command line; write -- before them");
  add_format_option(*check, options->format);
  check->callback([options, words, &chosen] {
    options->words = words->results();
    chosen = command{*options, nullptr};
  });
}

}  // namespace tool
