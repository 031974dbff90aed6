#include "worlds/chains/chains_world.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <deque>
#include <string>

#include "artillery/replication/slots.hpp"
#include "worlds/chains/chain_loss.hpp"
#include "worlds/chains/chains_operator.hpp"
#include "worlds/chains/chains_year.hpp"
#include "worlds/chains/cluster_growth.hpp"
#include "worlds/chains/placement_rules.hpp"
#include "worlds/chains/routed_users.hpp"
#include "worlds/chains/table_loss.hpp"
#include "worlds/chains/table_rebuild.hpp"
#include "worlds/nodes/node_lock_user.hpp"
#include "worlds/nodes/node_process.hpp"
#include "worlds/nodes/slow_machines.hpp"

namespace artillery::sim {

namespace {

using namespace std::chrono_literals;

constexpr duration recovery_patience = 40s;
constexpr int recovery_rounds_max = 8;
/// Longer than a head waits before it hands over its place.
constexpr duration rest_lasts = 6s;
constexpr std::uint64_t reads_at_rest_max = 12;  // of one node in a second
constexpr std::array chains_steps{"starts",
                                  "leaves",
                                  "power_failures",
                                  "partitions",
                                  "links_reset",
                                  "pauses",
                                  "slow_disks",
                                  "addresses_changed",
                                  "directories_lost",
                                  "logs_cut_short",
                                  "directories_put_back",
                                  "forces",
                                  "chain_restarts",
                                  "restarts_refused",
                                  "chains_lost",
                                  "last_copies_returned",
                                  "nodes_added",
                                  "nodes_lost",
                                  "resizes",
                                  "unusable_nodes",
                                  "planners_cut_off",
                                  "founders_lost",
                                  "drains",
                                  "drains_undone",
                                  "withdrawals",
                                  "heads_moved",
                                  "replicas_erased",
                                  "table_outages",
                                  "tables_emptied",
                                  "tables_put_back",
                                  "tables_lost",
                                  "roots_lost",
                                  "roots_revived",
                                  "rebuilds_interrupted",
                                  "tables_rebuilt",
                                  "halts",
                                  "life_episodes",
                                  "lossy_spells",
                                  "rests",
                                  "healthy_ends"};

class chains_run {
public:
  chains_run(std::uint64_t seed, const run_options& options)
      : options_{options},
        swarm_{chains_swarm_of(seed, options)},
        world_{seed, swarm_.links},
        cluster_{world_, swarm_.nodes, random_for("machines")},
        checks_{world_, cluster_},
        table_{world_, checks_, random_for("table")},
        site_{world_, cluster_, checks_, table_, swarm_.chains},
        routed_{site_, random_for("routed")},
        loss_{site_} {
    world_.watch(options.watch);
    draw_engines(cluster_.machines(), world_.seed_for("engines"));
    if (options.has(fault_family::clock)) cluster_.hosts().draw_clocks(cluster_.machines());
    detail::random random = random_for("users");
    for (node_checks& each : cluster_.checks_of_chains())
      loads_.emplace_back(world_, cluster_.machines(), each, detail::random{random.next()});
    const std::size_t of_lock = replication::chain_share::of_key(node_lock_user::lock_key, swarm_.chains.count).index;
    for (machine* at : {&cluster_.machines()[0], &cluster_.machines()[1]})
      lock_users_.emplace_back(world_, *at, cluster_.checks_of_chains()[of_lock], detail::random{random.next()});
    for (machine& each : cluster_.machines()) each.is_in_service = each.index < swarm_.founders;
    cluster_.make_chains = [this, random](machine& at) mutable {
      return std::make_unique<chains_process>(site_, at, detail::random{random.next()});
    };
  }

