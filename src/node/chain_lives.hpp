#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/key_mismatch.hpp"
#include "artillery/membership/types.hpp"
#include "artillery/node/keys.hpp"
#include "artillery/node_id.hpp"
#include "artillery/replication/types.hpp"
#include "artillery/replication/voters.hpp"

// Which nodes of a chain are present, and whether they are still the processes that the chain's view lists. Pure.

namespace artillery::detail {

/// What happened to a replica that a view lists.
enum class replica_fate : std::uint8_t {
  here,       ///< its process is a member of the cluster
  restarted,  ///< its node is present, but as a later process, which does not have the earlier one's copy
  away        ///< its node has failed or left, or was never a member while this node ran
};

/// The members of a cluster, and what their tags say about chains.
class chain_lives {
public:
  /// `own` is the current id of this node's replica; its incarnation is 0 if the node hosts none. `mismatches`: see
  /// `membership::cluster::key_mismatches`. `lost_votes`: see `quorum_status::lost`.
  chain_lives(const std::vector<membership::member>& members, const replication::replica_id& own,
              std::vector<key_mismatch> mismatches = {}, std::vector<replication::replica_id> lost_votes = {});

  [[nodiscard]] const node_id& own() const noexcept { return own_.node; }
  [[nodiscard]] bool has_own_replica() const noexcept { return own_.incarnation != 0; }
  [[nodiscard]] bool is_own(const node_id& who) const noexcept { return who == own_.node; }
  [[nodiscard]] replica_fate fate_of(const replication::replica_id& who) const noexcept;
  /// Returns true if the node is a member and not suspected.
  [[nodiscard]] bool is_alive(const node_id& who) const noexcept;
  /// Returns true if the node is a member, even a suspected one.
  [[nodiscard]] bool is_present(const node_id& who) const noexcept;
  /// Returns true if the node was a member and has failed or left.
  [[nodiscard]] bool is_gone(const node_id& who) const noexcept;
  /// Returns true if the node of this voter of a view has answered that it does not have that vote.
  [[nodiscard]] bool has_lost_vote(const replication::member& voter) const noexcept;
  /// Returns true if that node and this one belong to different chains.
  [[nodiscard]] bool is_of_other_chain(const node_id& who) const noexcept;
  /// Returns the genesis of the chain that the node belongs to; 0: none.
  [[nodiscard]] std::uint64_t genesis_of(const node_id& who) const noexcept;
  /// Returns the `expect` that the node publishes; 0: none.
  [[nodiscard]] std::size_t expect_of(const node_id& who) const noexcept;
  /// Returns false if the node has no directory, so that its vote is lost when it stops.
  [[nodiscard]] bool keeps_vote(const node_id& who) const noexcept;
  /// Returns true if the node was a member and has failed, or cannot be reached. A node that left did not fail.
  [[nodiscard]] bool has_failed(const node_id& who) const noexcept;
  /// Returns true if the node has left at its own request.
  [[nodiscard]] bool has_left(const node_id& who) const noexcept { return is_gone(who) && !has_failed(who); }
  /// Returns true if the node publishes that it hosts a replica, of whatever chain.
  [[nodiscard]] bool is_host(const node_id& who) const noexcept;
  /// Returns where the replica of another present node listens now.
  [[nodiscard]] std::optional<endpoint> replica_at(const node_id& who) const;
  /// Returns where the votes of the present nodes are. Nodes that take no part in chains have none.
  [[nodiscard]] std::vector<replication::voter_address> voters() const;
  /// Returns those that belong to the same chain as a voter of this view.
  [[nodiscard]] std::vector<replication::voter_address> possible_voters(const replication::view& chain) const;
  /// Returns the present nodes that vote on a chain or were a replica of it. They need a copy of its data.
  [[nodiscard]] std::vector<node_id> of_a_chain() const;
  /// Returns the present nodes that wait for the chain of their directories, or have stopped serving theirs.
  [[nodiscard]] std::vector<node_id> waiting() const;
  /// Returns all present nodes except this one that host a replica, of whatever chain.
  [[nodiscard]] std::vector<node_id> other_hosts() const;
  /// Returns all nodes except this one that host a replica and did not leave, also failed ones. They may hold a copy.
  [[nodiscard]] std::vector<node_id> possible_copies() const;
  /// Returns all present nodes except this one.
  [[nodiscard]] std::vector<node_id> others() const;

  /// A node that publishes its keys.
  struct keyed_node {
    node_id node;
    member_keys keys;
    bool is_present = false;
    bool hosts_replica = false;
  };
  /// Returns all such nodes that did not leave, including this one.
  [[nodiscard]] std::vector<keyed_node> keyed_nodes() const;
  [[nodiscard]] const std::vector<key_mismatch>& key_mismatches() const noexcept { return mismatches_; }
  [[nodiscard]] bool uses_keys() const noexcept;

  /// Returns a name for messages: "b (0123abcd)", or the short id if the name is not known.
  [[nodiscard]] std::string name_of(const node_id& who) const;
  /// Returns the names as "a (…), b (…) and c (…)".
  [[nodiscard]] std::string names_of(const std::vector<node_id>& all) const;

private:
  struct life {
    node_id node;
    std::string name;
    membership::member_state state = membership::member_state::failed;
    std::uint64_t incarnation = 0;  ///< incarnation of its process; 0 if its tags have none
    std::uint64_t genesis = 0;      ///< of the chain that it belongs to; 0: none
    bool keeps_vote = true;
    std::optional<endpoint> votes_at;
    std::optional<endpoint> replica_at;
    std::optional<member_keys> keys;
    std::size_t expect = 0;
    bool waits = false;

    [[nodiscard]] bool is_present() const noexcept;
  };

  [[nodiscard]] const life* find(const node_id& who) const noexcept;

  std::vector<life> lives_;
  replication::replica_id own_;
  std::vector<key_mismatch> mismatches_;
  std::vector<replication::replica_id> lost_votes_;
};

/// The nodes that held a copy of a chain's data, when no copy is left.
struct lost_copies {
  std::vector<node_id> restarted;  ///< held a copy, and were restarted
  std::vector<node_id> gone;       ///< held a copy, and have failed or left
  std::vector<node_id> unseen;     ///< hold or held a copy, and were not members while this node ran

  friend bool operator==(const lost_copies&, const lost_copies&) = default;
};

/// Returns the nodes of all replicas, learners and voters.
[[nodiscard]] std::vector<node_id> nodes_in_view(const replication::view& chain);
/// Returns the nodes that the chain needs to continue. A chain without voters never changes, and needs its replicas.
[[nodiscard]] const std::vector<replication::member>& needed_nodes(const replication::view& chain) noexcept;
/// Whether the only replica is also the only node that the chain needs.
[[nodiscard]] bool has_one_node(const replication::view& chain) noexcept;
[[nodiscard]] bool lists_node(const std::vector<replication::member>& members, const node_id& who) noexcept;
[[nodiscard]] std::vector<node_id> node_ids(const std::vector<replication::member>& members);

/// Returns whether a majority of the chain's voters are members with their votes. Of a chain without voters, the
/// replicas count.
[[nodiscard]] bool has_majority(const replication::view& chain, const chain_lives& lives);

/// Returns no value while a replica of the chain is present, or while no majority of the voters is: a node that is cut
/// off from them cannot know what became of the replicas.
[[nodiscard]] std::optional<lost_copies> find_lost_copies(const replication::view& chain, const chain_lives& lives);

}  // namespace artillery::detail
