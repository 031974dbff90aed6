#include <memory>
#include <string>

#include "artillery/node/types.hpp"
#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "control/client.hpp"
#include "output/event_text.hpp"
#include "output/print.hpp"

namespace tool {

namespace {

struct recover_command_options {
  common_options common;
  bool confirmed = false;
  bool other_clusters = false;
};

nlohmann::json request_recovery(const recover_command_options& options) {
  control::client agent{options.common.socket_path()};
  if (!agent.request({{"op", "status"}}, options.common.timeout)
           .head.value("chain", nlohmann::json::object())
           .contains("drained"))
    throw failure{exit_code::failed,
                  "the agent runs an older release: finish the upgrade, or use `artillery chain restart`, `chain "
                  "repair --force` or `chain rebuild`"};
  output::print_to_error("asking all nodes for their copies …\n");
  const nlohmann::json request{
      {"op", "recover"}, {"confirmed", options.confirmed}, {"other_clusters", options.other_clusters}};
  return agent.request(request, options.common.timeout).head;
}

exit_code run_recover(const recover_command_options& options) {
  nlohmann::json report = request_recovery(options);
  report.erase("ok");
  report["recovered"] = options.confirmed;
  const std::string plan =
      output::field_text(report, "copies") + '\n' + output::field_text(report, "explanation") + '\n';
  output::print(options.common.format, report,
                plan + (options.confirmed ? "Done. Start new nodes for those that are lost. `artillery chain wait` "
                                            "returns when all copies are in place.\n"
                                          : ""));
  if (options.confirmed) return exit_code::done;
  output::print_to_error("\nNothing was done. Add --yes to do it.\n");
  return exit_code::not_confirmed;
}

}  // namespace

void add_recover_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<recover_command_options>();
  CLI::App* recover = app.add_subcommand(
      "recover", "Recover from the loss of a majority of the voters, all replicas, or the placement table");
  recover->footer(
      R"(Use it when a chain has lost all its replicas, the majority of the voters is gone for good, or the placement
table is lost. Start all agents that you can first. The command compares their copies, and refuses at an agent with a
lesser one, or while the cluster can repair itself. The other agents then join automatically.
Examples:
  artillery recover          show the copies, the step, and what may be lost
  artillery recover --yes)");
  recover->add_flag("--yes", options->confirmed, "Recover. Without --yes only shows the plan, and exits with code 8");
  recover->add_flag("--other-clusters", options->other_clusters,
                    "Nodes with other keys belong to other clusters, and are not the missing agents");
  options->common.timeout = artillery::recover_options{}.timeout;
  add_timeout_option(*recover, options->common);
  add_common_options(*recover, options->common);
  recover->callback([options, &chosen] { chosen = make_command<run_recover>(*options); });
}

}  // namespace tool
