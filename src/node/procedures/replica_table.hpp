#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "artillery/membership/types.hpp"
#include "artillery/replication/types.hpp"
#include "node/chain_tags.hpp"

namespace artillery::detail {

/// One run of a node, as described by its tags.
struct node_run {
  replication::member who;
  std::string name;
  std::uint16_t voter_port = 0;
  std::size_t expect = 0;
  chain_list confirmed;       ///< empty: none, or the chain has been founded
  std::uint64_t genesis = 0;  ///< of the chain that it belongs to; 0: none
  bool present = false;       ///< alive or suspected
  bool uses_leases = true;
  std::uint32_t restored = 0;
  /// Either it or this node is bound to loopback, and it has not answered this node. So it runs on another machine.
  bool is_out_of_reach = false;
  bool waits = false;  ///< for the chain of its directory

  [[nodiscard]] std::uint64_t incarnation() const noexcept { return who.id.incarnation; }
  /// Whether its chain is open to other nodes, whatever number they expect.
  [[nodiscard]] bool is_shared() const noexcept { return expect > 1; }
};

/// The nodes that may be replicas, as their tags describe them.
class replica_table {
public:
  explicit replica_table(node_run self) : self_{std::move(self)} { learn({}); }

  /// Replaces all other nodes.
  void learn(const std::vector<membership::member>& others);
  /// Sets what this node publishes.
  void publish(const endpoint& at, const chain_list& confirmed, std::uint64_t genesis);

  /// Ascending by id. Includes this node if it may be a replica.
  [[nodiscard]] const std::vector<node_run>& runs() const noexcept { return runs_; }
  [[nodiscard]] const node_run* find(std::uint64_t incarnation) const noexcept;
  /// Returns whether `one` and this node want to found a chain together.
  [[nodiscard]] bool wants_same_chain(const node_run& one) const noexcept;
  /// Returns whether `one` and this node can found a chain together now.
  [[nodiscard]] bool can_take_part(const node_run& one) const noexcept;
  [[nodiscard]] std::vector<const node_run*> candidates() const;
  [[nodiscard]] std::vector<const node_run*> restored_nodes() const;
  /// Whether nodes that could found a chain together were restored from different backups.
  [[nodiscard]] bool have_other_backups() const;
  /// Returns the geneses that present nodes publish, each once, ascending.
  [[nodiscard]] std::vector<std::uint64_t> chains() const;
  /// Returns all lists that any node has confirmed, each once, ascending.
  [[nodiscard]] std::vector<chain_list> lists() const;
  /// Names the nodes that cannot take part, since they are bound to loopback and this node is not, or the reverse. Such
  /// a node fails and returns by turns, so failed ones are named, too.
  [[nodiscard]] std::string out_of_reach() const;
  [[nodiscard]] std::string other_expectations() const;
  /// Returns the ids of the present nodes that expect others, and for which `of` holds.
  template <class Predicate>
  [[nodiscard]] std::vector<node_id> present_nodes(Predicate of) const {
    std::vector<node_id> ids;
    for (const node_run& one : runs_) {
      if (one.present && one.is_shared() && of(one)) ids.push_back(one.who.id.node);
    }
    return ids;
  }

  [[nodiscard]] std::string names_of(const std::vector<node_id>& all) const;
  /// Whether another node has drawn the incarnation of this one.
  [[nodiscard]] bool is_ambiguous() const noexcept { return is_ambiguous_; }
  [[nodiscard]] std::size_t malformed() const noexcept { return malformed_; }

private:
  void learn_one(const membership::member& other);
  void drop_ambiguous_runs();

  node_run self_;
  std::vector<node_run> runs_;
  bool is_ambiguous_ = false;
  std::size_t malformed_ = 0;
};

}  // namespace artillery::detail