  run_result run() {
    std::uint64_t choices = 0;
    if (swarm_.life) {
      std::vector<const node_load*> loads;
      for (const node_load& each : loads_) loads.push_back(&each);
      life_.emplace(world_, cluster_, std::move(loads)).stage(*swarm_.life);
    } else {
      choices = stage_year();
    }
    cluster_.checks().finish();
    for (node_checks& each : cluster_.checks_of_chains()) each.finish();
    for (machine& each : cluster_.machines()) cluster_.kill(each, false);
    return {world_.trace_hash(), violations(), counters(), choices};
  }

private:
  /// Returns how many events there were to choose from.
  std::uint64_t stage_year() {
    start_all();
    detail::random random = random_for("stages");
    // Some events meet the founding.
    world_.run_for(random.chance(1, 4) ? duration{std::chrono::milliseconds{random.below(3000)}} : duration{4s});
    const std::uint64_t choices = stage_events(random.next());
    if (goes_on() && swarm_.scenario == chains_scenario::year && random.chance(1, 5))
      slow_machines{world_, cluster_, loads_.front(), random_for("slowness")}.stage(options_, true);
    if (goes_on() && swarm_.loses_chain) chain_loss{site_, random_for("chain loss")}.stage(loads_);
    cluster_.heal();
    start_all();
    recover();
    routed_.check_stores();
    if (goes_on() && swarm_.loses_table && cluster_.count_of("rests") != 0) loss_.stage(random_for("loss"));
    if (goes_on() && !swarm_.loses_table && cluster_.count_of("rests") != 0)
      check_findings_end(world_, cluster_, [this](const finding& each) { return stays_true(each); });
    if (violations().empty()) rebuild_table();
    return choices;
  }

  [[nodiscard]] detail::random random_for(const std::string& name) const {
    return detail::random{world_.seed_for(name)};
  }

  void start_all() {
    for (machine& each : cluster_.machines()) cluster_.start(each);
  }

  [[nodiscard]] std::vector<std::string> violations() {
    std::vector<std::string> all = cluster_.checks().violations();
    for (const node_checks& each : cluster_.checks_of_chains())
      all.insert(all.end(), each.violations().begin(), each.violations().end());
    return all;
  }

  [[nodiscard]] bool goes_on() { return violations().empty() && !checks_.is_table_lost(); }

  /// Returns how many events there were to choose from.
  std::uint64_t stage_events(std::uint64_t drawn) {
    cluster_growth growth{site_, options_, random_for("growth")};
    switch (swarm_.scenario) {
      case chains_scenario::resizes: growth.resize_from_one(swarm_.links.loss == 0); return 0;
      case chains_scenario::obstacle: growth.repair_past_obstacle(); return 0;
      case chains_scenario::succession: growth.lose_founders(); return 0;
      case chains_scenario::year: break;
    }
    constexpr duration event_takes = 6s;
    const auto events = static_cast<std::uint64_t>(swarm_.time / event_takes);
    chains_year year{site_, options_, swarm_.has_damage, swarm_.links};
    for (std::uint64_t i = 0; i < events && violations().empty(); ++i) {
      if (i == drawn % events) loss_.take_backup();
      if (!std::ranges::binary_search(options_.without, i)) year.next_event(random_for("event " + std::to_string(i)));
    }
    return events;
  }

  /// The operator adds no machines and no zones, and removes no data that was set aside.
  [[nodiscard]] bool stays_true(const finding& one) {
    std::size_t hosts = 0;
    std::size_t usable = 0;
    std::set<membership::tag_map> zones;
    for (const machine& at : cluster_.machines()) {
      if (at.process == nullptr || at.config.expect == 0) continue;
      if (one.code == finding_code::data_set_aside && one.node == at.directory.id) {
        const auto log = at.directory.folder_of(one.chain).log;
        return log != nullptr && !log->asides().empty();
      }
      ++hosts;
      const auto& rows = chains_process::of(at).core().table().nodes;
      if (const auto row = rows.find(at.directory.id); row != rows.end() && row->second.is_draining) continue;
      ++usable;
      zones.insert(at.config.tags);
    }
    if (one.code == finding_code::zone_holds_majority) return zones.size() < 3;
    const bool lacks_copies = one.code == finding_code::copies_missing || one.code == finding_code::single_copy;
    if (lacks_copies && !one.chain) return hosts < swarm_.nodes.front().expect;
    if (lacks_copies || one.code == finding_code::too_few_nodes) return usable < checks_.copies();
    return one.code == finding_code::zones_insufficient && zones.size() < checks_.copies();
  }

