#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "artillery/sim.hpp"
#include "log/apply/machine_worker.hpp"
#include "log/files/disk_worker.hpp"
#include "log/io/open_database.hpp"
#include "log/log_core.hpp"
#include "worlds/log/hashing_database.hpp"
#include "worlds/log/hashing_machine.hpp"
#include "worlds/log/log_checks.hpp"
#include "worlds/log/slow_digests.hpp"

namespace artillery::sim {

/// The threads of a simulated log. The production workers do each job after a seeded time.
class log_workers {
public:
  log_workers(const world& where, simulated_modules& modules, machine& on, log_checks& checks, detail::random random,
              std::function<void(const log_input&)> deliver);

  void run(logs::ticket which, logs::disk_job job);
  void run(logs::machine_job job);
  void cancel_digest() noexcept { digests_.cancel(); }
  /// The process ends within its jobs.
  void end(bool loses_power);

  [[nodiscard]] const hashed_state& state() const noexcept { return state_machine_.state(); }
  [[nodiscard]] const slow_digests& digests() const noexcept { return digests_; }
  [[nodiscard]] std::uint64_t recoveries() const noexcept { return state_machine_.recoveries(); }
  /// Whether an entry has ended the process. Kill it, and start it again.
  [[nodiscard]] bool has_died() const noexcept { return state_machine_.files_at_death().has_value(); }
  [[nodiscard]] bool is_loading() const noexcept { return loading_.has_value(); }

private:
  [[nodiscard]] time_point after(duration least, duration more_max);
  void begin_disk_job();
  [[nodiscard]] logs::disk_result perform(const logs::disk_job& job);
  void perform(const logs::machine_job& job);

  const world& world_;
  simulated_modules& modules_;
  machine& on_;
  log_checks& checks_;
  detail::random random_;
  std::function<void(const log_input&)> deliver_;
  slow_digests digests_{world_, modules_, on_, checks_, deliver_};
  hashing_machine state_machine_;
  hashing_database engine_{state_machine_, on_, checks_};
  std::unique_ptr<logs::open_database> database_;  // null for a plain state machine
  logs::disk_worker disk_;
  logs::machine_worker calls_;
  std::deque<std::pair<logs::ticket, logs::disk_job>> disk_jobs_;
  std::optional<logs::machine_job> loading_;
};

}  // namespace artillery::sim
