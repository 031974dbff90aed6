#include "worlds/nodes/node_world.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <deque>
#include <string>

#include "worlds/log/adoption_story.hpp"
#include "worlds/log/log_year.hpp"
#include "worlds/log/transfer_trial.hpp"
#include "worlds/nodes/node_load.hpp"
#include "worlds/nodes/node_lock_user.hpp"
#include "worlds/nodes/node_process.hpp"
#include "worlds/nodes/node_year.hpp"
#include "worlds/nodes/slow_machines.hpp"

namespace artillery::sim {

namespace {

using namespace std::chrono_literals;

/// Membership may take this long to find a member again that it has reported as failed.
constexpr duration return_patience = 60s;
constexpr duration advice_patience = 25s;
constexpr int advice_rounds_max = 8;
constexpr std::array counted_steps{"starts",
                                   "leaves",
                                   "power_failures",
                                   "partitions",
                                   "transfers_disturbed",
                                   "poisoned_logs",
                                   "entries_skipped",
                                   "addresses_changed",
                                   "directories_lost",
                                   "votes_lost",
                                   "logs_cut_short",
                                   "directories_put_back",
                                   "restores",
                                   "growths",
                                   "resizes",
                                   "resizes_by_restart",
                                   "spares_switched_off",
                                   "voters_lost",
                                   "voters_swapped",
                                   "forces",
                                   "chain_restarts",
                                   "voters_replaced",
                                   "slow_disks",
                                   "slow_processes",
                                   "slow_healthy_chains",
                                   "adoptions",
                                   "adoptions_interrupted",
                                   "adoptions_refused",
                                   "log_faults",
                                   "followers_checked",
                                   "snapshots_loaded",
                                   "loads_interrupted",
                                   "machines_emptied",
                                   "databases_swapped",
                                   "logs_moved_away",
                                   "logs_lost",
                                   "life_episodes",
                                   "lossy_spells",
                                   "sides_chosen",
                                   "healthy_ends"};

class nodes_run {
public:
  nodes_run(std::uint64_t seed, const run_options& options)
      : options_{options},
        swarm_{nodes_swarm_of(seed, options)},
        world_{seed, swarm_.links},
        cluster_{world_, swarm_.nodes, detail::random{world_.seed_for("machines")}},
        load_{world_, cluster_.machines(), cluster_.checks(), detail::random{world_.seed_for("load")}},
        log_{world_, cluster_, options, swarm_.has_damage} {
    for (std::size_t i = 0; i < swarm_.log.size(); ++i) cluster_.machines()[i].log = swarm_.log[i];
    world_.watch(options.watch);
    detail::random releases{world_.seed_for("releases")};
    for (machine& each : cluster_.machines()) each.speaks_0_4 = seed % 20 == 7 && releases.chance(1, 2);
    draw_engines(cluster_.machines(), world_.seed_for("engines"));
    if (options.has(fault_family::clock)) cluster_.hosts().draw_clocks(cluster_.machines());
    detail::random random{world_.seed_for("locks")};
    for (machine* at : {&cluster_.machines().front(), &cluster_.machines().back()})
      lock_users_.emplace_back(world_, *at, cluster_.checks(), detail::random{random.next()});
  }

  run_result run() {
    std::uint64_t choices = 0;
    if (swarm_.life) {
      life_.emplace(world_, cluster_, std::vector<const node_load*>{&load_}).stage(*swarm_.life);
    } else {
      choices = stage_year();
    }
    cluster_.checks().finish();
    cluster_.checks_of_log().finish();
    for (machine& each : cluster_.machines()) cluster_.kill(each, false);
    return {world_.trace_hash(), cluster_.checks().violations(), counters(), choices};
  }

private:
  /// Returns how many events there were to choose from.
  std::uint64_t stage_year() {
    if (swarm_.growth)
      growth_.emplace(world_, cluster_, *swarm_.growth, detail::random{world_.seed_for("growth")}).stage();
    if (swarm_.sizes) {
      story_.emplace(world_, cluster_, load_, options_, *swarm_.sizes).stage([this] { log_.begin(); });
    } else {
      if (!swarm_.growth) adoption_story{world_, cluster_, options_, log_.users()}.stage();
      start_all();
      log_.begin();
      world_.run_for(3s);
      lose_required_copy();
    }
    fill_disks();
    const std::uint64_t choices = stage_events();
    for (machine& each : cluster_.machines()) {
      if (each.directory.log != nullptr) each.directory.log->capacity().make_room();
    }
    log_.end_faults();
    cluster_.heal();
    start_all();
    if (cluster_.checks().violations().empty()) check_service();
    if (cluster_.checks().violations().empty()) log_.settle([this] { check_service(); });
    if (cluster_.checks().violations().empty() && !swarm_.has_damage && swarm_.log.empty()) stage_slowness();
    if (cluster_.checks().violations().empty() && has_whole_logs()) check_end();
    return choices;
  }

