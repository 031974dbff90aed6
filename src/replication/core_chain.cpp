// Records down the chain, watermarks up: rules R3 to R5 and R11 of docs/internals/replication.md.
#include <algorithm>
#include <array>
#include <utility>

#include "base/assert.hpp"
#include "base/codec/crc32c.hpp"
#include "replication/core.hpp"
#include "replication/model/short_deadlines.hpp"
#include "replication/mutant.hpp"
#include "replication/views/next_view.hpp"

namespace artillery::replication {
namespace {

/// Prefetches the objects of the next records up to `watermark`, at least of one. Returns the seq of the last.
std::uint64_t prefetch_commits(const log& records, std::uint64_t watermark, const direct_store& objects) {
  std::array<std::string_view, direct_store::prefetched_max> keys;
  std::size_t count = 0;
  std::uint64_t seq = records.committed().seq;
  while (seq < watermark && count < keys.size() / 2) {
    for (const object_effect& each : records.at(++seq).record.effects) {
      if (count < keys.size() && each.ends_a_version()) keys[count++] = each.key.text();
    }
  }
  if (count > 1) objects.prefetch_commits(std::span{keys}.first(count));
  return seq;
}

}  // namespace

void core::welcomed(outgoing_link& link, const certified_peer& by, const bytes& frame, const step_context& at) {
  std::error_code error;
  const auto peer = decode_welcome(frame, cluster_, error);
  if (error == errc::wrong_cluster) note_difference({"cluster", cluster_, cluster_of(frame)}, {}, at);
  if (!peer) return malformed(link.connection(), at);
  note_difference({"chain", config_.chain, peer->chain}, peer->from, at);
  if (!may_be(by, peer->from.node)) {
    note_difference({"certificate", 0, static_cast<std::uint64_t>(by.role)}, peer->from, at);
    return drop_opened(link, at);
  }
  const auto feed = std::find_if(feeds_.begin(), feeds_.end(), [&](const learner_feed& f) { return &f.path == &link; });
  if (feed != feeds_.end()) return note_reached(*feed, peer->from, at);
  const replica_id& expected = &link == &successor_ ? view_.replicas[position_ + 1].id : view_.replicas.back().id;
  const bool other_epoch = peer->epoch != view_.epoch && !mutant(mutation::takes_other_epochs);
  if (peer->chain == config_.chain) {
    heard_of(peer->epoch, at);
    note_answer(*peer, at);
    note_release(peer->from, peer->speaks);
    if (asks_to_be_dropped()) return compare_logs(*peer, at);
  }
  const bool is_expected = peer->chain == config_.chain && !other_epoch && same_replica(peer->from, expected);
  if (is_expected && wants_feed()) {
    compare_with_chain(*peer, at);
    if (withholds_) return;
  }
  if (peer->status != reply_status::ok || !is_expected) {
    ++counters_.refused_epoch;
    return drop_opened(link, at);
  }
  if (&link == &successor_) return reconcile(*peer, at);
  // A tail that lacks committed records has lost its copy, and knows no watermark.
  if (!wants_feed() && peer->last.seq < log_.committed().seq) {
    if (follows_views()) note_failed(peer->from.node);
    return drop_opened(link, at);
  }
  link.welcomed();
  if (!wants_feed()) return;
  begin_settings(link.number(), link_role::learner, peer->speaks, at);
  if (!is_whole_) forget_all(at);
  offered_.emplace(peer->branches.value_or(std::vector<branch_point>{}));  // a tail of an older release sends none
  if (log_.last_seq() == 0 && peer->branches) follow_tail(at);
  parts_taken_ = 0;
  // Unlike any position, so that the first one on this stream is always reported.
  reported_ = {.last = {}, .parts = static_cast<std::uint64_t>(-1)};
}

/// Notes what an answer to a hello shows, whatever its status is.
void core::note_answer(const welcome& peer, const step_context& at) {
  const auto is_reading = [&](const member& m) {
    return peer.status == reply_status::busy && m.id.node == peer.from.node;
  };
  if (replication::is_replica(view_, peer.from) ||
      std::any_of(view_.replicas.begin(), view_.replicas.end(), is_reading))
    replica_answered_at_ = at.now;
  if (peer.from.node == config_.self.node) {
    if (rival_at_) return end_rivalry(peer.from.incarnation != config_.self.incarnation, at);
    // Another process of this node answered, so it is alive. It is not replaced while it holds the only copy.
    const bool is_rival =
        wants_feed() && view_.replicas.size() == 1 && peer.from.incarnation != config_.self.incarnation;
    if (is_rival && !std::exchange(told_contested_, true)) {
      at.out.deliver({event::kind::node_id_contested, view_.epoch, peer.from});
    }
    return;
  }
  note_answer_of(peer.from.node, at.now);
  // A later process of the tail's node is not the tail, so other replicas are still asked, too.
  if (same_replica(peer.from, view_.replicas.back().id)) feed_attempts_ = 0;
}

void core::reconcile(const welcome& peer, const step_context& at) {
  // The successor has lost its copy, which an earlier process of its name held. It is replaced.
  if (follows_views() && peer.last.seq < log_.committed().seq) {
    note_failed(peer.from.node);
    return drop_opened(successor_, at);
  }
  if (!log_.knows(peer.last) || peer.commit > peer.last.seq) {
    // The member holds records that this replica lacks, or lacks committed ones. Nothing is ever overwritten.
    if (!fenced_) at.out.deliver({event::kind::fenced, epoch(), peer.from});
    fenced_ = true;
    return drop_opened(successor_, at);
  }
  fenced_ = false;
  successor_.welcomed();
  if (peer.speaks < stream_version_with_settings) behind_ = {.takes = {}, .effects_max = effects_of_older_max};
  successor_speaks_ = peer.speaks;
  begin_settings(successor_.number(), link_role::predecessor, peer.speaks, at);
  note_refusal(peer, at);
  told_durable_ = 0;
  const std::uint64_t sent_before = sent_;
  if (!mutant(mutation::no_resend)) sent_ = peer.last.seq;
  if (sent_before > sent_) counters_.resent_records += sent_before - sent_;
  sent_weight_ = 0;
  for (std::uint64_t seq = log_.committed().seq + 1; seq <= sent_; ++seq) sent_weight_ += log_.at(seq).record.weight();
  advance_commit(peer.commit, at);
}

void core::send_records(const step_context& at) {
  while (successor_.can_send() && sent_ < log_.last_seq() && sent_weight_ < config_.link_bytes_max) {
    append_encoder records{scratch_, epoch(), sent_ + 1, successor_speaks_};
    while (sent_ < log_.last_seq() && records.count() < records_at_once()) {
      const record& next = log_.at(sent_ + 1).record;
      if (records.count() > 0 && records.size() + next.weight() > config_.append_bytes_max) break;
      const bool sends_suffixes = successor_speaks_ >= stream_version_with_large_records && has_appends(next);
      sends_suffixes ? records.add(with_suffixes(next)) : records.add(next);
      sent_weight_ += next.weight();
      ++sent_;
    }
    records.finish();
    ++counters_.append_frames;
    send(successor_.number(), at);
  }
}

/// Checks the values of the next record, and completes those of its appends.
bool core::admit(record& next, const step_context& at) {
  for (object_effect& effect : next.effects) {
    if (effect.is_suffix) {
      stored before = at.objects.fetch(effect.key.text());
      // The store may have this very record from an earlier attempt, which failed.
      if (before.value && before.version == next.version()) {
        before.value = before.value->slice(0, effect.kept);
        before.checksum = detail::crc32c(*before.value);
      }
      if (!make_whole(effect, before, appends_)) return false;
    } else if (effect.what == object_effect::kind::put && detail::crc32c(effect.value) != effect.checksum) {
      return false;
    }
  }
  return true;
}

void core::handle_append(const connection& from, const bytes& frame, const step_context& at) {
  const bool feeds_me = is_learner() && is_whole_ && from.number == to_tail_.number();
  if (from.number != predecessor_ && !feeds_me && !mutant(mutation::no_seq_check)) return malformed(from, at);
  auto records = decode_append(frame, value_size_in_log_max(), std::move(arrived_), at.direct != nullptr);
  if (!records) return malformed(from, at);
  if (feeds_me) follow_tail(at);
  std::size_t prefetched = 0;
  for (std::size_t i = 0; i < records->size(); ++i) {
    if (i == prefetched && at.direct != nullptr) prefetched += at.direct->prefetch(std::span{*records}.subspan(i));
    record& next = (*records)[i];
    if (is_again_ && next.seq <= log_.last_seq()) continue;  // taken before the store failed
    if (!admit(next, at)) {
      ++counters_.checksum_mismatches;
      return drop(from, at);
    }
    // R4: take only the very next record, from the predecessor, in this epoch. Missing records are sent again over a
    // new link.
    if (!mutant(mutation::no_seq_check) && next.seq != log_.last_seq() + 1) return malformed(from, at);
    if (mutant(mutation::no_seq_check)) next.seq = log_.last_seq() + 1;
    ++counters_.appended_records;
    take(std::move(next), {}, at);
  }
  records->clear();
  arrived_ = *std::move(records);
}

void core::take(record&& next, detail::short_list<asker> waiting, const step_context& at) {
  // R5: only the tail commits. Once it has opened, it commits at once.
  const bool is_committing_tail = is_tail() && opening_.commits() && !waits_for_disks();
  const bool commits = is_committing_tail || (mutant(mutation::commit_in_the_middle) && has_predecessor());
  const std::uint64_t seq = next.seq;
  ARTILLERY_INVARIANT(seq == log_.last_seq() + 1);
  if (needs_long_form(next, at)) next = in_long_form(std::move(next));
  if (is_head() && at.direct != nullptr) at.direct->prefetch({&next, 1});
  // Readers on other threads must not see one effect committed while another one is missing.
  const bool passes = commits && log_.empty() && next.effects.size() <= 1;
  if (at.direct == nullptr) note_former(next, at);
  // The store comes first: a write that it does not take must change nothing.
  apply(next, passes, at);
  if (!mutant(mutation::sessions_at_head_only) || is_head()) sessions_.apply(next);
  if (disk_.on_disk()) {
    // With an engine, only the engine knows what it has.
    if (!disk_.has_engine() && disk_.notes_commit(commit_)) keep(kept_committed{commit_}, at);
    // At a restart, an engine or a copy may already have a later version of the object.
    const bool has_former = !disk_.has_engine() && (!disk_copy_.is_under_way() || mutant(mutation::suffix_beside_copy));
    if (has_former && has_appends(next)) {
      keep(kept_record{in_long_form(with_suffixes(next))}, at);
    } else if (has_short_deadlines(next)) {
      keep(kept_record{in_long_form(next)}, at);
    } else {
      kept_item kept = kept_record{std::move(next)};
      keep(kept, at);
      next = std::get<kept_record>(std::move(kept)).record;
    }
    disk_.holds(seq);
    disk_.took_record(at.now);
    hurry_disk_copy(next);
  }
  if (passes) {
    log_.pass(next);
    commit_ = seq;
    note_committed(next, at);
    for (const asker& who : waiting) answer_record(who, next, at);
    return;
  }
  if (mutant(mutation::commit_before_tail) && is_head()) {
    for (const asker& who : waiting) answer_record(who, next, at);
    waiting.clear();
  }
  log_.append({.record = std::move(next), .arrived = at.now, .waiting = std::move(waiting)});
  if (commits) return advance_commit(seq, at);
  if (!disk_.on_disk()) commit_durable(at);  // no report of a disk follows
}

void core::handle_ack(const connection& from, const bytes& frame, const step_context& at) {
  const auto ack = decode_ack(frame);
  if (!ack || !has_successor() || from.number != successor_.number() || ack->watermark > sent_) {
    return malformed(from, at);
  }
  if (ack->tail_opened) tail_opened_ = true;
  advance_commit(ack->watermark, at);
}

/// The tail tells the head directly what it has committed, since clients wait for the answers of the head. An
/// acknowledgement takes a step for each replica between them.
void core::tell_head(const step_context& at) {
  if (position_ < 2) return;
  accepted_link* const head = accepted_.find(head_);
  if (head == nullptr || head->told >= commit_ || head->version < stream_version_with_told_head) return;
  if (!same_replica(head->from, view_.replicas.front().id)) return;
  head->told = commit_;
  encode_committed(scratch_, epoch(), commit_);
  send(head_, at);
}

void core::advance_commit(std::uint64_t watermark, const step_context& at) {
  if (watermark <= commit_) return;
  ARTILLERY_INVARIANT(watermark <= log_.last_seq());
  progress_at_ = at.now;
  std::uint64_t prefetched = commit_;
  while (commit_ < watermark) {
    if (commit_ == prefetched && at.direct != nullptr) prefetched = prefetch_commits(log_, watermark, *at.direct);
    const auto [next, arrived, waiting] = log_.commit_front();
    ++commit_;
    if (commit_ <= sent_) sent_weight_ -= next.weight();
    // If this watermark commits several records of an object, commit only the newest: that ends every older version.
    for (const object_effect& effect : next.effects) {
      if (mutant(mutation::keeps_old_versions)) continue;
      const bool is_newest = dirty_.commit_newest(effect.key, commit_, watermark);
      if (!is_newest && !mutant(mutation::drops_version_early)) continue;
      commit_object(effect, next, at);
      if (!is_newest) dirty_.commit(effect.key, commit_);
    }
    for (const asker& who : waiting) answer_record(who, next, at);
    note_committed(next, at);
  }
}

}  // namespace artillery::replication
