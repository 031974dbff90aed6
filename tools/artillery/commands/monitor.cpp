#include "commands/monitor.hpp"

#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "control/client.hpp"
#include "output/event_text.hpp"
#include "output/print.hpp"
#include "output/table.hpp"
#include "requests/follow.hpp"

namespace tool {

namespace {

/// The same text as in the agent's own log.
std::string monitor_line(const nlohmann::json& event) {
  const auto field = [&event](const char* name) { return output::field_text(event, name); };
  const std::string text = event.contains("lost")
                               ? field("lost") + " log messages were dropped, since they were not read in time"
                               : field("level") + "  " + field("component") + ": " + field("message");
  return output::printable(field("time") + "  " + text) + '\n';
}

exit_code run_monitor(const monitor_options& options) {
  control::client agent{options.common.socket_path()};
  (void)agent.request({{"op", "monitor"}, {"level", artillery::to_string(options.level)}}, options.common.timeout);
  try {
    return follow(agent, options.stream, [&options](const nlohmann::json& event) {
      if (options.common.format == output_format::table) {
        output::write(monitor_line(event));
      } else {
        output::print_event(options.common.format, event);
      }
      return !event.contains("lost");
    });
  } catch (const failure& failed) {
    if (failed.code() != exit_code::unreachable) throw;
    throw failure{exit_code::unreachable, "the agent at " + options.common.socket_path() + " has ended"};
  }
}

}  // namespace

void add_monitor_command(CLI::App& app, std::optional<command>& chosen) {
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
  monitor->callback([options, &chosen] { chosen = make_command<run_monitor>(*options); });
}

}  // namespace tool
