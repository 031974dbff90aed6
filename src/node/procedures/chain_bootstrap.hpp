#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/membership/types.hpp"
#include "artillery/node/types.hpp"
#include "artillery/replication/types.hpp"
#include "node/chain_tags.hpp"
#include "node/data_holders.hpp"
#include "node/procedures/replica_table.hpp"

namespace artillery::detail {

/// A chain that a node's directory was part of before the node started.
struct earlier_chain {
  std::uint64_t genesis = 0;  ///< 0: not known
  bool is_binding = false;    ///< the node has a vote or data of it, and uses no other chain

  friend bool operator==(const earlier_chain&, const earlier_chain&) = default;
};

struct bootstrap_config {
  /// This node's replica: its id in this run, and the address where others reach it (TCP).
  replication::member self;
  std::uint16_t voter_port = 0;  ///< UDP port of its voter, at the address of `self`; 0 if its chain is private
  std::size_t expect = 1;        ///< as in `replica_tag`
  /// How long the known members must stay the same before a node proposes a list, and how long a conflict must last
  /// before it is reported. News needs about two rounds of gossip.
  duration settle = std::chrono::milliseconds{400};
  bool uses_leases = true;  ///< in a chain that this node founds; the same at all founders
  std::string name = {};    ///< of this node, for messages
  /// `backup_mark` of the data that this node brings into a new chain; 0: it brings none.
  std::uint32_t restored = 0;
  /// The data of that chain may be on disks. So this node founds no other one, even if its voters are missing.
  std::optional<earlier_chain> earlier = {};
  std::size_t chains = 0;  ///< as in `node_settings`
};

/// A founding node of a chain.
struct founder {
  replication::member replica;
  endpoint voter;              ///< address of its voter (UDP)
  std::uint32_t restored = 0;  ///< as in `bootstrap_config`

  friend bool operator==(const founder&, const founder&) = default;
};

/// The rules by which nodes that know only each other's tags agree on the founding nodes of a chain, and by which later
/// nodes find it. A pure value: members and the time go in; the tags to publish and the result can be read.
///
/// 1. Each node publishes its replica: the address, the incarnation (it identifies this run of the node), and the
///    number of nodes that it expects.
/// 2. When that many nodes are known, and have been the same for `settle`, the node with the lowest id proposes: it
///    confirms the list of the lowest ids, ascending. It does not do so while any present node has confirmed a list or
///    belongs to a chain.
/// 3. A node that finds itself on a list confirms it, too, if no node on it has confirmed another list.
/// 4. In each run, a node confirms only one list. When it knows that all nodes on the list have confirmed it, it may
///    found the chain with them.
/// 5. From then on the register decides (docs/internals/register.md). Voters and replicas of the chain publish its
/// genesis, and
///    all other nodes find the chain by that.
/// 6. If no node expects others, clients use the only node that is a chain of its own.
/// 7. If nodes were restored from a backup, one of them is on the list. The chain begins with its data. Such a node
///    uses no other chain.
/// 8. A node whose directory was part of a chain waits for that chain. No chain is founded while such a node is
/// present.
/// 9. A node uses a shared chain that exists, whatever number it expects. It confirms no list beside `data_holders`.
/// 10. A client stays with a lone node, also through its restarts, if a shared chain appears beside it. It follows
///     when that node shares its chain.
///
/// So two lists that share a run of a node cannot both lead to a chain: that run would have to confirm both, and vote
/// for both. Two lists that share none can, if more nodes than expected start in two halves of a network that cannot
/// reach each other. This is detected and reported when they can.
class chain_bootstrap {
public:
  explicit chain_bootstrap(bootstrap_config config);

  /// Processes all other known members, including failed ones, at the time `now`. Call it when they change, and at or
  /// after `next_deadline()`.
  void observe(const std::vector<membership::member>& others, time_point now);
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept { return deadline_; }

  /// Whether this node must take another incarnation before a chain can be founded: a list could mean another node.
  [[nodiscard]] bool needs_other_name() const noexcept {
    return table_.is_ambiguous() && !is_private() && confirmed_.empty() && !chain() && !config_.earlier;
  }
  /// Call this only if `needs_other_name`, and before `observe`.
  void rename(std::uint64_t incarnation);
  /// Others reach the replica of this node at another address from now on.
  void move(const endpoint& at);
  /// The voter of this node has taken part in the founding of the chain with this genesis. So the others must find it.
  /// If a listed node publishes that chain, all nodes on the list have confirmed it, even if this node never saw some
  /// of the confirmations.
  void voted(std::uint64_t genesis, time_point now);
  /// The node's register asks the voters of some chain. It cannot take part in the founding of another one any more.
  void knows_voters() noexcept { knows_voters_ = true; }
  /// This node votes on the chain with this genesis, or has got a copy of it. It belongs to that chain for good.
  void belong(std::uint64_t genesis, time_point now);
  /// This node has founded another chain, with this genesis, in place of the one that it belongs to.
  void replace(std::uint64_t genesis, time_point now);
  /// The private chain of this node is open to other nodes from now on, under this genesis.
  void share(std::uint64_t genesis, std::size_t expect, std::uint16_t voter_port, time_point now);
  /// A replica of the chain that was found has answered. Before that, the chain is unconfirmed: its nodes may have
  /// failed together before this node learned of them. If so, the chain is dropped. Once reached, it is kept until
  /// another chain is the only one present.
  void reached(time_point now);

