#pragma once

#include <optional>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/node_id.hpp"

namespace artillery::detail {

/// What a node that wants to leave knows about its chain.
struct departure_facts {
  bool has_copy = false;           ///< this node is a replica, and its chain may have several
  std::vector<node_id> replicas;   ///< other present nodes with a complete copy that do not leave
  std::vector<node_id> newcomers;  ///< nodes that receive a copy or ask for one
  bool has_company = false;        ///< other nodes are present and do not leave; they may still ask for a copy
};

/// Decides when a node may leave, so that the last complete copy of the data is not lost. A pure value.
///
/// 1. If another replica is present, this node asks the others to drop it from the chain. The chain's voters decide. So
///    two replicas that leave at the same time do not rely on each other.
/// 2. The node leaves once it is dropped. If that does not happen within `removal_wait_max`, because the others run an
///    older version or voters are away, it leaves once another replica has confirmed that it is present.
/// 3. A node with the last copy waits while another node receives a copy, or may still ask for one.
class departure {
public:
  enum class step {
    wait,
    ask,  ///< ask the other replicas to drop this one from the chain
    go
  };

  /// How long a node waits to be dropped after it asked for that.
  static constexpr duration removal_wait_max = std::chrono::seconds{1};
  /// How long other nodes have to ask for a copy. A replica that has just started looks for the chain first.
  static constexpr duration newcomers_wait = std::chrono::seconds{5};

  /// Returns what to do now. Call it whenever something has changed, and at `next_deadline()`.
  [[nodiscard]] step next(const departure_facts& now_seen, time_point now);
  /// A node that was asked to drop this one has answered.
  void answered_by(const node_id& who) { answered_.push_back(who); }

  /// Returns true if the node has asked to be dropped, and another replica is still present.
  [[nodiscard]] bool has_asked() const noexcept { return asked_at_.has_value(); }
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept;

private:
  std::optional<time_point> asked_at_;
  std::vector<node_id> answered_;
  std::optional<time_point> alone_since_;  ///< since when no other node has a copy, receives one or asks for one
};

}  // namespace artillery::detail
