#pragma once

#include <cstddef>
#include <string>

// Each check prints its figures, and returns whether it has passed. `directory` is for the replicas' files.
namespace endurance::model {

/// Kills and restarts the replicas of a chain of three while clients use it, and judges what they saw.
[[nodiscard]] bool check_failovers(const std::string& directory, std::size_t failovers);

/// Burdens a replica with watches, expiring objects and rude clients. Checks its memory. With `is_timed`, also checks
/// another client's latency and the delay of expiry, which needs an idle host.
[[nodiscard]] bool check_crowd(const std::string& directory, bool is_timed);

}  // namespace endurance::model
