#include <algorithm>
#include <utility>

#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "control/client.hpp"
#include "output/event_text.hpp"
#include "output/print.hpp"
#include "output/progress_line.hpp"
#include "output/table.hpp"

namespace tool {

namespace {

using nlohmann::json;
using output::field_text;

/// Moves all replicas away from a node.
struct drain_command_options {
  common_options common;
  std::string node;  ///< a name, an id, or the start of an id; empty: the agent's own
  bool undoes = false;
  bool does_not_wait = false;
};

/// Longer than the agent waits for the table.
constexpr artillery::duration drain_request_timeout = std::chrono::seconds{10};

/// What an agent knows about the node that is drained.
struct drain_progress {
  std::string name;
  std::uint64_t replicas = 0;
  bool is_draining = true;
  bool votes = false;
  bool holds_root = false;
  bool has_root = true;
  bool moves_votes = false;     ///< false for agents up to 0.3
  bool has_successor = false;   ///< another node can take its place in the root
  bool has_lost_shard = false;  ///< the node may have kept the best copy that is left of it
  std::string obstacle{};       ///< the agent's first remark, warning or pending change

  [[nodiscard]] bool is_finished() const noexcept {
    return replicas == 0 && !has_lost_shard && !((votes || holds_root) && moves_votes && has_successor);
  }
};

/// `list` is "voters" or "replicas".
bool root_lists(const json& status, const char* list, const std::string& id) {
  const json nodes = status.at("chain").value(list, json::array());
  return std::any_of(nodes.begin(), nodes.end(), [&id](const json& each) { return field_text(each, "id") == id; });
}

/// The agent has checked that a successor exists.
drain_progress progress_in_only_chain(drain_progress found, const json& status, const std::string& id) {
  const json drained = status.at("chain").value("drained", json::array());
  found.is_draining = std::find(drained.begin(), drained.end(), id) != drained.end();
  found.replicas = std::exchange(found.holds_root, false) ? 1 : 0;
  found.moves_votes = found.has_successor = true;
  found.has_root = false;
  found.obstacle = field_text(status, "pending_changes");
  return found;
}

/// `name`: as the user has given it, if at all.
drain_progress ask_progress(control::client& agent, const std::string& id, const std::string& name) {
  const json status = agent.request({{"op", "status"}}, drain_request_timeout).head;
  drain_progress found{output::printable(name.empty() ? field_text(status, "name") : name)};
  found.votes = root_lists(status, "voters", id);
  found.holds_root = root_lists(status, "replicas", id);
  if (!status.contains("chains")) return progress_in_only_chain(std::move(found), status, id);
  const json& chains = status.at("chains");
  found.moves_votes = status.contains("root_size");
  const char* place = found.votes ? "voters" : "replicas";
  found.has_successor =
      status.at("chain").value(place, json::array()).size() > status.value("root_size", std::size_t{0});
  bool is_present = false;
  for (const json& node : chains.at("nodes")) {
    if (node.value("present", false) && !node.value("draining", false) &&
        !root_lists(status, place, field_text(node, "id")))
      found.has_successor = true;
    if (field_text(node, "id") != id) continue;
    if (!field_text(node, "name").empty()) found.name = output::printable(field_text(node, "name"));
    found.replicas = node.value("replicas", std::uint64_t{0});
    found.is_draining = node.value("draining", false);
    is_present = node.value("present", false);
  }
  const json& shards = chains.at("chains");
  const auto is_lost = [](const json& each) { return each.value("copies", std::uint64_t{1}) == 0; };
  found.has_lost_shard = is_present && std::any_of(shards.begin(), shards.end(), is_lost);
  found.obstacle = field_text(chains, "remark");
  if (found.obstacle.empty() && !chains.at("warnings").empty())
    found.obstacle = chains.at("warnings").front().get<std::string>();
  if (found.obstacle.empty()) found.obstacle = field_text(status, "pending_changes");
  return found;
}

std::string holding_text(const drain_progress& now) {
  if (now.replicas == 0 && now.has_lost_shard)
    return now.name + " may have the last copy of a shard that no replica serves";
  if (now.replicas == 0)
    return now.name + (!now.has_root ? " still votes"
                       : now.votes   ? " still votes in the root"
                                     : " still holds a replica of the root");
  return now.name + " still holds " + std::to_string(now.replicas) + (now.replicas == 1 ? " replica" : " replicas");
}

drain_progress wait_until_empty(control::client& agent, const std::string& id, const std::string& name,
                                artillery::time_point deadline) {
  for (progress_line line;; agent.wait_for_news(deadline)) {
    drain_progress now = ask_progress(agent, id, name);
    if (!now.is_draining) throw failure{exit_code::failed, "another command has undone the drain of " + now.name};
    if (now.is_finished()) return now;
    if (artillery::clock::now() >= deadline) {
      throw failure{exit_code::timed_out, holding_text(now) + "; the drain continues. " +
                                              (now.obstacle.empty() ? "`artillery status` shows the moves"
                                                                    : output::printable(now.obstacle))};
    }
    line.show(holding_text(now));
  }
}

std::string outcome_text(const drain_progress& now) {
  if (!now.is_draining) return now.name + " is not drained, so it can get replicas\n";
  if (!now.is_finished()) return holding_text(now) + '\n';
  if (!now.votes && !now.holds_root) return now.name + " holds no replicas and no vote\n";
  const std::string text = now.name + " holds no data\n" + holding_text(now);
  if (!now.moves_votes)
    return text + ". Before you remove it for good, run `artillery chain replace " + now.name + " OTHER`\n";
  return text +
         ", since no other node can take its place. Before you remove it for good, start another node, or shrink the "
         "root with `artillery resize`\n";
}

exit_code run_drain(const drain_command_options& options) {
  const artillery::time_point deadline = artillery::clock::now() + options.common.timeout;
  control::client agent{options.common.socket_path()};
  // With one chain, the reply follows the copy at the successor.
  const bool has_many = agent.request({{"op", "status"}}, drain_request_timeout).head.contains("chains");
  const artillery::duration patience = has_many ? drain_request_timeout : options.common.timeout;
  json request{{"op", "drain"}, {"undo", options.undoes}};
  if (!options.node.empty()) request["node"] = options.node;
  const std::string id = field_text(agent.request(std::move(request), patience).head, "id");
  const drain_progress now = options.undoes || options.does_not_wait
                                 ? ask_progress(agent, id, options.node)
                                 : wait_until_empty(agent, id, options.node, deadline);
  output::print(options.common.format,
                {{"id", id}, {"draining", now.is_draining}, {"replicas", now.replicas}, {"votes", now.votes}},
                outcome_text(now));
  return exit_code::done;
}

}  // namespace

void add_drain_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<drain_command_options>();
  CLI::App* drain = app.add_subcommand("drain", "Move all replicas and the vote away from a node");
  drain->footer(
      R"(The node gets no new replicas until --undo, also after a restart. A node that is absent is replaced at once.
The command waits until the node holds no replica and no vote. If that takes longer than --timeout, the exit code is 4
and the drain continues; with one chain, repeat the command. It is refused if too few nodes would remain. If no other
node can take a vote in the root, the node keeps it, and the command says so.

Examples:
  artillery drain && artillery leave        remove this agent from the cluster
  artillery drain db7 --no-wait
  artillery drain db7 --undo)");
  drain->add_option("NODE", options->node, "The node; by default that of the agent")->type_name("NAME|ID");
  drain->add_flag("--undo", options->undoes, "Let the node take replicas again");
  drain->add_flag("--no-wait", options->does_not_wait,
                  "End as soon as the drain is stored. With one chain, that follows the successor's copy");
  options->common.timeout = std::chrono::hours{1};
  add_timeout_option(*drain, options->common);
  add_common_options(*drain, options->common);
  drain->callback([options, &chosen] { chosen = make_command<run_drain>(*options); });
}

}  // namespace tool
