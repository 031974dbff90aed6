#include "log/transfer/snapshot_download.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <string>
#include <system_error>
#include <utility>

#include "artillery/error.hpp"
#include "log/mutant.hpp"

namespace artillery::replication::machines {

void snapshot_download::flush(const snapshot_need& need, const machine_report& own, const peer_reports& peers,
                              local_log& log, const log_step& step) {
  constexpr std::size_t writes_max = 4;
  if (const auto damaged = std::exchange(damaged_, std::nullopt); damaged && choice_.donor()) {
    step.out.call(step.next_ticket(), choice_.donor()->at,
                  encode_peer_message({.what = peer_message::kind::damaged, .from = own, .snapshot = *damaged}));
    choice_.leave(true);
  }
  if (need.lowest == 0) return rest(own, log.stored(), step);
  if (!is_running_ && !begin(log.stored(), step)) return;
  if (of_.size != 0 && of_.at.index < need.lowest) continue_with({});
  while (writes_.size() < writes_max) {
    const std::uint64_t offset = pieces_.taken();
    std::optional<bytes> next = pieces_.take();
    if (!next) break;
    writes_.emplace(step.run(disk::write_piece{of_, offset, *std::move(next), hole_bytes_}), of_);
  }
  if (of_.size == 0 || bytes_left() != 0) return request_pieces(need, own, peers, step);
  if (!writes_.empty()) return;
  log.change(disk::accept_received{});
  // An operator needs the donor's name if this state turns out to be wrong.
  if (const std::optional<member>& donor = choice_.donor()) {
    step.out.report(log_level::info, "this node has received a snapshot of entry " + std::to_string(of_.at.index) +
                                         " from " + to_string(donor->at));
  }
  choice_.leave(true);  // if the state machine cannot load it, another node supplies the next one
  stop();
}

bool snapshot_download::begin(const stored_state& stored, const log_step& step) {
  if (!writes_.empty() || erasing_ != 0 || !step.is_due(continues_at_)) return false;
  if (too_large_ && step.now < too_large_until_) {
    probing_ = step.run(disk::write_piece{*too_large_, 0, {}, hole_bytes_});  // only checks the space
    writes_.emplace(probing_, *too_large_);
    return false;
  }
  is_running_ = true;
  if (stored.partial && !mutant(log_mutation::forgets_partial_snapshot)) continue_with(*stored.partial);
  return true;
}

/// A node also needs nothing while it starts. So only a complete one deletes its part.
void snapshot_download::rest(const machine_report& own, const stored_state& stored, const log_step& step) {
  if (is_running_) stop();
  failure_.clear();
  if (own.state != machine_state::complete) return;
  choice_ = {};
  too_large_.reset();
  pause_ = {};
  if (stored.partial && erasing_ == 0 && step.is_due(continues_at_)) erasing_ = step.run(disk::erase_partial{});
}

void snapshot_download::request_pieces(const snapshot_need& need, const machine_report& own, const peer_reports& peers,
                                       const log_step& step) {
  const bool may_ask = step.is_due(continues_at_);
  if (may_ask && !pieces_.has_calls()) choice_.update(need, {of_, pieces_.taken()}, peers, step);
  interruption_ = choice_.is_interrupted(step)
                      ? "the node that was sending a snapshot does not answer. The transfer resumes if it returns "
                        "soon, and otherwise starts again from another node"
                      : "";
  if (!may_ask || !choice_.donor()) return;
  // Until the snapshot is known, the donor answers each request with the first piece.
  while (of_.size != 0 || !pieces_.has_calls()) {
    const auto next = pieces_.next_request(of_.size == 0 ? UINT64_MAX : of_.size, step);
    if (!next) break;
    peer_message request{peer_message::kind::snapshot, own, need.lowest, of_, next->offset};
    request.length = next->length;
    step.out.call(next->call, choice_.donor()->at, encode_peer_message(request));
  }
}

void snapshot_download::call_ended(ticket which, const std::optional<peer_message>& reply, const log_step& step) {
  const std::optional<std::uint64_t> offset = pieces_.end_call(which, reply, step);
  if (!offset || (reply && take_piece(*offset, *reply, step))) return;
  continues_at_ = step.now + std::chrono::milliseconds{50};
  if (pieces_.has_calls()) return;  // the last reply decides
  // A node that has not checked its position may still be opening its files.
  const bool is_final = reply && reply->piece.empty() && reply->from.checked_in != 0 &&
                        (of_.size == 0 || reply->from.offers != tag_of(of_));
  if (is_final) choice_.note_part_gone();
  if (reply && reply->what == peer_message::kind::preparing) return choice_.note_preparing();
  if (!is_final) return choice_.note_failure(step.now);
  refused_until_ = step.now + std::chrono::seconds{2};
  choice_.leave(reply->from.offers.index != 0);
}

bool snapshot_download::take_piece(std::uint64_t offset, const peer_message& reply, const log_step& step) {
  const bool is_new = reply.snapshot != of_;
  const std::uint64_t end = reply.offset + reply.piece.size();
  received_ += reply.piece.size();
  if (reply.piece.empty() || reply.offset != (is_new ? 0 : offset) || end > reply.snapshot.size) return false;
  // L7: the chain may have been forced during the transfer.
  if ((is_new || end == of_.size) && reply.from.checked_in < step.chain.epoch) return false;
  if (is_new) continue_with({reply.snapshot});
  hole_bytes_ = std::min(reply.hole_bytes, of_.size);
  pieces_.add(reply.offset, reply.piece);
  choice_.note_piece(is_new, step.now);
  refused_until_ = time_point::min();
  return true;
}

void snapshot_download::on_written(ticket which, const disk_result& result, const log_step& step) {
  constexpr duration pause_min = std::chrono::seconds{1};
  constexpr duration pause_max = std::chrono::seconds{16};
  constexpr duration size_lifetime = std::chrono::hours{1};  // the state may shrink
  if (which == erasing_) {
    erasing_ = 0;
    if (result.error) continues_at_ = step.now + pause_min;
  }
  const auto write = writes_.extract(which);
  if (write.empty() || (which != probing_ && write.mapped() != of_)) return;
  if (!result.error) {
    too_large_.reset();
    return failure_.clear();
  }
  failure_ = "this node needs a snapshot of " + std::to_string(write.mapped().size) +
             " bytes, which cannot be stored: " + result.problem;
  pause_ = std::clamp(2 * pause_, pause_min, pause_max);
  continues_at_ = step.now + pause_;
  if (which == probing_) return;
  if (result.error == errc::damaged_data) damaged_ = of_;
  const bool keeps_part =
      result.stored.partial && result.stored.partial->of == of_ && result.stored.partial->offset != 0;
  if (result.error == std::errc::no_space_on_device && !keeps_part && !mutant(log_mutation::full_receiver_asks)) {
    too_large_ = of_;
    too_large_until_ = step.now + size_lifetime;
  }
  stop();
}

void snapshot_download::continue_with(const partial_snapshot& part) {
  of_ = part.of;
  pieces_ = piece_window{part.offset};
}

void snapshot_download::stop() {
  is_running_ = false;
  interruption_.clear();
  continue_with({});
}

}  // namespace artillery::replication::machines
