#pragma once

#include <cstdint>

#include "sim/run_options.hpp"
#include "sim/run_result.hpp"

namespace artillery::sim {

/// Runs the register that decides views, without a chain. Voters have disks. Members found the register, read it,
/// propose views, renew leases and wait for gates. Meanwhile datagrams are lost, duplicated, delayed and damaged. Disks
/// fail, clocks drift, and hosts crash, pause, are suspended and are cut off. Then all faults end. If a majority of the
/// voters is left, the register must answer again. The invariants are those of register_checks.hpp. Choices are
/// `register_swarm::fault_events`.
[[nodiscard]] run_result run_register_seed(std::uint64_t seed, const run_options& options = {});

}  // namespace artillery::sim
