#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "artillery/detail/enum_names.hpp"
#include "base/random.hpp"
#include "sim/run_options.hpp"
#include "worlds/operations/knob_settings.hpp"

namespace artillery::sim::operations {

enum class layout : std::uint8_t { one_chain, shards, log };

/// Something that begins at one moment of a run.
enum class step_kind : std::uint8_t {
  // --- the operator ---
  add,     ///< starts an empty host
  retire,  ///< sends SIGTERM, and destroys the host after its exit
  drain,
  restart,   ///< sends SIGTERM, and starts the node again
  shutdown,  ///< the same for all hosts, one after the other
  resize,
  // --- applications ---
  flood,       ///< more calls than the chain can take
  bulk,        ///< large messages to one member
  rare_calls,  ///< inputs of the cores that no other step needs
  // --- faults that end ---
  crash,
  power_cut,  ///< of all hosts
  pause,
  freeze,  ///< a paused virtual machine: its clocks stand still, and its packets are lost
  partition,
  deaf,  ///< the host receives nothing
  mute,
  firewall,     ///< it accepts no new connection
  narrow_path,  ///< it loses large packets
  packet_loss,
  slow_disk,
  full_disk,
  machine_fails,  ///< one state machine throws or hangs
  entry_fails,    ///< an entry throws at all nodes, until the program is corrected
  twin,           ///< an image of a host boots while the original is down
  // --- faults with a lasting effect ---
  new_address,
  damaged_store,
  lost_disk,
  lost_majority,
  reverted_disk,
  // --- only at the end of a run: see `plan::lasting_fault` ---
  crash_loop,
  stutter
};
inline constexpr std::size_t step_kinds = static_cast<std::size_t>(step_kind::stutter) + 1;
inline constexpr auto step_kind_names = detail::enumerator_names<step_kind, step_kinds>();

[[nodiscard]] inline std::string name_of(step_kind kind) {
  return std::string{step_kind_names.at(static_cast<std::size_t>(kind))};
}
[[nodiscard]] constexpr bool is_operation(step_kind kind) noexcept {
  return kind <= step_kind::resize;
}
[[nodiscard]] constexpr bool is_fault(step_kind kind) noexcept {
  return kind >= step_kind::crash;
}

struct step {
  /// As `hosts`: those that have got their signal, and will not return.
  static constexpr std::size_t all_retiring = 0;

  step_kind kind = step_kind::add;
  duration at{};  ///< from the beginning of the steps
  duration length{};
  std::size_t hosts = 1;
  std::uint64_t seed = 0;    ///< chooses the hosts, and all further details
  std::uint64_t choice = 0;  ///< its number for `run_options::without`
};

/// What the applications do beside their reads and writes. A pause of 0 means that they do not use that call.
struct traffic_plan {
  duration message_pause{};  ///< of each sender
  duration event_pause{};    ///< of each sender
  duration query_pause{};    ///< between two queries that are answered
  duration search_pause{};   ///< between two queries that nobody answers
  duration search_timeout{};
  bool has_large_events = false;
};

/// Everything that a seed draws before its run. The parts are independent, and each seed omits some of them.
struct plan {
  /// Number of hosts that a run can use at a time.
  static constexpr std::size_t hosts_max = 9;

  operations::layout layout = layout::one_chain;
  std::size_t size = 3;
  std::size_t spares = 0;
  std::size_t shards = 0;
  bool has_leases = true;
  bool has_slew = false;
  bool has_engines = false;
  duration replace_after{};
  duration leave_timeout = duration::max();  ///< an agent has none
  bool adopts_database = false;              ///< see `log_settings`, also for the next one
  bool commits_groups = false;
  bool elects_leader = false;  ///< only the leader submits entries

  std::uint64_t data_bytes = 0;    ///< in each chain, before the steps begin
  std::uint64_t bytes_per_ms = 0;  ///< of each stream from then on; 0: unlimited
  /// Of each host's disk, before the steps begin. With 0, the disk is so large that the data does not count.
  std::vector<std::uint64_t> percent_full = std::vector<std::uint64_t>(hosts_max);

  duration call_pause{};  ///< between two reads or writes of a chain
  traffic_plan traffic;
  knob_positions knobs;

  std::vector<step> steps;
  /// Kinds of the faults that strike when the operator begins a recovery. The time of that is not known here.
  std::vector<step_kind> faults_in_recovery;
  /// A flood or a bulk transfer when the cluster has recovered from the steps, so that no fault excuses its effects.
  std::optional<step> final_load;
  /// Afflicts one host after that, and never ends.
  std::optional<step> lasting_fault;
  std::uint64_t choices = 0;  ///< see `run_result::choices`

  /// Time in which a stream carries the data of one chain.
  [[nodiscard]] duration copy_takes() const noexcept;
  [[nodiscard]] bool has(step_kind kind) const noexcept;
};

[[nodiscard]] plan plan_of(std::uint64_t seed, const run_options& options);
/// Returns pairs of a name and a value, for people.
[[nodiscard]] std::vector<std::pair<std::string, std::string>> describe(const plan& drawn);

/// Draws a number from `low` to `high`, which are above 0. Each power of two is about equally likely.
[[nodiscard]] std::uint64_t draw_scale(detail::random& random, std::uint64_t low, std::uint64_t high);
[[nodiscard]] duration draw_scale(detail::random& random, duration low, duration high);

template <class List>
[[nodiscard]] auto draw_from(detail::random& random, const List& items) {
  return items.at(static_cast<std::size_t>(random.below(items.size())));
}

}  // namespace artillery::sim::operations
