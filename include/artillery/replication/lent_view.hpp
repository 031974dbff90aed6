#pragma once

#include <cstdint>
#include <vector>

#include "artillery/detail/lent.hpp"
#include "artillery/replication/types.hpp"

namespace artillery::replication {

/// Version of `view` for calls in which the view is written in braces. The members are those of `view`.
struct lent_view {
  /// @{
  /// See the member of `view` with this name.
  std::uint64_t chain = 0;
  std::uint64_t epoch = 0;
  detail::lent<std::vector<member>> replicas{};
  detail::lent<std::vector<member>> learners{};
  detail::lent<std::vector<replica_id>> readers{};
  detail::lent<std::vector<member>> voters{};
  detail::lent<std::vector<node_id>> kept_out{};
  duration lease{};
  std::uint32_t drift_ppm = 500;
  lease_mode leases = lease_mode::endless;
  read_mode reads = read_mode::apportioned;
  /// @}

  /// Returns the same values in a struct that owns its memory.
  [[nodiscard]] view copy() const {
    return {chain,           epoch, replicas.copy(), learners.copy(), readers.copy(), voters.copy(),
            kept_out.copy(), lease, drift_ppm,       leases,          reads};
  }
};

}  // namespace artillery::replication
