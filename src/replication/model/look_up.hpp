#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "artillery/replication/store.hpp"
#include "replication/model/query.hpp"
#include "replication/store/direct_store.hpp"

namespace artillery::replication {

struct look_up_context {
  const store& objects;
  const direct_store* direct = nullptr;  ///< the same store; null if it is not direct
  std::uint64_t watermark = 0;           ///< the objects are read as of this record
  std::uint32_t chain_tag = 0;           ///< binds cursors to this chain
  std::size_t bytes_max = 0;             ///< for several values of a list of keys
  bool has_lifetimes = false;            ///< false: no object has terms
  duration chain_time{};
};

struct looked_up {
  query_result result;       ///< without its position
  std::uint64_t newest = 0;  ///< highest seq of all objects on which the result depends, also above the watermark
  std::vector<bytes> newer;  ///< keys of those that have a version above the watermark
};

/// Answers any query except one for changes from the store. Throws `store_failure`.
[[nodiscard]] looked_up look_up(const query& asked, const look_up_context& in);

}  // namespace artillery::replication
