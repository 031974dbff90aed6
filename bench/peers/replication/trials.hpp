#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "chain_servers.hpp"
#include "redis_benchmark.hpp"
#include "report.hpp"
#include "servers.hpp"

namespace peers::replication {

/// Measures a chain of three agents beside Redis, etcd and floors. README.md describes it.
class trials {
public:
  trials(const storage::place& at, std::size_t rounds);

  [[nodiscard]] static std::vector<std::string> groups();
  /// Measures one of the groups.
  void run(const std::string& group);
  [[nodiscard]] const std::vector<storage::comparison>& results() const noexcept { return results_; }

private:
  /// The figures of both products with one load, as medians of all rounds.
  struct pair {
    request_figures ours;
    request_figures theirs;
  };

  [[nodiscard]] pair compare(const std::vector<std::uint16_t>& our_ports, const request_load& wanted) const;
  /// Calls both functions once in each round. The first one changes from round to round.
  void alternate(const std::function<void()>& ours, const std::function<void()>& theirs) const;
  /// Adds a result with the medians of two rates.
  void compare_rates(const std::string& measure, const std::function<double()>& ours, const std::string& beside,
                     const std::function<double()>& theirs, std::optional<double> least);
  [[nodiscard]] request_figures send(const std::vector<std::uint16_t>& ports, const request_load& wanted,
                                     const std::vector<pid_t>& servers = {}) const;
  [[nodiscard]] double rate_of(const storage::writer_maker& make, std::size_t clients) const;
  void fill(std::uint16_t port) const;

  void reads_at_one_replica();
  void reads_at_all_replicas();
  void requests_in_batches();
  void writes();
  void beside_etcd();
  void read_capacity();
  void large_values();
  void mixes();

  storage::place at_;
  std::size_t rounds_;
  chain_servers chain_;
  storage::redis_servers redis_;
  std::vector<storage::comparison> results_;
};

}  // namespace peers::replication
