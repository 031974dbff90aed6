#pragma once

#include <cstddef>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <span>
#include <string>
#include <vector>

#include "bench/client.hpp"

namespace tool::bench {

/// What the nodes have reported about their disks. A chain counts as durable if any replica has a disk, so its view
/// does not show how many replicas call fsync.
class replica_disks {
public:
  /// The ids of the nodes that hold one chain.
  using chain = std::vector<std::string>;

  /// Takes the status of an agent after a survey. A node that has not answered keeps its earlier answer.
  void add_survey(const nlohmann::json& status);

  /// Sets the storage of `system` to that of the weakest chain. Returns the words that follow "acknowledged by all
  /// replicas", such as " after fsync". The chains must be durable, and `system.memory_file_system` must be set.
  [[nodiscard]] std::string describe(std::span<const chain> chains, system_description& system) const;

private:
  std::map<std::string, bool> has_log_;  // by node id
};

/// Returns `tmpfs` or `ramfs` if this local process has a chain's log open on such a file system. Returns an empty text
/// otherwise, also if the process cannot be inspected.
[[nodiscard]] std::string memory_file_system_of(int pid);

}  // namespace tool::bench