  /// M7. Some runs with an intact table lose the voters of their root first.
  void rebuild_table() {
    detail::random random = random_for("rebuild");
    table_rebuild rebuild{site_, random.fork("operator")};
    if (cluster_.count_of("healthy_ends") != 0 && goes_on()) {
      rebuild.try_intact_table();
      if (!options_.has(fault_family::disk) || !random.chance(1, 3) || !rebuild.lose_root()) return;
    }
    if (violations().empty() && rebuild.is_advised() && rebuild.stage()) recover();
  }

  // --- M5 ---

  /// The operator follows the advice of the nodes, until they serve and rest.
  void recover() {
    std::string unrest;
    for (int round = 0; round < recovery_rounds_max && goes_on(); ++round) {
      unrest = await_rest();
      if (unrest.empty()) return cluster_.note("rests", cluster_.machines().front());
      world_.note("no rest: " + unrest, 0);
      if (!goes_on() || node_operator{world_, cluster_}.follow_advice(true)) continue;
      chains_operator follower{site_};
      if (!follower.is_root_lost()) {
        follower.follow_advice(true);
      } else if (!follower.force_root()) {
        return cluster_.note("roots_lost", cluster_.machines().front());  // only a rebuild helps
      }
    }
    // No replica moves to a node on probation, which lasts up to an hour.
    if (goes_on() && has_probation()) {
      world_.run_until([this] { return !has_probation() || !goes_on(); }, 70min);
      unrest = await_rest();
      if (unrest.empty()) return cluster_.note("rests", cluster_.machines().front());
    }
    if (!goes_on()) return;
    for (const machine& each : cluster_.machines()) {
      if (each.process == nullptr) continue;
      const chains::status known = chains_process::of(each).core().status(each.process->modules().now());
      unrest += "; " + each.config.name + ": " + each.process->status().chain_remark + " " + known.remark;
      for (const std::string& warning : known.warnings) unrest += " " + warning;
    }
    cluster_.checks().fail("M5: " + unrest);
  }

  [[nodiscard]] bool has_probation() {
    return std::ranges::any_of(cluster_.machines(), [](const machine& at) {
      if (at.process == nullptr) return false;
      const chains::host_list& hosts = chains_process::of(at).core().hosts();
      return std::ranges::any_of(
          hosts.all(), [&](const auto& each) { return each.second.is_present && hosts.is_unreliable(each.first); });
    });
  }

  /// Returns why the cluster is not at rest in time, or an empty text.
  [[nodiscard]] std::string await_rest() {
    const time_point since = world_.now();
    std::string unrest;
    while (world_.now() < since + recovery_patience && goes_on()) {
      world_.run_for(500ms);
      unrest = find_unrest(since);
      if (unrest.empty()) unrest = watch_rest();
      if (unrest.empty()) break;
    }
    return unrest;
  }

  [[nodiscard]] std::string find_unrest(time_point since) {
    std::set<node_id> present;
    for (const machine& each : cluster_.machines()) {
      if (each.is_in_service && each.config.expect != 0) present.insert(each.directory.id);
    }
    for (const machine& at : cluster_.machines()) {
      if (!at.is_in_service) continue;
      if (at.process == nullptr) return at.config.name + " has ended";
      const chains::table_rows& table = chains_process::of(at).core().table();
      for (std::size_t chain = 0; chain < loads_.size(); ++chain) {
        const std::string of_chain = " chain " + std::to_string(chain);
        if (loads_[chain].served_since(at.index) < since) return at.config.name + " does not serve" + of_chain;
        const replica_program* const own = at.process->replica(chain);
        const auto log = at.directory.folder_of(chain).log;
        const bool has_alarm = log != nullptr && !log->asides().empty();
        const bool may_keep = table.cluster.copies == 1 && table.cluster.resized_at != 0;  // M3
        if ((own != nullptr || log != nullptr) && !table.wanted_of(chain).has(at.directory.id) && !has_alarm &&
            !may_keep)
          return at.config.name + " keeps a replica of" + of_chain;
      }
      if (std::string rule = broken_rule_of_placement(table, present); !rule.empty()) return rule;
    }
    return {};
  }

