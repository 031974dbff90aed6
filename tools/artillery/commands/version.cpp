#include "artillery/version.hpp"
#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "control/protocol.hpp"
#include "output/print.hpp"
#include "output/version_line.hpp"

namespace tool {

namespace {

using nlohmann::json;

struct version_options {
  common_options common;
};

exit_code run_version(const version_options& options) {
  const json value{{"version", artillery::version_text}, {"control_protocol", control::protocol_version}};
  output::print(options.common.format, value, version_line());
  return exit_code::done;
}

}  // namespace

void add_version_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<version_options>();
  CLI::App* version = app.add_subcommand("version", "Print the version of this program");
  version->footer(R"(Examples:
  artillery version
  artillery version -o json         also the version of the control protocol)");
  add_common_options(*version, options->common);
  version->callback([options, &chosen] { chosen = make_command<run_version>(*options); });
}

}  // namespace tool
