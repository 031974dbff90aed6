#include <memory>

#include "chain_in_words.hpp"
#include "notation.hpp"
#include "rooms_in_words.hpp"
#include "run_words.hpp"
#include "scenarios/replication_words.hpp"
#include "worlds/chain/chain_swarm.hpp"

namespace simulator {

namespace sim = artillery::sim;

namespace {

std::string per_cent(std::uint64_t share, const char* of) {
  return std::to_string(share) + " % " + of;
}

std::string fault_text(sim::fault_event::kind what) {
  using kind = sim::fault_event::kind;
  switch (what) {
    case kind::none: return "(left out)";
    case kind::cut_one_way: return "cut a link in one direction";
    case kind::isolate: return "isolate a host";
    case kind::split: return "partition the hosts";
    case kind::bridge: return "partition the hosts except one";
    case kind::heal: return "restore all links";
    case kind::pause: return "pause a process";
    case kind::resume: return "resume a process";
    case kind::unknown_peer: return "messages from an unknown peer";
    case kind::suspend: return "suspend a machine";
    case kind::clog: return "hold back the messages of a link";
    case kind::hint: return "hint about the state of a replica";
    case kind::crash_client: return "crash a client";
    case kind::crash_client_midway: return "crash a client during an input";
    case kind::crash_replica: return "crash a replica";
    case kind::crash_replica_midway: return "crash a replica during an input";
    case kind::crash_replica_and_restart: return "crash and restart a replica";
  }
  return {};
}

std::string name_of(const sim::chain_swarm& s, sim::host which) {
  if (which < s.replicas) return "r" + std::to_string(which + 1);
  if (which == s.replicas) return "unknown";
  const std::size_t client = which - s.replicas;
  return client <= s.clients ? "c" + std::to_string(client) : "last-reader";
}

}  // namespace

std::string chain_nodes_text(const sim::chain_swarm& s) {
  return counted(s.replicas, "replica") + " with " + counted(s.readers, "reader") + " each, " +
         counted(s.clients, "client") + " with up to " + counted(s.depth, "operation") + " in progress each";
}

std::string chain_load_text(const sim::chain_swarm& s) {
  return counted(s.operations, "operation") + " by each client and reader on " + counted(s.keys, "object") + "; " +
         per_cent(s.writes, "writes") + " (" + per_cent(s.erases, "of them erase") + ", " +
         per_cent(s.conditions, "are conditional") + "); " + per_cent(s.weak_reads, "of the reads are not strong") +
         "; values up to " + std::to_string(s.value_max) + " bytes; pauses up to " + tool::to_text(s.think_max);
}

/// Settings that differ at single replicas.
std::string replicas_text(const sim::chain_swarm& s) {
  std::string text;
  for (std::size_t i = 0; i < s.replicas; ++i) {
    const std::string name = "; r" + std::to_string(i + 1);
    if (s.driving[i].is_older) text += name + " runs an older release";
    if (s.replica_values[i] != artillery::replication::replica_config{}.value_size_max)
      text += name + " accepts values up to " + std::to_string(s.replica_values[i]) + " bytes";
    if (s.driving[i].store.is_any())
      text += name + " has a store that throws in " + std::to_string(s.driving[i].store.throws) + "/1000 of its calls";
  }
  return text;
}

std::string chain_limits_text(const sim::chain_swarm& s) {
  return "replicas: " + counted(s.replica.window_bytes_max, "byte") + " of unacknowledged writes, " +
         counted(s.replica.waiting_reads_max, "waiting read") + ", " + counted(s.replica.sessions_max, "session") +
         ", " + counted(s.replica.link_bytes_max, "byte") +
         " in flight to the successor; clients: " + counted(s.client.writes_in_flight_max, "write") + " and " +
         counted(s.client.reads_in_flight_max, "read") + " in progress, retry after " +
         tool::to_text(s.client.attempt_timeout) + replicas_text(s);
}

void add_chain_choices(drawn& to, const sim::chain_swarm& s) {
  for (std::size_t i = 0; i < s.fault_events.size(); ++i)
    to.emplace_back(choice_text(i, s.fault_events[i].at), fault_text(s.fault_events[i].what));
}

void add_blocks(drawn& to, std::uint64_t first) {
  to.emplace_back("from #" + std::to_string(first) + " on",
                  "operations in blocks, first those of the first client or reader");
}

drawn chain_drawn(std::uint64_t seed, const sim::run_options& options) {
  const sim::chain_swarm s = sim::draw_swarm(seed, options);
  drawn lines{
      {"faults", families_text(s.families)},
      {"nodes", chain_nodes_text(s) +
                    (s.reads == artillery::replication::read_mode::tail_only ? "; only the tail answers reads" : "")},
      {"load", chain_load_text(s)},
      {"limits", chain_limits_text(s)},
      {"network", faults_text(s.faults)},
      {"fault phase", time_text(s.fault_phase)}};
  for (const auto& [from, to] : s.slow_ways)
    lines.emplace_back("slow link", name_of(s, from) + " -> " + name_of(s, to) + " " + faults_text(s.slow));
  if (s.a_lease_ends()) lines.emplace_back("leases", "one expires and is not renewed");
  if (s.lost_client) lines.emplace_back("stays isolated", "c" + std::to_string(*s.lost_client + 1));
  add_chain_choices(lines, s);
  add_blocks(lines, s.fault_events.size());
  return lines;
}

room_words chain_words(std::uint64_t seed, const sim::run_options& options) {
  const auto swarm = std::make_shared<const sim::chain_swarm>(sim::draw_swarm(seed, options));
  const auto words = std::make_shared<artillery::scenarios::replication_words>();
  for (std::size_t i = 0; i < swarm->replicas; ++i) words->name_node({1, i + 1}, name_of(*swarm, i));
  return {.name_of = [swarm](sim::host which) { return name_of(*swarm, which); },
          .text_of = [words](const artillery::scenarios::utterance& what) { return words->describe(what).text; }};
}

}  // namespace simulator
