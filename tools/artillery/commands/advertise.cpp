#include "commands/advertise.hpp"

#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "control/client.hpp"
#include "network/local_address.hpp"

namespace tool {

namespace {

exit_code run_advertise(const advertise_options& options) {
  control::client client{options.common.socket_path()};
  const bool is_chosen = options.address == artillery::endpoint{};
  (void)client.request({{"op", "advertise"}, {"address", is_chosen ? "" : artillery::to_string(options.address)}},
                       options.common.timeout);
  return exit_code::done;
}

}  // namespace

void add_advertise_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<advertise_options>();
  CLI::App* advertise = app.add_subcommand("advertise", "Change the address at which other members reach the agent");
  advertise->footer(
      R"(`auto` makes the agent use the address at which the other members see it. The agent's replica moves to the same address.

Examples:
  artillery advertise 192.0.2.7:7946
  artillery advertise eth1
  artillery advertise auto)");
  const auto parse = [](const std::string& text) {
    return text == "auto" ? std::optional{artillery::endpoint{}} : parse_address_here(text);
  };
  add_parsed_option(*advertise, "ADDRESS", options->address, parse,
                    "auto, a numeric address with or without a port, such as 192.0.2.7 or 192.0.2.7:7946, or a network "
                    "interface of this host that has an address, such as eth0 or eth0:7946",
                    "New address, or the interface that has it; without a port, the agent's own port")
      ->required()
      ->type_name("ADDRESS[:PORT]");
  add_common_options(*advertise, options->common);
  advertise->callback([options, &chosen] { chosen = make_command<run_advertise>(*options); });
}

}  // namespace tool
