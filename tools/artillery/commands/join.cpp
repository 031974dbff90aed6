#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "control/client.hpp"

namespace tool {

namespace {

struct join_options {
  common_options common;
  std::vector<std::string> seeds;
};

exit_code run_join(const join_options& options) {
  control::client client{options.common.socket_path()};
  (void)client.request({{"op", "join"}, {"seeds", options.seeds}}, options.common.timeout);
  return exit_code::done;
}

}  // namespace

void add_join_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<join_options>();
  CLI::App* join = app.add_subcommand("join", "Give the agent addresses of members to join through");
  join->footer(
      R"(The agent tries the addresses until a member answers. `artillery members` shows the members that it found.

Examples:
  artillery join 10.0.0.6
  artillery join db.example:7946 [fd00::6]:7946)");
  join->add_option("SEED", options->seeds, "Host name or address, with or without a port")
      ->required()
      ->type_name("HOST[:PORT]");
  add_common_options(*join, options->common);
  join->callback([options, &chosen] { chosen = make_command<run_join>(*options); });
}

}  // namespace tool
