// Reads and writes of single objects, compared with the peers and the floors.

#include "floors.hpp"
#include "process_usage.hpp"
#include "trials.hpp"

namespace peers::storage {
namespace {

using target_list = std::vector<results::target>;

constexpr load pipelined{1, 64};
constexpr workload reads{operation::read};

/// Returns the bytes beyond key and value per object, at several counts from half of `trial.objects` on. Hash tables
/// double their size, so a single count could favour either system.
std::vector<double> overheads_of(const trial_context& trial, std::uint16_t port, pid_t server) {
  constexpr std::size_t steps = 7;
  const auto resident_after = [&](const workload& work, std::size_t writes) {
    fill(trial.at, redis_clients({port}, work), writes);
    trial.at.pause(std::chrono::milliseconds{120});  // the peer tidies up every 100 ms
    return demo::usage_of(server).resident_mebibytes * (1 << 20);
  };
  // Buffers and queues of a fixed size do not count. Overwrites of a few objects fill them.
  constexpr workload few{.keys = 1000};
  const double before = resident_after(few, 200'000);
  std::vector<double> found;
  for (std::size_t step = 1, held = 0; step <= steps; ++step) {
    const std::size_t count = trial.objects * (steps + step) / (2 * steps);
    const double resident = resident_after({.keys = count, .position = held}, count - held);
    found.push_back((resident - before) / static_cast<double>(count - few.keys) -
                    static_cast<double>(few.object_size()));
    held = count;
  }
  return found;
}

}  // namespace

void strong_reads(trial_context& trial) {
  const lineup systems{trial, durability::memory};
  const constant_servers floor{trial.at, 1};
  const target_list for_one{{.at_least = 0.85, .of = systems.redis_name()}};
  const target_list for_many{{.at_least = 0.97, .of = floor.reads().row.system}, {.at_least = 10, .of = "etcd"}};
  for (const load& with : trial.among({load{1}, load{16}, load{64}})) {
    const bool is_one = with.clients == 1;
    std::vector<contender> all;
    for (const artillery_servers& chain : systems.chains) {
      all.push_back(with_targets(chain.under(reads), is_one ? for_one : target_list{}));
      all.push_back(with_targets(chain.at_redis_port(reads), is_one ? target_list{} : for_many));
      if (!is_one) all.push_back(chain.under(reads, client_use::shared));
    }
    systems.add_peers(all, reads);
    if (trial.with_floors) all.push_back(floor.reads());
    take_turns(trial.at, trial.plan, with, all);
    trial.add_rates({"Reads", "Strong reads", with.text()}, all);
  }
}

void pipelined_reads(trial_context& trial) {
  const lineup systems{trial, durability::memory, lineup::peer_set::redis};
  const constant_servers floor{trial.at, 1};
  std::vector<contender> all;
  for (const artillery_servers& chain : systems.chains)
    all.push_back(with_targets(chain.at_redis_port(reads), {{.at_least = 1.5, .of = systems.redis_name()}}));
  systems.add_peers(all, reads);
  if (trial.with_floors) all.push_back(floor.reads());
  take_turns(trial.at, trial.plan, pipelined, all);
  trial.add_rates({"Reads", "Strong reads", pipelined.text()}, all);
}

void reads_at_all_replicas(trial_context& trial) {
  const lineup systems{trial, durability::memory, lineup::peer_set::redis};
  const constant_servers floor{trial.at, replicas};
  const target_list targets{{.at_least = 1, .of = systems.redis_name()}};
  for (const load& with : {load{3}, load{15}, load{63}}) {
    std::vector<contender> all;
    for (const artillery_servers& chain : systems.chains)
      all.push_back(with_targets(chain.at_redis_port(reads, chain.redis_ports()), targets));
    systems.add_peers(all, reads);
    if (trial.with_floors) all.push_back(floor.reads());
    take_turns(trial.at, trial.plan, with, all);
    trial.add_rates({"Reads", "Strong reads", with.text() + " spread over the agents"}, all);
  }
}

void replicated_writes(trial_context& trial) {
  const lineup systems{trial, durability::memory};
  const bare_chain floor{trial.at, "memory"};
  const target_list for_one{{.at_least = 1, .of = systems.redis_name()}};
  const target_list for_many{{.at_least = 10, .of = "etcd"}};
  for (const load& with : trial.among({load{1}, load{16}, load{64}})) {
    const bool is_one = with.clients == 1;
    std::vector<contender> all;
    for (const artillery_servers& chain : systems.chains) {
      all.push_back(with_targets(chain.under({}), is_one ? for_one : target_list{}));
      all.push_back(with_targets(chain.at_redis_port({}), is_one ? target_list{} : for_many));
    }
    systems.add_peers(all, {});
    if (trial.with_floors) all.push_back(floor.writes(with));
    take_turns(trial.at, trial.plan, with, all);
    trial.add_rates({"In-memory writes", "In-memory writes", with.text()}, all);
  }
}

void pipelined_writes(trial_context& trial) {
  const lineup systems{trial, durability::memory, lineup::peer_set::redis};
  const bare_chain floor{trial.at, "memory"};
  std::vector<contender> all;
  for (const artillery_servers& chain : systems.chains)
    all.push_back(with_targets(chain.at_redis_port({}), {{.at_least = 0.8, .of = systems.redis_name()}}));
  if (systems.redis) all.push_back(systems.redis->without_wait({}));
  if (trial.with_floors) all.push_back(floor.writes(pipelined));
  take_turns(trial.at, trial.plan, pipelined, all);
  trial.add_rates({"In-memory writes", "In-memory writes", pipelined.text()}, all,
                  results::target{.at_most = 1, .of = systems.redis_name()});
}

void writes_of_one_key(trial_context& trial) {
  const lineup systems{trial, durability::memory, lineup::peer_set::none};
  const std::string baseline = "different keys";
  for (const bool at_redis_port : {false, true}) {
    const auto writers = [=](const artillery_servers& chain, const workload& work) {
      return at_redis_port ? chain.at_redis_port(work) : chain.under(work);
    };
    std::vector<contender> all;
    for (const artillery_servers& chain : systems.chains)
      all.push_back(with_targets(writers(chain, {.keys = 1}), {{.at_least = 0.7, .of = baseline}}));
    all.push_back(as_baseline(writers(systems.chains.front(), {}), baseline));
    take_turns(trial.at, trial.plan, pipelined, all);
    trial.add_rates(
        {"One hot key", "Writes of one key", pipelined.text() + (at_redis_port ? ", Redis port" : ""), {.keys = 1}},
        all);
  }
}

void large_writes(trial_context& trial) {
  constexpr workload large{.keys = 16, .value_size = std::size_t{1} << 20U};
  constexpr load with{.depth = 4, .turn = std::chrono::milliseconds{140}};
  const lineup systems{trial, durability::memory, lineup::peer_set::none};
  std::vector<contender> all;
  for (const artillery_servers& chain : systems.chains) all.push_back(chain.under(large));
  all.push_back(bare_relay(large.value_size, with.depth));
  take_turns(trial.at, trial.plan, with, all);
  trial.add_rates({"Large values", "Writes of 1 MiB", with.text(), large}, all);
}

void memory_per_object(trial_context& trial) {
  const auto measure = [&trial](contender server, std::uint16_t port) {
    server.row.guarantees = "One server, without a log.";
    server.row.settings = {{"objects", std::to_string(trial.objects)},
                           {"value_bytes", std::to_string(workload{}.value_size)}};
    trial.add({.group = "Memory per object",
               .measure = "Memory per object beyond key and value",
               .unit = "bytes",
               .better = results::lower},
              server.row, overheads_of(trial, port, server.processes.front()));
  };
  target_list targets;
  if (trial.with_peers) {
    const redis_servers peer{trial.at, 1, durability::memory};
    measure(peer.under({}), peer.ports().front());
    targets.push_back({.at_most = 1, .of = peer.under({}).row.system});
  }
  for (const build& each : trial.builds) {
    const artillery_servers agent{trial.at, each, 1, durability::memory};
    measure(with_targets(agent.under({}), targets), agent.redis_ports().front());
  }
}

}  // namespace peers::storage
