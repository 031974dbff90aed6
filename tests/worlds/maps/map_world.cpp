#include "worlds/maps/map_world.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "worlds/maps/map_cluster.hpp"
#include "worlds/maps/map_swarm.hpp"
#include "worlds/maps/short_lives.hpp"

namespace artillery::sim {
namespace {

using namespace std::chrono_literals;

/// Few keys, so that they are often erased and set again. Some values are near the size of a datagram, or far above.
std::vector<membership::map_change> draw_map_changes(detail::random& random) {
  std::vector<membership::map_change> changes(random.chance(2, 3) ? 1 : random.between(2, 5));
  for (membership::map_change& each : changes) {
    each.key = random.chance(1, 2) ? "a" : "b";
    each.key += std::to_string(random.below(5));
    if (random.chance(2, 5)) continue;
    std::string value = std::to_string(random.below(1'000'000));
    if (random.chance(1, 8)) {
      const std::size_t size_max = random.chance(1, 16) ? 150'000 : 1'500;
      value.resize(random.below(size_max));
    }
    each.value = value;
  }
  return changes;
}

class map_run {
public:
  map_run(std::uint64_t seed, const run_options& options) : swarm_{map_swarm_of(seed, options)}, cluster_{seed} {
    world().watch(options.watch);
  }

  run_result result() {
    for (const membership::config& each : swarm_.members) {
      const bool is_earlier = swarm_.earlier_release == world().hosts();
      cluster_.add(each, is_earlier ? membership::messages_version_with_maps : membership::messages_version);
    }
    for (const auto phase :
         {&map_run::run_faults, &map_run::heal, &map_run::check_rest, &map_run::check_gossip, &map_run::check_repair,
          &map_run::check_narrow_links, &map_run::check_expiry, &map_run::check_generations, &map_run::check_leave}) {
      if (cluster_.violations().empty()) (this->*phase)();
    }
    const map_cluster::figures& seen = cluster_.seen();
    return {world().trace_hash(),
            cluster_.violations(),
            {{"operations", seen.writes},
             {"events", world().counters().events},
             {"copies", seen.copies},
             {"incomplete", seen.incomplete},
             {"forgotten", seen.forgotten},
             {"writes_failed", seen.writes_failed},
             {"files_restored", seen.files_restored},
             {"crashes", world().counters().crashes},
             {"pauses", world().counters().pauses},
             {"partitions", splits_},
             {"datagrams_lost", world().counters().datagrams_lost},
             {"rests", rests_}},
            swarm_.choices};
  }

private:
  sim::world& world() noexcept { return cluster_.world(); }

  /// Schedules an action, unless the faults end before.
  void after(duration delay, std::function<void()> what) {
    if (world().now() + delay < faults_end_) world().schedule(world().now() + delay, std::move(what));
  }

  void run_faults() {
    cluster_.converge(10s);
    world().set_faults(swarm_.links);
    cluster_.set_disk_faults(swarm_.save_delay_max, swarm_.save_errors);
    faults_end_ = world().now() + swarm_.length;
    for (const map_choice& each : swarm_.plan) after(each.at, [this, &each] { act(each); });
    world().run_for(swarm_.length);
  }

  void act(const map_choice& choice) {
    detail::random random{choice.draw};
    const host which = choice.which;
    if (!world().is_up(which) || !cluster_.violations().empty()) return;
    switch (choice.act) {
      case map_act::write: return cluster_.write(which, draw_map_changes(random), choice.ttl);
      case map_act::burst: return burst(choice, random.between(5, 30), random);
      case map_act::leave:
      case map_act::crash: return end_process(choice, random);
      case map_act::forget:
        for (host whom = 0; whom < world().hosts(); ++whom) cluster_.forget(which, whom);
        return;
      case map_act::restart: cluster_.restart(which, draw_kept(random)); return burst(choice, random.below(6), random);
      case map_act::restart_loop: return restart_repeatedly(which, random);
      case map_act::pause: world().pause(which); return after(choice.length, [this, which] { world().resume(which); });
      case map_act::split:
        ++splits_;
        static_cast<void>(world().split());
        return after(choice.length, [this] { world().heal(); });
      case map_act::one_way: {
        const host other = (which + random.between(1, world().hosts() - 1)) % world().hosts();
        world().cut(which, other);
        return after(choice.length, [this, which, other] { world().uncut(which, other); });
      }
    }
  }

  void restart_repeatedly(host which, detail::random& random) {
    for (int life = 0; life < 4; ++life) {
      after(life * 700ms, [this, which, changes = draw_map_changes(random)] {
        cluster_.restart(which, map_cluster::keeps::nothing);
        cluster_.write(which, changes);
      });
    }
  }

