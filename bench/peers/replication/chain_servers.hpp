#pragma once

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

#include "agents.hpp"
#include "servers.hpp"

namespace peers::replication {

/// A chain of agents that keep their objects in memory, and also speak the protocol of Redis.
class chain_servers {
public:
  /// `name`: of the cluster, unique in a run.
  chain_servers(const storage::place& at, const std::string& name, std::size_t count);

  /// Where clients of Redis connect, one port for each agent, from head to tail.
  [[nodiscard]] const std::vector<std::uint16_t>& ports() const noexcept { return ports_; }
  [[nodiscard]] std::vector<pid_t> processes() const;
  /// Runs `artillery bench` with these options for a second.
  [[nodiscard]] double operations_per_second(const std::vector<std::string>& options) const;

private:
  std::string remarks_;
  mutable demo::agents agents_;
  std::vector<std::uint16_t> ports_;
};

}  // namespace peers::replication
