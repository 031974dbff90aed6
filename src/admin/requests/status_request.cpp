#include <unistd.h>

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "admin/control/reply.hpp"
#include "admin/reports/chains_report.hpp"
#include "admin/reports/report.hpp"
#include "admin/reports/tolerance.hpp"
#include "admin/requests/handlers.hpp"
#include "admin/requests/request_fields.hpp"
#include "admin/text/byte_json.hpp"
#include "artillery/version.hpp"

// Requests that show the node's state, or end it.

namespace artillery::admin {

namespace {

using nlohmann::json;

/// A survey of the chains asks which replicas serve, so it may find an outage before any node has noticed it.
/// If this node is not ready, it knows the cause of a silent table better.
health_report with_outages(health_report known, const health_report& surveyed) {
  const bool is_ready = known.is_ready();
  // `recover` decides by such a survey, so only the survey can advise it.
  const finding* const outage = surveyed.find(finding_code::chain_unavailable);
  for (finding& each : known.findings) {
    if (each.code == finding_code::chain_unavailable)
      each.remedy = outage != nullptr ? outage->remedy : "A replica has answered since, so ask for the status again";
  }
  for (const finding& each : surveyed.findings) {
    const auto is_same = [&each](const finding& one) { return one.code == each.code && one.chain == each.chain; };
    if (each.stops_calls() && (each.chain || is_ready) && std::ranges::none_of(known.findings, is_same))
      known.findings.push_back(each);
  }
  return known;
}

/// The limits at which this node's replicas refuse clients or writes. 0 means that there is none.
json limits_report(const node_config& config) {
  // The budget does not count the objects of an engine.
  const bool has_budget = config.memory && !config.objects;
  return {{"clients_max", config.clients_max},
          {"objects_bytes", has_budget ? config.memory->used() : 0},
          {"objects_bytes_max", has_budget ? config.memory->limits().objects_bytes_max : 0},
          {"store_bytes_max", config.store_bytes_max}};
}

/// Returns the names and states of the nodes in the view, by id.
json peers_report(const cluster_state& state) {
  json peers = json::object();
  if (!state.chain) return peers;
  for (const auto* list : {&state.chain->replicas, &state.chain->learners, &state.chain->voters}) {
    for (const replication::member& each : *list) {
      const auto known = std::ranges::find(state.members, each.id.node, &membership::member::id);
      if (known == state.members.end()) continue;
      peers[to_string(known->id)] = {{"name", bytes_to_json(known->name)}, {"state", to_string(known->state)}};
    }
  }
  return peers;
}

void add_shards(json& reply, const cluster_state& state) {
  reply["chains"] = chains_report(state.shards);
  reply["chains"]["findings"] = findings_report(state.shards.health).at("findings");
}

void handle_status(served_node& node, const std::string& socket, const std::function<bool()>& is_leaving,
                   const control::message& request, const reply_handler& done) {
  const node_status status = node.status();
  json reply = status_report(node, status);
  reply["ok"] = true;
  reply["pid"] = ::getpid();
  reply["version"] = artillery::version_text;
  reply["socket"] = socket;
  reply["leaving"] = is_leaving();
  reply["limits"] = limits_report(node.configuration());
  const auto counters = request.head.find("counters");
  if (counters != request.head.end() && *counters == true) reply["counters"] = counters_report(node);
  cluster_state state{status.health,   node.members(),          node.chain(),
                      status.replicas, chains::status_of(node), node.configuration().replicas_min};
  reply["peers"] = peers_report(state);
  reply["failures_tolerated"] = failures_tolerated(state);
  if (state.shards.chains.empty()) return done(std::move(reply), std::nullopt);
  add_shards(reply, state);
  if (!flag_field(request.head, "survey")) return done(std::move(reply), std::nullopt);
  auto finish = [reply = std::move(reply), state = std::move(state), done](std::error_code error,
                                                                           const chains::status& found) mutable {
    if (!error) {
      state.shards = found;
      state.health = with_outages(std::move(state.health), found.health);
      add_shards(reply, state);
      reply.update(findings_report(state.health));
      reply["failures_tolerated"] = failures_tolerated(state);
    }
    done(std::move(reply), std::nullopt);
  };
  chains::async_survey(node, node.bind(std::move(finish)));
}

void handle_metrics(served_node& node, const control::message&, const reply_handler& done) {
  const artillery::node_status status = node.status();
  done({{"ok", true},
        {"cluster", bytes_to_json(status.cluster)},
        {"name", bytes_to_json(status.name)},
        {"metrics", metrics_report(node)}},
       std::nullopt);
}

/// Calls `handle`, after a survey if the request asks for one. A node that starts has a status, too. If the node ends
/// meanwhile, the connection closes without a reply.
void handle_after_survey(served_node& node,
                         const std::function<void(const control::message&, const reply_handler&)>& handle,
                         const control::message& request, const reply_handler& done) {
  if (!flag_field(request.head, "survey")) return handle(request, done);
  node.async_survey(node.bind([handle, request, done](std::error_code error) {
    if (!error || error == artillery::errc::not_running) handle(request, done);
  }));
}

void handle_can_stop(served_node& node, const control::message& request, const reply_handler& done) {
  node.async_can_stop(timeout_field(request.head), node.bind([done](std::error_code error, const std::string& missing) {
    if (error) return done(control::error_reply(error), std::nullopt);
    done({{"ok", true}, {"can_stop", missing.empty()}, {"missing", missing}}, std::nullopt);
  }));
}

/// Replies at once, or with "wait" when the node goes. The end of the process, or of an embedded node's connection,
/// shows that it is done.
void handle_leave(const served_node& node, const life_cycle& process, const control::message& request,
                  const reply_handler& done) {
  std::string reason = request.head.contains("reason") ? bytes_field(request.head, "reason") : std::string{};
  if (reason.size() > artillery::membership::leave_reason_size_max) {
    throw bad_field{"'reason' must have at most " + std::to_string(artillery::membership::leave_reason_size_max) +
                    " bytes"};
  }
  const bool restarts = flag_field(request.head, "restart");
  const auto how =
      artillery::leave_options{artillery::duration::max()}.force(flag_field(request.head, "force")).restart(restarts);
  const artillery::node_config& config = node.configuration();
  if (restarts && config.expect != 0 && (config.directory.empty() || !config.store_objects))
    throw bad_field{"this node keeps its data only in memory, so it cannot return with it. Leave without --restart"};
  if (process.is_embedded && node.status().membership.is_none())
    return done(
        control::error_reply("not_running", "the node has not started, so it cannot leave. Wait, or stop its program"),
        std::nullopt);
  const auto reply = [done, restarts, is_embedded = process.is_embedded](const std::string& lack) {
    done({{"ok", true}, {"embedded", is_embedded}, {"restart", restarts}, {"lacks", lack}}, std::nullopt);
  };
  // An agent that has not started ends without leaving.
  flag_field(request.head, "wait") && !node.status().membership.is_none() ? process.await_going(reply) : reply({});
  process.leave(std::move(reason), how);
}

}  // namespace

void add_status_handlers(dispatcher& to, served_node& node, const std::string& socket, const life_cycle& process) {
  to.add("status", std::bind_front(handle_after_survey, std::ref(node),
                                   std::bind_front(handle_status, std::ref(node), socket, process.is_leaving)));
  to.add("metrics",
         std::bind_front(handle_after_survey, std::ref(node), std::bind_front(handle_metrics, std::ref(node))));
  to.add("can_stop", std::bind_front(handle_can_stop, std::ref(node)));
  to.add("leave", std::bind_front(handle_leave, std::cref(node), process));
}

}  // namespace artillery::admin
