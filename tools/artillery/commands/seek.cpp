#include "commands/seek.hpp"

#include <system_error>

#include "admin/reports/discovery_json.hpp"
#include "artillery/discovery/types.hpp"
#include "command_line/network_options.hpp"
#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "network/discovery_run.hpp"
#include "output/print.hpp"

namespace tool {

namespace {

using artillery::discovery::service;

std::string absence(const seek_options& options, const discovery_run& run) {
  const std::string others = run.possible_causes();
  return "no service of the type " + options.type + " answered within " + to_text(options.timeout) + ' ' + run.where() +
         (others.empty() ? "" : ". " + others);
}

std::string addresses_text(const service& found, bool all) {
  std::string text;
  for (const artillery::endpoint& at : found.endpoints) {
    if (text.empty() || all) text += artillery::to_string(at) + '\n';
  }
  return text;
}

exit_code run_seek(const seek_options& options) {
  discovery_run discovery{options.common};
  std::optional<service> found;
  discovery.beacon().async_seek(options.type, options.timeout, [&](std::error_code error, service answer) {
    if (error && error != artillery::errc::timed_out) return;  // the beacon has failed, and its run says why
    if (!error) found = std::move(answer);
    discovery.end(exit_code::done);
  });
  const exit_code result = discovery.run();
  if (!found) throw failure{exit_code::timed_out, absence(options, discovery)};
  output::print(options.common.format, artillery::admin::service_json(*found, {}),
                addresses_text(*found, options.all_addresses));
  return result;
}

}  // namespace

void add_seek_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<seek_options>();
  CLI::App* seek = app.add_subcommand("seek", "Find one service, and print its address");
  seek->footer(
      R"(Prints the address as HOST:PORT. If several services answer, prefers the one with the lowest load. Needs no agent.
For a service on the same host, the address may be on loopback.

)" + provider_help() +
      R"(

Examples:
  artillery seek printer
  server=$(artillery seek db --timeout 10s) && psql "postgresql://$server/shop"
  artillery seek db -o json)");
  seek->add_option("TYPE", options->type, "Type of the service")->type_name("TEXT")->required();
  const auto parse_timeout = duration_between(std::chrono::milliseconds{1}, std::chrono::hours{1});
  add_parsed_option(*seek, "--timeout", options->timeout, parse_timeout, "1ms to 1h, such as 500ms, 2s, 1m",
                    "How long to look for a service; exit code 4 if there is none")
      ->type_name("DURATION")
      ->default_str(to_text(options->timeout));
  seek->add_flag("--all-addresses", options->all_addresses,
                 "Print all addresses of the service, a line for each, best first");
  add_discovery_options(*seek, options->common, "--discovery-port,--port");
  seek->callback([options, &chosen] {
    (void)parse_type(options->type);
    chosen = make_command<run_seek>(*options);
  });
  take_one_value_each(*seek);
}

}  // namespace tool
