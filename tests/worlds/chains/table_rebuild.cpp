#include "worlds/chains/table_rebuild.hpp"

#include <algorithm>
#include <chrono>
#include <set>

#include "node/root_tags.hpp"
#include "worlds/nodes/node_operator.hpp"
#include "worlds/nodes/node_process.hpp"

namespace artillery::sim {

using namespace std::chrono_literals;

namespace {

bool have_two_clusters(const std::vector<machine>& machines) {
  std::set<std::uint64_t> tables;
  for (const machine& each : machines) tables.insert(each.directory.cluster);
  tables.erase(0);
  return tables.size() > 1 && !detail::is_rebuilt_from(*tables.rbegin(), *tables.begin());
}

}  // namespace

std::vector<machine*> table_rebuild::running_hosts() const {
  std::vector<machine*> all;
  for (machine& each : site_.cluster.machines()) {
    if (each.process != nullptr && each.config.expect != 0) all.push_back(&each);
  }
  return all;
}

machine& table_rebuild::any_host() {
  const std::vector<machine*> all = running_hosts();
  return *all.at(static_cast<std::size_t>(random_.below(all.size())));
}

table_rebuild::outcome table_rebuild::begin(machine& at, bool is_confirmed) {
  auto result = std::make_shared<std::optional<chains::call_result>>();
  chains_process::of(at).rebuild({.is_confirmed = is_confirmed, .timeout = 60s},
                                 [result](const auto& ended) { *result = ended; });
  return result;
}

chains::call_result table_rebuild::run(machine& at, bool is_confirmed) {
  const outcome result = begin(at, is_confirmed);
  if (!site_.world.run_until([&] { return result->has_value(); }, 70s))
    site_.cluster.checks().fail("a rebuild at " + at.config.name + " does not end");
  chains::call_result ended = result->value_or(chains::call_result{0, errc::timed_out});
  problem_ = ended.rebuilt.problem;
  site_.world.note("outcome of the rebuild: " + (ended.error ? problem_ : "done"), at.index);
  return ended;
}

void table_rebuild::try_intact_table() {
  if (run(any_host(), true).error != errc::chain_in_use)
    site_.cluster.checks().fail("M7: a rebuild does not find the table intact: " + problem_);
}

bool table_rebuild::lose_root() {
  const replication::view root = site_.cluster.checks().newest_view();
  std::vector<machine*> voters = running_hosts();
  const std::size_t others =
      std::erase_if(voters, [&](const machine* each) { return !detail::lists_node(root.voters, each->directory.id); });
  if (voters.size() < 3) return false;
  if (others == 0 || random_.chance(1, 2)) voters.pop_back();
  // The votes would move in a pause. The later pauses let some copies fall behind.
  for (std::size_t i = 0; i <= root.voters.size() / 2 && i < voters.size(); ++i) site_.cluster.kill(*voters[i], true);
  for (machine* each : voters) {
    site_.cluster.kill(*each, true);
    site_.world.run_for(std::chrono::milliseconds{random_.below(3000)});
  }
  if (random_.chance(1, 2)) {
    for (machine* each : running_hosts()) {
      site_.cluster.kill(*each, true);
      site_.cluster.start(*each);
    }
  }
  for (int second = 0; second < 40 && !is_advised(); ++second) site_.world.run_for(1s);
  if (!is_advised()) site_.cluster.checks().fail("M7: no node advises a rebuild of the lost root");
  return true;
}

bool table_rebuild::is_advised() const {
  const auto advises = [](const finding& each) {
    return each.code != finding_code::chain_unavailable && each.text().find("`artillery recover`") != std::string::npos;
  };
  return std::ranges::any_of(
      running_hosts(), [&](const machine* at) { return std::ranges::any_of(at->process->health().findings, advises); });
}

bool table_rebuild::is_finished() const {
  std::set<std::uint64_t> tables;
  for (const machine& each : site_.cluster.machines()) {
    if (each.process == nullptr) continue;
    const chains::core& own = chains_process::of(each).core();
    if (!own.is_formed() || !own.table().cluster.is_rebuilt()) return false;
    tables.insert(own.table().cluster.id);
  }
  return tables.size() == 1;
}

/// Two operators begin at once. Then one machine loses power, or all do.
void table_rebuild::interrupt_attempt() {
  const outcome first = begin(any_host(), true);
  const outcome second = begin(any_host(), true);
  const std::uint64_t writes = site_.checks.writes() + 1 + random_.below(3);
  site_.world.run_until([&] { return site_.checks.writes() >= writes; },
                        std::chrono::milliseconds{random_.below(20'000)});
  site_.world.run_for(std::chrono::milliseconds{random_.below(20)});
  const std::vector<machine*> victims = random_.chance(1, 3) ? running_hosts() : std::vector{&any_host()};
  site_.cluster.note("rebuilds_interrupted", *victims.front());
  for (machine* each : victims) site_.cluster.kill(*each, true);
  for (machine* each : victims) site_.cluster.start(*each);
  site_.world.run_until([this] { return is_finished(); }, 20s);
  if (*first && *second && !(*first)->error && !(*second)->error)
    site_.cluster.checks().fail("M7: two rebuilds at once succeed");
}

void table_rebuild::follow_advice() {
  constexpr int attempts_max = 8;
  for (int attempt = 0; attempt < attempts_max && !is_finished() && is_advised(); ++attempt) {
    node_operator{site_.world, site_.cluster}.discard_unused_backups();
    const std::vector<machine*> all = running_hosts();
    machine& at = attempt == 0 ? any_host() : *all[static_cast<std::size_t>(attempt) % all.size()];
    // A restart opens failed replicas again.
    const std::error_code error = run(at, true).error;
    if (error == errc::last_copy) {
      for (machine* each : all) site_.cluster.kill(*each, false);
      for (machine* each : all) site_.cluster.start(*each);
    }
    if (!error) await_rebuilt_table();
    site_.world.run_until([this] { return is_finished(); }, 15s);
  }
}

/// After a rebuild that has succeeded, another one would be refused.
void table_rebuild::await_rebuilt_table() {
  const auto advises = [](const machine* at) {
    const health_report health = at->process->health();
    const finding* const waits = health.find(finding_code::chains_not_formed);
    return waits != nullptr && waits->text().contains("`artillery recover`");
  };
  const std::vector<machine*> all = running_hosts();
  const auto is_wrong = [&] { return running_hosts() == all && std::ranges::any_of(all, advises); };
  site_.world.run_until([&] { return is_finished() || is_wrong(); }, 15s);
  if (is_wrong()) site_.cluster.checks().fail("M7: a node advises another rebuild after one has succeeded");
}

bool table_rebuild::stage() {
  if (running_hosts().size() > 2 && random_.chance(1, 3)) site_.cluster.kill(any_host(), true);
  if (random_.chance(1, 3)) run(any_host(), false);
  site_.checks.begin_rebuild();
  if (random_.chance(1, 2)) interrupt_attempt();
  follow_advice();
  const bool was_finished = is_finished();
  site_.world.run_for(std::chrono::seconds{random_.below(6)});
  for (machine& each : site_.cluster.machines()) site_.cluster.start(each);
  site_.world.run_until([this] { return is_finished(); }, 40s);
  if (!was_finished) follow_advice();  // perhaps only a machine that was away notices the loss
  if (!is_finished()) {
    if (was_finished) site_.cluster.checks().fail("M7: a returning node does not join the rebuilt table");
    // If the run has destroyed every directory of the cluster, the rebuild must refuse.
    const bool is_all_lost =
        site_.cluster.count_of("directories_lost") != 0 && problem_.starts_with("no running node was part") &&
        std::ranges::all_of(site_.cluster.machines(), [](const machine& each) { return each.directory.cluster == 0; });
    // It must also refuse if empty nodes have founded a second cluster while all others were down.
    const bool has_two_clusters =
        problem_.find("belong to another cluster") != std::string::npos && have_two_clusters(site_.cluster.machines());
    if (is_advised() && !is_all_lost && !has_two_clusters)
      site_.cluster.checks().fail("M7: the advised rebuild fails: " + problem_);
    return false;
  }
  site_.world.run_for(6s);  // calls and reads of the lost table end
  site_.checks.end_rebuild();
  site_.cluster.note("tables_rebuilt", site_.cluster.machines().front());
  return true;
}

}  // namespace artillery::sim
