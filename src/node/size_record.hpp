#pragma once

#include <cstdint>

#include "artillery/replication/types.hpp"

namespace artillery::detail {

/// The newest committed size that a node knows of a chain. It may be outdated.
struct size_record {
  std::uint64_t genesis = 0;
  replication::chain_size size{};

  friend bool operator==(const size_record&, const size_record&) = default;
};

}  // namespace artillery::detail