  void start_all() {
    for (machine& each : cluster_.machines()) cluster_.start(each);
  }

  void check_end() {
    check_findings_end(world_, cluster_, [this](const finding& what) { return story_ && story_->is_true(what); });
    if (story_ && cluster_.checks().violations().empty()) story_->check_rest();
  }

  /// Some runs end with a log that is lost or damaged on purpose.
  [[nodiscard]] bool has_whole_logs() {
    return std::ranges::all_of(cluster_.machines(), [](const machine& at) {
      const replication::log_status log = log_status_at(&at);
      return at.log.kind == log_kind::none ||
             (log.state == replication::machine_state::complete && log.problem.empty());
    });
  }

  /// Lets a busy chain shrink below `replicas_min`, so that writes are in flight then.
  void lose_required_copy() {
    const std::size_t required = swarm_.nodes.front().replicas_min;
    if (required == 1 || !options_.has(fault_family::crash)) return;
    const std::vector<replication::member> replicas = cluster_.checks().newest_view().replicas;
    for (std::size_t left = replicas.size(); left >= required; --left) {
      load_.keep_busy(world_.now() + 2s);
      world_.run_for(1s);
      for (machine& each : cluster_.machines()) {
        if (each.directory.id == replicas[left - 1].id.node) cluster_.kill(each, false);
      }
      world_.run_for(3s);
    }
    start_all();
  }

  /// In a quarter of the runs, about half of the disks are full or nearly full until the faults end.
  void fill_disks() {
    detail::random random{world_.seed_for("full disks")};
    if (!options_.has(fault_family::disk) || !random.chance(1, 4)) return;
    for (machine& each : cluster_.machines()) {
      if (each.directory.log != nullptr && random.chance(1, 2))
        each.directory.log->capacity().fill(random.below(8) * disk_capacity::unit);
    }
  }

  /// Returns how many events there were to choose from.
  std::uint64_t stage_events() {
    constexpr duration event_takes = 10s;
    const auto events = static_cast<std::uint64_t>(swarm_.time / event_takes);
    node_year year{world_, cluster_, options_, swarm_.has_damage};
    for (std::uint64_t i = 0; i < events && cluster_.checks().violations().empty(); ++i) {
      if (std::ranges::binary_search(options_.without, i)) continue;
      if (story_) story_->before_event(swarm_.has_damage);
      year.next_event(detail::random{world_.seed_for("event " + std::to_string(i))});
    }
    return events;
  }

  /// Comes last, since its checks need a chain that serves.
  void stage_slowness() {
    if (story_) return;                                 // it has its own
    if (swarm_.nodes.front().replicas_min > 1) return;  // such a chain may have to wait for a slow replica
    slow_machines faults{world_, cluster_, load_, detail::random{world_.seed_for("slowness")}};
    faults.stage(options_, swarm_.links.loss != 0);
    start_all();
    if (cluster_.checks().violations().empty()) check_service();
  }

  /// Runs the world until all nodes, or any, have answered a write and a strong read.
  bool await_service(bool of_all, duration patience) {
    const time_point since = world_.now();
    const auto serves = [&](const machine& at) { return load_.served_since(at.index) >= since; };
    const auto& all = cluster_.machines();
    return world_.run_until(
        [&] { return of_all ? std::ranges::all_of(all, serves) : std::ranges::any_of(all, serves); }, patience);
  }

