#include "replication/machines/donor.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <optional>
#include <utility>

namespace artillery::replication::machines {

void donor::serve(std::uint64_t caller, const peer_message& request, const machine_report& own, bool can_snapshot,
                  local_log& log, const log_step& step) {
  constexpr std::size_t reads_max = 16;
  constexpr duration request_lifetime = std::chrono::seconds{5};
  using enum peer_message::kind;
  peer_message reply{.from = own};
  const auto reply_after = [&](disk_job job) {
    reply.what = request.what;
    reads_.emplace(step.run(std::move(job)), open_read{caller, std::move(reply)});
  };
  const bool serves = log.is_open() && reads_.size() < reads_max && request.from.log == own.log;
  const std::optional<snapshot_info> held = log.usable_snapshot();
  if (serves && request.what == entries) {
    reply.batches = log.in_memory(request.index, step.setup.piece_size());
    if (reply.batches.empty()) return reply_after(disk::read{request.index, step.setup.piece_size()});
    reply.what = entries;
  } else if (serves && request.what == damaged && request.snapshot == held) {
    step.out.report(
        log_level::warning,
        "another node found the snapshot of this one damaged, so it is written again. Check the disks of both");
    log.distrust_snapshot();
  } else if (serves && request.what == snapshot && held && held->at.index >= request.index) {
    read_until_ = step.now + request_lifetime;
    if (held->at.index >= wanted_) wanted_until_ = step.now;
    reply.snapshot = *held;
    reply.offset = request.snapshot == held ? request.offset : 0;
    return reply_after(disk::read_piece{reply.offset, step.setup.piece_size()});
  } else if (serves && request.what == snapshot && can_snapshot && own.applied >= request.index) {
    wanted_ = step.now < wanted_until_ ? std::max(wanted_, request.index) : request.index;
    wanted_until_ = step.now + request_lifetime;
    reply.what = preparing;
  }
  step.out.reply(caller, encode_peer_message(reply));
}

void donor::on_read(ticket which, const disk_result& result, const machine_report& own, const log_step& step) {
  auto [caller, reply] = std::move(reads_.extract(which).mapped());
  reply.from = own;
  reply.batches = result.batches;
  reply.piece = result.piece;
  const bool is_replaced = reply.what == peer_message::kind::snapshot && result.stored.snapshot != reply.snapshot;
  if (result.error || is_replaced) reply = {.from = own};
  step.out.reply(caller, encode_peer_message(reply));
}

file_demand donor::demand(const log_step& step) const noexcept {
  return {.snapshot_from = step.is_due(wanted_until_) ? 0 : wanted_, .reads_snapshot = !step.is_due(read_until_)};
}

}  // namespace artillery::replication::machines
