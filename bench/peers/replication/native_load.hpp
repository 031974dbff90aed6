#pragma once

#include <string>
#include <vector>

#include "artillery/clock.hpp"
#include "chain_servers.hpp"
#include "measurement.hpp"

namespace peers::replication {

/// Runs `artillery bench` with these options for this time. Throws tool::failure.
[[nodiscard]] storage::measurement run_native_load(const storage::place& at, const chain_servers& chain,
                                                   const std::vector<std::string>& options, artillery::duration length);

}  // namespace peers::replication
