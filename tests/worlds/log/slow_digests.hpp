#pragma once

#include <functional>
#include <optional>

#include "artillery/sim.hpp"
#include "log/log_core.hpp"
#include "worlds/log/log_checks.hpp"

namespace artillery::sim {

class simulated_modules;
using log_input = std::function<void(logs::log_core&, const logs::log_context&)>;

/// Lets the digests of one process last for `log_settings::digest_takes`, and checks which jobs begin beside them.
/// No load, recovery or other digest may run during a digest.
class slow_digests {
public:
  slow_digests(const world& where, simulated_modules& modules, const machine& on, log_checks& checks,
               std::function<void(const log_input&)> deliver);

  void on_job(logs::machine_job::kind what);
  /// Delivers the result of a digest when its time has passed.
  void finish(const logs::machine_result& result);
  void cancel() noexcept { is_cancelled_ = true; }

  [[nodiscard]] bool is_running() const noexcept { return began_at_.has_value(); }
  [[nodiscard]] duration total() const noexcept { return total_; }
  [[nodiscard]] duration longest() const noexcept { return longest_; }

private:
  const world& world_;
  simulated_modules& modules_;
  const machine& on_;
  log_checks& checks_;
  std::function<void(const log_input&)> deliver_;
  std::optional<time_point> began_at_;
  bool is_cancelled_ = false;
  duration total_{};
  duration longest_{};
};

}  // namespace artillery::sim
