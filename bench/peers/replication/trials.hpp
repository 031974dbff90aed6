#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "chain_servers.hpp"
#include "columns.hpp"
#include "comparison.hpp"
#include "constant_servers.hpp"
#include "model_clients.hpp"
#include "servers.hpp"
#include "settings.hpp"

namespace peers::replication {

/// Measures a chain of three agents in the groups of README.md that are no rows of the table of targets.
class trials {
public:
  trials(settings wanted, const storage::place& at);

  [[nodiscard]] static std::vector<std::string> groups();
  /// Measures one of the groups.
  void run(const std::string& group);
  [[nodiscard]] const std::vector<storage::comparison>& results() const noexcept { return results_; }
  [[nodiscard]] const std::vector<point>& points() const noexcept { return points_; }

private:
  static constexpr std::size_t replicas = storage::replicas;
  static constexpr std::size_t batch = 64;
  static constexpr std::chrono::milliseconds warm_up{150};

  /// Measures one product once.
  using run_once = std::function<storage::measurement()>;
  struct contender {
    std::string name;
    run_once run;
  };

  // ways to measure
  /// Measures each contender once in each round. Each round begins with another one.
  [[nodiscard]] storage::trial interleave(const std::string& load, const std::vector<contender>& contenders) const;
  [[nodiscard]] run_once by_own_clients(const storage::writer_maker& make, const storage::load& clients,
                                        const std::vector<pid_t>& servers) const;
  [[nodiscard]] run_once by_native_load(const chain_servers& chain, const std::vector<std::string>& options) const;
  /// Adds a result: the throughput of the first side beside that of the second. A third side is the floor.
  void compare_rates(const storage::trial& found, std::optional<double> least);
  /// Likewise for the processor time of the servers.
  void compare_server_times(const storage::trial& found, double most);
  /// Adds a result and a point of a plot. The first side has read at all replicas, the second one at the tail.
  void compare_with_tail(const storage::trial& found, const std::string& plot, const std::string& x);
  /// Our build, for a cluster with this name.
  [[nodiscard]] storage::program named(const std::string& cluster) const;

  // beside other servers
  void reads_at_all_replicas();
  void busy_polling();
  void beside_etcd();

  // the data model beside Redis and etcd
  /// Compares one load at the three products, each with the same number of clients.
  void compare_products(const std::string& name, const storage::etcd_servers& etcd, const model_load& wanted);
  void transactions();
  void scans();
  void watches();
  void expiry();

  // beside other set-ups of artillery
  void threads();
  void read_capacity();
  void read_routing();
  void reads_beside_writes();
  void mixes();
  /// Keeps the agents at these ports saturated with reads, while writers send this many writes a second to the head.
  [[nodiscard]] run_once by_saturation(const chain_servers& chain, const addresses& to, unsigned writes) const;

  settings wanted_;
  storage::place at_;
  chain_servers chain_;
  storage::redis_servers redis_servers_;
  addresses redis_;  // the port of the master, once for each replica
  constant_servers bare_;
  std::vector<storage::comparison> results_;
  std::vector<point> points_;
};

}  // namespace peers::replication
