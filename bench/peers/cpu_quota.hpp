#pragma once

#include <sys/types.h>

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "child.hpp"

namespace peers {

/// A control group whose processes together get a small share of one processor. Competing processes in the group make
/// each process wait long for its turn. Destroy the group after the processes that were added to it have ended.
class cpu_quota {
public:
  /// What this machine lacks for such a group; empty if nothing.
  [[nodiscard]] static std::string missing();

  /// `name` must be unique on this machine. `percent` is the share of one processor. `competitors` processes are always
  /// busy. The group gets its share anew in each `period`. The kernel demands at least 1 ms for each period.
  cpu_quota(const std::string& name, unsigned percent, unsigned competitors, const std::string& remarks,
            std::chrono::microseconds period = std::chrono::milliseconds{100});
  ~cpu_quota();
  cpu_quota(const cpu_quota&) = delete;
  cpu_quota& operator=(const cpu_quota&) = delete;

  void add(pid_t process) const;
  /// Ends the competition and the limit.
  void lift();

private:
  void limit(const std::string& quota) const;

  std::string folder_;
  std::chrono::microseconds period_;
  std::vector<std::unique_ptr<demo::child>> competitors_;
};

}  // namespace peers
