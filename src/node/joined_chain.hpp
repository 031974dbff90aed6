#pragma once

#include <cstdint>
#include <string>

namespace artillery::detail {

/// Stands for a genesis whose file is damaged.
inline constexpr std::uint64_t unreadable_genesis = ~std::uint64_t{0};

/// The chain that a node has used last, as its directory stores it.
struct joined_chain {
  std::uint64_t genesis = 0;  ///< 0: none
  std::string cluster;        ///< empty: not known

  friend bool operator==(const joined_chain&, const joined_chain&) = default;
};

}  // namespace artillery::detail
