#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/replication/types.hpp"
#include "base/random.hpp"
#include "base/state_hash.hpp"
#include "replication/mutant.hpp"
#include "replication/views/view_authority.hpp"

namespace artillery::replication {

/// R3: a later process of a node is another replica.
[[nodiscard]] inline bool same_replica(const replica_id& a, const replica_id& b) noexcept {
  if (mutant(mutation::no_fence)) return a.node == b.node;
  return a == b;
}

[[nodiscard]] inline bool includes_node(const std::vector<member>& members, const node_id& who) noexcept {
  return std::any_of(members.begin(), members.end(), [&](const member& m) { return m.id.node == who; });
}

/// Which state can affect a replica's behaviour, and so belongs into its hash.
struct hash_scope {
  bool views = false;  ///< an authority decides on the view
  bool disks = false;  ///< besides, this replica has a disk, or the chain waits for disks
};

/// What a process knows of its own past when it adopts a view.
struct own_past {
  version last{};                 ///< newest record held
  std::uint64_t kept_epoch = 0;   ///< in force before it restarted from its disk
  std::uint64_t alone_epoch = 0;  ///< of the view of itself alone that it proposed; 0: none
};

/// What a node was before it adopted a view.
struct view_transition {
  view before;
  bool was_replica = false;
  bool was_tail = false;
  bool was_learner = false;
  bool was_listed = false;  ///< its name may have been in a view, so it cannot join under that name
};

/// The view in force, and this node's name, address and role in it (R2).
///
/// A process that has just started holds no data. If the view lists its name, there are two cases. Either the chain is
/// new and no replica holds data, or an earlier process of the same name held a copy that is lost. The epoch tells
/// which. Nothing is written in a chain's first epoch, and the head ends that epoch when every replica has adopted it.
/// So a process that finds its name in a later view has lost its copy.
class placement {
public:
  explicit placement(const replica_id& self) : self_{self} {}

  // --- the view ---

  /// An authority decides on the view from now on.
  void follow_authority() noexcept { managed_ = true; }
  /// See `core::use_private_register`.
  void set_private(bool is_private) noexcept { private_ = is_private; }
  [[nodiscard]] view_transition adopt(const chosen_view& chosen, const own_past& past, time_point now);
  void forget_view();
  void note_tail_opened() noexcept { tail_opened_ = true; }

  [[nodiscard]] const replication::view& view() const noexcept { return view_; }
  [[nodiscard]] const ballot& chosen_in() const noexcept { return chosen_in_; }
  [[nodiscard]] time_point adopted_at() const noexcept { return adopted_at_; }
  /// Whether the tail is known here to have opened in this epoch (R8).
  [[nodiscard]] bool tail_opened() const noexcept { return tail_opened_; }
  /// The epoch that this replica puts into its frames.
  [[nodiscard]] std::uint64_t epoch() const noexcept { return is_replica() || wants_feed() ? view_.epoch : 0; }
  [[nodiscard]] bool is_managed() const noexcept { return managed_; }
  [[nodiscard]] bool is_private() const noexcept { return private_; }
  /// Whether the authority may change the view.
  [[nodiscard]] bool follows_views() const noexcept { return managed_ && view_.leases != lease_mode::endless; }
  /// Whether nothing may be written yet. A process that restarted now could not tell that it had held data.
  [[nodiscard]] bool is_new_chain() const noexcept {
    return follows_views() && begins_empty_ && !mutant(mutation::writes_in_first_epoch);
  }
  /// Whether the chain commits only what is on the disks of its replicas.
  [[nodiscard]] bool waits_for_disks() const noexcept { return view_.storage != storage_mode::memory; }
  [[nodiscard]] bool has_one_replica() const noexcept { return view_.replicas.size() == 1; }
  [[nodiscard]] bool is_short_of(std::size_t replicas_min) const noexcept {
    return is_replica() && view_.replicas.size() < replicas_min;
  }

  // --- this node in the chain ---

