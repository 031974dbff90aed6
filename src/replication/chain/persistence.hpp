#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "base/deadline.hpp"
#include "base/state_hash.hpp"
#include "replication/chain/branch_history.hpp"
#include "replication/chain/disk_copy.hpp"
#include "replication/chain/disk_space.hpp"
#include "replication/chain/durability.hpp"
#include "replication/chain/ledger.hpp"
#include "replication/chain/placement.hpp"
#include "replication/replica_step.hpp"

namespace artillery::replication {

/// What a replica writes to its disk, and what counts as durable (R5, R8). It also knows where the log branches, and
/// saves what the chain lacks (R15). Without a disk, it writes nothing.
class persistence {
public:
  explicit persistence(storage where) : disk_{where} {}

  [[nodiscard]] const durability& disk() const noexcept { return disk_; }
  void synced(std::uint64_t items) noexcept { disk_.synced(items); }
  void begins_to_hang() noexcept { disk_.begins_to_hang(); }
  void told_from_above(std::uint64_t seq) noexcept { disk_.told_from_above(seq); }

  // --- what is durable ---

  /// Newest record that is on all disks down to this replica's, as reported in this epoch.
  [[nodiscard]] std::uint64_t durable(const ledger& data, const placement& place) const noexcept;
  /// R5: the newest record that the tail may commit.
  [[nodiscard]] std::uint64_t committable(const ledger& data, const placement& place) const noexcept;
  /// R8: the previous tail may have committed what this replica held when it became the tail. Opening exposes those
  /// records, so they must be on all disks by then.
  [[nodiscard]] bool may_open(const ledger& data, const placement& place) const noexcept;
  /// Whether this only replica lacks records whose effects a checkpoint brought. Never with a disk, which records what
  /// was cut from its log.
  [[nodiscard]] bool has_lost_records(const ledger& data, const placement& place) const noexcept {
    return place.has_one_replica() && data.lacks_records() && !disk_.on_disk();
  }

  // --- writing ---

  void persist(const kept_item& what, const replica_step& step);
  /// Writes the next record, and leaves it as it was. There must be a disk.
  void persist(record& next, std::uint64_t commit, const replica_step& step);
  void begin_epoch(const ledger& data, const replica_step& step);
  void clear(const replica_step& step);
  void begin_checkpoint(const version& base, const replica_step& step);
  void persist(const checkpoint_part& part, const replica_step& step);
  void end_checkpoint(const version& base, const replica_step& step);

  // --- a copy of everything, so that the log before it can be deleted ---

  [[nodiscard]] bool begin_copy(const ledger& data, const replica_step& step);
  /// Continues the copy. The disk has each piece before the next one follows, so that records need not wait for long.
  void continue_copy(const ledger& data, copy_id& next_copy, const replica_step& step);
  [[nodiscard]] bool is_copying() const noexcept { return disk_copy_.is_under_way(); }
  [[nodiscard]] bool awaits(copy_id which) const noexcept { return disk_copy_.copying == which; }
  void copied(copied_range result) { disk_copy_.take(std::move(result)); }
  void abandon_copy();

  // --- space ---

  [[nodiscard]] const disk_space& space() const noexcept { return space_; }
  /// Takes a measurement that includes all items that were reported as synced.
  void measured(const disk_usage& usage) noexcept;
  /// See `disk_space::expect`.
  void expect_data(std::uint64_t bytes) noexcept { space_.expect(bytes); }
  /// Updates `space`, and begins or abandons a copy as that decides. The disk must have been measured.
  void manage_space(const ledger& data, const replica_step& step);
  [[nodiscard]] static held_data count(const ledger& data, const replica_step& step);

  // --- R14: restart ---

  /// Takes the branch points out of `found`.
  void restore(restored& found);
  void end_restore(const ledger& data, const replica_step& step);
  /// The epoch in force before the restart.
  [[nodiscard]] std::uint64_t stored_epoch() const noexcept { return kept_epoch_; }
  [[nodiscard]] view fit_to_disk(view alone, const ledger& data) const;

  // --- R15: branch points ---

  [[nodiscard]] const branch_history& branches() const noexcept { return branches_; }
  /// Returns the branch points for the welcome to this peer, if it needs them and can read them.
  [[nodiscard]] std::optional<std::vector<branch_point>> branches_for(const hello& peer, const placement& place) const;
  /// Adds a branch point if the chain continues with this replica's log alone in the view that was just adopted.
  /// Returns true if this node was promoted instead, so that the former tail's branch points apply.
  [[nodiscard]] bool note_branch(const view_transition& from, const own_past& past, const replica_step& step);
  void follow(branch_history of_tail, const replica_step& step);
  /// R15: whether a chain with these branch points and this record at its tail has all committed data of this node.
  [[nodiscard]] bool is_in_chain(const branch_history& of_chain, const version& at_tail,
                                 const ledger& data) const noexcept;
  /// R15: saves what the chain lacks, before the log is erased. Unless the chain is durable, this may be its only disk.
  /// The whole log is then saved until this node is a replica of the same history.
  void save_unshared(const branch_history& of_chain, const version& at_tail, bool is_chain_durable, const ledger& data,
                     const replica_step& step);
  /// Saves all data of this node, and so raises an alarm.
  void set_aside(const ledger& data, const replica_step& step);
  /// Whether the disk still copies the engine's objects. That can take long, and it writes nothing else meanwhile.
  [[nodiscard]] bool is_saving_engine() const noexcept { return disk_.has_engine() && !disk_.has(aside_item_); }

  void expire(std::uint64_t commit, const replica_step& step);
  [[nodiscard]] std::optional<time_point> next_deadline(std::uint64_t commit) const noexcept {
    return detail::earlier_of(disk_copy_.waits_until(), disk_.commit_note_at(commit), space_.next_deadline());
  }
  void hash(detail::state_hash& into, time_point now, hash_scope scope) const;

private:
  void note_commit(std::uint64_t commit, const replica_step& step);
  void persist_branches(const replica_step& step);

  std::uint64_t replay_bytes_ = 0;  // with an engine: memory that a restart needs for the records since the last copy
  durability disk_;
  disk_copy disk_copy_;
  disk_space space_;
  std::uint64_t copied_item_ = 0;  // ends a copy, and is not measured yet; 0: none
  std::uint64_t aside_item_ = 0;   // the last `kept_aside`; 0: none
  branch_history branches_;
  std::uint64_t cover_ = 0;    // of the saved logs whose data the chain has, but perhaps on no disk; 0: there are none
  branch_history covered_in_;  // that chain's history
  std::uint64_t last_at_adoption_ = 0;  // newest record held when this epoch was adopted
  std::uint64_t kept_epoch_ = 0;
};

}  // namespace artillery::replication