  [[nodiscard]] std::string watch_rest() {
    const auto reads_of = [](const machine& at) {
      const chains::counters counted = at.process ? chains_process::of(at).core().counters() : chains::counters{};
      return counted.table_reads + counted.table_copies;
    };
    const std::uint64_t writes = checks_.writes();
    std::vector<std::uint64_t> before;
    for (const machine& each : cluster_.machines()) before.push_back(reads_of(each));
    if (world_.run_until([&] { return checks_.writes() != writes; }, rest_lasts)) return "the table still changes";
    for (const machine& each : cluster_.machines()) {
      const std::uint64_t reads = reads_of(each) - before[each.index];
      if (reads > reads_at_rest_max * static_cast<std::uint64_t>(rest_lasts / 1s))
        return each.config.name + " reads the table " + std::to_string(reads) + " times at rest";
    }
    return {};
  }

  [[nodiscard]] std::vector<std::pair<std::string, std::uint64_t>> counters() {
    const auto sum = [](const auto& all, auto figure) {
      std::uint64_t total = 0;
      for (const auto& each : all) total += (each.*figure)();
      return total;
    };
    std::vector<std::pair<std::string, std::uint64_t>> all{
        {"events", world_.counters().events},
        {"operations", sum(loads_, &node_load::answered)},
        {"changes_watched", sum(loads_, &node_load::changes_watched)},
        {"locks_taken", sum(lock_users_, &node_lock_user::locks_taken)},
        {"pages", routed_.pages()},
        {"keys_refused", routed_.refusals()},
        {"leases", checks_.leases()},
        {"table_writes", checks_.writes()},
        {"histories_ended", sum(cluster_.checks_of_chains(), &node_checks::histories_ended)},
        {"alarms", sum(cluster_.checks_of_chains(), &node_checks::alarms)}};
    for (const char* step : chains_steps) all.emplace_back(step, cluster_.count_of(step));
    return all;
  }

