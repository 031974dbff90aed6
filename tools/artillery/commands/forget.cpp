#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "control/client.hpp"
#include "output/print.hpp"
#include "output/table.hpp"

namespace tool {

namespace {

using nlohmann::json;

/// Removes a member that failed or left from the lists of all members.
struct forget_options {
  common_options common;
  std::string member;  ///< a name, an id, or the start of an id
};

exit_code run_forget(const forget_options& options) {
  control::client client{options.common.socket_path()};
  const control::message reply = client.request({{"op", "forget"}, {"member", options.member}}, options.common.timeout);
  const json removed = reply.head.value("removed", json::object());  // missing in the reply of an earlier agent
  std::string text = "removed " + output::printable(removed.value("name", options.member));
  if (removed.contains("id")) text += ", id " + removed.value("id", "");
  if (removed.contains("address")) text += ", at " + removed.value("address", "");
  output::print(options.common.format, removed, text + "\n");
  return exit_code::done;
}

}  // namespace

void add_forget_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<forget_options>();
  CLI::App* forget =
      app.add_subcommand("forget", "Remove a member that failed or left from the lists of all members at once");
  forget->footer(
      R"(Without this command, members that failed or left are listed for ten minutes (`artillery members --all`). If the member
is in fact alive, it joins again. The chain does not change: `artillery chain remove` removes a replica.
If a present and a departed member have the same name, the departed one is removed.

Examples:
  artillery forget b
  artillery forget 3f2a)");
  forget->add_option("MEMBER", options->member, "The member to remove")->type_name("NAME|ID")->required();
  add_common_options(*forget, options->common);
  forget->callback([options, &chosen] { chosen = make_command<run_forget>(*options); });
}

}  // namespace tool
