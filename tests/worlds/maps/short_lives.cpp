#include "worlds/maps/short_lives.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/protocols/membership_host.hpp"
#include "worlds/membership/membership_world.hpp"

namespace artillery::sim {
namespace {

using namespace std::chrono_literals;

/// *Residents* are the first hosts, and stay. *Jobs* start in groups, and may find each other before the residents.
class short_lives_run final : private membership_observer {
public:
  short_lives_run(std::uint64_t seed, const run_options& options)
      : world_{seed}, random_{world_.seed_for("short lives")}, residents_{random_.between(1, 3)} {
    world_.watch(options.watch);
    links_.delay_min = draw_time(5ms) + 100us;
    links_.stream_bytes_per_ms = 1'000;
    links_.stream_frames_take_time = true;
    world_.set_faults(links_);
  }

  void run(run_result& result) {
    if (result.violations.empty()) {
      start_residents();
      run_jobs();
      if (residents_ == 3) restart_named_seed();
    }
    if (!violation_.empty()) result.violations.push_back(violation_);
    result.trace_hash ^= world_.trace_hash();
    result.counters.emplace_back("short_lives", processes_.size() - std::min(residents_, processes_.size()));
  }

private:
  /// How a group of jobs finds the residents.
  enum class route : std::uint8_t { seed, slow_seed, name, discovery, nobody, silent_seed };
  enum class task : std::uint8_t { sync, write, broadcast, nothing };
  struct process {
    node_id id;
    const membership::core* core = nullptr;
    task does = task::nothing;
    std::map<node_id, membership::member_map> maps{};
    std::set<node_id> events_from{};
    std::map<node_id, std::uint64_t> versions_at_call{};
    std::optional<time_point> leaves_at{};
    bool is_synced = false;
    bool was_warned = false;
  };

  duration draw_time(duration most) { return most * static_cast<int>(random_.below(101)) / 100; }
  [[nodiscard]] bool finds_residents() const noexcept { return route_ < route::nobody; }

  void require(bool holds, host at, const std::string& violation) {
    if (holds || !violation_.empty()) return;
    violation_ = "at " + std::to_string(world_.now().time_since_epoch() / 1ms) +
                 " ms of the short lives: " + violation + ": at n" + std::to_string(at);
  }

  // ---- processes ----

  std::unique_ptr<membership_host> make_process(host which, const membership::config& settings) {
    process& it = processes_[which] = {random_.identity()};
    membership::identity who{.id = it.id, .boot = ++boots_};
    if (which < residents_ && random_.chance(1, 3)) who.version = membership::messages_version_with_maps;
    membership::core fresh{settings, who, detail::random{random_.next()}};
    membership_observer& observer = *this;
    auto made = std::make_unique<membership_host>(which, std::move(fresh), membership_world::address_of(which),
                                                  std::vector<endpoint>{}, observer);
    it.core = &made->core();
    return made;
  }

  host start(const membership::config& settings) {
    const host which = processes_.size();
    processes_.emplace_back();
    return world_.add(membership_world::address_of(which), make_process(which, settings));
  }

  void call(host which, duration delay, const membership_host::call& what) {
    world_.schedule(world_.now() + delay, [this, which, what] {
      world_.call(which, [what](program& running, time_point now, network_effects& out) {
        static_cast<membership_host&>(running).run(what, now, out);
      });
    });
  }

  void add_seed(host which, duration delay, host seed, membership::seed_kind kind) {
    call(which, delay,
         [at = world_.at(seed), kind](auto& core, time_point now, auto& out) { core.add_seed(at, now, out, kind); });
  }

  void write(host which, duration delay, std::size_t size) {
    call(which, delay, [size](auto& core, time_point now, auto& out) {
      const std::vector<membership::map_change> changes{{"key", std::string(size, 'x')}};
      core.write_map(size, changes, now, out);
    });
  }

  void leave(host which, duration delay) {
    call(which, delay, [this, which](auto& core, time_point now, auto& out) {
      processes_[which].leaves_at = now;
      core.leave(now, out);
      require(processes_[which].does != task::nothing || core.own_standing().state == membership::member_state::left,
              which, "a leave without writes is delayed");
    });
  }

  // ---- the plan ----