  /// A forced chain may lack `replicas_min` nodes until the operator has emptied those of the old one. It only reads.
  bool await_return() {
    const time_point since = world_.now();
    if (await_service(false, return_patience)) return true;
    return cluster_.checks().newest_view().replicas.size() < swarm_.nodes.front().replicas_min &&
           std::ranges::any_of(
               cluster_.machines(), [&](const machine& at) { return load_.read_since(at.index) >= since; });
  }

  void check_service() {
    if (cluster_.checks().must_return_by_itself() && !await_return())
      return fail("the chain does not return, though a majority of its voters and a current copy are there");
    node_operator follower{world_, cluster_};
    for (int round = 0; round < advice_rounds_max; ++round) {
      if (await_service(true, round == 0 ? return_patience : advice_patience)) return;
      follower.follow_advice(true);
    }
    if (!await_service(true, return_patience)) fail("the advice of the nodes does not lead to service");
  }

  void fail(std::string what) {
    for (const machine& each : cluster_.machines()) {
      const node_status status = each.process == nullptr ? node_status{} : each.process->status();
      what += "; " + each.config.name + ": " + status.chain_remark +
              (status.chain_remark.empty() ? status.write_remark : "");
    }
    cluster_.checks().fail(what);
  }

  [[nodiscard]] std::vector<std::pair<std::string, std::uint64_t>> counters() {
    std::vector<std::pair<std::string, std::uint64_t>> all{
        {"events", world_.counters().events},
        {"operations", load_.answered()},
        {"changes_watched", load_.changes_watched()},
        {"watches_compacted", load_.watches_compacted()},
        {"locks_taken", lock_users_.front().locks_taken() + lock_users_.back().locks_taken()},
        {"entries", log_.succeeded().entries},
        {"barriers", log_.succeeded().barriers},
        {"entries_read", log_.succeeded().entries_read},
        {"terms", cluster_.count_of("terms")},
        {"paused_leaders", cluster_.count_of("paused_leaders")},
        {"pipelined_sent", log_.pipelined().sent},
        {"pipelined_refused", log_.pipelined().refused},
        {"pipelined_orphaned", log_.pipelined().orphaned},
        {"pipelined_unknown", log_.pipelined().unknown},
        {"histories_ended", cluster_.checks().histories_ended()},
        {"alarms", cluster_.checks().alarms()}};
    for (const char* step : counted_steps) all.emplace_back(step, cluster_.count_of(step));
    return all;
  }

