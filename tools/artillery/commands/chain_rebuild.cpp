#include "commands/chain_rebuild.hpp"

#include <chrono>
#include <memory>
#include <string>

#include "command_line/shared_options.hpp"
#include "control/client.hpp"
#include "output/event_text.hpp"
#include "output/print.hpp"
#include "output/table.hpp"

namespace tool {

namespace {

using nlohmann::json;
using output::field_text;

struct chain_rebuild_options {
  common_options common;
  bool confirmed = false;
  bool other_clusters = false;
};

constexpr const char* rebuild_terms =
    R"(Each shard continues from the most complete copy at a running node. Acknowledged writes that only missing
nodes have are lost to the shard. Such nodes join when they return, and set these writes aside. That includes nodes
that still run behind a network partition. So start or reconnect all nodes that you can first. A shard without a copy
begins empty. Do not restart nodes with --in-memory: they would lose their copies.)";

std::string rebuild_text(const json& report) {
  output::table table{{"SHARD", "CONTINUES AT", "EPOCH", "LAST RECORD", "COPIES FOUND"}};
  std::size_t index = 0;
  for (const json& each : report.at("chains")) {
    const bool is_empty = each.at("last") == 0;
    table.add({std::to_string(index++), field_text(each, "name"), is_empty ? "-" : field_text(each, "epoch"),
               is_empty ? "none: empty" : field_text(each, "last"), field_text(each, "copies")});
  }
  std::string text = table.text();
  for (const json& each : report.at("warnings")) text += "warning: " + each.get<std::string>() + '\n';
  return text;
}

exit_code run_chain_rebuild(const chain_rebuild_options& options) {
  control::client agent{options.common.socket_path()};
  output::print_to_error("asking all nodes for their copies …\n");
  const json request{{"op", "rebuild"}, {"confirmed", options.confirmed}, {"other_clusters", options.other_clusters}};
  const json report = agent.request(request, options.common.timeout).head;
  output::print(options.common.format,
                {{"rebuilt", options.confirmed}, {"chains", report.at("chains")}, {"warnings", report.at("warnings")}},
                rebuild_text(report) + (options.confirmed ? "The placement table is rebuilt.\n" : ""));
  if (options.confirmed) return exit_code::done;
  output::print_to_error('\n' + std::string{rebuild_terms} + "\n\nNothing was done. Add --yes to do it.\n");
  return exit_code::not_confirmed;
}

}  // namespace

void add_chain_rebuild_command(CLI::App& chain, std::optional<command>& chosen) {
  auto options = std::make_shared<chain_rebuild_options>();
  CLI::App* rebuild =
      chain.add_subcommand("rebuild", "Rebuild a lost placement table, or a lost root, from the nodes' directories");
  rebuild->footer(rebuild_terms);
  rebuild->add_flag("--yes", options->confirmed,
                    "Rebuild the placement table. Without --yes only shows the copies and what may be missing, and "
                    "exits with code 8");
  rebuild->add_flag("--other-clusters", options->other_clusters,
                    "Nodes with other keys belong to other clusters, and are not the missing voters of the root");
  options->common.timeout = std::chrono::minutes{10};
  add_timeout_option(*rebuild, options->common);
  add_common_options(*rebuild, options->common);
  rebuild->callback([options, &chosen] { chosen = make_command<run_chain_rebuild>(*options); });
}

}  // namespace tool
