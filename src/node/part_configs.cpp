#include "node/part_configs.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <mutex>
#include <utility>

#include "artillery/node.hpp"
#include "base/entropy.hpp"
#include "node/node_directory.hpp"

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

}  // namespace

node_config completed(node_config given, const node_id& kept) {
  if (given.id.is_none()) given.id = kept.is_none() ? draw_node_id() : kept;
  if (given.name.empty()) given.name = to_short_string(given.id);
  if (given.log) {
    // Each part logs on its own strand.
    given.log = [turn = std::make_shared<std::mutex>(), sink = std::move(given.log)](
                    log_level level, std::string_view component, std::string_view message) {
      const std::lock_guard lock{*turn};
      sink(level, component, message);
    };
  }
  return given;
}

std::uint64_t draw_incarnation() {
  using std::chrono::microseconds;
  constexpr unsigned drawn_bits = 12;  // two nodes that start in the same microsecond most likely still differ
  const auto since_epoch = std::chrono::system_clock::now().time_since_epoch();
  const auto now = static_cast<std::uint64_t>(std::chrono::duration_cast<microseconds>(since_epoch).count());
  return now << drawn_bits | (entropy() >> (64U - drawn_bits));
}

std::uint64_t draw_first_epoch() {
  // The layout is that of the epochs of forced chains: generation 0, the random part, step 1.
  constexpr unsigned step_bits = 24;
  constexpr unsigned drawn_bits = 20;
  const std::uint64_t drawn = entropy() >> (64U - drawn_bits);
  return std::max<std::uint64_t>(drawn, 1) << step_bits | 1U;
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
  // A node on loopback cannot be reached from elsewhere, so it is announced only there. Linux names the interface "lo".
  if (node.bind.is_loopback()) config.interfaces = {"lo"};
  config.links = node.discover;
  config.providers = node.discovery_providers;
  return config;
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
  config.event_queue_max = node.events_max;
  config.log = node.log;
  config.keys = node.keys;
  return config;
}

replication::replica_config replica_config_of(const node_config& node, std::uint64_t incarnation) {
  replication::replica_config config;
  config.cluster = node.cluster;
  config.chain = chain_of_nodes;
  config.self = {node.id, incarnation};
  config.value_size_max = node.value_size_max;
  config.replicas_wanted = node.expect;
  config.store_bytes_max = node.store_bytes_max;
  config.clients_max = node.clients_max;
  config.history_bytes_max = node.history_bytes_max;
  config.large_value_size_max = node.large_value_size_max;
  config.commands = node.commands;
  config.command_steps_max = node.command_steps_max;
  config.tags = node.tags;
  return config;
}

replication::quorum_config quorum_config_of(const node_config& node, std::string directory) {
  replication::quorum_config config;
  config.cluster = node.cluster;
  config.chain = chain_of_nodes;
  config.node = node.id;
  config.directory = std::move(directory);
  config.bind = node.bind.with_port(node.replication_port);
  config.voters_move = true;
  config.log = node.log;
  config.keys = node.keys;
  return config;
}

duration lease_of(const node_config& node) noexcept {
  using namespace std::chrono_literals;
  switch (node.timings) {
    case timing_preset::local: return 500ms;
    case timing_preset::lan: return 1s;
    case timing_preset::wan: return 3s;
  }
  return 1s;
}

std::string objects_path_of(const node_config& node) {
  const bool has_any = !node.directory.empty() && node.store_objects && node.expect != 0;
  // The data of a node that was a chain of its own stays where it is when the node joins others, and the reverse.
  return has_any ? node.directory + (node.expect == 1 ? "/alone" : "/chain") : std::string{};
}

replication::replica_options replica_options_of(const node_config& node) {
  replication::replica_options options;
  options.listen = node.bind.with_port(node.replication_port);
  options.awaits_address = true;  // membership finds it
  options.events_max = node.events_max;
  options.log = node.log;
  options.keys = node.keys;
  options.directory = objects_path_of(node);
  return options;
}

replication::client_config client_config_of(const node_config& node, std::vector<endpoint> replicas) {
  replication::client_config config;
  config.cluster = node.cluster;
  config.chain = chain_of_nodes;
  config.replicas = std::move(replicas);
  config.value_size_max = node.value_size_max;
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

}  // namespace artillery::detail