  /// Returns the tags to publish in addition to the user's.
  [[nodiscard]] membership::tag_map tags() const;

  /// Returns the nodes to found the chain with, head first, once all nodes on this node's list have confirmed it. Empty
  /// before that, and if this node belongs to a chain.
  [[nodiscard]] const std::vector<founder>& founders() const noexcept { return founders_; }
  /// Returns the genesis of the chain to use: this node's own, or the one that was found. No value if there is none
  /// yet. The incarnation of its node stands for the genesis of a private chain.
  [[nodiscard]] std::optional<std::uint64_t> chain() const noexcept;
  /// Returns what `chain` returned while that chain was private. 0 if this node did not use it then.
  [[nodiscard]] std::uint64_t private_name() const noexcept { return private_name_; }
  [[nodiscard]] bool is_private() const noexcept { return config_.expect == 1; }
  [[nodiscard]] bool knows_shared_chain() const { return !table_.chains().empty(); }
  [[nodiscard]] bool belongs() const noexcept { return own_ != 0; }
  /// Returns true if this node waits for the voters of its chain, and has found no other chain.
  [[nodiscard]] bool waits_for_own_chain() const noexcept { return config_.earlier && own_ == 0 && found_ == 0; }
  [[nodiscard]] const std::optional<earlier_chain>& earlier() const noexcept { return config_.earlier; }
  /// Returns true if a chain was found but none of its replicas has answered yet.
  [[nodiscard]] bool is_unconfirmed() const noexcept { return found_ != 0 && !reached_; }
  /// Returns the present nodes of that chain, by id.
  [[nodiscard]] const std::vector<replication::member>& reachable() const noexcept { return reachable_; }

  /// Returns why there is no chain, or more than one, once that has lasted for `settle`.
  [[nodiscard]] const std::optional<chain_conflict>& conflict() const noexcept { return conflict_; }
  [[nodiscard]] chain_state state() const noexcept;
  /// Returns what this node waits for, or explains the conflict, as text for users. Empty if the chain is formed and
  /// the only one.
  [[nodiscard]] const std::string& remark() const noexcept { return remark_; }
  /// Names the nodes that have another `expect` or `leases`, so that they form no chain with this one. Empty if there
  /// are none, or if any holds data: other settings would then hide it.
  [[nodiscard]] std::string other_expectations() const {
    return holders_.empty() ? table_.other_expectations() : std::string{};
  }
  /// Returns the number of members whose tags could not be read.
  [[nodiscard]] std::size_t malformed() const noexcept { return table_.malformed(); }

private:
  void refresh_self();
  void settle_address();
  void decide(time_point now);
  void find_chain();
  [[nodiscard]] bool stay_with_lone_node();
  void choose_chain();
  void find_founders();
  void confirm(const chain_list& list);
  void consider_proposals();
  void consider_proposing(time_point now);
  void judge(time_point now);
  void wake_at(time_point when);

  [[nodiscard]] std::vector<const node_run*> single_nodes() const;
  [[nodiscard]] bool has_other_settings(const membership::member& other) const;
  [[nodiscard]] std::string missing_chain() const;
  [[nodiscard]] bool can_confirm(const chain_list& list) const;
  [[nodiscard]] chain_list list_to_propose(std::vector<const node_run*> known) const;
  [[nodiscard]] bool is_unused_backup() const noexcept {
    return config_.restored != 0 && config_.expect > 1 && own_ == 0 && voted_ == 0;
  }
  [[nodiscard]] bool is_bound() const noexcept { return config_.earlier && config_.earlier->is_binding; }
  [[nodiscard]] std::string missing_confirmations() const;

  bootstrap_config config_;
  endpoint moved_to_;  ///< an address that is not published yet
  replica_table table_;
  data_holders holders_;
  chain_list confirmed_;                                ///< the list that this node confirmed; never changes
  std::vector<replication::replica_id> confirmed_who_;  ///< the nodes on that list
  std::vector<founder> founders_;
  std::uint64_t voted_ = 0;  ///< genesis of the chain whose founding its voter took part in; 0: none
  std::uint64_t own_ = 0;    ///< genesis of the chain that this node belongs to; 0: none
  std::uint64_t found_ = 0;  ///< genesis of a chain that other nodes belong to; 0: none
  node_id lone_node_;        ///< set if that chain is a node which expects no others
  std::vector<std::uint64_t> beside_lone_node_;  ///< geneses of the shared chains when that node was last present
  std::uint64_t private_name_ = 0;
  bool reached_ = false;
  bool knows_voters_ = false;
  std::vector<std::uint64_t> left_;  ///< geneses of the chains that this node has used before `found_`
  std::vector<replication::member> reachable_;

  std::vector<replication::replica_id> last_candidates_;
  time_point stable_since_{};
  std::optional<chain_conflict> supposed_conflict_;
  time_point supposed_since_{};
  std::optional<chain_conflict> conflict_;
  std::optional<time_point> deadline_;
  std::string remark_;
};

}  // namespace artillery::detail
