#include "log/journal/compaction.hpp"

#include <algorithm>
#include <bit>
#include <chrono>
#include <utility>

#include "log/mutant.hpp"

namespace artillery::replication::machines {

std::uint64_t compaction::base(const applier& machine, const local_log& log, const log_setup& setup) noexcept {
  if (!setup.has_directory) return machine.applied();
  return machine.synced().value_or(log.usable_snapshot().value_or(snapshot_info{}).at.index);
}

bool compaction::measured(const disk_usage& disk, const applier& machine, const local_log& log) noexcept {
  const std::uint64_t snapshot = log.usable_snapshot() ? log.stored().snapshot_space() : 0;
  const std::uint64_t margin = disk.margin_with(log.stored().journal_bytes + snapshot + disk.others.used);
  const std::uint64_t kept =
      disk.others.unwritten + std::max(machine.synced() ? 0 : snapshot, disk.others.largest_copy);
  const std::uint64_t room = std::bit_floor(excess_of(disk.free, kept + 2 * margin));
  const bool is_short = disk.free < kept + margin + margin / 4;
  const bool was_short = std::exchange(is_short_of_space_, is_short);
  return std::exchange(room_, room) != room || was_short != is_short;
}

space_claim compaction::claim(const applier& machine, const local_log& log) noexcept {
  const std::uint64_t snapshot = log.usable_snapshot() ? log.stored().snapshot_space() : 0;
  const std::uint64_t used = log.stored().journal_bytes + snapshot;
  if (machine.synced()) return {.used = used};  // its snapshots are for others, and free nothing
  // Only the load shows whether these files are a database, which needs no room for another snapshot.
  if (snapshot != 0 && log.stored().must_load && log.stored().snapshot->has_files) return {.used = used};
  const bool writes = machine.is_writing_snapshot();
  return {.used = used, .copy = snapshot + 1, .is_copying = writes, .is_compacting = writes};
}

/// Whether the snapshot can no longer be kept for other nodes. The entries before it are deleted first.
bool compaction::must_give_up(std::uint64_t durable, const local_log& log, const log_setup& setup) const noexcept {
  const snapshot_info snapshot = log.usable_snapshot().value_or(snapshot_info{});
  const bool is_trimmed = std::max(log.stored().first, last_trim_.before) > std::min(durable, snapshot.at.index);
  return is_short_of_space_ || log.may_be_full() ||
         (is_trimmed && log.stored().journal_bytes > setup.journal_bytes_max(snapshot.size));
}

/// Otherwise one node that keeps asking for a snapshot would keep all others restarting.
void compaction::postpone_fatal_snapshots(const local_log& log, const log_step& step) {
  if (!log.stored().has_fatal_snapshots || std::exchange(has_postponed_, true)) return;
  if (mutant(log_mutation::forgets_fatal_snapshot)) return;
  retries_at_ = step.now + step.setup.config.snapshot_timeout;
  problem_ =
      "this node's process keeps ending while its state machine writes a snapshot, so the next one waits for "
      "snapshot_timeout. Check the node's memory, or correct the program. A restart tries again at once";
}

void compaction::flush(file_demand demand, applier& machine, local_log& log, const log_step& step) {
  postpone_fatal_snapshots(log, step);
  is_snapshot_stuck_ =
      machine.is_writing_snapshot() && step.is_due(progressed_at_ + step.setup.config.snapshot_timeout);
  if (is_snapshot_stuck_)
    problem_ =
        "write_snapshot or save has made no progress within snapshot_timeout, so the log grows on disk. If it hangs, "
        "restart this node. If it needs so long, call report_progress in it, or raise that limit";
  if (!machine.works() || machine.is_writing_snapshot() || !log.is_settled() || log.stored().must_load) return;
  const snapshot_info snapshot = log.usable_snapshot().value_or(snapshot_info{});
  if (machine.applied() + 1 < log.stored().first || machine.applied() < snapshot.at.index) return;
  if (demand.is_backup && snapshot.size != 0) return;
  // A node that never catches up must not fill this disk.
  const std::uint64_t kept = step.setup.config.kept_bytes;
  const std::uint64_t durable = base(machine, log, step.setup);
  if (!is_short_of_space_ && !log.may_be_full())
    demand.entries_from = std::min(demand.entries_from, demand.followers_from);
  if (log.stored().journal_bytes > step.setup.journal_bytes_max(snapshot.size)) demand.entries_from = UINT64_MAX;
  const bool gives_up = must_give_up(durable, log, step.setup);
  const bool may_replace = !demand.reads_snapshot || gives_up || mutant(log_mutation::replaces_sent_snapshot);
  const auto warn_of_readers = [&] {
    if (!demand.reads_snapshot) return;
    step.out.report(log_level::warning,
                    "a snapshot that another node may still need is given up, since the log has no room for the "
                    "entries after it. Free disk space, or raise kept_bytes or snapshot_bytes_per_second");
  };

  const bool is_in_memory = !machine.synced() && step.setup.has_directory;
  const bool is_full = log.may_be_full();
  const std::uint64_t since = machine.bytes_applied() - bytes_at_base_;
  const bool has_applied_lost = entry_range{durable + 1, machine.applied()}.holds(log.stored().intact_from() - 1);
  constexpr std::uint64_t freed_min = std::uint64_t{256} << 10U;
  const std::uint64_t since_max = std::min(is_in_memory ? std::max(kept, snapshot.size) : kept / 2,
                                           std::max({room_ / 2, is_in_memory ? snapshot.size / 8 : 0, freed_min}));
  const bool is_due = durable < machine.applied() && (has_applied_lost || is_full || since >= since_max);
  const bool is_asked = demand.is_backup || demand.rewrites_snapshot ||
                        (snapshot.at.index < demand.snapshot_from && demand.snapshot_from <= machine.applied());
  const bool wants_snapshot = (is_asked || (is_due && is_in_memory)) && machine.applied() > 0;
  if (!wants_snapshot && step.is_due(retries_at_)) problem_.clear();
  if (machine.is_idle() && wants_snapshot && (may_replace || snapshot.size == 0) && step.is_due(retries_at_)) {
    warn_of_readers();
    return write_snapshot(demand.is_backup, machine, log, step);
  }
  if (machine.is_idle() && is_due && !is_in_memory) {
    bytes_at_base_ = machine.bytes_applied();
    machine.sync(step);
  }
  if (demand.is_backup) return;
  if (log.stored().has_damaged_folder && !is_in_memory) return log.change(disk::erase_snapshot{});
  if (log.stored().snapshot && !is_in_memory && (!demand.keeps_snapshot || gives_up)) {
    warn_of_readers();
    return log.change(disk::erase_snapshot{});
  }
  std::uint64_t last = snapshot.size == 0 ? durable : std::min(durable, snapshot.at.index);
  if (mutant(log_mutation::trims_behind_applied)) last = machine.applied();
  trim({std::min(last + 1, demand.entries_from), is_full ? 0 : std::min(kept, room_)}, log, step);
}

void compaction::flush_stopped(bool is_backup, applier& machine, local_log& log, const log_step& step) {
  postpone_fatal_snapshots(log, step);
  if (machine.is_writing_snapshot() || !log.is_settled() || log.stored().must_load || !step.is_due(retries_at_)) return;
  if (!is_backup) return problem_.clear();
  if (machine.is_resting() && machine.applied() > 0 && !log.usable_snapshot()) write_snapshot(true, machine, log, step);
}

void compaction::write_snapshot(bool is_backup, applier& machine, local_log& log, const log_step& step) {
  if (log.stored().is_streamed) return log.change(disk::erase_snapshot{});  // an engine keeps only one state frozen
  next_base_ = !machine.synced() && step.setup.has_directory ? machine.bytes_applied() : bytes_at_base_;
  progressed_at_ = step.now;
  is_for_backup_ = is_backup;
  machine.write_snapshot(log, step);
}

/// Evidence (durable): the synced state machine or its snapshot has these entries (L5).
/// Evidence (removed), in a log without state machines: `async_trim` has removed them.
void compaction::trim(disk::trim what, local_log& log, const log_step& step) {
  const std::uint64_t size = log.stored().journal_bytes;
  if (!log.is_settled() || what.before <= log.stored().first || size <= what.kept_bytes) return;
  const bool differs =
      what.before != last_trim_.before || what.kept_bytes != last_trim_.kept_bytes || size > bytes_at_trim_;
  bytes_at_trim_ = std::min(bytes_at_trim_, size);
  if (!differs || !step.is_due(trims_at_)) return;
  last_trim_ = what;
  bytes_at_trim_ = size;
  trims_at_ = step.now + std::chrono::milliseconds{100};
  log.change(what);
}

void compaction::snapshot_progressed(time_point now) noexcept {
  if (mutant(log_mutation::limits_snapshot_duration)) return;
  progressed_at_ = now;
  if (std::exchange(is_snapshot_stuck_, false)) problem_.clear();
}

void compaction::snapshot_written(const machine_result& result, local_log& log, time_point now) {
  if (result.error) {
    problem_ = "no snapshot can be written: " + result.problem + ". The log grows on disk until that is repaired";
    retries_at_ = now + std::chrono::seconds{5};
    return;
  }
  problem_.clear();
  bytes_at_base_ = next_base_;
  log.change(disk::accept_written{});
}

}  // namespace artillery::replication::machines
