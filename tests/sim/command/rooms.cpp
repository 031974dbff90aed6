// The kinds of simulation: how to run a seed, the first figures of the summary, and the minimum that a thousand seeds
// must reach.
#include <array>

#include "room.hpp"
#include "rooms_in_words.hpp"
#include "worlds/chain/chain_world.hpp"
#include "worlds/chains/chains_world.hpp"
#include "worlds/discovery/discovery_world.hpp"
#include "worlds/discovery/relay_world.hpp"
#include "worlds/maps/map_world.hpp"
#include "worlds/membership/membership_run.hpp"
#include "worlds/nodes/node_hosts.hpp"
#include "worlds/nodes/node_world.hpp"
#include "worlds/objects/objects_world.hpp"
#include "worlds/register/register_world.hpp"
#include "worlds/views/view_world.hpp"

namespace simulator {

namespace sim = artillery::sim;

namespace {

room chain() {
  return {.name = "chain",
          .run = sim::run_chain_seed,
          .operations = {"operations"},
          .head = {{"dirty_reads"},
                   {"local_reads"},
                   {"retries"},
                   {"crashes", {"client_crashes", "replica_crashes"}},
                   {"view_changes"},
                   {"gates_waited"}},
          .floors = {{"operations", 350'000},
                     {"dirty_reads", 34'000},
                     {"local_reads", 235'000},
                     {"retries", 33'000},
                     {"crashes", 340},
                     {"struck_by_client_crashes_midway", 100},
                     {"struck_by_replica_crashes_midway", 22},
                     {"pauses", 260},
                     {"suspensions", 160},
                     {"clocks_drifting", 550},
                     {"streams_broken", 2'600},
                     {"streams_congested", 300},  // a few runs make most of it
                     {"frames_refused", 90},
                     {"duplicate_writes", 1'000},
                     {"orders_searched", 270}},
          .describe = chain_drawn,
          .words = chain_words};
}

room views() {
  return {.name = "views",
          .run = sim::run_view_seed,
          .operations = {"operations"},
          .head = {{"dirty_reads"},
                   {"local_reads"},
                   {"retries"},
                   {"crashes", {"client_crashes", "replica_crashes"}},
                   {"view_changes"},
                   {"gates_waited"},
                   {"leases_expired", {"reads_after_lease"}}},
          .floors = {{"operations", 380'000},
                     {"view_changes", 3'400},
                     {"gates_waited", 1'500},
                     {"gates_ended_early", 150},
                     {"gates_confirmed", 200},
                     {"changes_done", 180},
                     {"learners_promoted", 1'000},
                     {"checkpoints", 1'200},
                     {"reads_after_lease", 300'000},
                     {"runs_with_voters", 440},
                     {"voter_crashes", 750},
                     {"voters_lost", 100},
                     {"voters_paused", 340},
                     {"left_down", 70},
                     {"forces_tried", 32},
                     {"chains_forced", 14},
                     {"crashes", 1'100}},
          .describe = views_drawn,
          .words = views_words};
}

room objects() {
  return {.name = "objects",
          .run = sim::run_objects_seed,
          .operations = {"operations"},
          .head = {{"transactions"},
                   {"commands"},
                   {"pages"},
                   {"expired"},
                   {"changes_watched"},
                   {"crashes", {"client_crashes", "replica_crashes"}},
                   {"view_changes"}},
          .floors = {{"operations", 125'000},
                     {"transactions", 38'000},
                     {"commands", 8'500},
                     {"range_erasures", 2'200},
                     {"later_pages", 8'500},
                     {"refusals", 6'500},
                     {"sessions", 2'700},
                     {"uploads", 250},
                     {"expired", 2'400},
                     {"unknown_applied", 750},
                     {"changes_watched", 130'000},
                     {"view_changes", 3'400},
                     {"learners_promoted", 750},
                     {"restarts_from_disk", 350},
                     {"crashes", 1'100}},
          .describe = objects_drawn,
          .words = views_words};
}

room membership() {
  return {.name = "membership",
          .run = sim::run_membership_seed,
          .operations = {"operations"},
          .head = {{"cluster_hours", {"cluster_seconds"}, 3600, 2}, {"crashes"}, {"restarts"}, {"false_positives"}},
          .floors = {{"operations", 15'000},
                     {"cluster_seconds", 85'000},
                     {"crashes", 2'600},
                     {"restarts", 850},
                     {"crashes_midway", 390},
                     {"pauses", 350},
                     {"suspensions", 300},
                     {"clocks_drifting", 1'150},
                     {"clogs", 280},
                     {"partitions", 550},
                     {"bridges", 370},
                     {"chatters", 60},
                     {"forgeries", 800},
                     {"leaves", 280},
                     {"datagrams_lost", 320'000},
                     {"events_delivered", 120'000},
                     {"recovered", 12'000},
                     {"failed", 11'000},
                     {"mass_deaths", 400},
                     {"deaths_detected", 950}},
          .describe = membership_drawn,
          .words = membership_words};
}

room maps() {
  return {.name = "maps",
          .run = sim::run_map_seed,
          .operations = {"operations"},
          .head = {{"copies"}, {"incomplete"}, {"forgotten"}, {"crashes"}},
          .floors = {{"operations", 46'000},
                     {"copies", 130'000},
                     {"incomplete", 2'800},
                     {"forgotten", 1'100},
                     {"writes_failed", 1'700},
                     {"files_restored", 470},
                     {"crashes", 2'000},
                     {"pauses", 400},
                     {"partitions", 900},
                     {"datagrams_lost", 150'000},
                     {"short_lives", 1'000},
                     {"rests", 150}},
          .describe = maps_drawn,
          .words = membership_words};
}

room discovery() {
  return {.name = "discovery",
          .run = sim::run_discovery_seed,
          .operations = {"operations", {"withdrawals", "seeks_answered", "seeks_timed_out"}},
          .head = {{"found"}, {"crashes"}, {"pauses"}, {"datagrams_lost"}},
          .floors = {{"operations", 49'000},
                     {"found", 19'000},
                     {"crashes", 430},
                     {"restarts", 270},
                     {"pauses", 360},
                     {"suspensions", 360},
                     {"clock_steps", 600},
                     {"lives_set_back", 24},
                     {"clocks_drifting", 900},
                     {"clogs", 370},
                     {"datagrams_lost", 148'000},
                     {"updated", 3'000},
                     {"lost_by_goodbye", 4'200},
                     {"lost_by_expiry", 2'700},
                     {"lost_by_restart", 40},
                     {"withdrawals", 1'700},
                     {"seeks_answered", 27'000},
                     {"seeks_timed_out", 13'000}},
          .describe = discovery_drawn,
          .words = discovery_words};
}

room relays() {
  return {.name = "relays",
          .run = sim::run_relay_seed,
          .operations = {"operations"},
          .head = {{"found"}, {"forwarded"}, {"crashes"}, {"datagrams_lost"}},
          .floors = {{"operations", 14'000},
                     {"found", 64'000},
                     {"forwarded", 350'000},
                     {"forwards_limited", 330'000},
                     {"crashes", 560},
                     {"datagrams_lost", 210'000},
                     {"seeks_answered", 7'000},
                     {"seeks_timed_out", 1'100}},
          .describe = relays_drawn,
          .words = relays_words};
}

room the_register() {
  return {.name = "register",
          .run = sim::run_register_seed,
          .operations = {"operations"},
          .head = {{"view_changes"},
                   {"renewals"},
                   {"gates_waited"},
                   {"gates_early"},
                   {"crashes", {"voter_crashes", "member_crashes"}}},
          .floors = {{"operations", 450'000},
                     {"view_changes", 10'000},
                     {"swaps_chosen", 10'000},
                     {"short_reads", 27'000},
                     {"reads_without_ballot", 62'000},
                     {"contentions", 32'000},
                     {"renewals", 115'000},
                     {"renewals_refused", 190'000},
                     {"leases_ended", 70'000},
                     {"gates_waited", 500},
                     {"gates_early", 350},
                     {"foundings_refused", 65},
                     {"alarms", 310},
                     {"crashes", 3'000},
                     {"power_failures", 580},
                     {"disks_lost", 110},
                     {"disk_errors", 200},
                     {"pauses", 400},
                     {"suspensions", 430},
                     {"clocks_drifting", 1'800},
                     {"datagrams_lost", 950'000}},
          .describe = register_drawn,
          .words = register_words};
}

drawn nodes_drawn(std::uint64_t seed, const sim::run_options& options) {
  const sim::nodes_swarm swarm = sim::nodes_swarm_of(seed, options);
  drawn lines{{"damage", swarm.has_damage ? "yes" : "no"},
              {"time", std::to_string(swarm.time / std::chrono::seconds{1}) + " s"},
              {"loss", std::to_string(swarm.links.loss) + " per thousand"}};
  for (const artillery::node_config& each : swarm.nodes) {
    const char* const objects = each.store_objects ? "with a directory" : "with a directory, objects in memory";
    lines.emplace_back(each.name, "expects " + std::to_string(each.expect) + ", " +
                                      (each.directory.empty() ? "without a directory" : objects) +
                                      (each.tags.empty() ? "" : ", zone " + each.tags.begin()->second));
  }
  if (swarm.life) lines.emplace_back("episode", artillery::detail::enumerator_of<sim::life_episode>{*swarm.life}.name);
  if (swarm.sizes) {
    const artillery::node_config& first = swarm.nodes.front();
    lines.emplace_back("story", swarm.sizes->loses_originals ? "the original hosts are lost" : "resizes");
    lines.emplace_back("replace_after", first.replace_voters ? time_text(first.replace_after) : "off");
  }
  if (const std::size_t copies = swarm.nodes.front().replicas_min; copies > 1)
    lines.emplace_back("replicas_min", std::to_string(copies));
  constexpr std::array kinds{"none", "without a machine", "machine in memory", "machine on disk"};
  for (std::size_t i = 0; i < swarm.log.size(); ++i) {
    const sim::log_settings& log = swarm.log[i];
    const char* const database = log.streams ? "database that streams" : "database";
    lines.emplace_back("log of " + swarm.nodes[i].name,
                       log.is_database ? database : kinds.at(static_cast<std::size_t>(log.kind)));
  }
  return lines;
}

/// The trace has the steps and the log of each machine in words, and only the size of each message.
room_words nodes_words(std::uint64_t seed, const sim::run_options& options) {
  const std::size_t machines = sim::nodes_swarm_of(seed, options).nodes.size();
  return {.name_of = [machines](sim::host which) { return sim::name_of_node_host(which, machines); },
          .text_of = [](const auto& what) { return std::to_string(what.message.size()) + " bytes"; }};
}

room nodes() {
  return {.name = "nodes",
          .run = sim::run_nodes_seed,
          .operations = {"operations"},
          .head = {{"starts"}, {"power_failures"}, {"forces"}, {"restores"}, {"alarms"}},
          .floors = {{"operations", 190'000},
                     {"changes_watched", 80'000},
                     {"locks_taken", 3'600},
                     {"leaves", 4'000},
                     {"power_failures", 3'000},
                     {"partitions", 440},
                     {"addresses_changed", 240},
                     {"directories_lost", 380},
                     {"logs_cut_short", 150},
                     {"directories_put_back", 40},
                     {"forces", 85},
                     {"restores", 30},
                     {"growths", 25},
                     {"resizes", 100},
                     {"voters_swapped", 25},
                     {"entries", 45'000},
                     {"barriers", 10'000},
                     {"snapshots_loaded", 350}},
          .describe = nodes_drawn,
          .words = nodes_words};
}

drawn chains_drawn(std::uint64_t seed, const sim::run_options& options) {
  const sim::chains_swarm swarm = sim::chains_swarm_of(seed, options);
  const artillery::node_config& first = swarm.nodes.front();
  drawn lines{
      {"chains", counted(swarm.chains.count, "chain") + " of " + counted(swarm.chains.copies, "replica") +
                     (first.store_objects ? " on disks" : " in memory") + ", lease " + time_text(swarm.chains.lease) +
                     ", nodes replaced after " + time_text(swarm.chains.replace_after)},
      {"table",
       std::string{first.chains.has_root ? "in the root" : "outside"} + (swarm.loses_table ? ", lost at the end" : "")},
      {"damage", swarm.has_damage ? "yes" : "no"},
      {"time", time_text(swarm.time)},
      {"loss", std::to_string(swarm.links.loss) + " per thousand"}};
  if (swarm.life) lines.emplace_back("episode", artillery::detail::enumerator_of<sim::life_episode>{*swarm.life}.name);
  for (std::size_t i = 0; i < swarm.nodes.size(); ++i) {
    const artillery::node_config& each = swarm.nodes[i];
    lines.emplace_back(each.name, std::string{each.expect == 0 ? "client" : "host"} +
                                      (i < swarm.founders || swarm.life ? "" : ", added later") +
                                      (each.tags.empty() ? "" : ", zone " + each.tags.begin()->second));
  }
  return lines;
}

room_words chains_words(std::uint64_t seed, const sim::run_options& options) {
  const sim::chains_swarm swarm = sim::chains_swarm_of(seed, options);
  return {.name_of = [machines = swarm.nodes.size(), count = swarm.chains.count](
                         sim::host which) { return sim::name_of_node_host(which, machines, count); },
          .text_of = [](const auto& what) { return std::to_string(what.message.size()) + " bytes"; }};
}

room chains() {
  return {.name = "chains",
          .run = sim::run_chains_seed,
          .operations = {"operations"},
          .head = {{"leases"}, {"withdrawals"}, {"replicas_erased"}, {"power_failures"}, {"halts"}, {"rests"}},
          .floors = {{"operations", 420'000},
                     {"leases", 1'500'000},
                     {"pages", 28'000},
                     {"keys_refused", 7'000},
                     {"withdrawals", 1'000},
                     {"heads_moved", 1'800},
                     {"replicas_erased", 800},
                     {"drains", 280},
                     {"nodes_lost", 100},
                     {"restarts_refused", 300},
                     {"resizes", 100},
                     {"unusable_nodes", 10},
                     {"planners_cut_off", 10},
                     {"founders_lost", 100},
                     {"last_copies_returned", 100},
                     {"power_failures", 1'200},
                     {"tables_put_back", 120},
                     {"roots_revived", 60},
                     {"rebuilds_interrupted", 90},
                     {"tables_rebuilt", 150},
                     {"halts", 600},
                     {"rests", 800}},
          .describe = chains_drawn,
          .words = chains_words};
}

}  // namespace

std::vector<room> rooms() {
  return {chain(), views(), objects(), the_register(), membership(), maps(), discovery(), relays(), nodes(), chains()};
}

}  // namespace simulator
