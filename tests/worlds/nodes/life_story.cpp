#include "worlds/nodes/life_story.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "artillery/error.hpp"
#include "node/chain_lives.hpp"

namespace artillery::sim {

using namespace std::chrono_literals;

std::vector<node_config> nodes_of(life_episode episode) {
  using enum life_episode;
  const bool has_spare = episode == spare_returns || episode == upgrade;
  const bool has_five = episode == recovery || episode == lossy_host;
  std::vector<node_config> all(episode == replacement ? 6 : has_five ? 5 : has_spare ? 4 : 3);
  for (std::size_t i = 0; i < all.size(); ++i) {
    all[i].name = all[i].directory = "n" + std::to_string(i);
    all[i].expect = episode == recovery ? 5 : 3;
  }
  if (episode == reimaging || episode == growth_of_log) all.front().expect = 1;
  return all;
}

life_story::life_story(world& where, node_cluster& cluster, std::vector<const node_load*> loads)
    : world_{where}, cluster_{cluster}, checks_{where, cluster, std::move(loads)} {}

void life_story::stage(life_episode episode) {
  const std::size_t first = machines_.front().config.expect;
  cluster_.note("life_episodes", machines_.front());
  const bool needs_all_copies = episode == life_episode::replacement && random_.chance(1, 3);
  for (machine& each : machines_) {
    each.is_in_service = each.index < first;
    each.speaks_0_4 = episode == life_episode::upgrade;
    if (needs_all_copies) each.config.replicas_min = first;
  }
  for (machine& each : machines_) cluster_.start(each);
  if (!(first == 1 ? checks_.await_service("N4", 20s) : checks_.await_rest(first))) return;
  switch (episode) {
    case life_episode::replacement: return replace_hosts();
    case life_episode::lossy_host: return lose_packets();
    case life_episode::crash_loop: return crash_repeatedly();
    case life_episode::upgrade: return upgrade();
    case life_episode::reimaging: return reimage_first_node();
    case life_episode::recovery: return recover_without_majority();
    case life_episode::spare_returns: return need_replaced_node();
    case life_episode::growth_of_log: return grow_with_log();
    case life_episode::leaving_leader: return leave_as_leader();
  }
}

// --- steps ---

void life_story::add(machine& at) {
  at.is_in_service = true;
  cluster_.start(at);
}

void life_story::retire(machine& at) {
  if (checks_.has_failed()) return;
  cluster_.note("leaves", at);
  at.process->leave();
  if (!world_.run_until([&at] { return at.process == nullptr; }, 50s))
    return cluster_.checks().fail("N4: " + at.config.name + " does not leave: " + at.process->status().leave_remark);
  at.is_in_service = false;
  cluster_.lose_directory(at);
  checks_.check_keys();
}

bool life_story::await_contact() {
  const auto has_met = [this](const machine& at) { return at.process->status().members >= machines_.size(); };
  return checks_.await("N1", 90s,
                       [&] { return std::ranges::all_of(machines_, has_met) ? "" : "the nodes do not meet"; });
}

std::error_code life_story::run(const std::function<void(node_process::result_handler)>& call) {
  const auto error = std::make_shared<std::optional<std::error_code>>();
  call([this, error](const detail::call_result& result) {
    *error = result.error;
    world_.note("outcome: " + result.error.message() + ' ' + result.recovery.explanation, 0);
  });
  world_.run_until([&error] { return error->has_value(); }, 70s);
  return error->value_or(errc::timed_out);
}

std::error_code life_story::recover_at(machine& at) {
  cluster_.note("forces", at);
  cluster_.checks().on_operator();
  return run([&at](auto done) { at.process->recover(std::move(done)); });
}

bool life_story::crash_in_recovery(machine& at) {
  const auto genesis = [&at] { return at.directory.vote.value_or(replication::voter_state{}).genesis; };
  const std::uint64_t former = genesis();
  const auto has_ended = std::make_shared<bool>(false);
  cluster_.note("forces", at);
  cluster_.checks().on_operator();
  at.process->recover([has_ended](const detail::call_result&) { *has_ended = true; });
  world_.run_until([&] { return *has_ended || genesis() != former; }, 70s);
  if (genesis() == former) return false;
  world_.run_for(std::chrono::milliseconds{random_.below(20)});
  cluster_.kill(at, true);
  cluster_.start(at);
  return true;
}

std::vector<machine*> life_story::replicas_of(const node_checks& chain) {
  std::vector<machine*> all;
  for (machine& each : machines_) {
    if (detail::lists_node(chain.newest_view().replicas, each.directory.id)) all.push_back(&each);
  }
  return all;
}

machine& life_story::any_of(const std::vector<machine*>& some) {
  return *some.at(static_cast<std::size_t>(random_.below(some.size())));
}

// --- one chain or many ---

void life_story::replace_hosts() {
  const bool has_lower_expect =
      cluster_.checks_of_chains().empty() && machines_.front().config.replicas_min == 1 && random_.chance(1, 2);
  for (std::size_t i = 0; i < machines_.size(); ++i) {
    machine& next = machines_[(i + 3) % machines_.size()];
    if (has_lower_expect) next.config.expect = 2;
    add(next);
    if (!checks_.await_service("N4", 30s) || !checks_.await_size(3)) return;
    const time_point since = world_.now();
    retire(machines_[i]);
    checks_.check_pauses(since);
  }
  if (!checks_.await_rest(3)) return;
  checks_.check_keys();
  cut_link_of_voters();
}

void life_story::cut_link_of_voters() {
  std::vector<machine*> voters = replicas_of(cluster_.checks());
  if (voters.empty()) return;  // the placement table is not in a root
  machine& asking = any_of(voters);
  const machine& one = any_of(voters);
  std::erase(voters, &one);
  const machine& other = any_of(voters);
  cluster_.hosts().cut(one.index, other.index);
  cluster_.hosts().cut(other.index, one.index);
  world_.run_for(std::chrono::milliseconds{random_.between(600, 3'000)});  // calls share a recent result
  const auto refusal = std::make_shared<std::optional<std::string>>();
  asking.process->with_core([](detail::node_core& core, detail::call_id call) { core.check_stop(call, 2s); },
                            [refusal](const detail::call_result& result) { *refusal = result.text; });
  world_.run_until([&refusal] { return refusal->has_value(); }, 10s);
  if (refusal->value_or("").empty())
    cluster_.checks().fail("N9: " + asking.config.name + " does not refuse a stop while a link of the voters is cut");
  cluster_.hosts().uncut(one.index, other.index);
  cluster_.hosts().uncut(other.index, one.index);
}

void life_story::lose_packets() {
  constexpr std::size_t replicas = 3;
  for (int spell = 0; spell < 3 && checks_.await_rest(replicas); ++spell) {
    machine& at = machines_[static_cast<std::size_t>(random_.below(replicas))];
    const std::vector<std::uint64_t> since = checks_.epochs();
    cluster_.note("lossy_spells", at);
    const bool only_inbound = random_.chance(1, 2);
    const auto loss = static_cast<std::uint32_t>(random_.between(100, 300));
    cluster_.hosts().set_loss(at.index, loss, only_inbound);
    // With a third replica, the healthy ones nearly always drop the lossy one first.
    const std::size_t third = (at.index + 1) % replicas;
    for (std::size_t i = 0; i < replicas && spell != 0; ++i) {
      if (i == third) continue;
      cluster_.hosts().stall(third, i, 8s);
      cluster_.hosts().stall(i, third, 8s);
    }
    stall_streams(at, loss, 8s);
    cluster_.hosts().set_loss(at.index, 0, false);
    checks_.check_never_alone(at, since);
    // The root of a sharded cluster needs its streams to change a view.
    if (spell == 2 && !cluster_.checks_of_chains().empty()) return;
    // A restart ends the backoff of the nodes that were dropped.
    for (machine& each : machines_) cluster_.kill(each, false);
    for (machine& each : machines_) cluster_.start(each);
    world_.run_for(3s);
  }
  if (checks_.await_rest(replicas)) lose_streams();
}

/// No stream arrives any more. Either one host or the whole network also loses datagrams.
void life_story::lose_streams() {
  constexpr duration patience = 20s;  // for each drop
  const machine* lossy = random_.chance(1, 2) ? &any_of(replicas_of(cluster_.checks())) : nullptr;
  for (machine& each : machines_) {
    if (random_.chance(2, 3)) add(each);
  }
  if (!checks_.await_service("N4", 30s)) return;
  const std::vector<std::uint64_t> since = checks_.epochs();
  const link_faults shared{.loss = lossy != nullptr ? 0 : static_cast<std::uint32_t>(random_.below(50))};
  for (const machine& from : machines_) {
    for (const machine& to : machines_) {
      if (&from == &to) continue;
      cluster_.hosts().set_faults(from.index, to.index, shared);
      cluster_.hosts().stall(from.index, to.index, 2 * patience);
    }
  }
  if (lossy != nullptr) {
    const bool only_inbound = random_.chance(1, 2);
    cluster_.hosts().set_loss(lossy->index, static_cast<std::uint32_t>(random_.between(100, 300)), only_inbound);
  }
  for (const std::size_t left : {2U, 1U}) {
    checks_.await("N8", patience,
                  [&] { return replicas_of(cluster_.checks()).size() <= left ? "" : "no replica is dropped"; });
  }
  if (lossy != nullptr) checks_.check_never_alone(*lossy, since);
}

/// A lost segment stalls its stream for 200 ms, and each lost retransmission doubles that.
void life_story::stall_streams(const machine& at, std::uint32_t loss, duration length) {
  std::vector<time_point> stalled_until(machines_.size());
  for (const time_point end = world_.now() + length; world_.now() < end; world_.run_for(50ms)) {
    for (const machine& from : machines_) {
      if (&from == &at || !from.is_in_service) continue;
      if (world_.now() <= stalled_until[from.index] || !random_.chance(loss, 1000)) continue;
      duration stall = 200ms;
      while (world_.now() + stall < end && random_.chance(loss, 1000)) stall = 2 * stall + 200ms;
      stalled_until[from.index] = world_.now() + stall;
      cluster_.hosts().stall(from.index, at.index, stall);
    }
  }
}

void life_story::crash_repeatedly() {
  machine& unstable = machines_.back();
  for (int crash = 0; crash < 6; ++crash) {
    cluster_.kill(unstable, false);
    world_.run_for(1s);
    cluster_.start(unstable);
    if (crash < 5 && !checks_.await("N5", 70s, [&] { return checks_.missing_copies(3); })) return;
  }
  world_.run_for(1s);
  cluster_.kill(machines_[1], false);
  checks_.await("N5", 10s, [&] { return checks_.missing_copies(2); });
}

void life_story::upgrade() {
  machine& successor = machines_.back();
  successor.speaks_0_4 = random_.chance(1, 2);
  for (machine& each : machines_) {
    if (each.index == 1) {
      add(successor);
      if (checks_.await_service("N4", 30s)) retire(each);
    } else {
      cluster_.stop(each);
      each.speaks_0_4 = false;
      cluster_.start(each);
    }
    if (!checks_.await_rest(3)) return;
  }
  checks_.check_keys();
}

// --- one chain ---

void life_story::reimage_first_node() {
  machine& first = machines_.front();
  for (machine& each : machines_) add(each);
  world_.run_for(3s);
  if (run([&](auto done) { first.process->resize(3, {.wait = true}, std::move(done)); }))
    return cluster_.checks().fail("N7: the growth fails");
  if (!checks_.await_rest(3)) return;
  const std::uint64_t epoch = cluster_.checks().newest_view().epoch;
  cluster_.lose_directory(first);
  world_.run_for(std::chrono::seconds{random_.below(20)});
  const bool writes_apart = random_.chance(2, 3);
  if (writes_apart) cluster_.partition({first.index});
  cluster_.start(first);
  if (writes_apart) world_.run_for(5s);
  cluster_.heal();
  if (!await_contact()) return;
  const time_point contact = world_.now();
  world_.run_for(15s);
  checks_.check_one_chain(epoch, contact + 5s);
}

void life_story::recover_without_majority() {
  for (std::size_t i = 2; i < machines_.size(); ++i) cluster_.kill(machines_[i], true);
  world_.run_for(15s);
  const bool has_crashed = random_.chance(1, 2) && crash_in_recovery(machines_[0]);
  std::error_code error = has_crashed ? std::error_code{} : recover_at(machines_[0]);
  if (error == errc::stale_epoch) error = recover_at(machines_[1]);
  if (error) return cluster_.checks().fail("N1: the recovery fails: " + error.message());
  if (!checks_.await_service("N5", 15s)) return;
  const std::uint64_t epoch = cluster_.checks().newest_view().epoch;

  const bool writes_apart = random_.chance(2, 3);
  if (writes_apart) cluster_.partition({0, 1});
  for (machine& each : machines_) cluster_.start(each);
  if (writes_apart) world_.run_for(15s);
  cluster_.heal();
  if (!await_contact()) return;
  const time_point contact = world_.now();
  world_.run_for(10s);
  checks_.check_one_chain(epoch, contact + 5s);
  choose_side();
  if (checks_.await_service("N5", 30s)) checks_.check_keys();
}

/// If the old chain has taken writes, the operator keeps either side.
void life_story::choose_side() {
  std::vector<machine*> stopped;
  for (machine& each : machines_) {
    if (each.process->status().chain_remark.find("serves nothing") != std::string::npos) stopped.push_back(&each);
  }
  if (stopped.empty()) return;
  cluster_.note("sides_chosen", *stopped.front());
  if (random_.chance(1, 2)) stopped = {&machines_.front()};
  if (std::ranges::all_of(stopped, [this](machine* each) { return static_cast<bool>(recover_at(*each)); }))
    cluster_.checks().fail("N1: no node accepts the operator's choice");
}

void life_story::need_replaced_node() {
  machine& former = any_of(replicas_of(cluster_.checks()));
  machine& spare = machines_.back();
  add(spare);
  if (!checks_.await_service("N4", 30s)) return;
  const auto replace = [&](auto done) { spare.process->replace(former.directory.id, spare.directory.id, done); };
  if (const std::error_code error = run(replace))
    return cluster_.checks().fail("N5: the replacement fails: " + error.message());
  if (!checks_.await_rest(3)) return;
  cluster_.kill(any_of(replicas_of(cluster_.checks())), false);
  checks_.await("N5", 10s, [&] { return checks_.missing_copies(3); });
}

void life_story::grow_with_log() {
  machine& first = machines_.front();
  for (int i = 0; i < 400; ++i, world_.run_for(5ms)) log_.submit(first);
  for (machine& each : machines_) add(each);
  world_.run_for(3s);
  const auto check = [this](const detail::call_result& result) {
    for (const machine& each : machines_) {
      if (!result.error && log_status_at(&each).state != replication::machine_state::complete)
        cluster_.checks().fail("N7: the resize has settled, but the log at " + each.config.name + " is incomplete");
    }
  };
  const std::error_code error = run([&](auto done) {
    first.process->resize(3, {.wait = true}, [=](const detail::call_result& result) {
      check(result);
      done(result);
    });
  });
  if (error) cluster_.checks().fail("N7: the growth fails: " + error.message());
}

/// The leader may refuse entries, but must finish those that it accepts.
void life_story::leave_as_leader() {
  machine& leader = any_of(replicas_of(cluster_.checks()));
  const log_users::outcome term = log_.lead(leader);
  if (!world_.run_until([&term] { return term->has_value(); }, 10s) || (*term)->error)
    return cluster_.checks().fail("N4: no node leads");
  for (machine& each : machines_) each.slow_down(20ms, world_.now() + 10s);
  std::vector<log_users::outcome> accepted;
  for (int i = 0; i < 5000 && leader.process != nullptr; ++i, world_.run_for(2ms)) {
    if (i == 100) leader.process->leave();
    const log_users::outcome entry =
        log_.submit_with(leader, {.timeout = log_users::timeout, .term = (*term)->result.index});
    world_.run_for(1us);
    if (!entry->has_value()) accepted.push_back(entry);
  }
  const auto has_failed = [](const log_users::outcome& each) { return !each->has_value() || (*each)->error; };
  if (std::ranges::any_of(accepted, has_failed)) cluster_.checks().fail("N4: an entry of a leaving leader fails");
}

}  // namespace artillery::sim
