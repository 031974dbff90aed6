#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "replication/chain/known_disks.hpp"
#include "replication/chain/link_table.hpp"
#include "replication/chain/placement.hpp"
#include "replication/replica_step.hpp"
#include "replication/views/learner_feeds.hpp"
#include "replication/wire/peer_settings.hpp"

namespace artillery::replication {

/// A replica takes every record that the chain has, whatever its own limit is. Refusing one would stop all writes.
[[nodiscard]] std::size_t value_size_in_log_max(const replica_config& config) noexcept;

/// The settings of a chain's replicas: sent to neighbours and clients, compared, and applied where another replica has
/// a smaller limit. A client that knows the limit refuses larger values before it sends them.
class settings_exchange {
public:
  settings_exchange(const replica_config& config, storage where);

  void begin_epoch() noexcept;
  /// Returns whether the report has changed.
  bool note_space(const space_report& own) noexcept { return std::exchange(own_space_, own) != own; }
  /// `own`: the marks of this replica, as bit 0.
  void note_marks(const defect_marks& own) noexcept { update_marks(own_marks_, own); }
  /// The marks of all replicas. They pass along the chain in both directions, but not through an older release.
  [[nodiscard]] defect_marks marks(const placement& place) const noexcept;
  /// The smallest limits of this replica and all replicas behind it. The tail includes its learners, since it may
  /// append them. The number of effects is 0 if it is not known yet.
  [[nodiscard]] rear_report limits(const learner_feeds& feeds, const placement& place) const noexcept;
  /// Returns the storage mode for the next view. Only the head knows the whole chain. The mode becomes `disk` in two
  /// steps, unless nothing was written yet: in the first one, the tail opens when all disks have what was written
  /// before.
  [[nodiscard]] storage_mode next_storage(const placement& place) const noexcept;
  [[nodiscard]] const known_disks& disks() const noexcept { return disks_; }

  // --- the number of replicas ---

  /// Takes the committed size. Returns whether it has changed.
  [[nodiscard]] bool note_size(const chain_size& committed);
  [[nodiscard]] const chain_size& size() const noexcept { return size_; }
  void set_replicas_wanted(std::size_t count) noexcept;
  /// The stored size has priority, except at a dropped replica, whose data may be outdated.
  [[nodiscard]] std::size_t replicas_wanted(const placement& place) const noexcept;
  /// Whether the chain has its replicas, but has not finished its resize.
  [[nodiscard]] bool is_trimming(const placement& place) const noexcept;

  // --- sending ---

  /// Sends the settings to a peer that speaks this version, if it can read them.
  void send_to(std::uint64_t stream, std::uint8_t speaks, const learner_feeds& feeds, const replica_step& step);
  /// If what this replica reports has changed, sends it to the predecessor and the clients.
  void spread(const link_table& links, const learner_feeds& feeds, const replica_step& step);
  void spread_tags(const link_table& links, const learner_feeds& feeds, const replica_step& step);

  // --- receiving ---

  void receive(const connection& from, const peer_settings& answer, const link_table& links, learner_feeds& feeds,
               const replica_step& step);
  /// A successor of an older release sends no settings.
  void successor_welcomed(std::uint8_t speaks) noexcept;
  /// Reports each difference only once, although links are opened again and views change.
  void note_difference(const settings_difference& what, const replica_id& who, const replica_step& step);
  /// A peer that opened a stream to a replica of another cluster has a wrong address or name. This answer reveals that.
  void answer_other_cluster(const connection& from, const bytes& frame, const replica_step& step);
  /// Releases before `settings` store nothing on disk.
  void note_release(const replica_id& who, std::uint8_t speaks);
  /// Whether this node cannot become a replica, since the chain waits for the disk of each.
  [[nodiscard]] bool cannot_store(const node_id& who, const placement& place) const noexcept;
  [[nodiscard]] const std::vector<replica_id>& without_storage() const noexcept { return without_storage_; }

private:
  void update_marks(defect_marks& known, const defect_marks& reported) noexcept;
  [[nodiscard]] disks_in_chain disks_from_here(const placement& place) const noexcept;
  void compare(const peer_settings& theirs, const replica_id& who, const replica_step& step);

  std::size_t value_size_max_;
  std::size_t configured_replicas_;
  chain_size size_;
  bool is_resized_ = false;  // replicas learn of that at different times, so they do not compare the number
  disks_in_chain own_disk_;
  known_disks disks_;
  space_report own_space_;
  defect_marks own_marks_;
  defect_marks marks_above_;
  defect_marks marks_below_;
  bool has_new_marks_ = false;
  rear_report behind_;  // last report of the successor
  rear_report spread_;  // last sent to the predecessor and the clients
  /// A single peer has got another report since then. It needs the next one, even if that equals `spread_` again.
  bool has_sent_other_ = false;
  std::vector<known_difference> differences_;
  std::vector<replica_id> without_storage_;  // peers of a release that stores nothing
};

}  // namespace artillery::replication
