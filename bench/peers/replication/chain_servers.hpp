#pragma once

#include <cstddef>
#include <deque>
#include <string>
#include <vector>

#include "addresses.hpp"
#include "agents.hpp"
#include "artillery/endpoint.hpp"
#include "cpu_quota.hpp"
#include "servers.hpp"

namespace peers::replication {

/// A chain of agents that keep their objects in memory, and also speak the protocol of Redis.
class chain_servers {
public:
  /// `build`: its name is that of the cluster. `options`: further options of each agent.
  chain_servers(const storage::place& at, const storage::program& build, std::size_t count,
                const std::vector<std::string>& options = {});

  /// The ports are those for clients of Redis, from head to tail.
  [[nodiscard]] const addresses& all() const noexcept { return all_; }
  [[nodiscard]] const std::string& cluster() const noexcept { return cluster_; }
  /// Where the replicas accept artillery's own clients, from head to tail.
  [[nodiscard]] const std::vector<artillery::endpoint>& replicas() const noexcept { return replicas_; }
  /// The control socket of one agent.
  [[nodiscard]] const std::string& socket() const noexcept { return socket_; }
  /// The last log lines of the agents.
  [[nodiscard]] std::string remarks() const { return agents_.remarks(); }

  /// Limits each agent to this share of one processor, from 5 on.
  void limit(unsigned percent);

private:
  std::deque<cpu_quota> quotas_;  // must outlive the agents
  demo::agents agents_;
  std::string cluster_;
  addresses all_;
  std::vector<artillery::endpoint> replicas_;
  std::string socket_;
};

}  // namespace peers::replication
