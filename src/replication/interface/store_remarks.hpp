#pragma once

#include <string_view>

#include "artillery/replication/types.hpp"

// The lasting defects with which `replica_status::store_remark` may end. A single exception is no such defect.

namespace artillery::replication {

inline constexpr std::string_view damaged_store_remark =
    "the store is damaged. This replica gets a new copy once enough intact replicas serve. If there is none, "
    "restore a backup";
inline constexpr std::string_view stalled_store_remark =
    "the store or its engine is slow or hangs: writes have waited for it for 10 s. Check its disk";

/// Whether its disk or its store keeps a replica from carrying the chain without the others.
[[nodiscard]] inline bool is_storage_blocked(const replica_status& of) noexcept {
  return !of.disk_remark.empty() || of.store_remark.ends_with(damaged_store_remark) ||
         of.store_remark.ends_with(stalled_store_remark);
}

}  // namespace artillery::replication
