#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "artillery/clock.hpp"
#include "bench/client.hpp"
#include "bench/latencies.hpp"
#include "bench/workload.hpp"

namespace tool::bench {

[[nodiscard]] inline double seconds_in(artillery::duration time) {
  return std::chrono::duration<double>{time}.count();
}

[[nodiscard]] inline double microseconds_in(artillery::duration time) {
  return std::chrono::duration<double, std::micro>{time}.count();
}

/// The operations that succeeded while the system had one configuration, such as one view of the chain. Times count
/// from the start of the measurement. An operation counts in the part in which it ends. The load generator looks for a
/// new epoch every 20 ms.
struct part {
  system_description system;
  artillery::duration from{};
  artillery::duration until{};
  std::array<latencies, operation_names.size()> by_operation{};

  [[nodiscard]] latencies all() const;
};

/// A number for each kind of operation.
using operation_counts = std::array<std::uint64_t, operation_names.size()>;
[[nodiscard]] std::uint64_t total_of(const operation_counts& counts);

/// What one phase has measured.
struct figures {
  std::uint64_t rate = 0;                               ///< offered, per second; 0: a closed loop
  std::array<double, operation_names.size()> shares{};  ///< of the workload, in percent
  std::vector<part> parts{};
  std::uint64_t sent = 0;
  operation_counts failed{};
  operation_counts absent{};   ///< reads and scans that found no object
  latencies unsent{};          ///< how long the operations had waited that were due, but never sent
  latencies lateness{};        ///< at a fixed rate: from when an operation could have been sent until it was sent
  double processor_share = 0;  ///< of one CPU, used by all threads of the load generator
  double busiest_share = 0;    ///< of one CPU, used by its busiest thread
  double waiting_share = 0;    ///< largest share of the time in which a thread was runnable but had no CPU
  artillery::duration longest_pause{};  ///< of the load generator's event loop
  std::string ended_early{};            ///< the reason; empty if the phase is complete
  bool has_system_changed = false;      ///< between the surveys
  std::uint64_t evicted_keys = 0;       ///< from the start of the run to the end of this phase
  std::string survey_problem{};         ///< why the system did not answer a survey

  /// Adds the figures of another thread in the same phase.
  void add(const figures& other);
  /// Lowers the guarantees of the parts to what the system has reported before and after the phase. Call it
  /// after `survey_problem` is set.
  void apply_surveys(const system_description& before, const system_description& after);

  [[nodiscard]] artillery::duration length() const;
  [[nodiscard]] std::uint64_t succeeded() const;
  /// Successful operations per second.
  [[nodiscard]] double throughput() const;
  /// The latencies of the successful operations, and the waits of the unsent ones.
  [[nodiscard]] latencies all() const;
  /// The waits of the unsent operations that would have been of this kind.
  [[nodiscard]] latencies unsent_of(std::size_t kind) const { return unsent.share(shares.at(kind) / 100); }
  /// Whether the load generator's CPU time may have limited the throughput.
  [[nodiscard]] bool is_generator_busy() const { return busiest_share >= 0.8; }
  /// Whether the load generator's own delays explain over half of the 99th percentile. They are part of the latency.
  [[nodiscard]] bool is_generator_late() const;
  /// Whether one pause does. `lateness` misses that: most operations that were due during it then wait for a slot.
  /// The pause must also exceed 1 % of the run. In a closed loop, a pause counts if it exceeds 100 ms and a tenth of
  /// the run.
  [[nodiscard]] bool has_generator_paused() const;
  [[nodiscard]] bool lacks_cpu() const { return waiting_share > 0.25; }
  /// Empty if it competed for a CPU, so that its own share proves nothing.
  [[nodiscard]] std::optional<bool> is_generator_limit() const;
};

/// Returns the configuration with the weakest guarantees in these measurements, or `otherwise` if they have no parts.
[[nodiscard]] system_description weakest_system(std::span<const figures> measurements,
                                                const system_description& otherwise);

}  // namespace tool::bench
