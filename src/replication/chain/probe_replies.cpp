#include "replication/chain/probe_replies.hpp"

namespace artillery::replication {

void probe_replies::on_probe(std::uint64_t stream, persistence& durable, const replica_step& step) {
  forget(stream);
  const durability& disk = durable.disk();
  if (!step.place.waits_for_disks()) return step.send(stream, probe_reply{});
  // A learner must show that its disk is fast, also while nobody writes.
  if (step.place.is_learner() && disk.is_settled()) durable.persist(kept_mark{}, step);
  if (disk.is_settled()) return step.send(stream, probe_reply{});
  waiting_.push_back({stream, disk.items()});
  if (disk.unwritten() > step.config.append_bytes_max) step.send(stream, probe_reply{.unwritten = disk.unwritten()});
}

void probe_replies::on_synced(const durability& disk, const replica_step& step) {
  std::erase_if(waiting_, [&](const waiting_probe& each) {
    if (!disk.has(each.items)) return false;
    step.send(each.stream, probe_reply{});
    return true;
  });
}

void probe_replies::forget(std::uint64_t stream) {
  std::erase_if(waiting_, [stream](const waiting_probe& each) { return each.stream == stream; });
}

void probe_replies::hash(detail::state_hash& into) const {
  for (const waiting_probe& each : waiting_) into.add_name(each.stream).add(each.items);
}

}  // namespace artillery::replication
