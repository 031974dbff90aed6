#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "control/arrival.hpp"
#include "control/client.hpp"
#include "output/event_text.hpp"
#include "output/print.hpp"
#include "output/status_text.hpp"
#include "output/wait_reporter.hpp"

namespace tool {

namespace {

using nlohmann::json;
using output::field_text;

struct status_options {
  common_options common;
  bool wait = false;
  bool counters = false;
};

json ask_status(control::client& agent, const status_options& options, bool surveys = true) {
  const bool has_time = options.common.timeout >= std::chrono::seconds{1};  // a survey may take 750 ms
  const json request{{"op", "status"}, {"counters", options.counters}, {"survey", surveys && has_time}};
  json reply = agent.request(request, options.common.timeout).head;
  reply.erase("ok");
  return reply;
}

bool is_formed(const json& status) {
  return field_text(status.value("chain", json::object()), "state") == "formed";
}

/// A survey of many chains may find a problem that the agent did not know.
std::string chain_remark(const json& status) {
  const std::string own = field_text(status.value("chain", json::object()), "remark");
  return own.empty() ? field_text(status.value("chains", json::object()), "remark") : own;
}

/// Agents up to 0.3 have no findings. Each of two chains is ready, but has a remark.
bool is_serving(const json& status) {
  return status.value("ready", is_formed(status)) && (!is_formed(status) || chain_remark(status).empty());
}

std::string why_not_serving(const json& status) {
  if (std::string remark = chain_remark(status); !remark.empty()) return remark;
  for (const json& each : status.value("findings", json::array())) {
    if (each.value("stops_writes", false) || each.value("stops_reads", false)) return field_text(each, "text");
  }
  return {};
}

std::string remark_of(bool is_formed, const std::string& remark) {
  return is_formed ? remark : "no chain is in force: " + remark;
}

/// Subscribes to changes of the chain. Returns false if the agent refuses that, since it has too many connections.
bool watch_chain(control::client& events, artillery::duration timeout) {
  try {
    (void)events.request({{"op", "watch"}, {"kinds", {"chain", "member"}}}, timeout);
    return true;
  } catch (const failure& failed) {
    if (failed.code() != exit_code::failed) throw;
    return false;
  }
}

/// Waits until the agent's chain serves. Returns nothing if the agent ended: another one may take its place.
std::optional<json> wait_at(const std::string& path, const status_options& options, artillery::time_point deadline,
                            wait_reporter& progress) {
  // Subscribes to events before it reads the status, so that no change is missed.
  control::client agent = control::connect_when_there(path, deadline);
  control::client events{path};
  try {
    // Without events, each wait lasts its longest time.
    control::client& news = watch_chain(events, options.common.timeout) ? events : agent;
    while (true) {
      json status = ask_status(agent, options, false);  // a survey asks all nodes
      if (is_serving(status)) status = ask_status(agent, options);
      const bool is_leaving = status.value("leaving", false);
      if (!is_leaving && is_serving(status)) return status;
      const std::string remark = why_not_serving(status);
      if (is_leaving && agent.wait_for_close(deadline)) return std::nullopt;
      if (artillery::clock::now() >= deadline)
        throw failure{exit_code::timed_out, is_leaving ? "the agent is leaving" : remark_of(is_formed(status), remark)};
      progress.show(is_leaving ? "the agent is leaving" : remark);
      news.wait_for_news(deadline);
    }
  } catch (const failure& failed) {
    if (failed.code() != exit_code::unreachable || !agent.wait_for_close(deadline)) throw;
    return std::nullopt;
  }
}

/// Waits until the agent runs and its chain is in force, and returns the status.
json wait_for_chain(const status_options& options) {
  const artillery::time_point deadline = artillery::clock::now() + options.common.timeout;
  wait_reporter progress;
  while (true) {
    if (auto status = wait_at(options.common.socket_path(), options, deadline, progress)) return *status;
  }
}

exit_code run_status(const status_options& options) {
  const json status = options.wait ? wait_for_chain(options) : [&] {
    control::client agent{options.common.socket_path()};
    return ask_status(agent, options);
  }();
  output::print(options.common.format, status, status_text(status));
  return exit_code::done;
}

}  // namespace

void add_status_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<status_options>();
  CLI::App* status = app.add_subcommand("status", "Show the state of the agent and its cluster");
  status->footer(
      R"(It begins with what works, and how many nodes may fail. Each problem follows, with its remedy.
With sharding, the numbers of keys include the pieces of large values. Above 16 shards, only those that move or
lack copies are listed; `artillery chain status` lists all.

Examples:
  artillery status
  artillery status --wait --timeout 1m        wait until the agent serves reads and writes
  artillery status -o json | jq .replica.commit)");
  status->add_flag("--wait", options->wait, "Wait until the agent has started and is ready, at most --timeout");
  status->add_flag("--counters", options->counters, "Also show all metrics");
  add_timeout_option(*status, options->common);
  add_common_options(*status, options->common);
  status->callback([options, &chosen] { chosen = make_command<run_status>(*options); });
}

}  // namespace tool
