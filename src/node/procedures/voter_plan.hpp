#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "node/node_step.hpp"
#include "node/voter_roll.hpp"

namespace artillery::detail {

/// A voter whose vote should go to another node.
struct outgoing_voter {
  enum class ground : std::uint8_t {
    lost,
    dismissed,
    leaves,      ///< it still has its replica, and waits for a successor
    zone,        ///< its zone has too many votes
    no_replica,  ///< votes follow replicas
    guards_zone  ///< it has no replica, but only successors in crowded zones. So a replica should move to it instead
  };
  node_id node;
  ground why{};
};

/// A learner or a spare that could vote.
struct stand_in {
  replication::member voter;  ///< as in `voter_hand_over::to`
  // From its report, since a spare publishes no tag.
  bool is_sound = true;
  bool keeps_vote = true;
};

struct planned_voters {
  std::vector<replication::member> next;  ///< as in `voter_hand_over::to`
  std::string summary;                    ///< for the log and the status
  bool follows_replica = false;
};

/// Chooses the next voters of the newest view, within one step. docs/internals/node.md has the rules.
/// A voter without a replica is swapped at once, since the admission backoff already limits flapping.
class voter_plan {
public:
  /// `lost`: voters that have not worked for `replace_after`. `failed`: new voters of failed hand-overs, oldest first.
  voter_plan(const node_step& step, const std::vector<node_id>& lost, const std::vector<node_id>& failed);

  /// Returns the hand-over that is due and possible now.
  [[nodiscard]] std::optional<planned_voters> next() const;
  /// Whether a voter leaves or is absent, so that even a node without a replica is better.
  [[nodiscard]] bool needs_stand_in() const;
  /// Returns the hand-over of such a vote to one of these nodes, which is the last of its voters.
  [[nodiscard]] std::optional<planned_voters> next_with(std::vector<stand_in> offers) const;
  /// The most urgent one comes first.
  [[nodiscard]] const std::vector<outgoing_voter>& outgoing() const noexcept { return outgoing_; }

private:
  using voters = std::vector<replication::member>;

  void add_voters_of_dominant_zone();
  void add_voters_without_replica();
  void add_leaving_voters();
  [[nodiscard]] bool takes_stand_in(const outgoing_voter& voter) const;
  [[nodiscard]] bool crowds_zone(const node_id& from, const node_id& to) const;
  [[nodiscard]] bool stays(const node_id& voter) const;
  [[nodiscard]] std::optional<planned_voters> shrink() const;
  [[nodiscard]] std::optional<planned_voters> grow() const;
  [[nodiscard]] std::optional<voters> swap(const outgoing_voter& leaving, voters next, voters candidates) const;
  [[nodiscard]] std::optional<replication::member> best_of(voters candidates, const voters& beside) const;
  [[nodiscard]] bool keeps_durability(const voters& next) const;
  [[nodiscard]] planned_voters describe(voters next, const std::string& reason) const;

  const node_step& step_;
  const replication::view& chain_;
  voter_roll roll_;
  const std::vector<node_id>& failed_;
  std::vector<outgoing_voter> outgoing_;
};

}  // namespace artillery::detail
