#include "bench/cli/chain_lookup.hpp"

#include <algorithm>

#include "control/client.hpp"
#include "network/authority.hpp"
#include "output/event_text.hpp"

namespace tool::bench {

namespace {

using nlohmann::json;
using output::field_text;

authority_options ask_authority(control::client& agent, artillery::duration timeout) {
  const json reply = agent.request({{"op", "authority"}}, timeout).head;
  return {.endpoints = reply.at("endpoints").get<std::vector<std::string>>(),
          .prefix = field_text(reply, "prefix"),
          .ca_file = field_text(reply, "ca_file"),
          .cert_file = field_text(reply, "cert_file"),
          .key_file = field_text(reply, "key_file")};
}

/// Asks for the disks first. The status of a survey would not count a replica that answers late.
json ask_status(control::client& agent, artillery::duration timeout, replica_disks& disks) {
  constexpr artillery::duration survey_timeout = std::chrono::seconds{2};
  disks.add_survey(agent.request({{"op", "status"}, {"survey", true}}, std::max(timeout, survey_timeout)).head);
  return agent.request({{"op", "status"}}, timeout).head;
}

/// The root lists objects with an id, and a table only the ids.
replica_disks::chain holders_of(const json& chain) {
  replica_disks::chain ids;
  for (const json& each : chain.at("replicas"))
    ids.push_back((each.is_object() ? each.at("id") : each).get<std::string>());
  return ids;
}

/// Throws if the agent knows of no chain.
chain_state state_in(const json& status) {
  const json& root = status.at("chain");
  const bool has_table = status.contains("chains");
  const std::size_t replicas = root.value("replicas", json::array()).size();
  if (has_table ? field_text(root, "state") != "formed" : replicas == 0)
    throw failure{
        exit_code::failed,
        "the agent has no chain yet: `artillery status` says why, and `artillery status --wait` waits for one"};
  if (!has_table)
    return {replicas, replicas, field_text(root, "storage") != "memory", root.at("epoch"), {holders_of(root)}};
  chain_state state{.replicas = SIZE_MAX, .is_durable = true};
  for (const json& each : status.at("chains").at("chains")) {
    const std::size_t copies = each.value("copies", each.at("replicas").size());
    state.replicas = std::min(state.replicas, copies);
    state.replicas_most = std::max(state.replicas_most, copies);
    state.is_durable = state.is_durable && each.value("durable", false);
    state.epoch_sum += each.at("epoch").get<std::uint64_t>();
    state.holders.push_back(holders_of(each));
  }
  return state;
}

/// Takes this agent as typical of those that have replicas. One without any says nothing about the room.
target_limits limits_in(const json& status, std::uint64_t objects) {
  const bool has_table = status.contains("chains");
  const json chains = has_table ? status.at("chains").at("chains") : json::array({status.at("chain")});
  target_limits limits{.connections_per_client =
                           state_in(status).replicas * std::min<std::uint64_t>(chains.size(), objects)};
  std::uint64_t held = 0;
  for (const json& chain : chains) {
    for (const json& replica : chain.at("replicas"))
      held += (has_table ? replica : replica.at("id")) == status.at("id") ? 1U : 0U;
  }
  if (held == 0 || !status.contains("limits")) return limits;
  const auto number = [&status](const char* name) { return status.at("limits").at(name).get<std::uint64_t>(); };
  // Each node is a client of the replicas, too.
  const std::uint64_t members = std::min(number("clients_max"), status.value("members", std::uint64_t{0}));
  limits.connections_left = (number("clients_max") - members) * limits.connections_per_client;
  limits.connections_setting = "the agents' limit on open files (ulimit -Hn)";
  limits.limit_room(number("objects_bytes_max") / held * chains.size(), number("objects_bytes") / held * chains.size(),
                    "the agents' memory");
  limits.limit_room(number("store_bytes_max") * chains.size(),
                    has_table ? 0 : status.at("replica").value("memory_bytes", std::uint64_t{0}),
                    "the agents' --memory-max");
  return limits;
}

}  // namespace

chain_location find_chain(const bench_options& options) {
  control::client agent{options.common.socket_path()};
  chain_location found;
  const json status = ask_status(agent, options.common.timeout, found.disks);
  found.memory_file_system = memory_file_system_of(status.value("pid", 0));
  found.version = field_text(status, "version");
  found.chain.cluster = field_text(status, "cluster");
  found.chain.value_size_max = std::max(found.chain.value_size_max, options.record.value_size_max());
  for (const json& each : status.at("chain").value("replicas", json::array())) {
    if (const auto at = artillery::parse_endpoint(field_text(each, "address"))) found.chain.replicas.push_back(*at);
  }
  found.state = state_in(status);
  found.ask_state = [common = options.common](replica_disks& disks) {
    control::client again{common.socket_path()};
    return state_in(ask_status(again, common.timeout, disks));
  };
  found.limits = limits_in(status, options.objects);
  if (!status.contains("chains")) return found;
  if (options.read_at != read_place::any)
    throw failure{exit_code::failed, "--read-at: needs one chain with its own voters: leave the option out"};
  const json& chains = status.at("chains");
  found.many = {.cluster = found.chain.cluster,
                .count = chains.at("count").get<std::size_t>(),
                .root = found.chain.replicas,
                .table = open_authority(ask_authority(agent, options.common.timeout)),
                .value_size_max = found.chain.value_size_max};
  return found;
}

}  // namespace tool::bench
