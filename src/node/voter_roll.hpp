#pragma once

#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

#include "node/chain_lives.hpp"
#include "node/node_facts.hpp"

namespace artillery::detail {

/// The state of a view's voters, and of the nodes that could vote in their place. It refers to its arguments.
class voter_roll {
public:
  voter_roll(const replication::view& of, const node_facts& facts, const chain_lives& lives) noexcept
      : chain_{of}, facts_{facts}, lives_{lives} {}

  /// Returns a present node as a new entry of `voter_hand_over::to`. Spare nodes publish no address for that.
  [[nodiscard]] std::optional<replication::member> as_new_voter(const node_id& who) const;
  /// Whether the node of this voter is present, and still has the vote.
  [[nodiscard]] bool works(const replication::member& voter) const;
  [[nodiscard]] std::size_t count_working(const std::vector<replication::member>& voters) const;
  /// Whether a majority of these voters have directories, so that the register survives a power failure.
  [[nodiscard]] bool is_durable(const std::vector<replication::member>& voters) const;
  [[nodiscard]] bool is_drained(const node_id& who) const;
  /// Whether an operator has drained or removed the node.
  [[nodiscard]] bool is_dismissed(const node_id& who) const;
  /// Returns the healthy replicas that could take a vote, as new voters.
  [[nodiscard]] std::vector<replication::member> successors() const;

  /// Returns the node's tag `zone`; empty if it has none, or is unknown.
  [[nodiscard]] std::string_view zone_of(const node_id& who) const;
  [[nodiscard]] std::size_t count_in(std::string_view zone, const std::vector<replication::member>& nodes) const;
  /// Returns a zone whose failure would leave no majority of three or more voters; empty if there is none.
  [[nodiscard]] std::string_view dominant_zone() const;
  /// Whether the votes would be spread more evenly over the zones if `to` voted in place of `from`.
  [[nodiscard]] bool spreads(const node_id& from, const node_id& to) const;

private:
  const replication::view& chain_;
  const node_facts& facts_;
  const chain_lives& lives_;
};

}  // namespace artillery::detail
