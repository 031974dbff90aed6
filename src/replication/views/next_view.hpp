#pragma once

#include <optional>
#include <span>

#include "artillery/replication/types.hpp"

// R1: the steps from one view to the next. Each step keeps the order of the replicas, the voters, and everything that
// is fixed when the chain begins. `readers` of the next view lists all who may hold a lease while that view is in
// force:
// - the replicas of `now` if its tail is known to have opened, or all dropped readers have confirmed the end of their
//   leases (either way, nobody else holds one), or else all readers of `now`,
// - the replicas of the next view.
//
// A step returns nothing if it is impossible: no replica would remain, a list would be too long, or the node concerned
// is not in its expected place.

namespace artillery::replication {

/// Removes `gone` from the replicas and learners. At least one replica stays.
[[nodiscard]] std::optional<view> without(const view& now, std::span<const replica_id> gone, bool tail_opened);

/// Makes a learner the new tail. Only the tail that froze in the epoch of `now` may propose this.
[[nodiscard]] std::optional<view> with_tail(const view& now, const replica_id& learner, bool tail_opened);

/// R14: makes this replica the only one, even if it already is. The new epoch then begins with nothing but its disk.
/// `who` contains the address where it listens now.
[[nodiscard]] std::optional<view> alone(const view& now, const member& who);

/// Keeps the replicas, and sets where they keep the data. The tail of `now` has opened.
[[nodiscard]] std::optional<view> in_use(const view& now, storage_mode storage);

/// Makes this node, which was not a replica, the only replica. Every other copy is lost for good.
[[nodiscard]] std::optional<view> begun_again(const view& now, const member& who, bool has_disk);

/// Removes the replica or learner of this node. The node is kept out from then on.
[[nodiscard]] std::optional<view> keeping_out(const view& now, const node_id& who, bool tail_opened);

/// No longer keeps this node out.
[[nodiscard]] std::optional<view> readmitting(const view& now, const node_id& who, bool tail_opened);

/// Sets the address of a replica or learner, which listens elsewhere now.
[[nodiscard]] std::optional<view> with_address(const view& now, const member& who, bool tail_opened);

/// Adds a learner. Its node is no longer kept out.
[[nodiscard]] std::optional<view> with_learner(const view& now, const member& who, bool tail_opened);

/// Ends the term of the present voters (docs/internals/register.md). `voters`: those of the next term.
[[nodiscard]] std::optional<view> with_voters(const view& now, std::vector<member> voters);

[[nodiscard]] bool is_replica(const view& now, const replica_id& who) noexcept;
[[nodiscard]] bool is_learner(const view& now, const replica_id& who) noexcept;

}  // namespace artillery::replication