  void burst(const map_choice& choice, std::uint64_t count, detail::random& random) {
    for (; count > 0; --count) {
      const std::chrono::milliseconds delay{random.below(60)};
      after(delay,
            [this, choice, changes = draw_map_changes(random)] { cluster_.write(choice.which, changes, choice.ttl); });
    }
  }

  map_cluster::keeps draw_kept(detail::random& random) const {
    using enum map_cluster::keeps;
    if (random.chance(1, 3)) return random.chance(1, 2) ? id : nothing;
    return swarm_.rolls_back ? older_file : file;
  }

  void end_process(const map_choice& choice, detail::random& random) {
    const host which = choice.which;
    cluster_.write(which, draw_map_changes(random), choice.ttl);
    if (choice.act == map_act::leave) {
      cluster_.leave(which);
    } else {
      const std::chrono::milliseconds delay{random.below(50)};
      after(delay, [this, which, loses_power = random.chance(1, 2)] {
        if (world().is_up(which) && loses_power) world().power_off(which);
        if (world().is_up(which)) world().crash(which);
      });
    }
    after(choice.length, [this, which, kept = draw_kept(random)] { cluster_.restart(which, kept); });
  }

  /// The first two members return, since the checks need two, and the first is everybody's seed.
  void heal() {
    world().heal();
    world().set_faults({});
    cluster_.set_disk_faults({}, 0);
    for (const host each : cluster_.members()) world().resume(each);
    world().run_for(swarm_.members.front().leave_timeout + 1s);
    for (host each = 0; each < 2; ++each) {
      if (!world().is_up(each)) cluster_.restart(each, map_cluster::keeps::file);
    }
    if (swarm_.expires) world().run_for(16s);  // the longest ttl has then passed
    cluster_.converge(120s);
  }

  /// Members with equal copies send nothing about maps. Each member examines a lasting difference once.
  void check_rest() {
    if (swarm_.has(fault_family::duplication)) return;  // a ping with an old digest may arrive a minute late
    const auto revisions = [this] {
      std::uint64_t sum = 0;
      for (const host each : cluster_.members()) sum += cluster_.core(each).maps().revision();
      return sum;
    };
    world().run_for(4s);
    const std::uint64_t revision = revisions();
    world().run_for(1s);
    const std::uint64_t comparisons = cluster_.total(&membership::counters::map_comparisons);
    const std::uint64_t datagrams = cluster_.seen().map_datagrams;
    world().run_for(10s);
    if (revisions() != revision) return;  // a member was forgotten meanwhile
    ++rests_;
    std::set<std::uint32_t> digests;
    for (const host each : cluster_.members()) digests.insert(cluster_.core(each).maps().digest());
    const std::size_t allowed = (digests.size() - 1) * cluster_.members().size();
    if (cluster_.total(&membership::counters::map_comparisons) > comparisons + allowed)
      cluster_.violate("idle members compare their maps");
    if (cluster_.seen().map_datagrams != datagrams) cluster_.violate("idle members gossip about maps");
  }

  /// Whether another member has the value of the first one, or lacks the memory.
  [[nodiscard]] bool has_received(host at, const std::string& key) const {
    const membership::member_map map = cluster_.map_of(0, at);
    return at != 0 && (map.get(key) || map.status == membership::map_status::incomplete);
  }

  void check_gossip() {
    // The limits below are for one round of probes. After faults, local health stretches that round.
    const auto is_healthy = [this](host at) { return cluster_.core(at).health() == 0; };
    world().run_until([&] { return std::ranges::all_of(cluster_.members(), is_healthy); }, 60s);
    cluster_.converge(60s);
    cluster_.write(0, {{"gossip", "1"}});
    world().run_for(20ms);
    if (std::ranges::none_of(cluster_.members(), [this](host at) { return has_received(at, "gossip"); }))
      cluster_.violate("a change does not travel at once");
    cluster_.converge(15s);
  }

  void check_repair() {
    const std::uint64_t whole = cluster_.core(1).counted().maps_received;
    world().isolate(1);
    cluster_.write(0, {{"repair", "1"}});
    world().run_for(80ms);
    world().heal();
    cluster_.converge(15s);
    if (cluster_.core(1).counted().maps_received != whole && !swarm_.limits_memory)
      cluster_.violate("a repair has sent a whole map for one key");
  }

