#include <algorithm>

#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "control/arrival.hpp"
#include "control/client.hpp"
#include "output/event_text.hpp"
#include "output/print.hpp"
#include "output/table.hpp"

namespace tool {

namespace {

using nlohmann::json;

/// Whether a node can be stopped without loss.
struct can_stop_options {
  common_options common;
  bool wait = false;
};

/// How long the agent waits for answers of the other agents of the chain. Healthy agents answer at once.
constexpr artillery::duration answers_wait = std::chrono::seconds{1};

struct stop_answer {
  std::string missing;  ///< why no agent should be stopped; empty if one can be stopped
  std::string votes;    ///< which votes are lost when their agents stop; empty if none are
};

stop_answer ask(control::client& agent, const can_stop_options& options) {
  const json status = agent.request({{"op", "status"}}, options.common.timeout).head;
  if (!status.contains("stop_remark"))
    throw failure{exit_code::failed,
                  "the agent runs an older release without can-stop. Ask an agent that is already upgraded. If there "
                  "is none, check that `artillery chain status` lists all agents as head, middle or tail"};
  const artillery::duration wait = std::min<artillery::duration>(options.common.timeout, answers_wait);
  return {.missing = output::field_text(agent.request({{"op", "can_stop"}}, wait).head, "missing"),
          .votes = output::field_text(status, "vote_remark")};
}

exit_code run_can_stop(const can_stop_options& options) {
  const artillery::time_point deadline = artillery::clock::now() + options.common.timeout;
  const std::string path = options.common.socket_path();
  control::client agent = options.wait ? control::connect_when_there(path, deadline) : control::client{path};
  stop_answer answer = ask(agent, options);
  if (options.wait && !answer.missing.empty()) {
    control::client events{path};
    (void)events.request({{"op", "watch"}, {"kinds", {"chain", "member"}}}, options.common.timeout);
    while (!(answer = ask(agent, options)).missing.empty() && artillery::clock::now() < deadline)
      events.wait_for_news(deadline);
  }
  const auto& [missing, votes] = answer;
  const bool can_stop = missing.empty();
  const std::string yes =
      "any one agent of the chain can be stopped" + (votes.empty() ? "" : ", but " + output::printable(votes)) + "\n";
  output::print(options.common.format, {{"can_stop", can_stop}, {"missing", missing}, {"vote_remark", votes}},
                can_stop ? yes : "");
  if (can_stop) return exit_code::done;
  throw failure{options.wait ? exit_code::timed_out : exit_code::failed,
                "do not stop any agent now: " + output::printable(missing)};
}

}  // namespace

void add_can_stop_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<can_stop_options>();
  CLI::App* can_stop =
      app.add_subcommand("can-stop", "Tell whether any one agent of the chain can be stopped without loss");
  can_stop->footer(
      R"(Exit code 0: yes. Exit code 1: no; the message says what is missing, a complete copy or a voter. In a rolling
restart, run this command after each restarted agent, before you stop the next one. With sharding, every shard must
be fully replicated, and the root must be able to lose a node.

Examples:
  artillery can-stop
  artillery can-stop --wait --timeout 10m && systemctl restart artillery)");
  can_stop->add_flag("--wait", options->wait,
                     "Wait until an agent can be stopped; exit code 4 if that takes longer than --timeout");
  add_timeout_option(*can_stop, options->common);
  add_common_options(*can_stop, options->common);
  can_stop->callback([options, &chosen] { chosen = make_command<run_can_stop>(*options); });
}

}  // namespace tool
