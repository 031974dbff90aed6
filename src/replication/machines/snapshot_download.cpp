#include "replication/machines/snapshot_download.hpp"

#include <chrono>
#include <utility>

#include "artillery/error.hpp"

namespace artillery::replication::machines {

void snapshot_download::flush(std::uint64_t lowest, const machine_report& own, const peer_reports& peers,
                              const log_step& step) {
  if (running_ != 0) return;
  if (std::exchange(is_damaged_, false)) {
    step.out.call(step.next_ticket(), source_.value().at,
                  encode_peer_message({.what = peer_message::kind::damaged, .from = own, .snapshot = of_}));
    end();
  }
  if (lowest == 0) {
    problem_.clear();
    return end();
  }
  if (!step.is_due(continues_at_)) return;
  if (!source_) {
    source_ = peers.source(former_, step.chain, [lowest](const machine_report& each) {
      return each.state == machine_state::complete && each.applied >= lowest;
    });
  }
  if (!source_) return;
  former_ = source_->id.node;
  running_ = step.next_ticket();
  step.out.call(running_, source_->at, encode_peer_message({peer_message::kind::snapshot, own, lowest, of_, offset_}));
}

void snapshot_download::call_ended(ticket which, const std::optional<peer_message>& reply, const log_step& step) {
  constexpr std::uint32_t attempts_max = 3;
  if (which != running_) return;
  running_ = 0;
  const bool continues = reply && (reply->offset == 0 || (reply->snapshot == of_ && reply->offset == offset_));
  if (continues && !reply->piece.empty() && reply->offset + reply->piece.size() <= reply->snapshot.size) {
    failed_calls_ = 0;
    refused_until_ = time_point::min();
    of_ = reply->snapshot;
    offset_ = reply->offset + reply->piece.size();
    running_ = step.run(disk::write_piece{of_, reply->offset, reply->piece});
    return;
  }
  continues_at_ = step.now + std::chrono::milliseconds{50};
  if (reply && reply->what != peer_message::kind::preparing) refused_until_ = step.now + std::chrono::seconds{2};
  if (reply ? reply->what != peer_message::kind::preparing : ++failed_calls_ == attempts_max) end();
}

void snapshot_download::on_written(ticket which, const disk_result& result, local_log& log, const log_step& step) {
  if (which != running_) return;
  running_ = 0;
  if (result.error) {
    problem_ = "the snapshot from " + to_string(source_.value().at) + " cannot be stored: " + result.problem;
    continues_at_ = step.now + std::chrono::seconds{1};
    is_damaged_ = result.error == errc::damaged_data;
    if (!is_damaged_) end();
  } else if (offset_ == of_.size) {
    log.change(disk::accept_received{});
    end();
  }
}

void snapshot_download::end() noexcept {
  source_.reset();
  of_ = {};
  offset_ = 0;
  failed_calls_ = 0;
}

}  // namespace artillery::replication::machines
