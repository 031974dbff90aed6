#include "commands/send.hpp"

#include <utility>

#include "byte_json.hpp"
#include "command_line/message_options.hpp"
#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "control/client.hpp"
#include "output/print.hpp"

namespace tool {

namespace {

using nlohmann::json;

exit_code run_send(const send_options& options) {
  control::client client{options.common.socket_path()};
  json request{{"op", "send"},
               {"to", options.member},
               {"topic", bytes_to_json(options.topic)},
               {"delivery", options.best_effort ? "best_effort" : "reliable"}};
  (void)client.request(std::move(request), content_of(options.payload), options.common.timeout);
  const json sent{{"to", options.member},
                  {"topic", bytes_to_json(options.topic)},
                  {"sent", true},
                  {"arrived", options.best_effort ? json(nullptr) : json(true)}};
  output::print(options.common.format, sent, {});
  return exit_code::done;
}

}  // namespace

void add_send_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<send_options>();
  CLI::App* send = app.add_subcommand("send", "Send a message to one member");
  send->footer(
      R"(MEMBER is a member's name, its id, or the first 4 or more digits of the id. Programs that listen at that member
(`artillery event --listen`) receive the message. A reliable message is sent until the member confirms it. Exit code
5: the member did not confirm it in time; it may or may not have arrived. A best-effort message is one datagram,
which may be lost.

Examples:
  artillery send b reload
  artillery send b config - < config.json
  artillery send 3f2a job 17 --best-effort)");
  send->add_option("MEMBER", options->member, "The member that receives the message")->type_name("NAME|ID")->required();
  add_topic(*send, options->topic)->required();
  add_payload(*send, options->payload);
  CLI::Option* best_effort =
      send->add_flag("--best-effort", options->best_effort, "Send one datagram, which may be lost");
  send->add_flag_callback(
          "--reliable", [options] { options->best_effort = false; },
          "Send until the member confirms the message (default)")
      ->excludes(best_effort);
  add_timeout_option(*send, options->common);
  add_common_options(*send, options->common);
  send->callback([options, &chosen] { chosen = make_command<run_send>(*options); });
}

}  // namespace tool