  void start_residents() {
    for (host each = 0; each < residents_; ++each) {
      add_seed(start({}), {}, 0, membership::seed_kind::named);
      write(each, {}, random_.between(1, 30'000));
    }
    world_.run_for(3s);
  }

  void run_jobs() {
    route_ = static_cast<route>(random_.below(6));
    const auto does = static_cast<task>(random_.below(4));
    if (route_ == route::silent_seed) blocked_ = world_.at(residents_ - 1);
    if (finds_residents() && does == task::sync && residents_ > 1 && random_.chance(1, 4)) blocked_ = world_.at(0);
    if (does == task::sync && random_.chance(1, 3)) {
      for (int each = 0; each < 60; ++each) write(residents_ - 1, 20ms * each, random_.between(1, 3'000));
    }
    if (does == task::sync && blocked_.is_none() && random_.chance(1, 2)) {
      links_.stream_reset = 50;
      world_.schedule(world_.now() + 500ms, [this] { world_.set_faults(links_); });
    }
    for (std::uint64_t count = finds_residents() ? random_.between(1, 5) : 1; count > 0; --count) start_job(does);
    world_.run_for(7s);
    blocked_ = {};
    world_.set_faults({});
    for (host job = residents_; job < processes_.size(); ++job) check_job(job);
  }

  void start_job(task does) {
    membership::config settings;
    if (does == task::sync && random_.chance(1, 3)) settings.maps_bytes_max = 5'000;
    const host job = start(settings);
    processes_[job].does = does;
    if (job > residents_ && random_.chance(3, 4)) add_seed(job, {}, job - 1, membership::seed_kind::advisory);
    connect(job, residents_ - 1);
    if (does == task::sync) return wait_synced(job);
    const std::size_t size = random_.chance(1, 2) ? 10 : 5'000;
    if (does == task::write) write(job, {}, size);
    if (does == task::broadcast)
      call(job, {},
           [size](auto& core, time_point now, auto& out) { core.broadcast("done", std::string(size, 'x'), now, out); });
    leave(job, random_.chance(2, 3) ? 0ms : draw_time(900ms));
  }

  void connect(host job, host resident) {
    using enum membership::seed_kind;
    if (route_ == route::nobody) return;
    if (route_ == route::discovery) return add_seed(job, draw_time(400ms), resident, advisory);
    const duration delay = 400ms + draw_time(400ms);
    if (route_ == route::name) {
      call(job, {}, [](auto& core, time_point now, auto& out) { core.set_resolving(true, now, out); });
      add_seed(job, delay, resident, named);
      return call(job, delay, [](auto& core, time_point now, auto& out) { core.set_resolving(false, now, out); });
    }
    if (route_ == route::slow_seed) {
      world_.hold(job, resident);
      world_.schedule(world_.now() + delay, [this, job, resident] { world_.release(job, resident); });
    }
    add_seed(job, {}, resident, given);
  }

  void wait_synced(host job) {
    call(job, draw_time(700ms), [this, job](auto& core, time_point now, auto& out) {
      for (host each = 0; each < residents_; ++each) {
        process& owner = processes_[each];
        processes_[job].versions_at_call[owner.id] = owner.maps[owner.id].version();
      }
      core.wait_synced(1, now, out);
    });
  }

  /// The other residents stay together, and look the name up as the driver does. The seed itself has no seeds.
  void restart_named_seed() {
    for (host job = residents_; job < processes_.size(); ++job) {
      if (world_.is_up(job)) world_.crash(job);
    }
    const duration downtime = 6s + draw_time(random_.chance(1, 16) ? 900s : 90s);
    for (duration at{}; at < downtime + 30s; at += 15s) {
      for (host each = 1; each < residents_; ++each) add_seed(each, at, 0, membership::seed_kind::named);
    }
    random_.chance(2, 3) ? leave(0, {}) : world_.power_off(0);
    world_.run_for(downtime);
    world_.restart(0, make_process(0, {}));
    require(world_.run_until([this] { return processes_[0].core->present() >= 2; }, 30s), 0,
            "a restarted seed stays alone");
  }

  // ---- checks ----

  void check_job(host job) {
    const process& it = processes_[job];
    if (it.does == task::sync)
      return require(it.is_synced || !finds_residents(), job, "a wait for the state does not end");
    require(!world_.is_up(job), job, "a leave does not end");
    if (it.does == task::nothing) return require(!it.was_warned, job, "a leave without writes warns");
    if (!finds_residents()) return require(it.was_warned, job, "a leave that reached nobody does not warn");
    const auto has_it = [&](process& other) {
      return other.events_from.contains(it.id) || other.maps[it.id].get("key");
    };
    for (host each = 0; each < residents_; ++each)
      require(has_it(processes_[each]), job, "the write of a short job is lost");
    require(!it.was_warned, job, "a leave warns of a write that was delivered");
  }

  void synced(host at, const membership::finished_sync& what) override {
    process& it = processes_[at];
    it.is_synced = !what.error;
    for (const auto& [owner, version] : it.versions_at_call) {
      require(it.core->table().find(owner) != nullptr, at, "a synchronised node lacks a member");
      const membership::member_map& copy = it.maps[owner];
      require(copy.version() >= version || copy.status == membership::map_status::incomplete, at,
              "a synchronised node lacks a map");
    }
    leave(at, {});
  }

  void gone(host at, time_point now) override {
    const process& it = processes_[at];
    const bool has_written = it.does == task::write || it.does == task::broadcast;
    require(!has_written || now < it.leaves_at.value_or(now) + 2s, at, "a leave takes two seconds");
    world_.schedule(world_.now(), [this, at] { world_.crash(at); });
  }

  void delivered(host at, const membership::event& event, time_point /*now*/) override {
    if (const auto* sent = std::get_if<membership::user_event>(&event))
      require(processes_[at].events_from.insert(sent->origin).second, at, "an event arrives twice");
  }
  void map_changed(host at, const membership::member_map& map, time_point /*now*/) override {
    processes_[at].maps[map.owner] = map;
  }
  void left_unconfirmed(host at) override { processes_[at].was_warned = true; }
  void sent_datagram(host /*at*/, std::size_t /*size*/, time_point /*now*/) override {}
  bool lets_stream_pass(const endpoint& to) override { return to != blocked_; }

  sim::world world_;
  detail::random random_;
  std::size_t residents_;
  link_faults links_;
  route route_{};
  endpoint blocked_;  // streams to it never open
  std::deque<process> processes_;
  std::uint64_t boots_ = 0;
  std::string violation_;
};

}  // namespace

void run_short_lives(std::uint64_t seed, const run_options& options, run_result& result) {
  short_lives_run{seed, options}.run(result);
}

}  // namespace artillery::sim