  [[nodiscard]] replication::role role() const noexcept;
  /// Whether the view lists this process as a replica, and it takes part.
  [[nodiscard]] bool is_replica() const noexcept { return position_ != nowhere; }
  [[nodiscard]] bool is_head() const noexcept { return position_ == 0; }
  [[nodiscard]] bool is_tail() const noexcept { return is_replica() && position_ + 1 == view_.replicas.size(); }
  [[nodiscard]] bool has_successor() const noexcept { return is_replica() && !is_tail(); }
  [[nodiscard]] bool has_predecessor() const noexcept { return is_replica() && !is_head(); }
  [[nodiscard]] std::size_t position() const noexcept { return position_; }
  [[nodiscard]] const member& head() const noexcept { return view_.replicas.front(); }
  [[nodiscard]] const member& tail() const noexcept { return view_.replicas.back(); }
  [[nodiscard]] const member& successor() const noexcept { return view_.replicas[position_ + 1]; }
  [[nodiscard]] const member& predecessor() const noexcept { return view_.replicas[position_ - 1]; }
  [[nodiscard]] bool has_link_to(const node_id& who) const;
  /// Whether the tail of the view in force would go on sending its checkpoint to `learner` in the view `next`.
  [[nodiscard]] bool continues_copy(const replica_id& learner, const replication::view& next) const noexcept;

  // --- this node outside the chain ---

  /// R14: it has restarted from its disk, and takes no part.
  void become_passive() noexcept { passive_ = true; }
  void end_passivity() noexcept { passive_ = false; }
  /// It was removed or displaced, and takes no part under this name.
  void remove() noexcept { removed_ = true; }

  [[nodiscard]] bool is_passive() const noexcept { return passive_; }
  [[nodiscard]] bool is_removed() const noexcept { return removed_; }
  /// Whether this node is not a replica, but is a learner or asks to become one.
  [[nodiscard]] bool wants_feed() const noexcept {
    return !is_replica() && follows_views() && !removed_ && !passive_ && view_.epoch != 0;
  }
  [[nodiscard]] bool is_learner() const noexcept { return wants_feed() && is_listed_as_learner(); }
  [[nodiscard]] bool is_listed_as_learner() const noexcept;
  [[nodiscard]] bool is_listed_as_replica() const noexcept;
  /// Returns another process of this node that the view lists in the place of this one.
  [[nodiscard]] const member* successor_in_place() const noexcept;

  // --- name and address ---

  [[nodiscard]] const replica_id& self() const noexcept { return self_; }
  /// The last incarnation under which it served before it began anew; 0: none.
  [[nodiscard]] std::uint64_t former() const noexcept { return former_; }
  /// Returns an incarnation above every one that the view lists for this node. The distance is random: two processes
  /// with one node id, neither of which is listed any more, must not return under the same name.
  [[nodiscard]] std::uint64_t next_incarnation(detail::random& random) const noexcept;
  void begin_anew(std::uint64_t incarnation);
  [[nodiscard]] const endpoint& listens_at() const noexcept { return listens_at_; }
  /// Without an address, the node is retired: it does not join again.
  void listen_at(const endpoint& address) noexcept { listens_at_ = address; }
  void move(const endpoint& listens_at) noexcept;
  /// Whether the view may list it at a former address.
  [[nodiscard]] bool has_moved() const noexcept { return has_moved_; }
  /// Returns a view with the address of this replica, if the view in force has another one. New links are opened to the
  /// address in the view. In the first epoch it waits, since only the head may end that one.
  [[nodiscard]] std::optional<replication::view> step_after_move();
  /// Returns true once if the view lists this learner at a former address.
  [[nodiscard]] bool take_outdated_listing() noexcept;

  void hash(detail::state_hash& into, time_point now, hash_scope scope) const;

private:
  static constexpr std::size_t nowhere = static_cast<std::size_t>(-1);

  [[nodiscard]] bool has_lost_copy(const version& last) const noexcept;
  [[nodiscard]] bool may_resume(const own_past& past) const noexcept;

  replication::view view_;
  ballot chosen_in_;
  time_point adopted_at_{};
  std::size_t position_ = nowhere;
  bool begins_empty_ = false;  // `begins_empty_chain(view_)`
  bool tail_opened_ = false;
  bool managed_ = false;
  bool private_ = false;

  bool passive_ = false;
  bool removed_ = false;

  replica_id self_;
  bool has_served_ = false;  // as a replica, under this incarnation
  std::uint64_t former_ = 0;
  endpoint listens_at_;
  bool has_moved_ = false;
};

}  // namespace artillery::replication
