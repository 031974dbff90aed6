#include <algorithm>
#include <set>
#include <utility>

#include "byte_json.hpp"
#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "control/arrival.hpp"
#include "control/client.hpp"
#include "output/chains_text.hpp"
#include "output/event_text.hpp"
#include "output/print.hpp"
#include "output/replica_text.hpp"
#include "output/table.hpp"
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

/// Returns the size of the only chain, or of the root. Agents up to 0.3 report only `expect`.
std::size_t own_chain_size(const json& status) {
  return status.value(status.contains("chains") ? "root_size" : "size", status.value("expect", std::size_t{0}));
}

std::string replicas_text(const json& status) {
  const json replicas = status.value("chain", json::object()).value("replicas", json::array());
  const std::size_t size = own_chain_size(status);
  std::string text;
  for (const json& replica : replicas) text += (text.empty() ? "" : " → ") + field_text(replica, "id").substr(0, 8);
  if (replicas.size() < size)
    text += " (" + std::to_string(size - replicas.size()) + " of " + std::to_string(size) + " copies missing)";
  return text;
}

std::string voters_text(const json& status) {
  std::string text;
  for (const json& voter : status.at("chain").value("voters", json::array()))
    text += (text.empty() ? "" : ", ") + field_text(voter, "id").substr(0, 8);
  return text.empty() ? "none" : text;
}

void list_node(output::listing& listing, const json& status) {
  listing.add("node", field_text(status, "name") + " (" + field_text(status, "id") + ")");
  listing.add("cluster", field_text(status, "cluster"));
  listing.add("version", field_text(status, "version") + ", pid " + field_text(status, "pid"));
  listing.add("membership", field_text(status, "membership"));
  const std::string advertised = field_text(status, "advertised");
  if (!advertised.empty() && advertised != field_text(status, "membership")) listing.add("advertised", advertised);
  if (const std::string trouble = field_text(status, "address_remark"); !trouble.empty())
    listing.add("address", trouble);
  listing.add("replication", field_text(status, "replication"));
}

/// Returns the highest severity with the codes for the troubleshooting page, or "ok".
std::string health_line(const json& findings) {
  std::set<std::string> seen;
  std::string codes;
  bool is_critical = false;
  for (const json& each : findings) {
    const std::string severity = field_text(each, "severity");
    const std::string code = field_text(each, "code");
    is_critical = is_critical || severity == "critical";
    if (severity != "notice" && seen.insert(code).second) codes += (codes.empty() ? "" : ", ") + code;
  }
  return codes.empty() ? "ok" : (is_critical ? "critical: " : "degraded: ") + codes;
}

/// Shows each text once. Agents up to 0.3 have only alarms and warnings.
void list_problems(output::listing& listing, const json& status) {
  std::set<std::string> shown{chain_remark(status), field_text(status, "address_remark")};
  if (!status.contains("chains")) shown.insert(field_text(status, "write_remark"));
  const auto add = [&](const char* label, const std::string& text) {
    if (shown.insert(text).second) listing.add(label, text);
  };
  if (status.contains("findings")) listing.add("health", health_line(status.at("findings")));
  for (const json& alarm : status.value("alarms", json::array())) add("alarm", alarm.get<std::string>());
  bool has_private_chain = false;
  for (const json& each : status.value("findings", json::array())) {
    // Each default node reports this, with the same long remedy.
    if (field_text(each, "code") == "private_chain" && std::exchange(has_private_chain, true))
      shown.insert(field_text(each, "text"));
    // The line of the chain's state has this agent's findings about a missing chain, with their possible causes.
    const bool is_in_state = !is_formed(status) && !each.value("remote", false);
    if (field_text(each, "severity") != "notice" && !is_in_state)
      add(field_text(each, "code") == "data_set_aside" ? "alarm" : "warning", field_text(each, "text"));
    const std::string code = field_text(each, "code");
    const bool needs_action = code == "settings_differ" || code == "node_drained" || code == "state_machine_unchecked";
    if (field_text(each, "severity") == "notice" && needs_action) add("notice", field_text(each, "text"));
  }
  for (const json& part : {status, status.value("chains", json::object())}) {
    for (const json& warning : part.value("warnings", json::array())) add("warning", warning.get<std::string>());
  }
  if (const std::string pending = field_text(status, "pending_changes"); !pending.empty() && is_formed(status))
    add("pending", pending);
  if (const std::string leaving = field_text(status, "leave_remark"); !leaving.empty()) listing.add("leaving", leaving);
}

std::string chain_state_line(const json& status) {
  if (!is_formed(status) && status.value("ready", false)) return "none, and none is needed";
  const std::string remark = chain_remark(status);
  return field_text(status.value("chain", json::object()), "state") + (remark.empty() ? "" : ": " + remark);
}

void list_log(output::listing& listing, const json& log) {
  // A node that has not reached its chain does not know where the log ends.
  const bool knows_end = log.value("committed", std::uint64_t{0}) >= log.value("applied", std::uint64_t{0});
  listing.add("log", field_text(log, "state") + ", " + field_text(log, "applied") +
                         (knows_end ? " of " + field_text(log, "committed") : "") + " entries applied" +
                         (log.value("follower", false) ? ", as a follower" : ""));
  if (log.value("term", std::uint64_t{0}) == 0) return;
  const bool has_leader = log.value("leader", json{}).is_string();
  listing.add("leader", (has_leader ? field_text(log, "leader").substr(0, 8) + " in term " : "none since term ") +
                            field_text(log, "term"));
}

void list_only_chain(output::listing& listing, const json& status) {
  const json chain = status.value("chain", json::object());
  const json replica = status.value("replica", json::object());
  listing.add("members", field_text(status, "members") + " present, " + std::to_string(own_chain_size(status)) +
                             " expected in the chain");
  listing.add("chain", chain_state_line(status));
  list_problems(listing, status);
  if (is_formed(status)) {
    listing.add("replicas", replicas_text(status));
    listing.add("voters", voters_text(status));
    listing.add("role", field_text(chain, "role") + copy_progress(replica));
    listing.add("epoch", field_text(chain, "epoch"));
  }
  if (replica.value("epoch", std::uint64_t{0}) > 0) {
    listing.add("last", field_text(replica, "last"));
    listing.add("commit", field_text(replica, "commit"));
    listing.add("dirty", field_text(replica, "dirty_objects") + " keys");
  }
  if (const json log = status.value("log", json{}); log.is_object()) list_log(listing, log);
  if (chain.contains("epoch")) listing.add("writes", writes_text(status));
  for (const json& one : status.value("figures", json::array())) listing.add("replica", figures_text(one));
}

void list_many_chains(output::listing& listing, const json& status) {
  listing.add("members", field_text(status, "members") + " present");
  listing.add("state", chain_state_line(status));
  list_problems(listing, status);
  listing.add("shards", chains_summary(status.at("chains")));
  if (!status.at("chain").contains("epoch")) return;
  listing.add("root", replicas_text(status));
  listing.add("voters", voters_text(status));
}

std::string status_text(const json& status) {
  output::listing listing;
  list_node(listing, status);
  status.contains("chains") ? list_many_chains(listing, status) : list_only_chain(listing, status);
  const json counters = status.value("counters", json::object());  // a name: items() refers to it
  for (const auto& [name, value] : counters.items()) listing.add(name, to_line(value));
  if (!status.contains("chains") || !knows_any_view(status.at("chains"))) return listing.text();
  return listing.text() + '\n' + hosts_table(status.at("chains")) + '\n' + short_chains_table(status.at("chains"));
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
      R"(With sharding, the numbers of keys include the pieces of large values. Above 16 shards, only those that move or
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
