#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "node/node_step.hpp"
#include "node/procedures/formation.hpp"

namespace artillery::detail {

/// Connects the node's client and register to the chain that `formation` has chosen, and decides when the user's calls
/// are served. The client and the replica of a node always use the same chain.
///
/// A returning node may know only voters that are gone. Its client finds the chain through the members' tags. The node
/// then asks the voters of that view for their term, until its replica has caught up.
class chain_contact {
public:
  /// Returns true if a replica of the chain has answered for the first time.
  [[nodiscard]] bool update(node_step& step, const formation& chain);
  /// Starts to serve calls if that is due, and reports changes of the view.
  void serve(node_step& step, const formation& chain);
  [[nodiscard]] bool has_passed_on_voters() const noexcept { return voters_genesis_ != 0; }
  void on_reply(const node_reply& reply) noexcept;
  /// Drops the client. Calls wait until a later update has started another one, and the chain has answered it.
  void disconnect(node_step& step);
  /// Likewise, when the node leaves its register. The replica forgets its view when the next voters are known.
  void leave_chain(node_step& step);

  [[nodiscard]] bool is_serving() const noexcept { return client_ && client_->is_serving; }

private:
  /// State that ends with the client.
  struct client_state {
    std::uint64_t genesis = 0;
    std::vector<endpoint> contacts{};
    std::optional<std::uint64_t> bound_at{};  ///< epoch of the last `action::bind_client`
    std::optional<std::error_code> reply{};   ///< to the probe
    bool is_probing = false;
    bool has_answer = false;
    bool is_serving = false;
    bool uses_own_replica = false;
    std::uint64_t reported_epoch = 0;  ///< of the newest view that an event has reported
    time_point follows_at{};           ///< earliest time of the next `action::follow_voters`
  };

  void connect(node_step& step, const chain_bootstrap& chain);
  void start_client(node_step& step, std::uint64_t genesis, std::vector<endpoint> contacts);
  void bind_client(node_step& step, const chain_bootstrap& chain);
  [[nodiscard]] bool probe(node_step& step);
  void pass_on_voters(node_step& step, const formation& chain);
  void follow_voters(node_step& step);
  void begin_serving(node_step& step);

  std::optional<client_state> client_;
  std::uint64_t clients_ = 0;                       ///< number of clients that were started
  std::vector<replication::voter_address> voters_;  ///< as last passed to `action::use_voters`
  std::uint64_t voters_genesis_ = 0;                ///< of their chain
  bool has_left_chain_ = false;
};

}  // namespace artillery::detail
