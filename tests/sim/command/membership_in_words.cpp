#include <memory>

#include "rooms_in_words.hpp"
#include "run_words.hpp"
#include "scenarios/membership_words.hpp"
#include "worlds/maps/map_swarm.hpp"
#include "worlds/membership/membership_run.hpp"

namespace simulator {

namespace sim = artillery::sim;

namespace {

std::string name_of(sim::host which) {
  return "n" + std::to_string(which);
}

std::string act_text(const sim::membership_choice& choice) {
  using act = sim::membership_act;
  std::string text{to_string(choice.act)};
  const bool is_partition = choice.act == act::partition || choice.act == act::bridge;
  if (!is_partition) text = name_of(choice.which) + ": " + text;
  const bool has_other = choice.act == act::bridge || choice.act == act::one_way || choice.act == act::clog;
  if (has_other) text += " " + name_of(choice.other);
  if (choice.length > artillery::duration::zero()) text += " for " + time_text(choice.length);
  return text;
}

std::string limits_text(const artillery::membership::config& c) {
  return "datagrams up to " + std::to_string(c.datagram_max) + " bytes, " + counted(c.events_kept_max, "event") +
         " kept, " + (c.events_replayed > 0 ? std::to_string(c.events_replayed) + " replayed to new members, " : "") +
         counted(c.broadcasts_max, "unsent broadcast") + ", " + counted(c.streams_max, "stream") + ", " +
         counted(c.indirect_probes, "indirect probe") + ", gossip to " + counted(c.gossip_fanout, "member");
}

}  // namespace

drawn membership_drawn(std::uint64_t seed, const sim::run_options& options) {
  const sim::membership_swarm s = sim::membership_swarm_of(seed, options);
  drawn lines{
      {"faults", families_text(s.families)},
      {"nodes", counted(s.nodes, "member") + (s.staggered ? ", started one after another" : ", started together") +
                    (s.is_ipv6 ? ", over IPv6" : "") + (s.seedless ? ", seeds used only to join" : "")},
      {"limits", limits_text(s.settings)},
      {"network", faults_text(s.links)},
      {"fault phase", time_text(s.length)},
      {"afterwards", s.stays_broken ? "some faults remain" : "all faults end"}};
  for (const sim::membership_choice& one : s.plan) lines.emplace_back(choice_text(one.number, one.at), act_text(one));
  return lines;
}

drawn maps_drawn(std::uint64_t seed, const sim::run_options& options) {
  const sim::map_swarm s = sim::map_swarm_of(seed, options);
  drawn lines{{"faults", families_text(s.families)},
              {"limits", limits_text(s.members.front())},
              {"forgetting", "after " + time_text(s.members.front().tombstone)},
              {"network", faults_text(s.links)},
              {"files", "saved within " + time_text(s.save_delay_max) + ", errors " + std::to_string(s.save_errors) +
                            "/1000" + (s.rolls_back ? ", rolled back" : "")},
              {"fault phase", time_text(s.length)}};
  for (sim::host which = 0; which < s.members.size(); ++which) {
    const artillery::membership::config& c = s.members[which];
    lines.emplace_back(name_of(which),
                       counted(c.maps_bytes_max, "byte") + ", " + counted(c.map_tombstones_max, "tombstone") +
                           (c.map_file.empty() ? "" : ", a file") + (s.earlier_release == which ? ", version 3" : ""));
  }
  for (const sim::map_choice& one : s.plan) {
    const std::string act{artillery::detail::enumerator_of<sim::map_act>{one.act}.name};
    lines.emplace_back(choice_text(one.number, one.at),
                       name_of(one.which) + ": " + act + (one.ttl ? ", ttl " + time_text(*one.ttl) : ""));
  }
  return lines;
}

room_words membership_words(std::uint64_t, const sim::run_options&) {
  const auto words = std::make_shared<artillery::scenarios::membership_words>();
  return {.name_of = name_of, .text_of = [words](const artillery::scenarios::utterance& what) {
            words->learn_names(what);
            return words->describe(what).text;
          }};
}

}  // namespace simulator