  const run_options& options_;
  nodes_swarm swarm_;
  world world_;
  node_cluster cluster_;
  node_load load_;
  log_year log_;
  std::optional<changed_settings> growth_;
  std::optional<size_story> story_;
  std::optional<life_story> life_;
  std::deque<node_lock_user> lock_users_;
};

std::vector<log_settings> draw_logs(std::uint64_t seed, const std::vector<node_config>& nodes) {
  detail::random random = detail::random{seed}.fork("logs");
  const bool has_machines = random.chance(4, 5);
  const std::size_t memory_bytes = random.chance(2, 3) ? 1024 : 4096;
  const bool has_digests = random.chance(3, 4);
  const bool has_followers = detail::random{seed}.fork("followers").chance(5, 6);
  std::vector<log_settings> all(nodes.size());
  for (std::size_t i = 0; i < all.size(); ++i) {
    const log_kind with_machine = random.chance(1, 2) ? log_kind::in_memory : log_kind::on_disk;
    if (nodes[i].expect != 0 || has_followers) all[i].kind = has_machines ? with_machine : log_kind::alone;
    all[i].config.memory_bytes = memory_bytes;
    all[i].config.kept_bytes = random.between(1024, 4096);
    all[i].has_own_disk = random.chance(1, 2);
    all[i].resumes_applying = random.chance(1, 2);
    all[i].has_digest = has_digests;
    all[i].stores_history = random.chance(1, 2);
  }
  if (detail::random of_engines = detail::random{seed}.fork("engines"); has_machines && of_engines.chance(1, 3)) {
    for (log_settings& each : all) {
      if (each.kind != log_kind::none) each.make_database();
      each.streams = of_engines.chance(1, 2);
      each.commits_each_entry = of_engines.chance(1, 3);
    }
  }
  draw_transfers(seed, all);
  return all;
}

/// Two seeds of forty have an episode, and all from 2,000,000 to 2,999,999.
std::optional<nodes_swarm> life_swarm_of(std::uint64_t seed) {
  const bool is_in_range = seed / 1'000'000 == 2;
  if (seed % 40 != 4 && seed % 40 != 8 && !is_in_range) return std::nullopt;
  nodes_swarm swarm;
  swarm.life = static_cast<life_episode>((is_in_range ? seed : seed / 40 * 2 + seed % 40 / 8) % life_episodes);
  swarm.nodes = nodes_of(*swarm.life);
  if (swarm.life >= life_episode::growth_of_log) swarm.log = draw_logs(seed, swarm.nodes);
  return swarm;
}

/// One seed of six with a shared chain requires several copies.
void draw_replicas_min(std::uint64_t seed, std::vector<node_config>& nodes) {
  detail::random random = detail::random{seed}.fork("copies");
  if (nodes.front().expect < 2 || !random.chance(1, 6)) return;
  const auto copies = static_cast<std::size_t>(random.between(2, nodes.front().expect));
  for (node_config& each : nodes) each.replicas_min = copies;
}

}  // namespace

nodes_swarm nodes_swarm_of(std::uint64_t seed, const run_options& options) {
  const bool has_life = !options.nodes && !options.time && options.has(fault_family::disk);
  if (auto life = life_swarm_of(seed); life && has_life) return *std::move(life);
  detail::random random = detail::random{seed}.fork("nodes");
  constexpr std::array<std::size_t, 8> expects{1, 2, 3, 3, 3, 3, 3, 5};
  std::size_t expect = expects.at(static_cast<std::size_t>(random.below(expects.size())));
  const auto drawn = std::min(node_config::expect_max, expect + static_cast<std::size_t>(random.below(4)));
  const std::size_t count = std::clamp<std::size_t>(options.nodes.value_or(drawn), 1, node_config::expect_max);
  expect = std::min(expect, count);
  const bool is_mixed = random.chance(1, 4);
  nodes_swarm swarm;
  swarm.has_damage = random.chance(2, 3);
  swarm.time = options.time.value_or(std::chrono::seconds{random.between(20, 70)});
  constexpr std::uint64_t loss_max = 30;
  const auto loss = static_cast<std::uint32_t>(random.chance(1, 3) ? random.below(loss_max) : 0);
  if (options.has(fault_family::loss)) swarm.links.loss = loss;
  for (std::size_t i = 0; i < count; ++i) {
    node_config& node = swarm.nodes.emplace_back();
    node.name = "n" + std::to_string(i);
    node.expect = i >= expect && (random.chance(1, 5) || expect == 1) ? 0 : expect;
    if (!is_mixed || !random.chance(1, 4)) node.directory = node.name;
    node.store_objects = !is_mixed || !random.chance(1, 3);
  }
  draw_replicas_min(seed, swarm.nodes);
  if (!options.nodes) swarm.sizes = size_plan::of_seed(seed);
  if (swarm.sizes) {
    swarm.nodes = swarm.sizes->nodes;
    // The faults of a log begin with the story, which allows no damage.
    swarm.has_damage = swarm.has_damage && !swarm.sizes->has_log;
    swarm.time = options.time.value_or(swarm.has_damage ? 20s : 10s);
    if (swarm.sizes->has_log) swarm.log = draw_logs(seed, swarm.nodes);
    return swarm;
  }
  if (!options.nodes && options.has(fault_family::restart)) swarm.growth = growth_plan::of_seed(seed);
  if (swarm.growth) swarm.nodes = swarm.growth->nodes();
  if (seed % 20 >= 13 && seed % 20 <= 15) swarm.log = draw_logs(seed, swarm.nodes);
  return swarm;
}

run_result run_nodes_seed(std::uint64_t seed, const run_options& options) {
  return nodes_run{seed, options}.run();
}

}  // namespace artillery::sim
