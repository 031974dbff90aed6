#include <memory>

#include "rooms_in_words.hpp"
#include "run_words.hpp"
#include "scenarios/discovery_words.hpp"
#include "worlds/discovery/discovery_world.hpp"
#include "worlds/discovery/relay_world.hpp"

namespace simulator {

namespace sim = artillery::sim;

namespace {

constexpr std::size_t unknown_hosts_max = 2;

/// The unknown hosts have the numbers after the others.
std::string name_of(std::size_t hosts, sim::host which) {
  return which < hosts ? "h" + std::to_string(which) : "unknown" + std::to_string(which - hosts + 1);
}

}  // namespace

drawn discovery_drawn(std::uint64_t seed, const sim::run_options& options) {
  const sim::discovery_swarm s = sim::discovery_swarm_of(seed, options);
  drawn lines{{"faults", families_text(s.families)},
              {"nodes", counted(s.hosts, "host") + (s.has_other_realm ? ", one host of another cluster" : "") +
                            (s.has_off_link ? ", one host outside the link" : "")},
              {"announcements", "every " + time_text(s.interval)},
              {"network", faults_text(s.faults)},
              {"fault phase", time_text(s.fault_phase)}};
  for (const sim::discovery_choice& one : s.choices) {
    using kind = sim::discovery_choice::kind;
    const bool is_global = one.what == kind::partition || one.what == kind::bridge || one.what == kind::heal;
    const std::string host = is_global ? "" : name_of(s.hosts, static_cast<sim::host>(one.host % s.hosts)) + ": ";
    lines.emplace_back(choice_text(one.number, one.at),
                       host + std::string{to_string(one.what)} + (one.left_out ? " (left out)" : ""));
  }
  return lines;
}

room_words discovery_words(std::uint64_t seed, const sim::run_options& options) {
  const std::size_t hosts = sim::discovery_swarm_of(seed, options).hosts;
  const auto words = std::make_shared<artillery::scenarios::discovery_words>();
  const auto realm = artillery::discovery::realm::of(sim::discovery_cluster);
  for (sim::host which = 0; which < hosts + unknown_hosts_max; ++which) words->name_realm(name_of(hosts, which), realm);
  return {.name_of = [hosts](sim::host which) { return name_of(hosts, which); },
          .text_of =
              [words](const artillery::scenarios::utterance& what) {
                words->learn_names(what);
                return words->describe(what).text;
              }};
}

drawn relays_drawn(std::uint64_t seed, const sim::run_options& options) {
  const sim::relay_swarm s = sim::relay_swarm_of(seed, options);
  drawn lines{{"faults", families_text(s.families)},
              {"announcements", "every " + time_text(s.interval)},
              {"network", faults_text(s.faults)},
              {"fault phase", time_text(s.fault_phase)}};
  for (sim::host h = 0; h < s.hosts.size(); ++h) {
    std::string links;
    for (const auto on : s.hosts[h]) links += (links.empty() ? "link " : " and ") + std::to_string(on);
    lines.emplace_back(name_of(s.hosts.size(), h), links);
  }
  for (const sim::relay_choice& one : s.choices)
    lines.emplace_back(choice_text(one.number, one.at),
                       name_of(s.hosts.size(), static_cast<sim::host>(one.host % s.hosts.size())) + ": " +
                           std::string{to_string(one.what)} + (one.left_out ? " (left out)" : ""));
  return lines;
}

room_words relays_words(std::uint64_t seed, const sim::run_options& options) {
  const std::size_t hosts = sim::relay_swarm_of(seed, options).hosts.size();
  const auto words = std::make_shared<artillery::scenarios::discovery_words>();
  const auto realm = artillery::discovery::realm::of(sim::discovery_cluster);
  for (sim::host which = 0; which <= hosts; ++which) words->name_realm(name_of(hosts, which), realm);
  return {.name_of = [hosts](sim::host which) { return name_of(hosts, which); },
          .text_of =
              [words](artillery::scenarios::utterance what) {
                what.message = what.message.slice(0, what.message.size() - (what.message.size() == 0 ? 0 : 1));
                words->learn_names(what);
                return words->describe(what).text;
              }};
}

}  // namespace simulator
