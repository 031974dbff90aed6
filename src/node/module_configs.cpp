#include "node/module_configs.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace artillery::detail {

namespace {

membership::config preset(timing_preset timings) {
  switch (timings) {
    case timing_preset::local: return membership::config::local();
    case timing_preset::lan: return membership::config::lan();
    case timing_preset::wan: return membership::config::wan();
  }
  return {};
}

/// Returns how long a lease lasts: about as long as it takes to detect the failure of a node.
duration lease_of(const node_config& node) noexcept {
  using namespace std::chrono_literals;
  switch (node.timings) {
    case timing_preset::local: return 500ms;
    case timing_preset::lan: return 1s;
    case timing_preset::wan: return 3s;
  }
  return 1s;
}

/// A backlog must hold several values, and twice what a link has in flight.
void fit_records(replication::replica_config& config, std::size_t bytes_max) noexcept {
  if (bytes_max == 0) return;
  const std::size_t least = std::max(config.link_bytes_max, 2 * config.value_size_max);
  config.backlog_bytes_max = std::min(config.backlog_bytes_max, std::max(bytes_max / 5 * 4, 2 * least));
  config.window_bytes_max = std::min(config.window_bytes_max, std::max(bytes_max / 5, least));
}

}  // namespace

node_config own_chain_config_of(node_config node) {
  if (node.chains.count == 0) return node;
  if (!node.chains.has_root) node.expect = 0;
  node.store_objects = true;
  node.store_bytes_max = 0;
  node.memory = nullptr;
  node.replicas_min = 1;  // no chain could replace a replica while the root refused writes
  node.value_size_max = node_config{}.value_size_max;
  node.commands = {};
  return node;
}

node_settings settings_of(const node_config& node) {
  return {.id = node.id,
          .name = node.name,
          .cluster = node.cluster,
          .expect = node.expect,
          .leases = node.leases,
          .lease = lease_of(node),
          .settle = 2 * preset(node.timings).gossip_interval,
          .has_directory = !node.directory.empty(),
          .stores_objects = !node.directory.empty() && node.store_objects && node.expect != 0,
          .store_bytes_max = node.store_bytes_max,
          .chain = own_chain_of(node),
          .chains = node.chains.count,
          .has_own_chain = node.chains.count == 0 || node.chains.has_root,
          .replicas_min = node.expect == 0 ? 1 : node.replicas_min,
          .needs_chain = node.needs_chain,
          .replace_after = node.replace_after,
          .replace_voters = node.replace_voters};
}

node_settings core_settings_of(const node_config& given) {
  node_settings settings = settings_of(own_chain_config_of(given));
  const data_place of_host = settings_of(given).stores_objects ? data_place::disk : data_place::memory;
  settings.data = given.expect == 0 ? data_place::nowhere : of_host;
  return settings;
}

replication::view first_view_of(const node_settings& node, std::vector<replication::member> replicas) {
  replication::view first;
  first.chain = node.chain;
  first.epoch = 1;
  first.replicas = std::move(replicas);
  for (const replication::member& each : first.replicas) first.readers.push_back(each.id);
  first.leases = node.leases;
  first.lease = node.leases == replication::lease_mode::none ? duration{0} : node.lease;
  return first;
}

discovery::config discovery_config_of(const node_config& node) {
  discovery::config config;
  config.cluster = node.cluster;
  config.port = node.discovery_port;
  config.node = node.id;
  config.event_queue_max = node.events_max;
  config.log = node.log;
  config.keys = node.keys;
  config.remote_links = node.remote_links;
  config.relay = node.relay;
  config.interfaces = node.interfaces_of_discovery();
  config.links = node.discover;
  config.providers = node.discovery_providers;
  return config;
}

discovery::service service_of(const node_config& node, const endpoint& membership) {
  // Receivers replace a wildcard address by that of the sender. The first release knows only 0.0.0.0 there.
  const bool takes_both = membership.is_v6() && membership.is_any();
  discovery::service service;
  service.type = node_service_type;
  service.protocol = node_service_protocol;
  service.name = node.name.substr(0, discovery::service::name_max);
  service.instance = node.id;
  service.endpoints = {membership};
  if (takes_both) service.endpoints.insert(service.endpoints.begin(), endpoint::v4(0, 0, 0, 0, membership.port()));
  // If the name cannot be displayed, or was cut in the middle of a character, the node is announced by its short id.
  if (!service.validate().empty()) service.name = to_short_string(node.id);
  return service;
}

membership::config membership_config_of(const node_config& node) {
  membership::config config = preset(node.timings);
  config.cluster = node.cluster;
  config.name = node.name;
  config.id = node.id;
  config.tags = node.tags;
  config.bind = node.bind;
  config.advertise = node.advertise;
  config.advertise_interface = node.advertise_interface;
  if (!node.directory.empty()) config.snapshot = node.directory + "/members";
  config.snapshot_after_leave = true;
  if (node.forget_after != duration{0}) config.tombstone = node.forget_after;
  if (!node.directory.empty()) config.map_file = node.directory + "/map";
  config.maps_bytes_max = node.maps_bytes_max;
  config.event_queue_max = node.events_max;
  config.event_queue_bytes_max = node.events_bytes_max;
  config.accept = node.accept;
  config.log = node.log;
  config.keys = node.keys;
  return config;
}

replication::replica_config replica_config_of(const node_config& node, std::uint64_t incarnation) {
  replication::replica_config config;
  config.cluster = node.cluster;
  config.chain = own_chain_of(node);
  config.is_always_busy = node.chains.has_root;
  config.has_witnesses = true;
  config.awaits_comparison = true;
  config.self = {node.id, incarnation};
  config.value_size_max = node.value_size_max;
  config.replicas_wanted = node.expect;
  config.replicas_min = node.replicas_min;
  if (node.timings == timing_preset::wan) config.beat_min = std::chrono::milliseconds{300};
  if (node.beat_min != duration{0}) config.beat_min = node.beat_min;
  config.store_bytes_max = node.store_bytes_max;
  config.memory = node.memory;
  if (node.memory != nullptr) fit_records(config, node.memory->limits().records_bytes_max);
  config.clients_max = node.clients_max;
  config.history_bytes_max = node.history_bytes_max;
  config.large_value_size_max = node.large_value_size_max;
  config.watches_max = node.watches_max;
  config.commands = node.commands;
  config.command_steps_max = node.command_steps_max;
  config.tags = node.tags;
  return config;
}

replication::client_config client_config_of(const node_config& node, std::vector<endpoint> replicas) {
  replication::client_config config;
  config.cluster = node.cluster;
  config.chain = own_chain_of(node);
  config.replicas = std::move(replicas);
  config.value_size_max = node.value_size_max;
  return config;
}

}  // namespace artillery::detail
