#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "control/client.hpp"
#include "output/event_text.hpp"
#include "output/print.hpp"

namespace tool {

namespace {

exit_code run_id(const common_options& common) {
  control::client client{common.socket_path()};
  const nlohmann::json status = client.request({{"op", "status"}}, common.timeout).head;
  output::print(common.format, {{"id", status.at("id")}, {"name", status.at("name")}},
                output::field_text(status, "id") + '\n');
  return exit_code::done;
}

}  // namespace

void add_id_command(CLI::App& app, std::optional<command>& chosen) {
  auto common = std::make_shared<common_options>();
  CLI::App* id = app.add_subcommand("id", "Print the agent's node id");
  id->footer(R"(An agent with --dir keeps its id over a restart. Any other agent gets a new id at each start.

Examples:
  artillery id
  artillery id --name b -o json)");
  add_timeout_option(*id, *common);
  add_common_options(*id, *common);
  id->callback([common, &chosen] { chosen = make_command<run_id>(*common); });
}

}  // namespace tool
