#include <nlohmann/json.hpp>
#include <string>

#include "commands/commands.hpp"
#include "commands/follow.hpp"
#include "control/client.hpp"
#include "output/event_text.hpp"
#include "output/print.hpp"
#include "output/table.hpp"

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

}  // namespace

exit_code run(const monitor_options& options) {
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

}  // namespace tool
