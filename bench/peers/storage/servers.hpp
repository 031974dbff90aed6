#pragma once

#include <deque>
#include <string>
#include <vector>

#include "agents.hpp"
#include "child.hpp"
#include "load.hpp"

/// The servers of the measured systems. A constructor returns when they serve, and the destructor kills them.
/// `under(work)` returns the system as a contender with that workload.
namespace peers::storage {

enum class durability : std::uint8_t { memory, fsync };

/// Has the same words as `guarantees` in bench/clusters/rows.py.
[[nodiscard]] inline std::string guarantees_text(std::size_t awaited, std::size_t servers, durability mode,
                                                 bool is_linearizable) {
  return "Writes wait for " + std::to_string(awaited) + " of " + std::to_string(servers) +
         (mode == durability::fsync ? " servers, after fsync." : " servers, without fsync.") +
         (is_linearizable ? " Reads are linearizable." : " Reads are not linearizable.");
}

/// An `artillery` command.
struct build {
  std::string path;
  bool is_baseline = false;
};

/// A chain of agents. Those that keep their data in memory also have a Redis port.
class artillery_servers {
public:
  /// `options`: further options of each agent.
  artillery_servers(const place& at, const build& program, std::size_t count, durability mode,
                    const std::vector<std::string>& options = {});

  [[nodiscard]] contender under(const workload& work, client_use use = client_use::separate) const;
  /// The clients use the Redis protocol at these ports, which default to the head's.
  [[nodiscard]] contender at_redis_port(const workload& work, const port_list& ports = {}) const;
  /// From head to tail.
  [[nodiscard]] const port_list& redis_ports() const noexcept { return redis_ports_; }
  [[nodiscard]] const std::vector<pid_t>& processes() const noexcept { return processes_; }
  [[nodiscard]] const std::vector<std::string>& directories() const noexcept { return directories_; }

  /// Kills the servers, starts them again, and returns the time until they serve.
  [[nodiscard]] artillery::duration restart();
  /// Whether a replica is copying its objects to its log.
  [[nodiscard]] bool is_checkpointing() const;
  void wait_until_at_rest() const;

private:
  void wait_for_chain();
  void read_addresses();

  place at_;
  durability mode_;
  results::row row_;
  std::string directory_;
  demo::agents agents_;
  std::vector<std::string> directories_;
  std::vector<pid_t> processes_;
  std::vector<artillery::endpoint> chain_;
  port_list redis_ports_;
};

/// A primary and its replicas, of Valkey or else Redis.
class redis_servers {
public:
  redis_servers(const place& at, std::size_t count, durability mode);

  /// Writes wait for all replicas.
  [[nodiscard]] contender under(const workload& work) const;
  [[nodiscard]] contender without_wait(const workload& work) const;
  /// The primary is the first.
  [[nodiscard]] const port_list& ports() const noexcept { return ports_; }

  /// Kills the servers, starts them again, and returns the time until they serve.
  [[nodiscard]] artillery::duration restart();
  /// Waits until the primary does not rewrite its log.
  void wait_until_at_rest() const;

private:
  void start();

  place at_;
  port_list ports_;
  results::row row_;
  std::vector<std::vector<std::string>> commands_;
  std::deque<demo::child> running_;
};

/// Three members of etcd.
class etcd_servers {
public:
  etcd_servers(const place& at, durability mode);

  /// The clients connect to the current leader.
  [[nodiscard]] contender under(const workload& work) const;
  [[nodiscard]] const port_list& ports() const noexcept { return ports_; }

private:
  place at_;
  port_list ports_ = unused_ports(replicas);
  results::row row_;
  std::deque<demo::child> running_;
};

[[nodiscard]] inline std::vector<pid_t> pids_of(const std::deque<demo::child>& running) {
  std::vector<pid_t> found;
  found.reserve(running.size());
  for (const demo::child& each : running) found.push_back(each.pid());
  return found;
}

}  // namespace peers::storage
