#include "worlds/nodes/changed_settings.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <string>
#include <utility>

#include "worlds/nodes/node_operator.hpp"
#include "worlds/nodes/node_process.hpp"

namespace artillery::sim {

namespace {

using namespace std::chrono_literals;

constexpr const char* witness_key = "witness";
constexpr duration witness_timeout = 500ms;
constexpr duration growth_timeout = 90s;
/// Long enough for a founding.
constexpr duration mistake_lasts = 4s;

}  // namespace

std::optional<growth_plan> growth_plan::of_seed(std::uint64_t seed) {
  constexpr std::array<growth_plan, 4> plans{{{1, 3}, {3, 5}, {1, 2}, {2, 3}}};
  if (seed % 20 != 6) return std::nullopt;
  return plans.at(static_cast<std::size_t>(seed / 20 % plans.size()));
}

std::vector<node_config> growth_plan::nodes() const {
  std::vector<node_config> all(from + 1 + to);
  for (std::size_t i = 0; i < all.size(); ++i) {
    all[i].name = all[i].directory = "n" + std::to_string(i);
    all[i].expect = i < from ? from : to;
  }
  all[from].expect = 0;
  return all;
}

changed_settings::changed_settings(world& where, node_cluster& cluster, growth_plan plan, detail::random random)
    : world_{where},
      cluster_{cluster},
      plan_{plan},
      random_{random},
      client_{cluster.machines()[plan.from]},
      found_at_(cluster.machines().size()) {
  for (machine& each : cluster.machines()) {
    if (&each != &client_) (each.index < plan.from ? former_ : added_).push_back(&each);
  }
}

void changed_settings::stage() {
  cluster_.note("growths", client_);
  for (machine* each : former_) cluster_.start(*each);
  cluster_.start(client_);
  write_witness();
  if (plan_.from == 1) found_chain_apart();
  if (random_.chance(1, 2)) {
    start_new_hosts(4);
    remove_new_hosts();
  }
  start_new_hosts(0);
  if (plan_.from != 1) restart_with(*former_.front(), 1);
  if (!cluster_.checks().violations().empty()) return;
  plan_.from == 1 && random_.chance(1, 4) ? grow_by_backup() : grow_by_restarts();
  for (const auto& group : {former_, added_, {&client_}}) await_witness(group);
  world_.run_for(witness_timeout);
}

// --- mistakes ---

/// With `chains`, they would found a root. Nodes that have not met any other cannot know of the data, so one begins.
void changed_settings::start_new_hosts(std::size_t chains) {
  for (machine* each : added_) each->config.chains = {chains, chains != 0, nullptr};
  machine& first = *added_.front();
  cluster_.start(first);
  const auto is_former = [this](const membership::member& one) {
    return one.id == former_.front()->directory.id && one.state == membership::member_state::alive;
  };
  world_.run_until([&] { return std::ranges::any_of(first.process->modules().members(), is_former); }, growth_timeout);
  for (machine* each : added_) cluster_.start(*each);
  read_for(mistake_lasts);
  restart_former_hosts();
}

void changed_settings::found_chain_apart() {
  std::vector<std::size_t> side;
  for (const machine* each : added_) side.push_back(each->index);
  has_chain_apart_ = true;
  cluster_.partition(side);
  for (machine* each : added_) cluster_.start(*each);
  read_for(mistake_lasts);
  cluster_.heal();
  const auto has_met = [this] { return client_.process->status().members == cluster_.machines().size(); };
  world_.run_until(has_met, growth_timeout);
  read_for(mistake_lasts);
  restart_former_hosts();
  remove_new_hosts();
  has_chain_apart_ = false;
}

void changed_settings::remove_new_hosts() {
  for (machine* each : added_) cluster_.lose_directory(*each);
  const auto are_gone = [this](const machine& at) {
    return at.process == nullptr || at.process->status().members == former_.size() + 1;
  };
  const time_point until = world_.now() + growth_timeout;
  while (!std::ranges::all_of(cluster_.machines(), are_gone) && world_.now() < until) read_for(1s);
}

void changed_settings::restart_former_hosts() {
  for (machine* each : former_) random_.chance(2, 3) ? cluster_.stop(*each) : cluster_.kill(*each, true);
  read_for(std::chrono::seconds{random_.between(1, 10)});
  for (machine* each : former_) cluster_.start(*each);
  await_witness({&client_});
}

void changed_settings::restart_with(machine& at, std::size_t expect) {
  cluster_.stop(at);
  at.config.expect = expect;
  cluster_.start(at);
  await_witness({&at, &client_});
}

// --- the ways that work ---

/// The new hosts may keep waiting meanwhile.
void changed_settings::grow_by_backup() {
  machine& at = *former_.front();
  cluster_.stop(at);
  if (random_.chance(1, 2)) {
    for (machine* each : added_) cluster_.stop(*each);
    for (machine* each : added_) cluster_.lose_directory(*each);
  }
  read_for(15s);
  const simulated_directory backup = at.directory.snapshot();
  cluster_.restore(at, *backup.log);
  at.config.expect = plan_.to;
  cluster_.start(at);
  for (machine* each : added_) {
    read_for(2s);
    cluster_.start(*each);
  }
}

void changed_settings::grow_by_restarts() {
  for (machine* each : former_) restart_with(*each, plan_.to);
  const time_point until = world_.now() + growth_timeout;
  while (cluster_.checks().newest_view().voters.size() < plan_.to) {
    if (world_.now() >= until) return cluster_.checks().fail("the advice does not add the votes of the new nodes");
    read_for(2s);
    node_operator{world_, cluster_}.replace_voter();
  }
}

// --- the check ---

void changed_settings::write_witness() {
  const auto what = replication::write::put(bytes{witness_key}, bytes{"1"});
  for (const time_point until = world_.now() + growth_timeout; !is_written_ && world_.now() < until;) {
    client_.process->call([&what](client_program& client, replication::request_id id, time_point now,
                                  network_effects& out) { client.write(id, what, now + witness_timeout, now, out); },
                          [this](const call_answer& answer) { is_written_ = is_written_ || !answer.error; });
    world_.run_for(witness_timeout);
  }
  if (!is_written_) cluster_.checks().fail("the first write fails");
}

void changed_settings::read_for(duration time) {
  for (const time_point until = world_.now() + time; world_.now() < until; world_.run_for(witness_timeout)) {
    for (machine& at : cluster_.machines()) {
      if (at.process == nullptr || (has_chain_apart_ && at.index > client_.index)) continue;
      at.process->read(bytes{witness_key}, at.process->modules().now() + witness_timeout,
                       [this, &at, began = world_.now()](const call_answer& answer) {
                         if (answer.error) return;
                         found_at_[at.index] = began;
                         if (!answer.read.value)
                           cluster_.checks().fail("an empty chain serves beside the data, at " + at.config.name);
                       });
    }
  }
}

void changed_settings::await_witness(const std::vector<machine*>& at) {
  const time_point since = world_.now();
  for (const machine* each : at) {
    while (found_at_[each->index] < since && cluster_.checks().violations().empty()) {
      read_for(witness_timeout);
      if (world_.now() < since + growth_timeout) continue;
      cluster_.checks().fail("the data is not served at " + each->config.name + ": " +
                             each->process->status().chain_remark);
    }
  }
}

}  // namespace artillery::sim
