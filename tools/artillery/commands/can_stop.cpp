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
  std::string missing;    ///< why no agent should be stopped; empty if one can be stopped
  std::string votes;      ///< which votes are lost when their agents stop; empty if none are
  bool is_spare = false;  ///< the chain does not need the agent that was asked
};

/// Whether the agent has no replica and no vote in a healthy, settled cluster. Otherwise a repair may need it.
bool is_unneeded_spare(const json& status) {
  const auto has = [](const json& parent, const char* list, const auto& matches) {
    const json all = parent.value(list, json::array());
    return std::any_of(all.begin(), all.end(), matches);
  };
  const auto is_own = [&status](const json& node) { return node.at("id") == status.at("id"); };
  const auto is_own_and_drained = [&is_own](const json& node) {
    return is_own(node) && node.value("draining", false) && node.value("replicas", 0) == 0;
  };
  const auto is_obstacle = [](const json& found) {
    return found.value("forbids_stop", false) && output::field_text(found, "code") != "stop_unsafe";
  };
  if (!status.value("healthy", false) || !output::field_text(status, "pending_changes").empty() ||
      has(status, "findings", is_obstacle))
    return false;
  const json& chain = status.at("chain");
  if (has(chain, "replicas", is_own) || has(chain, "learners", is_own) || has(chain, "voters", is_own)) return false;
  return status.contains("chains") ? has(status.at("chains"), "nodes", is_own_and_drained) : chain.contains("replicas");
}

stop_answer ask(control::client& agent, const can_stop_options& options) {
  const json status = agent.request({{"op", "status"}}, options.common.timeout).head;
  if (!status.contains("stop_remark"))
    throw failure{exit_code::failed,
                  "the agent runs an older release without can-stop. Ask an agent that is already upgraded. If there "
                  "is none, check that `artillery chain status` lists all agents as head, middle or tail"};
  const artillery::duration wait = std::min<artillery::duration>(options.common.timeout, answers_wait);
  return {.missing = output::field_text(agent.request({{"op", "can_stop"}}, wait).head, "missing"),
          .votes = output::field_text(status, "vote_remark"),
          .is_spare = is_unneeded_spare(status)};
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
  const auto& [missing, votes, is_spare] = answer;
  const bool can_stop = missing.empty();
  const std::string yes =
      "any one agent of the chain can be stopped" + (votes.empty() ? "" : ", but " + output::printable(votes)) + "\n";
  output::print(options.common.format, {{"can_stop", can_stop}, {"missing", missing}, {"vote_remark", votes}},
                can_stop ? yes : "");
  if (can_stop) return exit_code::done;
  const char* verdict =
      is_spare ? "this agent has no replica and no vote, so it can be stopped. Do not stop a replica or voter now: "
               : "do not stop any agent now: ";
  throw failure{options.wait ? exit_code::timed_out : exit_code::failed, verdict + output::printable(missing)};
}

}  // namespace

void add_can_stop_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<can_stop_options>();
  CLI::App* can_stop =
      app.add_subcommand("can-stop", "Tell whether any one agent of the chain can be stopped without loss");
  can_stop->footer(
      R"(Exit code 0: yes. Exit code 1: no; the message says what is missing, a complete copy or a voter. In a rolling
restart, run this command after each restarted agent, before you stop the next one.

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
