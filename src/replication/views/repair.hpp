#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/replication/types.hpp"
#include "base/state_hash.hpp"
#include "replication/chain/placement.hpp"
#include "replication/views/enough_copies.hpp"

namespace artillery::replication {

/// What one replica observes of its chain that may call for another view. It is advisory: a mistake costs a
/// reconfiguration and nothing more.
struct chain_health {
  replica_id self;
  std::vector<replica_id> failed;   // replicas and learners that seem to have failed
  std::vector<member> candidates;   // nodes that ask to join; only the tail knows them
  bool tail_opened = false;         // in this epoch
  bool needs_replacement = false;   // for a replica that stays until then
  std::vector<node_id> required{};  // nodes that a resize must keep; they join even a complete chain
};

/// The policy by which a chain repairs itself. A failed replica or learner is dropped. A node that asks to join is
/// admitted while there are fewer replicas and learners than wanted. A node that fails repeatedly is kept out for a
/// while, longer each time, so that an unstable node does not change the view for ever. Promotion is not part of this:
/// the tail decides on it, since it has to freeze first.
class repair {
public:
  repair(std::size_t wanted, duration readmit_min, duration readmit_max)
      : wanted_{wanted}, readmit_min_{readmit_min}, readmit_max_{readmit_max} {}

  /// Returns the view to propose, if any.
  [[nodiscard]] std::optional<view> next_step(const view& now, const chain_health& seen, time_point at) const;
  /// Forgets the failures of one node.
  void forgive(const node_id& who);
  /// Forgets all failures and reserved places: every node may join at once.
  void forgive() noexcept {
    failures_.clear();
    reserved_for_.clear();
  }
  /// A chain that grows again does not keep out the nodes that it dropped when it shrank.
  void want(std::size_t replicas) noexcept {
    if (replicas > wanted_) failures_.clear();
    wanted_ = replicas;
  }
  /// While the chain has too few copies, an unstable replica is better than none. So no node is kept out for longer
  /// than `readmit_min`.
  void set_short(bool is_short) noexcept { is_short_ = is_short; }
  /// Admits only these nodes until then. After a restart of all they have the log, and a spare node would need a copy.
  void reserve_places(const std::vector<member>& former, time_point until) {
    reserved_for_ = former;
    reserved_until_ = until;
  }
  /// A node leaves, or has left, at its own request. That is not a failure. It is not admitted again before it is back,
  /// since its process may still ask to join.
  void leaves(const node_id& who, time_point at);
  /// A node is running, so it may be admitted at once. Its next departure counts unless it announces that one, too.
  void returned(const node_id& who) {
    std::erase_if(leaving_, [&](const departure& of) { return of.who == who; });
  }
  /// Records which nodes were dropped because they failed.
  void followed(const view& before, const view& after, time_point at);
  /// Returns when a node that is kept out may come back. Nothing if it may now.
  [[nodiscard]] std::optional<time_point> kept_out_until(const node_id& who, time_point at) const noexcept;
  /// Returns when each node that failed repeatedly may come back. These times may be over.
  [[nodiscard]] std::vector<readmission> readmissions() const;

  void hash(detail::state_hash& into, time_point now) const;

private:
  static constexpr std::size_t remembered_max = 64;

  struct failures {
    node_id who;
    std::uint32_t times = 0;
    time_point last;
  };

  struct departure {
    node_id who;
    time_point since;
  };
  /// A program without membership may never hear that a node is back.
  static constexpr duration departure_max = std::chrono::seconds{10};

  void count_failure(const node_id& who, time_point at);
  [[nodiscard]] bool is_leaving(const node_id& who, time_point at) const noexcept;
  [[nodiscard]] duration kept_out_for(const failures& of) const noexcept;

  std::size_t wanted_;
  duration readmit_min_;
  duration readmit_max_;
  bool is_short_ = false;
  std::vector<failures> failures_;
  std::vector<departure> leaving_;  // nodes that leave at their own request
  std::vector<member> reserved_for_;
  time_point reserved_until_{};
};

}  // namespace artillery::replication
