#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/endpoint.hpp"
#include "artillery/membership/types.hpp"

// The two membership tags through which nodes form a chain.

namespace artillery::detail {

/// Returns the value of any tag; empty if the member lacks it.
[[nodiscard]] std::string_view tag_of(const membership::member& who, std::string_view key);
/// Whether the member is alive or only suspected.
[[nodiscard]] constexpr bool is_present(membership::member_state state) noexcept {
  return state == membership::member_state::alive || state == membership::member_state::suspect;
}

/// The value of `node_config::replica_tag`: "192.0.2.1:7000 0123456789abcdef 3 7001". A node that wants a chain without
/// leases writes "03" in place of "3", and a node without a directory "07001" in place of "7001". Older releases read
/// these as the same numbers. A node that was restored from a backup adds " 00112233". Older releases ignore that node,
/// since they would found a chain without its data.
struct replica_tag {
  endpoint at;                    ///< address of its replica
  std::uint64_t incarnation = 0;  ///< chosen at each start; identifies one run of a node, also in lists
  std::size_t expect = 0;         ///< number of nodes that it expects in the chain; 1: its chain is private
  std::uint16_t voter_port = 0;   ///< UDP port of its voter, at the same address; 0 if it expects no others
  bool uses_leases = true;        ///< in a chain that it founds
  bool keeps_vote = true;         ///< false: its vote is lost when it stops, since it has no directory
  std::uint32_t restored = 0;     ///< `backup_mark` of its data; 0: not from a backup
  /// It expects no others, and has no writes: "00" in place of the port "0". Older releases never publish this.
  bool is_empty = false;

  friend bool operator==(const replica_tag&, const replica_tag&) = default;
};

/// Incarnations of the listed nodes, from head to tail. Each takes 17 bytes, while an id would take 33: seven of them
/// must fit into a member's tags. See also `shorten_chain_tag`.
using chain_list = std::vector<std::uint64_t>;

/// The value of `node_config::chain_tag`. Before the chain is founded, it is the list that the node confirmed:
/// "0123456789abcdef,fedcba9876543210". For a voter or replica of a chain, it is the genesis of the chain: "genesis
/// 0123456789abcdef". A restarted node that waits for the chain of its directory writes "waits". Older releases cannot
/// read that, and so found no chain with the node.
struct chain_tag {
  chain_list list;
  std::uint64_t genesis = 0;  ///< 0: none yet; then `list` is not empty, or `waits` is set
  bool waits = false;

  friend bool operator==(const chain_tag&, const chain_tag&) = default;
};

/// The value of `node_config::chain_tag` at a node without a replica whose directory has data.
inline constexpr std::string_view unused_data_text = "stored";

[[nodiscard]] std::string to_string(const replica_tag& tag);
[[nodiscard]] std::string to_string(const chain_tag& tag);

/// Read what `to_string` writes. Return no value for any other text, nor for invalid values: no port, an incarnation
/// that is 0 or occurs twice, fewer than two replicas, or more than can be expected.
[[nodiscard]] std::optional<replica_tag> parse_replica_tag(std::string_view text);
[[nodiscard]] std::optional<chain_tag> parse_chain_tag(std::string_view text);

/// Writes the list in a member's chain tag with 11 bytes for each node, if the tags are too large otherwise.
/// Releases up to 0.5 cannot read that form, but could not publish the usual one with such tags either.
void shorten_chain_tag(membership::tag_map& tags, std::string_view key);

/// The user's tags get at least this many bytes with any settings: enough for `zone=northamerica-northeast1-a`.
inline constexpr std::size_t zone_tag_size = 32;

/// Returns the largest size of these tags for a node with this `expect`, including their keys, as membership counts it.
[[nodiscard]] std::size_t chain_tags_size_max(std::size_t expect) noexcept;

}  // namespace artillery::detail
