#include "agent/configuration.hpp"

#include <algorithm>
#include <array>
#include <asio/io_context.hpp>
#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "agent/data_layout.hpp"
#include "config/agent_file.hpp"
#include "config/memory_plan.hpp"
#include "config/settings.hpp"
#include "control/socket_path.hpp"
#include "network/key_support.hpp"

namespace tool::agent {

namespace {

/// Runs `check`, whose failures are about the option `name`.
template <class Check>
void check_option(const agent_options& options, const std::string& name, Check check) {
  try {
    check();
  } catch (const failure& failed) {
    const auto line = options.config.lines.find(name);
    if (line == options.config.lines.end()) throw;
    throw failure{failed.code(), config::mistake(options.config.path, line->second, failed.what()).what()};
  }
}

/// Returns the option that sets this member of `node_config`.
std::string option_for(std::string_view setting) {
  constexpr std::array<std::pair<std::string_view, std::string_view>, 7> renamed{
      {{"tags", "tag"},
       {"keys", "key"},
       {"remote_links", "remote-link"},
       {"discovery_interfaces", "discovery-interface"},
       {"discovery_providers", "provider"},
       {"start_patience", "start-timeout"},
       {"needs_chain", "no-chain"}}};
  for (const auto& [member, option] : renamed) {
    if (member == setting) return "--" + std::string{option};
  }
  std::string option = "--" + std::string{setting};
  std::ranges::replace(option, '_', '-');
  return option;
}

/// Otherwise the agent would wait for a port that it uses itself.
void require_distinct_ports(const agent_options& options) {
  std::vector<std::pair<std::string, artillery::endpoint>> used{
      {"--bind", options.bind}, {"--replication-port", options.bind.with_port(options.replication_port)}};
  const auto add = [&used](const std::string& option, const artillery::endpoint& at) {
    for (const auto& [other, there] : used) {
      const bool overlaps = at.is_v6() == there.is_v6() && (at == there || at.is_any() || there.is_any());
      if (at.port() != 0 && at.port() == there.port() && overlaps)
        throw wrong_option{
            {option, other, "--replication-port"},
            option + " and " + other + " have the same port, " + std::to_string(at.port()) + ": choose another one"};
    }
    used.emplace_back(option, at);
  };
  if (options.chains > 1 && options.authority.endpoints.empty() && options.replication_port != 0)
    add("the shards' port (--replication-port + 1)",
        options.bind.with_port(static_cast<std::uint16_t>(options.replication_port + 1)));
  if (options.redis) add("--redis", *options.redis);
  if (options.http) add("--http", *options.http);
}

void require_directory_or_nothing(const std::string& path) {
  std::error_code error;
  const auto found = std::filesystem::status(path, error);
  if (error == std::errc::not_a_directory || (exists(found) && !is_directory(found)))
    throw failure{exit_code::wrong_use, "--dir: '" + path + "' is a file, or lies in one: expected a directory"};
}

std::string where(const agent_options& options) {
  std::string text = "--bind " + artillery::to_string(options.bind);
  if (options.replication_port != 0) text += ", --replication-port " + std::to_string(options.replication_port);
  if (options.discover) text += ", --discovery-port " + std::to_string(options.discovery_port);
  return text;
}

}  // namespace

artillery::node_config configuration_of(const agent_options& options, std::shared_ptr<agent_log> log,
                                        std::shared_ptr<artillery::cluster_keys> keys, std::size_t engine_files) {
  require_distinct_ports(options);
  artillery::node_config config;
  config.cluster = options.common.cluster;
  config.name = options.common.name;
  config.bind = options.bind;
  config.directory = options.directory;
  config.store_objects = !options.in_memory;
  config.replication_port = options.replication_port;
  config.advertise = options.advertise;
  config.advertise_interface = options.advertise_interface;
  if (options.bind.is_v6() && options.advertise.is_any() && !options.advertise.is_none()) {
    config.advertise = artillery::endpoint::v6({}, options.advertise.port());
  }
  config.tags = options.tags;
  config.relay = options.relay;
  config.discovery_interfaces = options.discovery_interfaces;
  provider_set providers = make_providers(options.providers, config.interfaces_of_discovery());
  config.discover = options.discover && providers.links;
  config.discovery_providers = std::move(providers.others);
  config.discovery_port = options.discovery_port;
  config.remote_links = options.remote_links;
  check_remote_links(config.remote_links, config.discover);
  config.timings = options.preset;
  config.beat_min = options.beat_min;
  config.forget_after = options.forget_after;
  config.expect = options.expect;
  config.needs_chain = !options.no_chain;
  config.replicas_min = options.replicas_min;
  config.replace_after = options.replace_after.value_or(config.replace_after);
  config.replace_voters = !options.no_replace_voters;
  config.value_size_max = options.value_size_max;
  config.large_value_size_max = options.large_value_size_max;
  const memory_plan memory = plan_memory(options);
  config.memory = std::make_shared<artillery::replication::memory_budget>(memory.replicas);
  config.history_bytes_max = memory.history;
  config.watches_max = options.watches_max;
  config.maps_bytes_max = options.state_memory_max;
  config.store_bytes_max = options.memory_max;
  config.start_patience = options.start_timeout;
  if (!options.uses_leases) config.leases = artillery::replication::lease_mode::none;
  config.keys = std::move(keys);
  config.chains = layout_of(options, engine_files);
  if (log != nullptr) {
    config.log = [to = std::move(log)](artillery::log_level level, std::string_view component,
                                       std::string_view message) { to->write_for_node(level, component, message); };
  }
  if (std::string problem = config.validate(); !problem.empty())
    throw wrong_option{{option_for(config.invalid_setting())}, problem};
  return config;
}

void add_seeds(const agent_options& options, artillery::node& to) {
  for (const host_port& seed : options.seeds) {
    const bool is_v6 = std::count(seed.host.begin(), seed.host.end(), ':') > 1;  // one: "srv:name"
    const std::string text = (is_v6 ? "[" + seed.host + "]" : seed.host) + ":" + seed.port;
    const auto at = artillery::parse_endpoint(text);
    const std::error_code refused = at && at->is_multicast() ? artillery::errc::invalid_argument : to.add_seed(text);
    // A node that cannot use its directory takes no seeds. Its run reports the cause.
    if (refused && refused != artillery::errc::not_running)
      throw failure{exit_code::wrong_use, "--seed: invalid address '" + seed.host +
                                              "': expected the name of one host, such as db1.example, or its address "
                                              "without leading zeros, such as 10.0.0.6"};
  }
}

void check_file(const agent_options& options, std::shared_ptr<artillery::cluster_keys> keys) {
  if (keys == nullptr) check_option(options, "key", [&] { keys = read_keys(options.key_file); });
  check_option(options, "socket", [&] { control::require_bindable(options.common.socket_path()); });
  check_option(options, "dir", [&] { require_directory_or_nothing(options.directory); });
  check_option(options, "seed", [&] {
    // Only a node can tell which names it accepts. This one never runs.
    asio::io_context unused{1};
    artillery::node_config plain;
    plain.cluster = options.common.cluster;
    artillery::node idle{unused.get_executor(), std::move(plain)};
    add_seeds(options, idle);
  });
  try {
    static_cast<void>(configuration_of(options, nullptr, std::move(keys), 0));
  } catch (const wrong_option& failed) {
    for (const std::string& each : failed.options()) {
      const std::string name = config::setting_of(each);
      if (options.config.lines.contains(name)) check_option(options, name, [] { throw; });
    }
    throw;
  }
}

failure explain_end(const agent_options& options, const std::error_code& error) {
  std::string text = "the node cannot run (" + where(options) + "): " +
                     (error == artillery::errc::invalid_configuration
                          ? "the log message before this one names the setting or file that it cannot use"
                          : error.message());
  if (error == std::errc::address_in_use)
    text += "; another program uses the port. Choose another port or 0, and give each agent its own --dir";
  if (error == artillery::errc::directory_in_use)
    text += " " + options.directory + ". End that process, or choose another --dir";
  if (error == std::errc::address_not_available) text += "; no interface of this host has the address";
  if (error == artillery::errc::node_id_in_use)
    text += ". The log names the id. A copied --dir contains the id of the original: use an empty directory";
  const auto is_for_root = [](std::uint16_t port) { return port != 0 && port < 1024; };
  if (error == std::errc::permission_denied &&
      (is_for_root(options.bind.port()) || is_for_root(options.replication_port)))
    text += "; only root can use ports below 1024. Choose another port, or 0";
  return {exit_code::failed, text};
}

}  // namespace tool::agent
