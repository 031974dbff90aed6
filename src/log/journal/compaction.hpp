#pragma once

#include <cstdint>
#include <string>

#include "log/apply/applier.hpp"
#include "log/journal/local_log.hpp"
#include "log/log_effects.hpp"
#include "replication/chain/disk_usage.hpp"

namespace artillery::replication::machines {

/// What other nodes and backups need of this node's files.
struct file_demand {
  std::uint64_t entries_from = UINT64_MAX;
  std::uint64_t snapshot_from = 0;  ///< a snapshot of at least this index; 0: none
  bool keeps_snapshot = false;      ///< it is not erased
  bool reads_snapshot = false;      ///< nor is it replaced
  bool is_backup = false;
  bool rewrites_snapshot = false;             ///< it may be damaged
  std::uint64_t followers_from = UINT64_MAX;  ///< like `entries_from`, but only while the disk has space
};

/// Decides when the machine syncs or writes a snapshot, and what is deleted then (L5).
class compaction {
public:
  void flush(file_demand demand, applier& machine, local_log& log, const log_step& step);
  /// Takes the place of `flush` while the machine has stopped at an entry. Only a backup gets a snapshot then.
  void flush_stopped(bool is_backup, applier& machine, local_log& log, const log_step& step);
  void snapshot_written(const machine_result& result, local_log& log, time_point now);
  void snapshot_progressed(time_point now) noexcept;
  /// Deletes the entries before this one.
  void trim(disk::trim what, local_log& log, const log_step& step);

  /// Takes the state of the space budget. The journal shrinks with the room that is left. Returns whether that has
  /// changed.
  bool measured(const disk_usage& disk, const applier& machine, const local_log& log) noexcept;
  [[nodiscard]] static space_claim claim(const applier& machine, const local_log& log) noexcept;

  /// Returns the newest entry that the machine does not need after a power cut.
  [[nodiscard]] static std::uint64_t base(const applier& machine, const local_log& log,
                                          const log_setup& setup) noexcept;
  /// Whether the machine writes a snapshot that a backup has asked for.
  [[nodiscard]] bool writes_backup(const applier& machine) const noexcept {
    return is_for_backup_ && machine.is_writing_snapshot();
  }
  [[nodiscard]] const std::string& problem() const noexcept { return problem_; }

private:
  void postpone_fatal_snapshots(const local_log& log, const log_step& step);
  void write_snapshot(bool is_backup, applier& machine, local_log& log, const log_step& step);
  [[nodiscard]] bool must_give_up(std::uint64_t durable, const local_log& log, const log_setup& setup) const noexcept;

  bool is_short_of_space_ = false;   // the chain is about to refuse writes
  std::uint64_t room_ = UINT64_MAX;  // for the journal
  std::uint64_t bytes_at_base_ = 0;  // of `applier::bytes_applied`
  std::uint64_t next_base_ = 0;      // likewise, for the snapshot that is being written
  disk::trim last_trim_;
  std::uint64_t bytes_at_trim_ = 0;  // of the journal: the least since then
  time_point trims_at_ = time_point::min();
  time_point retries_at_ = time_point::min();
  time_point progressed_at_{};  // of `write_snapshot`
  bool is_snapshot_stuck_ = false;
  bool is_for_backup_ = false;
  bool has_postponed_ = false;
  std::string problem_;
};

}  // namespace artillery::replication::machines
