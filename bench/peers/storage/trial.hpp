#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "load.hpp"
#include "results/run.hpp"
#include "servers.hpp"

namespace peers::storage {

/// The options that trials read. ../replication/README.md describes them.
struct settings {
  schedule plan;
  std::vector<build> builds;  ///< ours, and perhaps a baseline
  bool with_peers = false;
  bool with_floors = true;
  bool with_server_time = false;
  std::vector<std::string> loads;  ///< such as `64x1`; empty: all
  std::size_t objects = 1'000'000;
  std::size_t overwrites = 10'000'000;
  unsigned cpu_percent = 10;

  /// Returns those of a trial's loads that were asked for. Throws if there are none.
  [[nodiscard]] std::vector<load> among(std::vector<load> all) const;
};

/// Names a load in the results: {"Reads", "Strong reads", "16 clients"} gives "Strong reads per second, 16 clients".
struct title {
  std::string group;
  std::string operations;
  std::string condition;
  workload data = {};
};

/// The settings of one running trial, and its results.
struct trial_context : settings {
  place at;
  results::run found = {};

  /// Adds a system's figure for each round. `measure` has the group, the measure, the unit and the direction.
  void add(const results::row& measure, results::row system, const std::vector<double>& rounds);
  void add(const results::row& measure, const contender& of, double measurement::* figure);
  /// Adds the throughput of measured contenders, with their latencies and the load generator's CPU share. The CPU time
  /// of their servers follows if the settings ask for it, or if artillery has a target for it.
  void add_rates(const title& name, const std::vector<contender>& contenders,
                 const std::optional<results::target>& for_server_time = {});
};

/// Returns the contender with these targets. A baseline gets none.
[[nodiscard]] contender with_targets(contender ours, const std::vector<results::target>& targets);
/// Returns the contender as a baseline with this name.
[[nodiscard]] contender as_baseline(contender ours, const std::string& name);

/// The systems that a trial compares, each with three servers and the objects of the default workload.
struct lineup {
  enum class peer_set : std::uint8_t { none, redis, redis_and_etcd };

  /// Starts the peers only if the settings include them.
  lineup(const trial_context& trial, durability mode, peer_set wanted = peer_set::redis_and_etcd);

  /// Appends the peers that run.
  void add_peers(std::vector<contender>& to, const workload& work) const;
  /// "Valkey" or "Redis", for targets.
  [[nodiscard]] std::string redis_name() const { return redis ? redis->under({}).row.system : "Valkey"; }

  std::deque<artillery_servers> chains;  ///< one for each build
  std::optional<redis_servers> redis;
  std::optional<etcd_servers> etcd;
};

}  // namespace peers::storage
