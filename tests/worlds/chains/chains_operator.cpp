#include "worlds/chains/chains_operator.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "worlds/nodes/node_process.hpp"

namespace artillery::sim {

using call_kind = chains::operator_calls::kind;

namespace {

/// Returns the epoch and the sequence number of the newest record in the machine's whole copy, or zeros.
std::pair<std::uint64_t, std::uint64_t> extent_at(const machine& at, std::size_t chain) {
  const replica_program* const own = at.process == nullptr ? nullptr : at.process->replica(chain);
  if (own == nullptr || !own->core().status().has_copy) return {};
  return {own->core().log().last().epoch, own->core().log().last().seq};
}

}  // namespace

std::optional<chains::call_result> chains_operator::run(machine& at, call_kind what, const node_id& node) {
  constexpr duration timeout = std::chrono::seconds{3};
  const auto result = std::make_shared<std::optional<chains::call_result>>();
  if (at.process == nullptr) return std::nullopt;
  chains_process::of(at).begin({what, at.clock.local(site_.world.now()) + timeout, node},
                               [result](const auto& ended) { *result = ended; });
  if (!site_.world.run_until([&] { return result->has_value() || at.process == nullptr; }, 2 * timeout))
    site_.cluster.checks().fail("a command at " + at.config.name + " does not end");
  return *result;
}

void chains_operator::drain(machine& at, const node_id& which, bool drains) {
  const auto result = run(at, drains ? call_kind::drain : call_kind::cancel_drain, which);
  if (result && !result->error) site_.cluster.note(drains ? "drains" : "drains_undone", at);
}

bool chains_operator::follow_advice(bool are_all_up) {
  std::vector<machine>& all = site_.cluster.machines();
  const auto at = std::ranges::find_if(all, [](const machine& each) { return each.process != nullptr; });
  const auto result = at == all.end() ? std::nullopt : run(*at, call_kind::survey, {});
  if (!result) return false;
  const chains::status& known = result->surveyed;
  const auto says = [&known](std::string_view text) {
    const auto has_text = [text](const std::string& line) { return line.find(text) != std::string::npos; };
    return has_text(known.remark) || std::ranges::any_of(known.warnings, has_text);
  };
  bool gives_up_nodes = says("give them up");
  bool has_acted = false;
  for (std::size_t chain = 0; chain < known.chains.size() && says("at the node with the most complete copy"); ++chain) {
    if (known.chains[chain].copies != 0) continue;
    if (are_all_up && site_.cluster.checks_of_chains()[chain].must_return_by_itself()) continue;
    (restart(chain) ? has_acted : gives_up_nodes) = true;
  }
  for (const chains::host_status& each : known.hosts) {
    const bool drains = gives_up_nodes && !each.is_present && !each.is_draining;
    if (!drains && !(says("too few nodes") && each.is_present && each.is_draining)) continue;
    drain(*at, each.id, drains);
    has_acted = true;
  }
  return has_acted;
}

bool chains_operator::is_root_lost() const {
  const auto advises_rebuild = [](const machine& at) {
    return at.process != nullptr && at.process->status().chain_remark.find("`artillery recover`") != std::string::npos;
  };
  return !site_.cluster.checks().must_return_by_itself() &&
         std::ranges::any_of(site_.cluster.machines(), advises_rebuild);
}

bool chains_operator::force_root() {
  const replication::view last = site_.cluster.checks().newest_view();
  for (machine& at : site_.cluster.machines()) {
    if (at.process == nullptr || !chains::has_replica_at(last, at.directory.id)) continue;
    site_.cluster.note("forces", at);
    site_.cluster.checks().on_operator();
    const auto error = std::make_shared<std::optional<std::error_code>>();
    at.process->force(true, [error](const detail::call_result& result) { *error = result.error; });
    if (site_.world.run_until([&error] { return error->has_value(); }, std::chrono::seconds{40}) && !**error)
      return true;
  }
  return false;
}

/// Decides as the command does, and checks that against the copies that the nodes really have.
bool chains_operator::may_restart(machine& at, std::size_t chain) {
  std::vector<const machine*> fuller;
  for (const machine& each : site_.cluster.machines()) {
    if (extent_at(each, chain) > extent_at(at, chain)) fuller.push_back(&each);
  }
  const auto result = run(at, call_kind::survey, {});
  if (!result || result->error || result->surveyed.chains[chain].copies != 0) return false;
  if (result->surveyed.chains[chain].fuller_copy) {
    site_.cluster.note("restarts_refused", at);
    return false;
  }
  for (const machine* each : fuller) {
    const auto is_there = [each](const auto& one) { return one.id == each->directory.id && one.is_present; };
    if (extent_at(*each, chain) > extent_at(at, chain) && std::ranges::any_of(result->surveyed.hosts, is_there)) {
      site_.cluster.checks_of_chains()[chain].fail("M6: " + at.config.name + " may restart the chain, though " +
                                                   each->config.name + " has a more complete copy");
    }
  }
  return at.process != nullptr;
}

bool chains_operator::restart(std::size_t chain) {
  constexpr duration timeout = std::chrono::seconds{15};
  std::vector<machine*> holders;
  for (machine& each : site_.cluster.machines()) {
    if (each.process != nullptr && each.process->replica(chain) != nullptr) holders.push_back(&each);
  }
  std::ranges::sort(holders, {}, [chain](const machine* at) { return std::pair{extent_at(*at, chain), at->index}; });
  const auto accepts = std::ranges::find_if(holders, [&](machine* at) { return may_restart(*at, chain); });
  if (accepts == holders.end()) return false;
  machine* const best = *accepts;
  node_checks& checks = site_.cluster.checks_of_chains()[chain];
  checks.on_operator();
  checks.on_restart_command(*best);
  site_.cluster.note("chain_restarts", *best);
  const std::uint64_t before = site_.checks.newest_epoch(chain);
  chains_process::of(*best).restart_chain(chain, timeout);
  site_.world.run_until([&] { return site_.checks.newest_epoch(chain) != before; }, timeout);
  return true;
}

}  // namespace artillery::sim
