#include "replication/chain/pipeline.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/deadline.hpp"
#include "replication/model/appends.hpp"
#include "replication/mutant.hpp"

namespace artillery::replication {

namespace {

std::size_t largest_value(const record& of) noexcept {
  std::size_t most = 0;
  for (const object_effect& effect : of.effects) most = std::max(most, effect.value.size());
  return most;
}

/// Whether the uncommitted records are so few that they hold back no further ones.
bool has_ample_room(const ledger& data, const replica_config& config) noexcept {
  constexpr std::size_t weight_max = std::size_t{64} << 10U;
  return data.log().weight() <= std::min({weight_max, config.link_bytes_max / 4, config.window_bytes_max / 4});
}

/// The head needs the acknowledgement of a middle replica only if the tail's notice is lost. So that may wait longer.
duration ack_delay_at(const replica_step& step) noexcept {
  const duration at_tail = step.config.ack_delay_max;
  return step.place.is_tail() ? at_tail : std::min<duration>(4 * at_tail, std::chrono::milliseconds{16});
}

}  // namespace

void pipeline::begin_epoch(const ledger& data, const replica_step& step) noexcept {
  sent_ = data.log().committed().seq;
  sent_weight_ = 0;
  sent_durable_ = 0;
  demand_.begin_epoch(data.log().last_seq());
  pacing_ = ack_pacing{ack_delay_at(step)};
  head_told_ = 0;
  answerable_ = 0;
  last_commit_ = 0;
  fenced_ = false;
  progress_at_ = step.now;
}

bool pipeline::reconcile(const welcome& peer, const ledger& data, const replica_step& step) {
  // A fenced member holds records that this replica lacks, or lacks committed ones. Nothing is ever overwritten.
  const bool fits = data.log().knows(peer.last) && peer.commit <= peer.last.seq;
  if (!fits && !fenced_) step.announce(event::kind::fenced, peer.from);
  fenced_ = !fits;
  return fits;
}

void pipeline::resume(const welcome& peer, const ledger& data, const replica_step& step) {
  note_refusal(peer, data, step);
  sent_durable_ = 0;
  const std::uint64_t sent_before = sent_;
  if (!mutant(mutation::no_resend)) sent_ = peer.last.seq;
  if (sent_before > sent_) step.counters.resent_records += sent_before - sent_;
  sent_weight_ = 0;
  for (std::uint64_t seq = data.log().committed().seq + 1; seq <= sent_; ++seq)
    sent_weight_ += data.log().at(seq).record.weight();
}

void pipeline::send_records(const ledger& data, const link_table& links, const replica_step& step) {
  if (sent_ >= data.log().last_seq()) return;
  const bool lacks_room = !has_ample_room(data, step.config);
  const auto has_more = [&] { return sent_ < data.log().last_seq() && sent_weight_ < step.config.link_bytes_max; };
  while (links.successor().can_send() && has_more()) {
    const std::uint64_t sent_before = sent_;
    append_encoder records{step.scratch, step.place.epoch(), sent_ + 1, links.successor_speaks()};
    while (has_more() && records.count() < records_at_once()) {
      const record& next = data.log().at(sent_ + 1).record;
      if (records.count() > 0 && records.size() + next.weight() > step.config.append_bytes_max) break;
      const bool sends_suffixes = links.successor_speaks() >= stream_version_with_large_records && has_appends(next);
      sends_suffixes ? records.add(with_suffixes(next)) : records.add(next);
      sent_weight_ += next.weight();
      ++sent_;
    }
    records.finish(demand_.mark(sent_before, sent_, lacks_room, step));
    ++step.counters.append_frames;
    step.send_encoded(links.successor().number());
  }
}

void pipeline::send_durable(std::uint64_t durable, const link_table& links, const replica_step& step) {
  if (!links.successor().can_send() || durable <= sent_durable_) return;
  sent_durable_ = durable;
  encode_durable(step.scratch, step.place.epoch(), sent_durable_);
  step.send_encoded(links.successor().number());
}

void pipeline::accepted(std::uint64_t stream, const hello& peer, std::uint64_t commit,
                        const placement& place) noexcept {
  if (peer.role == link_role::reader && same_replica(peer.from, place.head().id)) head_ = stream;
  if (peer.role != link_role::predecessor) return;
  acked_ = commit;
  sent_opened_ = false;
}

void pipeline::acknowledge(std::uint64_t commit, bool are_answered, link_table& links, const replica_step& step) {
  if (step.place.is_tail()) tell_writers(commit, are_answered, links, step);
  if (std::exchange(last_commit_, commit) < commit) pacing_.note_commits(step.now);
  const bool has_opened = step.place.is_managed() && sent_opened_ != step.place.tail_opened();
  if (links.predecessor() == 0 || (acked_ >= commit && !has_opened)) return;
  if (holds_ack_back(commit, has_opened, step)) return;
  ++step.counters.acks;
  acked_ = commit;
  sent_opened_ = step.place.tail_opened();
  step.send(links.predecessor(),
            watermark_ack{.watermark = commit, .tail_opened = sent_opened_, .is_head_told = head_told_ >= commit});
}

void pipeline::report_progress(const ledger& data, const link_table& links, const replica_step& step) {
  if (!step.place.is_replica()) return;
  const auto stops = stops_at(data, links, step.place, step.config);
  const bool stopped = fenced_ || (stops && *stops <= step.now);
  if (stopped == stopped_) return;
  stopped_ = stopped;
  const bool above =
      links.predecessor_gone_since() && (step.place.is_tail() || (links.successor().open() && data.log().empty()));
  // A replica that is the whole chain waits only for itself: for its gate.
  const member& other = step.place.has_one_replica()    ? step.place.head()
                        : above || step.place.is_tail() ? step.place.predecessor()
                                                        : step.place.successor();
  step.announce(stopped ? event::kind::chain_stopped : event::kind::chain_resumed, other.id);
}

void pipeline::hash(detail::state_hash& into, time_point now, const ledger& data, hash_scope scope) const {
  into.add(sent_).add(acked_).add(sent_opened_).add(stopped_).add(fenced_);
  if (!data.log().empty()) into.add(progress_at_, now);
  if (scope.disks) into.add(sent_durable_);
  pacing_.hash(into, now);
}

/// A peer of an older release ends the stream when it receives a value above its own limit. The first record that it
/// lacks is then sent alone, so that all records before it get through. If link after link ends with that record in
/// flight, its size is the reason.
void pipeline::note_refusal(const welcome& peer, const ledger& data, const replica_step& step) {
  const bool was_sent = sent_ > peer.last.seq && peer.speaks < stream_version_with_settings;
  const bool stands_still = was_sent && refusal_.by == peer.from && refusal_.last == peer.last;
  refusal_ = {peer.from, peer.last, stands_still ? refusal_.times + 1 : 0};
  if (refusal_.times != refusal::times_max) return;
  step.out.deliver({.what = event::kind::value_refused,
                    .epoch = step.place.epoch(),
                    .other = peer.from,
                    .own = largest_value(data.log().at(peer.last.seq + 1).record)});
}

std::size_t pipeline::records_at_once() const noexcept {
  return refusal_.times > 0 ? 1 : append_records_max;
}

/// The tail delays for all replicas. The head's successor delays what the head has already got from the tail.
bool pipeline::holds_ack_back(std::uint64_t commit, bool has_opened, const replica_step& step) noexcept {
  if (!step.place.is_tail() && step.place.position() != 1) return false;
  const bool head_needs_it = step.place.is_tail() ? answerable_ < commit : head_told_ < commit || !notice_suffices_;
  return pacing_.waits(has_opened || head_needs_it || demand_.is_ack_awaited_after(acked_), step.now);
}

void pipeline::tell_writers(std::uint64_t commit, bool are_answered, link_table& links, const replica_step& step) {
  // With disks, the head gathers writes by the number of those that wait. So it is always told.
  const bool head_waits =
      step.place.waits_for_disks() || (demand_.is_awaited_after(last_commit_) && !demand_.is_ack_awaited_after(acked_));
  const bool are_all_answered = are_answered && std::max(answerable_, acked_) >= last_commit_;
  if (are_all_answered && !head_waits) answerable_ = commit;
  if (answerable_ < commit && send_commit_to_head(commit, links, step)) answerable_ = head_told_ = commit;
}

/// The tail tells the head directly what it has committed, so that the head commits and answers its clients. An
/// acknowledgement takes a step for each replica between them. Returns whether the head has been told.
bool pipeline::send_commit_to_head(std::uint64_t commit, link_table& links, const replica_step& step) const {
  if (step.place.position() < 2) return false;
  accepted_link* const head = links.find(head_);
  if (head == nullptr || head->told >= commit || head->version < stream_version_with_told_head) return false;
  if (!same_replica(head->from, step.place.head().id)) return false;
  head->told = commit;
  encode_committed(step.scratch, step.place.epoch(), commit);
  step.send_encoded(head_);
  return true;
}

std::optional<time_point> pipeline::stops_at(const ledger& data, const link_table& links, const placement& place,
                                             const replica_config& config) const {
  std::optional<time_point> since = links.predecessor_gone_since();
  if (place.has_successor()) since = detail::earlier_of(since, links.successor().down_since());
  if (!data.log().empty()) since = detail::earlier_of(since, std::max(data.log().front().arrived, progress_at_));
  if (!since) return std::nullopt;
  return *since + config.stopped_after;
}

}  // namespace artillery::replication
