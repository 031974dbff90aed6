#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "control/arrival.hpp"
#include "control/client.hpp"
#include "control/reply.hpp"
#include "output/event_text.hpp"
#include "output/print.hpp"
#include "output/table.hpp"

namespace tool {

namespace {

/// Makes the agent read its configuration file again.
struct reload_options {
  common_options common;
  bool wait = false;  ///< for an agent that does not listen yet
};

exit_code run_reload(const reload_options& options) try {
  const std::string path = options.common.socket_path();
  control::client agent = options.wait
                              ? control::connect_when_there(path, artillery::clock::now() + options.common.timeout)
                              : control::client{path};
  nlohmann::json reply = agent.request({{"op", "reload"}}, options.common.timeout).head;
  reply.erase("ok");
  output::print(options.common.format, reply, output::printable(output::field_text(reply, "explanation")) + '\n');
  return exit_code::done;
} catch (const control::refusal& refused) {
  if (refused.word() != "invalid_configuration") throw;
  throw failure{exit_code::wrong_use, refused.what()};
}

}  // namespace

void add_reload_command(CLI::App& app, std::optional<command>& chosen) {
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
  reload->callback([options, &chosen] { chosen = make_command<run_reload>(*options); });
}

}  // namespace tool
