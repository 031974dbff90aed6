#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "artillery/sim.hpp"
#include "sim/disk.hpp"
#include "sim/host_clock.hpp"
#include "sim/timeline.hpp"
#include "sim/transport_layer.hpp"

namespace artillery::sim {

/// How a host dies. Set from its death until its last input has been handled.
enum class death : std::uint8_t { none, of_process, of_machine };

/// A planned crash in the middle of an input, and how far the host gets before it.
struct planned_crash {
  crash_point when;
  std::function<void()> then;
  bool has_begun = false;  // the host is handling its last input
};

struct host_state {
  std::unique_ptr<sim::program> program;
  bool paused = false;
  death dying = death::none;
  std::uint32_t handling = 0;  // nested inputs: an observer may call into the program that it watches
  std::optional<time_point> wakes_at;
  std::optional<time_point> armed;
  std::uint64_t timer = 0;       // number of the armed timer: events of older timers are void
  std::deque<event> held;        // arrived while paused
  std::deque<event> unaccepted;  // events of streams that the process could not accept yet
  host_clock clock;
  duration wall_ahead{};
  std::unique_ptr<sim::disk> disk;  // none: nothing was ever persisted
  std::optional<disk_faults> own_disk_faults;
  std::unique_ptr<planned_crash> plan;
  // Used to detect a core whose deadline does not advance: it would stop the world's time.
  time_point last_expiry;
  std::uint32_t expiries_at_once = 0;

  [[nodiscard]] bool is_up() const noexcept { return program != nullptr && dying == death::none; }
  [[nodiscard]] bool holds_input() const noexcept { return paused || wakes_at.has_value(); }
};

/// The hosts of a world and their programs: inputs, timers, pauses, crashes, clocks and disks. `world` documents the
/// functions of the same names.
class host_pool {
public:
  using program_call = std::function<void(program&, time_point, network_effects&)>;

  host_pool(timeline& time, transport_layer& transport, std::uint64_t seed)
      : time_{time}, transport_{transport}, seed_{seed} {}

  /// Adds a host that is down.
  void add() { hosts_.emplace_back(); }
  [[nodiscard]] std::size_t size() const noexcept { return hosts_.size(); }
  [[nodiscard]] const host_state& operator[](host which) const noexcept { return hosts_[which]; }

  /// Passes an event to the machine or the program that it is for.
  void route(event what);
  void call(host which, program_call what);

  void die(host which, death how);
  void crash_at_event(host which, const crash_point& when, std::function<void()> then);
  void restart(host which, std::unique_ptr<program> what);
  void pause(host which);
  void resume(host which);
  void suspend(host which, duration length);
  void exhaust_descriptors(host which);
  void free_descriptors(host which);
  void set_clock_drift(host which, std::int32_t ppm);
  void stop_clock(host which, duration length) { hosts_[which].clock.stop(time_.now(), length); }
  void set_disk(host which, const std::vector<bytes>& records);
  void set_disk_faults(const disk_faults& faults) { disk_faults_ = faults; }
  void set_disk_faults(host which, const disk_faults& faults) { hosts_[which].own_disk_faults = faults; }
  void step_wall_clock(host which, duration by) { hosts_[which].wall_ahead += by; }

private:
  /// Receives the effects of one host's program while it handles one input.
  class sink;

  template <class Handler>
  void handle(host which, Handler&& handler);
  void give(event what);
  [[nodiscard]] bool awaits_acceptance(const event& what) const;
  void deliver(event& what);
  void show_input(const event& what);
  void expire(host which);
  void wake(host which);
  void release_held(host which);
  void arm(host which);
  void end_life(host which);
  void persist(host which, operation op, bytes record);
  [[nodiscard]] sim::disk& disk_of(host which);
  [[nodiscard]] const sim::disk_faults& disk_faults_of(host which) const noexcept;

  timeline& time_;
  transport_layer& transport_;
  std::uint64_t seed_;
  std::deque<host_state> hosts_;
  std::map<std::uint64_t, program_call> calls_;  // of hosts that hold their input back
  disk_faults disk_faults_;
};

}  // namespace artillery::sim
