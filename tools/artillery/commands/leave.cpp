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

failure still_leaving(const leave_options& options) {
  const std::string remark = remark_of(options);
  return failure{
      exit_code::timed_out,
      "the agent did not end within " + to_text(options.common.timeout) + (remark.empty() ? "" : ": it is " + remark) +
          "; it continues to leave. If it returns with its directory, `artillery leave --restart` ends it at once, "
          "and the cluster may stop until then. Otherwise `artillery leave --force` does, which may lose data"};
}

/// Returns the reply, which comes when the agent no longer waits for others. Agents up to 0.5 reply at once.
nlohmann::json request_leave(control::client& client, const leave_options& options) {
  nlohmann::json request{{"op", "leave"}, {"wait", true}};
  if (!options.reason.empty()) request["reason"] = bytes_to_json(options.reason);
  if (options.force) request["force"] = true;
  if (options.restart) request["restart"] = true;
  try {
    return client.request_at_most(request, options.common.timeout).head;
  } catch (const failure& failed) {
    if (failed.code() == exit_code::timed_out) throw still_leaving(options);
    if (failed.code() != exit_code::unreachable) throw;
    throw failure{exit_code::failed,
                  "the agent has ended before it had left its cluster: keep its directory, and see its log"};
  }
}

exit_code run_leave(const leave_options& options) {
  const artillery::time_point deadline = artillery::clock::now() + options.common.timeout;
  control::client client{options.common.socket_path()};
  const nlohmann::json reply = request_leave(client, options);
  if (options.restart && !reply.contains("restart"))
    output::print_to_error("artillery: warning: " +
                           std::string{"the agent runs an older release, and leaves as without --restart"} + "\n");
  if (!(reply.value("embedded", false) ? client.wait_for_close(deadline) : client.wait_for_end(deadline)))
    throw still_leaving(options);
  const std::string lack = output::field_text(reply, "lacks");
  if (!lack.empty())
    output::print_to_error("artillery: warning: " +
                           std::string{lack + (options.restart ? "" : ". If the agent has a directory, keep it")} +
                           "\n");
  nlohmann::json result{{"left", true}};
  if (!lack.empty()) result["lacks"] = lack;
  output::print(options.common.format, result, {});
  return exit_code::done;
}

}  // namespace

void add_leave_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<leave_options>();
  CLI::App* leave = app.add_subcommand("leave", "Make the agent leave its cluster and exit");
  leave->footer(
      R"(The other members report that the agent left, not that it failed. If the cluster needs the agent's copy or vote, it
first waits until another agent has taken it; `artillery status` shows the progress. If none can, it leaves anyway, and
the command warns of what the cluster lacks. So only a finished `artillery drain` proves that a disk may go.
The command waits until the agent's process has ended. If that takes longer than --timeout, the exit code is 4 and the
agent continues to leave. For a node that is embedded in another program, it waits only until the node has ended.

Examples:
  artillery leave
  artillery leave --restart         at once, for a reboot or a shutdown; shards wait for the agent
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
  leave->add_flag("--restart", options->restart, "Leave at once, since the agent returns with its directory");
  add_timeout_option(*leave, options->common);
  add_common_options(*leave, options->common);
  leave->callback([options, &chosen] { chosen = make_command<run_leave>(*options); });
}

}  // namespace tool
