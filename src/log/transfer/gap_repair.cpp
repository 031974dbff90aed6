#include "log/transfer/gap_repair.hpp"

#include <algorithm>
#include <chrono>

namespace artillery::replication::machines {

void gap_repair::flush(const copy_gap& gap, const machine_report& own, const peer_reports& peers, local_log& log,
                       const log_step& step) {
  const bool lacks_entries =
      gap.entries_from != 0 &&
      (download_.is_active() || (!fetch(gap.entries_from, own, peers, step) && peers.knows_all()));
  const std::uint64_t lowest = std::max(lacks_entries ? gap.entries_from : 0, gap.snapshot_from);
  if (step.setup.has_machine && !gap.uses_snapshot) download_.flush({lowest, gap.leader}, own, peers, log, step);

  problem_.clear();
  const bool is_refused = download_.is_refused(step);
  if (lowest == 0 || (download_.is_active() && !is_refused) || gap.uses_snapshot) return stuck_since_.reset();
  if (!stuck_since_) stuck_since_ = step.now;
  if (!step.is_due(*stuck_since_ + std::chrono::seconds{3})) return;
  if (is_refused) {
    problem_ =
        "this node needs a snapshot, but the other nodes refuse it. See the status of their logs, or wait until their "
        "backups and transfers end";
    return;
  }
  problem_ = "this node lacks entry " + std::to_string(own.applied + 1) +
             ", which lies before the start of the log, and no node offers it or a snapshot. Repair the failed state "
             "machines of other nodes, or start a node that has a complete copy. Only if there is none, restore a "
             "backup";
}

/// Asks another node for entries. Returns false if none has them.
bool gap_repair::fetch(std::uint64_t from, const machine_report& own, const peer_reports& peers, const log_step& step) {
  if (fetching_ != 0) return true;
  const auto source = peers.source(
      source_, step.chain, [from](const machine_report& each) { return each.first <= from && from <= each.last; });
  if (!source) return false;
  if (!step.is_due(fetches_at_)) return true;
  source_ = source->id.node;
  fetching_ = step.next_ticket();
  step.out.call(fetching_, source->at, encode_peer_message({peer_message::kind::entries, own, from}));
  return true;
}

void gap_repair::call_ended(ticket which, const std::optional<peer_message>& reply, bool has_entries,
                            const log_step& step) {
  download_.call_ended(which, reply, step);
  if (which != fetching_) return;
  fetching_ = 0;
  if (!has_entries) fetches_at_ = step.now + std::chrono::milliseconds{20};
}

}  // namespace artillery::replication::machines
