#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/runner/trial_state.hpp"

namespace artillery::sim::running {

[[nodiscard]] inline duration time_below(detail::random& random, duration bound) {
  return duration{static_cast<duration::rep>(random.below(static_cast<std::uint64_t>(bound.count())))};
}

/// The faults of one call of `trial::run_with_faults`. All draws are made whatever the options leave out, so that a
/// shrunk run keeps the remaining faults.
class drawn_faults : public std::enable_shared_from_this<drawn_faults> {
public:
  drawn_faults(trial::state& of, fault_plan plan, duration length);

  void begin();
  void end();

private:
  struct fault {
    fault_family family;
    host where;
    host other;
    duration length;
    std::uint64_t draw;
  };

  [[nodiscard]] bool has(fault_family family) const noexcept {
    return (families_ >> static_cast<unsigned>(family) & 1U) != 0;
  }
  void draw_rates();
  void draw_clocks();
  void draw_events();
  void strike(const fault& what);
  void partition(const fault& what);
  void crash(const fault& what);
  void restart(host which);
  void report(const std::string& what, duration length = {});
  /// Schedules a function that does not run after `end`.
  void after(duration length, std::function<void()> what);

  trial::state& trial_;
  world& world_;
  fault_plan plan_;
  duration length_;
  time_point ends_at_;
  detail::random streams_;
  std::uint32_t drawn_families_ = 0;
  std::uint32_t families_ = 0;  // those of them that the options allow
  link_faults links_;
  std::set<host> doomed_;  // hosts with a planned crash
  std::set<host> down_;
  bool is_over_ = false;
};

}  // namespace artillery::sim::running
