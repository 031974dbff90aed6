#include "log/transfer/donor.hpp"

#include <algorithm>
#include <chrono>
#include <optional>

#include "log/mutant.hpp"
#include "log/transfer/transfer_limits.hpp"

namespace artillery::replication::machines {

namespace {

/// With a rate limit, a full queue thus takes 3 s at most, and no call in it times out.
constexpr std::uint64_t limited_pieces_per_second = 16;
constexpr std::size_t queued_pieces_max = 48;
/// A longer queue takes only one request of each receiver.
constexpr std::size_t queued_pieces_usual = 16;

std::uint64_t donor_piece_max(const log_setup& setup) noexcept {
  const std::uint64_t rate = setup.config.snapshot_bytes_per_second;
  return std::min(transfer_piece_max(setup), rate == 0 ? UINT64_MAX : rate / limited_pieces_per_second);
}

}  // namespace

void donor::serve(std::uint64_t caller, const peer_message& request, const machine_report& own, snapshot_supply supply,
                  local_log& log, const log_step& step) {
  constexpr std::size_t reads_max = 16;
  using enum peer_message::kind;
  peer_message reply{.from = own};
  const bool serves = log.is_open() && request.from.log == own.log;
  if (serves && request.what == entries && reads_.size() < reads_max) {
    reply.what = entries;
    reply.batches = log.in_memory(request.index, step.setup.piece_size());
    if (reply.batches.empty()) {
      reads_.emplace(step.run(disk::read{request.index, step.setup.piece_size()}), open_read{caller});
      return;
    }
  } else if (serves && request.what == damaged && request.snapshot == log.usable_snapshot()) {
    step.out.report(
        log_level::warning,
        "another node found the snapshot of this one damaged, so it is written again. Check the disks of both");
    // L13: the fault may be that of the follower, and must not cost a copy.
    request.from.is_follower ? holds_.doubt(request.snapshot) : log.distrust_snapshot();
  } else if (serves && request.what == snapshot) {
    reply.what = serve_snapshot(caller, request, own, supply, log, step);
    if (reply.what == snapshot) return;
  }
  step.out.reply(caller, encode_peer_message(reply));
}

peer_message::kind donor::serve_snapshot(std::uint64_t caller, const peer_message& request, const machine_report& own,
                                         snapshot_supply supply, const local_log& log, const log_step& step) {
  using enum peer_message::kind;
  const node_id& receiver = request.from.self.id.node;
  const std::optional<snapshot_info> held = own.offers.index == 0 ? std::nullopt : log.usable_snapshot();
  if (held) has_files_ = held->has_files;
  if (has_files_ && request.from.is_of_0_3) {
    if (problem_.empty())
      problem_ = "the node at " + to_string(request.from.self.at) +
                 " needs a snapshot, but its release 0.3 cannot load one with a directory: upgrade it";
    problem_until_ = step.now + transfer_contact_time;
    return report;
  }
  // L14: the receiver's record must describe the state that it gets.
  if (request.from.skip_mark() != own.skip_mark() && !mutant(log_mutation::donor_ignores_skips)) return report;
  const std::uint64_t offset = request.snapshot == held ? request.offset : 0;
  // No transfer begins with a snapshot that is about to be replaced.
  if (!held || held->at.index < request.index || (offset == 0 && supply == snapshot_supply::in_progress)) {
    if (supply == snapshot_supply::none || own.applied < request.index ||
        holds_.is_held_against(request.from, step.setup))
      return report;
    holds_.note_waiting(request, step);
    return preparing;
  }
  if (offset >= held->size) return report;
  holds_.note_reading(request, *held, offset, step);
  if (own.checked_in == 0 && !request.from.is_of_0_3) return report;  // L7; release 0.3 would start again
  const bool is_queued = std::ranges::count(queue_, receiver, &open_read::receiver) != 0;
  if (queue_.size() >= (is_queued ? queued_pieces_usual : queued_pieces_max)) return preparing;
  const std::uint64_t length =
      std::min({request.length == 0 ? UINT64_MAX : request.length, donor_piece_max(step.setup), held->size - offset});
  queue_.push_back({caller, receiver, *held, {offset, static_cast<std::size_t>(length)}, step.now});
  return snapshot;
}

void donor::flush(const machine_report& own, const log_step& step) {
  constexpr std::size_t piece_reads_max = 4;
  constexpr duration late_max = std::chrono::milliseconds{20};  // a timer that is so late does not lower the rate
  if (!problem_.empty() && step.is_due(problem_until_)) problem_.clear();
  // The pieces are read in the order of their tickets.
  const auto oldest = std::ranges::find_if(reads_, [](const auto& each) { return each.second.of.size != 0; });
  if (oldest != reads_.end() && step.is_due(oldest->second.asked_at + step.setup.config.snapshot_timeout)) {
    problem_ =
        "a read of this node's snapshot has not returned within snapshot_timeout, so it supplies no snapshots and no "
        "backups. Check its disk, and streamed_file::read if the database streams. Then restart this node";
    problem_until_ = step.now;
  }
  const std::uint64_t rate = step.setup.config.snapshot_bytes_per_second;
  for (; !queue_.empty() && piece_reads_ < piece_reads_max && step.is_due(sends_at_); queue_.pop_front()) {
    const open_read& next = queue_.front();
    if (tag_of(next.of) != own.offers) {
      step.out.reply(next.caller, encode_peer_message({.from = own}));
      continue;
    }
    reads_.emplace(step.run(next.piece), next);
    ++piece_reads_;
    if (rate == 0) continue;
    sends_at_ = std::max(sends_at_, step.now - (mutant(log_mutation::rate_saves_up) ? 100 * late_max : late_max));
    sends_at_ += std::chrono::nanoseconds{next.piece.bytes_max * std::uint64_t{1'000'000'000} / rate};
  }
}

void donor::on_read(ticket which, const disk_result& result, const machine_report& own, const log_step& step) {
  const open_read read = reads_.extract(which).mapped();
  const bool is_piece = read.of.size != 0;
  if (is_piece) --piece_reads_;
  peer_message reply{.from = own};
  if (!result.error && !is_piece) {
    reply.what = peer_message::kind::entries;
    reply.batches = result.batches;
  } else if (!result.error && result.stored.snapshot == read.of) {
    reply = {peer_message::kind::snapshot, own, 0, read.of, read.piece.offset, result.piece};
    reply.length = donor_piece_max(step.setup);
    reply.held_micros = static_cast<std::uint32_t>((step.now - read.asked_at) / std::chrono::microseconds{1});
    reply.hole_bytes = result.hole_bytes;
    sent_ += result.piece.size();
  }
  step.out.reply(read.caller, encode_peer_message(reply));
}

}  // namespace artillery::replication::machines
