#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace tool {

/// The memory that a process may use.
struct memory_limit {
  std::uint64_t bytes = UINT64_MAX;
  std::string source{};  ///< the setting or file, for messages
};

/// Returns the lowest limit of this process's cgroup and its visible ancestors, in version 1 or 2. `root` is put before
/// all paths. Files that are missing or malformed set no limit.
[[nodiscard]] std::optional<memory_limit> cgroup_memory_limit(const std::string& root = {});

/// Returns the lowest of the cgroup's limit, `ulimit -d`, `ulimit -v` and the host's memory.
[[nodiscard]] memory_limit process_memory_limit();

/// An rlimit also counts memory that is reserved but unused. If one is set, this makes stacks small, and lets all
/// threads share one heap. Call it before the first thread starts.
void reserve_little_under_rlimit();

}  // namespace tool
