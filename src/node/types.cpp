#include "artillery/node/types.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

#include "membership/retention.hpp"
#include "node/chain_tags.hpp"
#include "node/keys_tag.hpp"
#include "node/module_configs.hpp"
#include "node/user_tags.hpp"

namespace artillery {

namespace {

constexpr std::array<std::pair<timing_preset, std::string_view>, 3> preset_names{
    {{timing_preset::local, "local"}, {timing_preset::lan, "lan"}, {timing_preset::wan, "wan"}}};

constexpr std::size_t value_size_most = std::size_t{64} << 20U;

struct setting_problem {
  std::string_view setting;
  std::string text;
};

std::string out_of_range(std::string_view option, std::size_t value, std::size_t least, std::size_t most) {
  return std::string{option} + " is " + std::to_string(value) + "; " + std::to_string(least) + " to " +
         std::to_string(most) + " are allowed";
}

std::string problem_of_forget_after(const node_config& config) {
  using namespace std::chrono_literals;
  const duration value = config.forget_after;
  const duration least = membership::safe_tombstone_min(detail::membership_config_of(config));
  if (value == 0s || (value >= least && value <= membership::tombstone_max)) return {};
  const auto text = [](duration time) {
    if (time > 24h && time % 24h == 0s) return std::to_string(time / 24h) + " days";
    return time % 1s == 0s ? std::to_string(time / 1s) + " s" : std::to_string(time / 1ms) + " ms";
  };
  return "forget_after is " + text(value) + "; with the preset " + std::string{to_string(config.timings)} + ", " +
         text(least) + " to " + text(membership::tombstone_max) + " are allowed";
}

setting_problem problem_of_addresses(const node_config& config) {
  if (config.bind.is_multicast())
    return {"bind", "bind is " + to_string(config.bind) + "; a multicast address is not allowed"};
  if (config.advertise != endpoint{}) {
    const bool is_chosen = !config.advertise_interface.empty();  // then only the port is given
    if ((config.advertise.is_any() && !is_chosen) || config.advertise.is_multicast())
      return {"advertise",
              "advertise is " + to_string(config.advertise) + "; expected an address that other nodes can reach"};
    const bool takes_both = config.bind.is_v6() && config.bind.is_any();
    if (!takes_both && config.advertise.is_v6() != config.bind.is_v6())
      return {"advertise", "advertise is " + to_string(config.advertise) + "; it must be of the same family as bind, " +
                               to_string(config.bind)};
  }
  if (config.seeds.size() > membership::config{}.seeds_max)
    return {"seeds", out_of_range("number of seeds", config.seeds.size(), 0, membership::config{}.seeds_max)};
  for (const endpoint& seed : config.seeds) {
    if (seed.is_none() || seed.is_any() || seed.is_multicast())
      return {"seeds", "seeds: " + to_string(seed) + " is invalid; expected the address of a node, with a port"};
  }
  if (config.replication_port != 0 && config.replication_port == config.bind.port())
    return {"replication_port", "replication_port is " + std::to_string(config.replication_port) +
                                    ", the port of bind; membership listens there, choose another one"};
  if (config.relay || !config.remote_links.empty()) {
    const std::string_view setting = config.relay ? "relay" : "remote_links";
    const std::string option{setting};
    if (!config.discover)
      return {setting, option +
                           " is set, but discovery does not use the links of this host; set discover (artillery agent: "
                           "add --provider links)"};
    if (config.bind.is_loopback())
      return {setting, option + " is set, but discovery uses only loopback, since bind is " + to_string(config.bind) +
                           "; bind to an address in one of the networks"};
  }
  if (config.discover && config.discovery_port == 0)
    return {"discovery_port", "discovery_port is 0; 1 to 65535 are allowed, the same one at all nodes"};
  discovery::config on_links;
  on_links.interfaces = config.discovery_interfaces;
  if (const std::string problem = on_links.validate(); !problem.empty())
    return {"discovery_interfaces", "discovery_" + problem};
  const auto& providers = config.discovery_providers;
  if (providers.size() > discovery::config::providers_max)
    return {"discovery_providers",
            out_of_range("number of discovery_providers", providers.size(), 0, discovery::config::providers_max)};
  if (std::find(providers.begin(), providers.end(), nullptr) != providers.end())
    return {"discovery_providers", "discovery_providers has a null pointer; expected objects"};
  return {};
}

setting_problem first_problem_of(const node_config& config) {
  if (config.cluster.empty() || config.cluster.size() > node_config::cluster_size_max)
    return {"cluster", out_of_range("length of cluster", config.cluster.size(), 1, node_config::cluster_size_max)};
  if (config.name.size() > membership::name_size_max)
    return {"name", out_of_range("length of name", config.name.size(), 0, membership::name_size_max)};
  if (config.expect > node_config::expect_max)
    return {"expect", out_of_range("expect", config.expect, 0, node_config::expect_max)};
  if (config.replicas_min == 0 || config.replicas_min > node_config::expect_max)
    return {"replicas_min", out_of_range("replicas_min", config.replicas_min, 1, node_config::expect_max)};
  if (config.chains.count == 0 && config.expect != 0 && config.replicas_min > config.expect)
    return {"replicas_min", "replicas_min is " + std::to_string(config.replicas_min) + ", but expect is " +
                                std::to_string(config.expect) +
                                ", so no write could succeed; lower replicas_min, or form a chain of more nodes"};
  if (config.value_size_max == 0 || config.value_size_max > value_size_most)
    return {"value_size_max", out_of_range("value_size_max", config.value_size_max, 1, value_size_most)};
  if (config.events_max < 16 || config.events_max > 1'000'000)
    return {"events_max", out_of_range("events_max", config.events_max, 16, 1'000'000)};
  if (config.command_steps_max == 0)
    return {"command_steps_max", "command_steps_max is 0; a command needs at least one step"};
  if (config.watches_max == 0) return {"watches_max", "watches_max is 0; it must be at least 1"};
  if (config.waiting_calls_max == 0 || config.waiting_calls_max > 1'000'000)
    return {"waiting_calls_max", out_of_range("waiting_calls_max", config.waiting_calls_max, 1, 1'000'000)};
  if (config.clients_max == 0) return {"clients_max", "clients_max is 0; at least 1 is needed, for this node itself"};
  if (config.leases == replication::lease_mode::endless)
    return {"leases", "leases is endless; timed and none are allowed"};
  if (config.start_patience < duration{0} || config.start_patience > std::chrono::hours{1})
    return {"start_patience", "start_patience must be from 0 to one hour"};
  if (config.beat_min < duration{0} || config.beat_min > std::chrono::hours{1})
    return {"beat_min", "beat_min must be from 0 to one hour"};
  if (std::string problem = problem_of_forget_after(config); !problem.empty()) return {"forget_after", problem};
  if (config.replace_after < duration{0} || config.replace_after > std::chrono::days{365})
    return {"replace_after", "replace_after must be from 0 to one year"};
  if (config.keys && config.keys->list().empty())
    return {"keys",
            "keys has only certificates, which protect no datagrams: pass the cluster's key as the second argument of "
            "use_certificates"};
  if ((config.chains.count != 0) != (config.chains.factory != nullptr))
    return {"chains", "chains is incomplete: assign the result of chains::layout"};
  if (!config.needs_chain && (config.expect != 0 || config.chains.count != 0))
    return {"needs_chain",
            "needs_chain is false (artillery agent --no-chain), but the node is set up for a chain; set expect to 0, "
            "and leave chains unset"};
  if (std::string problem = detail::check_user_tags(config.tags, config).text; !problem.empty())
    return {"tags", problem};
  return problem_of_addresses(config);
}

}  // namespace

std::vector<std::string> node_config::interfaces_of_discovery() const {
  if (!discovery_interfaces.empty()) return discovery_interfaces;
  if (bind.is_loopback()) return {"lo"};  // as Linux names it
  if (bind.is_any() || relay) return {};
  std::string address = to_string(bind.with_port(1));
  address.resize(address.rfind(':'));
  return {"lo", bind.is_v6() ? address.substr(1, address.size() - 2) : address};
}

std::string_view to_string(timing_preset preset) noexcept {
  for (const auto& [value, name] : preset_names) {
    if (value == preset) return name;
  }
  return {};
}

std::optional<timing_preset> parse_timing_preset(std::string_view text) noexcept {
  for (const auto& [value, name] : preset_names) {
    if (name == text) return value;
  }
  return std::nullopt;
}

std::string_view to_string(read_routing routing) noexcept {
  switch (routing) {
    case read_routing::own_replica: return "own_replica";
    case read_routing::any: return "any";
    case read_routing::round_robin: return "round_robin";
  }
  return {};
}

std::string_view to_string(chain_conflict::reason reason) noexcept {
  switch (reason) {
    case chain_conflict::reason::contradiction: return "contradiction";
    case chain_conflict::reason::member_lost: return "member_lost";
    case chain_conflict::reason::two_chains: return "two_chains";
    case chain_conflict::reason::other_genesis: return "other_genesis";
    case chain_conflict::reason::data_lost: return "data_lost";
    case chain_conflict::reason::backup_unused: return "backup_unused";
    case chain_conflict::reason::node_id_in_use: return "node_id_in_use";
  }
  return {};
}

std::string_view to_string(recovery_kind kind) noexcept {
  switch (kind) {
    case recovery_kind::none: break;
    case recovery_kind::restart: return "restart";
    case recovery_kind::force: return "force";
    case recovery_kind::rebuild: return "rebuild";
    case recovery_kind::keep: return "keep";
  }
  return "none";
}

std::string_view to_string(chain_state state) noexcept {
  switch (state) {
    case chain_state::waiting: return "waiting";
    case chain_state::confirming: return "confirming";
    case chain_state::formed: return "formed";
    case chain_state::conflict: return "conflict";
  }
  return {};
}

std::size_t node_config::tags_size_max(std::size_t expect, bool has_keys) noexcept {
  const std::size_t own =
      detail::chain_tags_size_max(std::min(expect, expect_max)) + (has_keys ? detail::keys_tag_size_max() : 0);
  return std::max(membership::tags_size_max - own, detail::zone_tag_size);  // `shorten_chain_tag` makes that room
}

std::vector<std::string_view> node_config::reserved_tags(bool has_keys) {
  std::vector<std::string_view> reserved{replica_tag, chain_tag};
  if (has_keys) reserved.push_back(keys_tag);
  return reserved;
}

std::string node_config::validate() const {
  return first_problem_of(*this).text;
}

std::string_view node_config::invalid_setting() const {
  return first_problem_of(*this).setting;
}

}  // namespace artillery
