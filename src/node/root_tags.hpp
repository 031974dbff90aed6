#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "artillery/membership/types.hpp"

// Nodes with many chains publish the tags of their root under other names. So they found no chain with nodes that have
// another number of chains, or that run an older release.

namespace artillery::detail {

/// Space that these tags need beyond those of one chain.
inline constexpr std::size_t root_tags_size_max = 48;

inline constexpr std::string_view root_replica_tag = "root";
inline constexpr std::string_view root_chain_tag = "root-list";

[[nodiscard]] bool is_root_tag(std::string_view name) noexcept;
/// Renames the tags of the node's own chain, and adds `node_config::chains_tag`: the number of chains, then `rest`.
void publish_as_root(membership::tag_map& own, std::size_t chains, std::string_view rest);
/// The reverse, at all members with this number of chains. At the others, the tags of their chain get
/// the names of a root, under which only `data_holders` reads them.
void read_root_tags(std::vector<membership::member>& members, std::size_t chains);

/// Returns the identity of the table of views in the `rest` of `publish_as_root`; 0 if there is none.
[[nodiscard]] std::uint64_t table_in_tag(std::string_view rest) noexcept;
/// Whether the table `later` was rebuilt from `earlier`, perhaps several times. A first identity has 63 random bits,
/// and each rebuild adds a small number. So directories need no list of former identities.
[[nodiscard]] constexpr bool is_rebuilt_from(std::uint64_t later, std::uint64_t earlier) noexcept {
  constexpr std::uint64_t distance_max = std::uint64_t{1} << 32U;
  return later != 0 && earlier != 0 && later != earlier && later - earlier <= distance_max;
}

}  // namespace artillery::detail
