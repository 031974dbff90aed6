#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/chain_lives.hpp"
#include "node/life_cycle/peer_report.hpp"
#include "node/node_actions.hpp"
#include "node/node_facts.hpp"

namespace artillery::detail {

class peer_survey;

/// Context of one update of a node's core. Each procedure reads the facts here, and adds its output.
class node_step {
public:
  node_step(const node_settings& configured, node_facts known, node_output& output);

  /// Returns the later one of the replica's view and the client's.
  [[nodiscard]] const replication::view& newest_view() const noexcept;
  [[nodiscard]] bool is_chain_replica() const noexcept;
  /// Whether the replica has restarted with the data on its disk, and takes no part in the chain yet. Without a
  /// majority of the voters, it does not even learn of the chain's view.
  [[nodiscard]] bool has_restarted() const noexcept;
  /// Returns where other nodes reach a socket of this node.
  [[nodiscard]] endpoint published(const endpoint& bound) const { return facts.self.at.with_port(bound.port()); }

  /// Returns the number of replicas that the chain should have. It may be outdated: only `staying` permits a shrink.
  [[nodiscard]] std::size_t size() const noexcept { return is_resized() ? known_size.replicas : unresized_size_; }
  [[nodiscard]] bool is_resized() const noexcept { return known_size.serial != 0; }
  /// Whether a resize may still drop replicas or voters. No other procedure should move a replica meanwhile.
  [[nodiscard]] bool is_shrinking() const noexcept;
  /// Returns the `size()` replicas that remain after a shrink, and must become the voters. Empty except at the head,
  /// just after all replicas have confirmed the size and the epoch.
  [[nodiscard]] const std::vector<node_id>& staying() const noexcept { return confirmed_staying; }

  void act(node_action what);
  void log(log_level level, std::string message);
  /// Asks for another update at this time, or earlier. Each update must ask again.
  void wake_at(time_point when) noexcept;
  /// Returns whether the time has come. Otherwise asks for an update then.
  [[nodiscard]] bool has_reached(time_point when) noexcept;
  [[nodiscard]] std::optional<time_point> deadline() const noexcept { return deadline_; }

  const node_settings& settings;
  node_facts facts;
  const time_point now;
  const chain_lives lives;
  node_output& out;
  peer_survey* survey = nullptr;  ///< set by the core
  bool is_leaving = false;
  bool waits_to_leave = false;
  bool has_lost_data = false;  ///< see `loss_recovery::conflict`; set by the core
  recovery_stage recovery = recovery_stage::none;
  std::set<node_id> others_leaving;        ///< they have announced that; set by the core
  node_id nominee;                         ///< see `stand_in_search`; set by `voter_keeper`
  detail::lineage lineage;                 ///< set by `succession`
  std::uint64_t genesis = 0;               ///< of the chain that the node uses, or used last; set by `size_keeper`
  replication::chain_size known_size;      ///< set by `size_keeper`
  std::vector<node_id> confirmed_staying;  ///< set by `shrink_procedure`
  std::vector<std::string> pending;        ///< what procedures add to `node_status::pending_changes`

private:
  std::optional<time_point> deadline_;
  std::size_t unresized_size_;
};

/// Returns the size of a chain that stores none: the number of its voters, or more if all of them expect more. So all
/// nodes compute the same one, and only a resize lowers it.
[[nodiscard]] std::size_t unresized_size(const node_settings& settings, const replication::view& chain,
                                         const chain_lives& lives) noexcept;
/// Returns the members of the cluster, with all nodes whose messages arrive under other keys.
[[nodiscard]] chain_lives lives_of(const node_settings& settings, const node_facts& facts);
/// Returns the address at which this machine itself reaches a socket that is bound to `at`. Not every router passes
/// messages of a machine to its own published address.
[[nodiscard]] endpoint reached_from_here(const endpoint& at);

}  // namespace artillery::detail