  const run_options& options_;
  chains_swarm swarm_;
  world world_;
  node_cluster cluster_;
  table_checks checks_;
  simulated_table table_;
  chains_site site_;
  routed_users routed_;
  table_loss loss_;
  std::deque<node_load> loads_;  ///< by chain
  std::deque<node_lock_user> lock_users_;
  std::optional<life_story> life_;
};

/// One seed of sixteen has an episode, and all from 2,000,000 to 2,999,999.
std::optional<chains_swarm> life_chains_of(std::uint64_t seed) {
  const bool is_in_range = seed / 1'000'000 == 2;
  if (seed % 16 != 9 && !is_in_range) return std::nullopt;
  chains_swarm swarm;
  const std::uint64_t number = is_in_range ? seed : seed / 16;
  const bool has_root = number / life_episodes_of_many_chains % 3 != 0;
  swarm.life = static_cast<life_episode>(number % life_episodes_of_many_chains);
  swarm.nodes = nodes_of(*swarm.life);
  swarm.chains.count = 3;
  swarm.chains.copies = 3;
  swarm.chains.lease = has_root ? duration{300ms} : duration{3s};
  swarm.chains.replace_after = 20s;
  for (node_config& each : swarm.nodes) each.chains = {swarm.chains.count, has_root, nullptr};
  return swarm;
}

/// These scenarios take the place of other seeds, and have few chains. So they add no CPU time.
void choose_scenario(std::uint64_t seed, const run_options& options, chains_swarm& swarm) {
  const bool has_losses = options.has(fault_family::disk) && options.has(fault_family::partition);
  if (options.nodes || options.time) return;
  if (seed % 16 == 11) swarm.scenario = chains_scenario::resizes;
  if (seed % 16 == 13 && has_losses) swarm.scenario = chains_scenario::obstacle;
  if (seed % 16 == 15 && has_losses) swarm.scenario = chains_scenario::succession;
  if (swarm.scenario == chains_scenario::year) return;
  const bool resizes = swarm.scenario == chains_scenario::resizes;
  swarm.founders = resizes ? 1 : 3;
  swarm.chains.count = std::min<std::size_t>(swarm.chains.count, 3);
  swarm.chains.copies = 3;
  swarm.chains.replace_after = std::min<duration>(swarm.chains.replace_after, 5s);
  swarm.loses_chain = false;
  swarm.loses_table = swarm.loses_table && resizes;
  swarm.nodes.resize(swarm.scenario == chains_scenario::succession ? 6 : 5, node_config{swarm.nodes.front()});
  for (std::size_t i = 0; i < swarm.nodes.size(); ++i) {
    node_config& node = swarm.nodes[i];
    node.directory = node.name = "n" + std::to_string(i);
    node.expect = resizes && i == 0 ? 1 : 3;
    node.chains.count = swarm.chains.count;
    node.replicas_min = 1;
    node.replace_after = swarm.chains.replace_after;
    node.store_objects = node.store_objects || resizes;
    if (!node.tags.empty()) node.tags[std::string{chains::zone_tag}] = "z" + std::to_string(i / 2);
  }
}

}  // namespace

chains_swarm chains_swarm_of(std::uint64_t seed, const run_options& options) {
  const bool has_life = !options.nodes && !options.time && options.has(fault_family::disk);
  if (auto life = life_chains_of(seed); life && has_life) return *std::move(life);
  detail::random random = detail::random{seed}.fork("chains");
  const auto draw = [&random](std::uint64_t low, std::uint64_t high) {
    return static_cast<std::size_t>(random.between(low, high));
  };
  chains_swarm swarm;
  const bool has_root = random.chance(2, 3);
  swarm.chains.count = draw(has_root ? 2 : 1, 4);
  swarm.chains.copies = random.chance(2, 3) ? 3 : draw(has_root ? 1 : 2, 2);
  swarm.chains.lease = has_root || random.chance(1, 2) ? duration{300ms} : duration{3s};
  swarm.chains.replace_after = std::chrono::seconds{random.between(3, 20)};
  const std::size_t count = std::clamp<std::size_t>(options.nodes.value_or(draw(4, 6)), 3, node_config::expect_max);
  swarm.founders = draw(3, count);
  const std::size_t zones = random.chance(1, 2) ? 0 : draw(2, 4);
  const bool stores_objects = random.chance(9, 10);
  const bool has_client = random.chance(1, 5);
  swarm.has_damage = random.chance(1, 3);
  swarm.loses_table = random.chance(1, 3) && options.has(fault_family::disk);
  swarm.loses_chain = seed % 3 == 1 && options.has(fault_family::disk);
  swarm.time = options.time.value_or(std::chrono::seconds{random.between(18, 60)});
  const auto loss = static_cast<std::uint32_t>(random.chance(1, 3) ? random.below(30) : 0);
  if (options.has(fault_family::loss)) swarm.links.loss = loss;
  for (std::size_t i = 0; i < count; ++i) {
    node_config& node = swarm.nodes.emplace_back();
    node.name = "n" + std::to_string(i);
    node.directory = node.name;
    node.expect = has_client && i == 3 ? 0 : has_root ? 3 : swarm.chains.copies;
    node.store_objects = stores_objects;
    node.replace_after = swarm.chains.replace_after;
    node.chains = {swarm.chains.count, has_root, nullptr};
    if (seed % 10 == 7) node.replicas_min = std::min<std::size_t>(2, swarm.chains.copies);
    if (zones != 0) node.tags[std::string{chains::zone_tag}] = "z" + std::to_string(i % zones);
  }
  choose_scenario(seed, options, swarm);
  return swarm;
}

run_result run_chains_seed(std::uint64_t seed, const run_options& options) {
  return chains_run{seed, options}.run();
}

}  // namespace artillery::sim
