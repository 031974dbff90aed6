#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "membership/core.hpp"
#include "worlds/explorer/explore_choice.hpp"
#include "worlds/explorer/explore_network.hpp"
#include "worlds/membership/membership_checkers.hpp"

namespace artillery::sim {

/// Size of a small cluster, and its possible faults.
struct cluster_scope {
  std::size_t members = 3;
  std::uint8_t crashes = 0;
  std::uint8_t losses = 0;   ///< of datagrams
  std::uint8_t echoes = 0;   ///< copies of datagrams, which arrive at any later time
  std::uint8_t changes = 0;  ///< of a member's tags, each of which raises its incarnation
  bool helped = true;        ///< an unanswered probe is repeated over streams and through other members
  duration window{};         ///< time from the start of the exploration in which faults may occur
  duration length{};         ///< length of a run, after which everything must be correct again
};

/// A cluster of real cores that all know each other, for the explorer.
///
/// All members share one clock. It stands still while any message is in transit, so the network is faster than every
/// timer. Then it advances to the earliest deadline of all members. The seed of each core determines its random
/// choices. Full exchanges of state are left out.
///
/// Only copies of datagrams may arrive later than a timer, if the scope allows them.
///
/// A member's state transitions must occur at most once and in order, and old claims must not bring a member back. All
/// members must report a crashed member, and no live one. Deadlines must advance.
class cluster_setup {
public:
  struct member_actor {
    membership::core core;
    membership_checkers checkers;
  };
  struct state {
    std::vector<std::shared_ptr<const member_actor>> members;  // null: crashed
    explore_network network;
    time_point now;
    std::optional<std::uint8_t> crashed;
    std::uint8_t crashes_left = 0;
    std::uint8_t losses_left = 0;
    std::uint8_t echoes_left = 0;
    std::uint8_t changes_left = 0;
    std::vector<explore_network::datagram> echoes;
    bool streams_fail = false;
  };

  explicit cluster_setup(const cluster_scope& scope) : scope_{scope} {}

  [[nodiscard]] state initial() const;
  void choices(const state& at, std::vector<explore_choice>& out) const;
  [[nodiscard]] std::optional<std::string> apply(state& at, const explore_choice& choice) const;
  [[nodiscard]] std::optional<std::string> check_end(const state& at) const;
  [[nodiscard]] std::uint64_t hash(const state& at) const;
  [[nodiscard]] std::string describe(const state& at, const explore_choice& choice) const;

private:
  class sink;
  [[nodiscard]] static node_id id_of(std::size_t node) noexcept { return {1, node + std::uint64_t{1}}; }
  /// Returns the earliest deadline of all members.
  [[nodiscard]] static std::optional<time_point> next_deadline(const state& at);
  void add_ordinary(const state& at, std::vector<explore_choice>& out) const;
  [[nodiscard]] std::optional<std::string> receive(state& at, const explore_network::datagram& arrived) const;
  [[nodiscard]] std::optional<std::string> expire(state& at, std::size_t node) const;
  template <class Call>
  [[nodiscard]] std::optional<std::string> run(state& at, std::size_t node, Call call) const;

  cluster_scope scope_;
};

}  // namespace artillery::sim