  /// Whether all members with expiry show that key of the first one, or none does. Incomplete copies do not count.
  [[nodiscard]] bool all_show(const std::string& key, bool is_shown) const {
    return std::ranges::all_of(cluster_.members(), [&](host at) {
      const membership::member_map map = cluster_.map_of(0, at);
      return !cluster_.has_expiry(at) || map.status != membership::map_status::complete ||
             map.get(key).has_value() == is_shown;
    });
  }

  /// Isolates the owner shortly before the expiry, so that the readers must remove the key themselves.
  void expect_expiry(const std::string& key, time_point expiry, duration tolerance) {
    world().run_for(expiry - 10ms - world().now());
    if (!all_show(key, true)) cluster_.violate("a key is missing before its expiry");
    world().isolate(0);
    world().run_for(tolerance);
    if (!all_show(key, false)) cluster_.violate("a key outlives its ttl");
    world().heal();
    cluster_.converge(120s);
    const membership::core& owner = cluster_.core(0);
    if (owner.maps().find(membership::shorten(owner.self().id).value)->entries().next_expiry() <= world().now())
      cluster_.violate("an owner keeps an expired key");
  }

  /// The frame to the second member takes 40 s. Its parts are more than `probe_timeout` apart.
  void check_narrow_links() {
    if (!swarm_.narrows) return;
    const auto set_links = [this](const link_faults& faults) {
      for (const host each : cluster_.members()) world().set_faults(each, 1, faults);
    };
    const auto broken = [this] { return cluster_.total(&membership::counters::map_exchanges_broken); };
    world().run_for(swarm_.members.front().stream_timeout);
    const std::uint64_t broken_before = broken();
    const std::uint64_t frames_max = cluster_.seen().large_frames + cluster_.members().size() - 1;
    const time_point expiry = world().now() + 50s;
    set_links({.stream_bytes_per_ms = 1, .stream_frames_take_time = true});
    cluster_.write(0, {{"narrow", std::string(map_cluster::large_frame_size, 'x')}}, 50s);
    world().run_for(48s);
    if (cluster_.seen().large_frames > frames_max) cluster_.violate("a transfer that makes progress is duplicated");
    if (broken() != broken_before) cluster_.violate("a transfer that makes progress times out");
    set_links({});
    expect_expiry("narrow", expiry, 1s);
  }

  /// The second member sleeps during the renewal of a key, or receives it only through others.
  void check_expiry() {
    if (!swarm_.expires) return;
    cluster_.write(0, {{"ttl", "1"}}, 1s);
    world().run_for(100ms);
    if (swarm_.earlier_release) {
      world().cut(0, 1);
    } else {
      world().pause(1);
    }
    const time_point expiry = world().now() + 20s;
    cluster_.write(0, {{"ttl", "1"}}, 20s);
    world().run_for(2'100ms);
    world().heal();
    world().resume(1);
    expect_expiry("ttl", expiry, 100ms);
  }

  /// The second member misses the start of a generation, and then receives a delta whose version fits its old copy.
  void check_generations() {
    const host owner = cluster_.members().back();
    if (owner < 2 || !swarm_.has(fault_family::restart) || !swarm_.has(fault_family::reset)) return;
    cluster_.restart(owner, map_cluster::keeps::id);
    cluster_.write(owner, {{"old", "1"}});
    cluster_.converge(60s);
    world().isolate(1);
    cluster_.restart(owner, map_cluster::keeps::id);
    cluster_.write(owner, {{"new", "1"}});
    world().run_for(150ms);
    world().set_faults({.stream_reset = 1'000});
    world().heal();
    world().run_for(2s);
    cluster_.write(owner, {{"next", "1"}});
    world().run_for(100ms);
    world().set_faults({});
    cluster_.converge(60s);
  }

  /// The link is so slow that gossip ends before a stream has fetched the value.
  void check_leave() {
    world().set_faults({.delay_min = 150ms});
    cluster_.write(0, {{"leave", std::string(2'000, 'x')}});
    cluster_.leave(0);
    world().run_until([this] { return !world().is_up(0); }, 10s);
    const auto has_it = [this](host at) {
      return has_received(at, "leave") || cluster_.map_of(0, at).status == membership::map_status::forgotten;
    };
    if (std::ranges::none_of(cluster_.members(), has_it)) cluster_.violate("the last write before a leave is lost");
    cluster_.converge(60s);
  }

  map_swarm swarm_;
  map_cluster cluster_;
  time_point faults_end_;
  std::uint64_t splits_ = 0;
  std::uint64_t rests_ = 0;
};

}  // namespace

run_result run_map_seed(std::uint64_t seed, const run_options& options) {
  run_result result = map_run{seed, options}.result();
  run_short_lives(seed, options, result);
  return result;
}

}  // namespace artillery::sim
