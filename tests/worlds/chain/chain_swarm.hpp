#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "artillery/sim.hpp"
#include "base/random.hpp"
#include "replication/client/client_core.hpp"
#include "sim/protocols/chain_replica.hpp"
#include "sim/run_options.hpp"

namespace artillery::sim {

/// A fault at a certain time. `draw` determines whom it affects.
struct fault_event {
  enum class kind : std::uint8_t {
    none,  ///< left out
    cut_one_way,
    isolate,
    split,   ///< two sides that cannot reach each other
    bridge,  ///< the same, but one host can reach both sides
    heal,
    pause,
    resume,
    unknown_peer,  ///< an unknown peer sends messages to a replica
    suspend,       ///< a machine is suspended
    clog,          ///< a link holds all messages back for a while
    hint,          ///< a replica gets a hint about another one, true or false
    crash_client,
    crash_client_midway,  ///< during one of its next inputs, after some of its effects
    crash_replica,
    crash_replica_midway,
    crash_replica_and_restart
  };
  static constexpr std::size_t kinds = 17;
  static constexpr std::array<std::string_view, kinds> kind_names{"none",
                                                                  "one_way_cuts",
                                                                  "isolations",
                                                                  "splits",
                                                                  "bridges",
                                                                  "heals",
                                                                  "stops",
                                                                  "continuations",
                                                                  "pesters",
                                                                  "sleeps",
                                                                  "clogs",
                                                                  "hints",
                                                                  "client_crashes",
                                                                  "client_crashes_midway",
                                                                  "replica_crashes",
                                                                  "replica_crashes_midway",
                                                                  "replica_crashes_and_restarts"};

  duration at{};
  kind what = kind::heal;
  std::uint64_t draw = 0;
};

/// The parameters of one seed's run. First the seed determines which families of faults occur at all. Then it
/// determines how strong they are, and sizes from tiny to ample.
struct chain_swarm {
  static constexpr std::size_t replicas_max = 8;
  static constexpr std::size_t keys_max = 8;
  static constexpr std::size_t clients_max = 3;

  std::uint32_t families = 0;  ///< one bit for each `fault_family`

  // --- sizes and load ---
  std::size_t replicas = 3;
  std::uint32_t clients = 2;
  std::uint32_t readers = 0;      ///< threads that read in each replica's process
  std::uint64_t keys = 2;         ///< at most `keys_max`
  std::uint32_t operations = 20;  ///< per client or reader
  std::uint32_t depth = 2;        ///< of each client's pipeline
  std::uint32_t batch = 1;        ///< maximum number of keys of one `try_read`
  duration think_max{};
  std::uint64_t writes = 50;      ///< per cent of a client's operations
  std::uint64_t erases = 20;      ///< per cent of writes
  std::uint64_t conditions = 30;  ///< per cent of writes
  std::uint64_t series = 0;       ///< per cent of writes that are a series of puts
  std::uint64_t series_max = 1;   ///< puts of one series
  std::uint64_t weak_reads = 30;  ///< per cent of reads
  std::uint64_t tokens = 0;       ///< per cent of reads that have the session's token
  std::uint64_t tries = 70;       ///< per cent of a reader's calls that begin with `try_read`
  std::uint64_t cancels = 0;      ///< per cent of a reader's calls that may be cancelled
  std::uint64_t deadlines = 0;    ///< per cent of operations
  duration deadline_max = std::chrono::seconds{3};
  std::uint64_t value_max = 40;
  struct backup_wish {
    duration at{};
    std::size_t replica = 0;
  };
  std::vector<backup_wish> backups{};

  // --- limits and driving ---
  replication::read_mode reads = replication::read_mode::apportioned;
  bool asks_authority = false;  ///< each replica has a `static_authority`; otherwise it gets the view directly
  std::uint32_t drift_ppm = 500;
  replication::replica_config replica;
  replication::client_config client;
  std::array<std::size_t, replicas_max> replica_values{};  ///< `value_size_max` of each replica
  std::array<std::size_t, clients_max> client_values{};    ///< and of each client
  std::array<replica_driving, replicas_max> driving;
  std::array<std::int32_t, replicas_max> clock_drift{};  ///< of each replica, in millionths
  bool has_slew = false;                                 ///< the drift may exceed `drift_ppm`

  // --- faults ---
  link_faults faults;
  bool stalls_series = false;  ///< some series reach the first replica only after their client has tried another way
  bool slow_values = false;  ///< a large value takes longer than a link may be silent, even after all faults have ended
  std::vector<std::pair<host, host>> slow_ways;  ///< from and to; hosts are the replicas, head first, then the clients
  link_faults slow;                              ///< faults of these links
  stream_limits streams;
  duration stream_timeout{};
  duration fault_phase{};
  std::optional<std::uint32_t> lost_client;      ///< stays cut off when everything else is healed
  std::optional<std::uint32_t> headless_client;  ///< stays cut off from the head only
  std::vector<fault_event> fault_events;

  [[nodiscard]] bool has(fault_family family) const noexcept {
    return (families >> static_cast<unsigned>(family) & 1U) != 0;
  }
  /// Largest value size that no client and no replica refuses.
  [[nodiscard]] std::size_t smallest_value_limit() const noexcept;
  /// Whether the lease of some replica ends and is not renewed.
  [[nodiscard]] bool a_lease_ends() const noexcept;
};

/// Draws everything from the seed, and then removes what the options exclude.
[[nodiscard]] chain_swarm draw_swarm(std::uint64_t seed, const run_options& options);

}  // namespace artillery::sim
