#include <memory>

#include "command_line.hpp"
#include "notation.hpp"

namespace tool {

namespace {

void add_config_check(CLI::App& app, std::optional<command>& chosen) {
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
    chosen = *options;
  });
}

void add_reload(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<reload_options>();
  CLI::App* reload = app.add_subcommand("reload", "Make the agent read its configuration file again");
  reload->footer(
      R"(Applies changes of advertise, log-level, on-event, on-event-timeout and tag, and new seeds. Names the other changes,
which need a restart. A file with a mistake changes nothing. SIGHUP does the same, and reports to the agent's log.

Examples:
  artillery reload)");
  reload->add_flag("--wait", options->wait, "Wait for an agent that does not listen yet");
  add_timeout_option(*reload, options->common);
  add_common_options(*reload, options->common);
  reload->callback([options, &chosen] { chosen = *options; });
}

void add_monitor(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<monitor_options>();
  CLI::App* monitor = app.add_subcommand("monitor", "Show the agent's log messages as they are written");
  monitor->footer(
      R"(The level is independent of the agent's own --log-level. The agent never waits for the reader: it keeps the newest
1,024 messages, and a line counts those that it dropped.

Examples:
  artillery monitor
  artillery monitor --log-level debug -o jsonl      also each request and each run of an event script)");
  add_parsed_option(*monitor, "--log-level", options->level, parse_log_level, "debug, info, warning or error",
                    "Least severe log messages to show")
      ->type_name("debug|info|warning|error")
      ->default_str("info");
  add_stream_options(*monitor, options->stream, nullptr);
  add_common_options(*monitor, options->common);
  monitor->callback([options, &chosen] { chosen = *options; });
}

}  // namespace

void add_config_commands(CLI::App& app, std::optional<command>& chosen) {
  add_config_check(app, chosen);
  add_reload(app, chosen);
  add_monitor(app, chosen);
}

}  // namespace tool
