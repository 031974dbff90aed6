#include "commands/leave.hpp"

#include "artillery/node/types.hpp"
#include "byte_json.hpp"
#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "command_line/verbatim_words.hpp"
#include "control/client.hpp"
#include "output/event_text.hpp"
#include "output/print.hpp"

namespace tool {

namespace {

/// What the agent waits for; empty if it does not answer any more.
std::string remark_of(const leave_options& options) {
  try {
    control::client agent{options.common.socket_path()};
    return output::field_text(agent.request({{"op", "status"}}, std::chrono::seconds{1}).head, "leave_remark");
  } catch (const failure&) {
    return {};
  }
}

exit_code run_leave(const leave_options& options) {
  const artillery::time_point deadline = artillery::clock::now() + options.common.timeout;
  control::client client{options.common.socket_path()};
  nlohmann::json request{{"op", "leave"}};
  if (!options.reason.empty()) request["reason"] = bytes_to_json(options.reason);
  if (options.force) request["force"] = true;
  const bool is_embedded = client.request(request, options.common.timeout).head.value("embedded", false);
  if (!(is_embedded ? client.wait_for_close(deadline) : client.wait_for_end(deadline))) {
    const std::string remark = remark_of(options);
    throw failure{exit_code::timed_out, "the agent did not end within " + to_text(options.common.timeout) +
                                            (remark.empty() ? "" : ": it is " + remark) +
                                            "; it continues to leave. `artillery leave --force` ends it at once"};
  }
  output::print(options.common.format, {{"left", true}}, {});
  return exit_code::done;
}

}  // namespace

void add_leave_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<leave_options>();
  CLI::App* leave = app.add_subcommand("leave", "Make the agent leave its cluster and exit");
  leave->footer(
      R"(The other members report that the agent left, not that it failed. If the agent has the last complete copy of the
chain's data, it first waits until another agent has one; `artillery status` shows the progress. The command waits
until the agent's process has ended. If that takes longer than --timeout, the exit code is 4 and the agent continues
to leave. For a node that is embedded in another program, the command waits only until the node has ended.

Examples:
  artillery leave
  artillery leave --force           at once; the data is lost if no other agent has a complete copy
  artillery leave --reason upgrade
  artillery leave --name b --timeout 30s)");
  allow_any_text(leave->add_option("--reason", options->reason, "Reason that the other members see, at most 64 bytes"))
      ->type_name("TEXT")
      ->check(CLI::Validator(
          [](const std::string& text) {
            return text.size() > artillery::membership::leave_reason_size_max
                       ? "has " + std::to_string(text.size()) + " bytes: expected at most 64"
                       : std::string{};
          },
          ""));
  leave->add_flag("--force", options->force, "Leave at once, even with the last complete copy of the chain's data");
  add_timeout_option(*leave, options->common);
  add_common_options(*leave, options->common);
  leave->callback([options, &chosen] { chosen = make_command<run_leave>(*options); });
}

}  // namespace tool
