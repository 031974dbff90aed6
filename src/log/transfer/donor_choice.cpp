#include "log/transfer/donor_choice.hpp"

#include <algorithm>
#include <chrono>

#include "log/mutant.hpp"
#include "log/transfer/transfer_limits.hpp"

namespace artillery::replication::machines {

namespace {

constexpr duration donor_wait_min = std::chrono::seconds{1};

/// Whether a better donor than `next` may appear, once all nodes have reported in this view.
bool may_improve(const node_id& next, const snapshot_need& need, const peer_reports& peers) {
  bool is_found = !peers.knows_all();
  peers.visit_others([&](const node_id& node, const machine_report& each, bool /*is_replica*/) {
    if (each.state == machine_state::complete && node != next &&
        (each.offers.index >= need.lowest || next == need.leader))
      is_found = true;
  });
  return is_found;
}

}  // namespace

void donor_choice::update(const snapshot_need& need, const partial_snapshot& part, const peer_reports& peers,
                          const log_step& step) {
  constexpr std::uint32_t attempts_min = 3;
  const std::uint64_t lowest = need.lowest;
  is_searching_ = false;
  if (donor_ && last_piece_at_) return;
  if (former_.is_none()) former_ = need.leader;
  const auto find = [&](const auto& fits) { return peers.source(former_, step.chain, fits); };
  // A donor that has restarted may have another address.
  if (donor_ && !mutant(log_mutation::keeps_donor_address))
    donor_ =
        find([this](const machine_report& each) { return each.self.id.node == donor_->id.node; }).value_or(*donor_);
  const auto is_complete = [lowest](const machine_report& each) {
    return each.state == machine_state::complete && each.applied >= lowest;
  };
  const auto stored =
      find([&](const machine_report& each) { return is_complete(each) && each.offers.index >= lowest; });
  const auto holder =
      find([&](const machine_report& each) { return part.offset != 0 && each.offers == tag_of(part.of); });
  if (failures_ >= attempts_min &&
      step.is_due(waits_since_.value() + wait_for(has_part_ ? part : partial_snapshot{}, step.setup))) {
    has_waited_ = true;
    leave(has_part_ ? holder.has_value() : stored.has_value());
  }
  if (holder && prefers_stored_) {
    choose(*holder);
    has_part_ = true;
    is_part_gone_ = false;
  }
  if (donor_) return;
  const auto next = stored && prefers_stored_ ? stored : find(is_complete);
  is_searching_ = next && searches(part, peers, step);
  if (!next || is_searching_) return;
  if (!stored && prefers_stored_ && may_improve(next->id.node, need, peers)) {
    if (!waits_since_) waits_since_ = step.now;
    if (!step.is_due(*waits_since_ + donor_wait_min)) return;
  }
  choose(*next);
}

/// After a restart or a network partition, the report of the part's donor may arrive last.
bool donor_choice::searches(const partial_snapshot& part, const peer_reports& peers, const log_step& step) {
  if (is_part_gone_ || !prefers_stored_ || !is_worth_waiting(part.offset, step.setup)) return false;
  if (mutant(log_mutation::leaves_silent_donor)) return false;
  bool may_be_down = step.chain.replicas.size() < step.chain.replicas_wanted;
  peers.visit_others([&](const node_id& /*node*/, const machine_report& each, bool is_replica) {
    if (is_replica && each.checked_in == 0) may_be_down = true;
  });
  if (!waits_since_) waits_since_ = step.now;
  const duration wait = may_be_down && !has_waited_ ? wait_for(part, step.setup) : transfer_contact_time;
  is_part_gone_ = step.is_due(*waits_since_ + wait);
  return !is_part_gone_;
}

duration donor_choice::wait_for(const partial_snapshot& part, const log_setup& setup) const noexcept {
  if (!is_worth_waiting(part.offset, setup) || mutant(log_mutation::leaves_silent_donor)) return donor_wait_min;
  // The time before a restart is not known, so it is estimated at 64 MiB per second.
  const std::chrono::seconds estimate{std::min<std::uint64_t>(part.offset >> 26U, UINT32_MAX)};
  return std::clamp(std::max<duration>(spent_, estimate), transfer_wait_min, transfer_wait_max(setup));
}

void donor_choice::choose(const member& next) noexcept {
  if (!donor_) waits_since_.reset();
  donor_ = next;
  former_ = next.id.node;
}

void donor_choice::note_piece(bool is_first, time_point now) noexcept {
  spent_ = is_first ? duration{0} : spent_ + (now - last_piece_at_.value_or(now));
  last_piece_at_ = now;
  has_part_ = prefers_stored_ = true;
  is_part_gone_ = has_waited_ = false;
  failures_ = 0;
  waits_since_.reset();
}

void donor_choice::note_preparing() noexcept {
  failures_ = 0;
  waits_since_.reset();
  last_piece_at_.reset();
}

void donor_choice::note_failure(time_point now) noexcept {
  if (failures_++ == 0) waits_since_ = now;
  last_piece_at_.reset();
}

void donor_choice::note_part_gone() noexcept {
  is_part_gone_ = true;
  has_part_ = false;
}

void donor_choice::leave(bool offers_snapshot) noexcept {
  donor_.reset();
  has_part_ = false;
  if (offers_snapshot) prefers_stored_ = false;
  failures_ = 0;
  waits_since_.reset();
  last_piece_at_.reset();
}

bool donor_choice::is_interrupted(const log_step& step) const noexcept {
  return (has_part_ || is_searching_) && waits_since_ && step.is_due(*waits_since_ + transfer_contact_time);
}

}  // namespace artillery::replication::machines
