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

}  // namespace

chain_location find_chain(const bench_options& options) {
  control::client agent{options.common.socket_path()};
  const json status = agent.request({{"op", "status"}}, options.common.timeout).head;
  chain_location found;
  found.version = field_text(status, "version");
  found.chain.cluster = field_text(status, "cluster");
  found.chain.value_size_max = std::max(found.chain.value_size_max, options.record.value_size_max());
  for (const json& each : status.at("chain").value("replicas", json::array())) {
    if (const auto at = artillery::parse_endpoint(field_text(each, "address"))) found.chain.replicas.push_back(*at);
  }
  const bool has_table = status.contains("chains");
  if (has_table ? field_text(status.at("chain"), "state") != "formed" : found.chain.replicas.empty())
    throw failure{
        exit_code::failed,
        "the agent has no chain yet: `artillery status` says why, and `artillery status --wait` waits for one"};
  if (!has_table) return found;
  if (options.read_at != read_place::any)
    throw failure{exit_code::failed, "--read-at: needs one chain with its own voters: leave the option out"};
  const json& chains = status.at("chains");
  found.many = {.cluster = found.chain.cluster,
                .count = chains.at("count").get<std::size_t>(),
                .root = found.chain.replicas,
                .table = open_authority(ask_authority(agent, options.common.timeout)),
                .value_size_max = found.chain.value_size_max};
  found.copies = chains.at("copies").get<std::size_t>();
  found.is_durable = chains.at("chains").front().value("durable", false);
  return found;
}

}  // namespace tool::bench
