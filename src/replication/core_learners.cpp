// Learners: the tail synchronises and promotes them. They receive a checkpoint first, then the log in order (R4, R9 and
// R11 of docs/internals/replication.md). The tail's side comes first, then the learner's.
#include <algorithm>
#include <iterator>
#include <utility>

#include "base/assert.hpp"
#include "base/codec/crc32c.hpp"
#include "replication/core.hpp"
#include "replication/mutant.hpp"
#include "replication/views/next_view.hpp"
#include "replication/wire/record_limits.hpp"

namespace artillery::replication {
namespace {

constexpr std::size_t candidates_max = 32;
/// The tail stops committing to promote a learner only if the learner lags by fewer records than this.
constexpr std::uint64_t lag_max = 256;

/// Whether a record after `seq` is larger than a replica that speaks this version takes.
bool has_large_record(const log& records, std::uint64_t seq, std::uint8_t speaks) {
  if (speaks >= stream_version_with_large_records) return false;
  const auto is_large = [speaks](const record& each) { return !takes_record(effects_of_version(speaks), each); };
  while (seq < records.committed().seq) {
    const std::vector<record> some = records.committed_after(seq);
    if (std::any_of(some.begin(), some.end(), is_large)) return true;
    seq += some.size();
  }
  while (seq < records.last_seq()) {
    if (is_large(records.at(++seq).record)) return true;
  }
  return false;
}

}  // namespace

// --- which nodes join ---

learner_feed* core::feed_of(const replica_id& who) noexcept {
  const auto found = std::find_if(feeds_.begin(), feeds_.end(), [&](const learner_feed& f) { return f.id == who; });
  return found == feeds_.end() ? nullptr : &*found;
}

/// Of two processes of one node, the later one counts. A process that has served before is the earlier one. The later
/// one has to ask again in each epoch. Until it does, the earlier one is not admitted.
void core::note_newcomer(const hello& peer, time_point now) {
  std::erase_if(newcomers_, [&](const node_since& of) {
    return of.since + 2 * config_.silence_max <= now || (peer.former == 0 && of.who == peer.from.node);
  });
  if (peer.former != 0) return;
  if (newcomers_.size() == candidates_max) newcomers_.erase(newcomers_.begin());
  newcomers_.push_back({peer.from.node, now});
}

void core::note_candidate(const hello& peer, time_point now) {
  const bool has_later =
      std::any_of(newcomers_.begin(), newcomers_.end(), [&](const node_since& of) { return of.who == peer.from.node; });
  if (peer.former != 0 && has_later) return;
  const bool is_old = std::any_of(candidates_.begin(), candidates_.end(), [&](const candidate& c) {
    const bool are_alike = c.who.id.node == peer.from.node && c.has_served == (peer.former != 0);
    return are_alike && c.who.id.incarnation > peer.from.incarnation;
  });
  if (is_old) return;
  std::erase_if(candidates_, [&](const candidate& c) { return c.who.id.node == peer.from.node; });
  if (candidates_.size() == candidates_max) candidates_.erase(candidates_.begin());
  candidates_.push_back({.who = {peer.from, peer.at}, .heard_at = now, .has_served = peer.former != 0});
}

/// Begins a tail's epoch. A replica that was the tail before continues from where its learners stand.
void core::begin_feeding(time_point now) {
  std::vector<learner_feed> before = std::exchange(feeds_, {});
  candidates_.clear();
  std::erase_if(newcomers_, [&](const node_since& of) {
    return std::any_of(view_.learners.begin(), view_.learners.end(),
                       [&](const member& each) { return each.id.node == of.who; });
  });
  for (const member& each : view_.learners) {
    const auto known =
        std::find_if(before.begin(), before.end(), [&](const learner_feed& f) { return f.id == each.id; });
    feeds_.push_back({.id = each.id,
                      .since = now,
                      .path = link_to(each),
                      .sessions = {},
                      .next_from = {},
                      .objects = {},
                      .frames = {}});
    if (known == before.end()) continue;
    feeds_.back().position = known->position;
    feeds_.back().version = known->version;
    if (known->path.to() != each.at) continue;
    feeds_.back().path = known->path;
    feeds_.back().is_reached = known->is_reached;
  }
}

void core::stop_feeding() {
  feeds_.clear();
  candidates_.clear();
}

void core::handle_position(const connection& from, const bytes& frame, const step_context& at) {
  const auto position = decode_position(frame);
  const auto feed =
      std::find_if(feeds_.begin(), feeds_.end(), [&](const learner_feed& f) { return f.stream == from.number; });
  if (!position || feed == feeds_.end() || position->parts > feed->parts_sent) return malformed(from, at);
  feed->parts_taken = position->parts;
  if (feed->state == learner_feed::phase::away) return place(*feed, *position);
  if (feed->state != learner_feed::phase::records || feed->parts_taken < feed->parts_sent) return;
  if (position->last.seq > feed->sent) return malformed(from, at);
  feed->confirmed(position->last.seq);
  feed->synced = std::max(feed->synced, position->synced);
}

/// Decides how a learner that has just connected continues. If all that it lacks is in memory here, these records
/// follow. Otherwise the learner begins anew.
void core::place(learner_feed& feed, const learner_position& stands) const {
  if (!log_.can_continue(stands.last) || has_large_record(log_, stands.last.seq, feed.version)) {
    feed.state = learner_feed::phase::waits;
    feed.position = 0;
    return;
  }
  feed.state = learner_feed::phase::records;
  feed.sent = stands.last.seq;
  feed.position = stands.last.seq;
  feed.synced = stands.synced;
}

/// Returns the branch points for the welcome to this peer, if it needs them and can read them.
std::optional<std::vector<branch_point>> core::branches_for(const hello& peer) const {
  const bool needs_them = peer.role == link_role::learner && peer.epoch == view_.epoch && is_tail();
  if (!needs_them || peer.speaks < stream_version_with_branches) return std::nullopt;
  return branches_.points();
}

// --- synchronisation ---

void core::feed_learners(const step_context& at) {
  for (learner_feed& feed : feeds_) {
    const bool is_settled = log_.empty() || waits_for_disks();
    try {
      if (feed.state == learner_feed::phase::waits && opening_.commits() && is_settled) begin_checkpoint(feed, at);
      if (feed.state == learner_feed::phase::checkpoint) send_parts(feed, at);
    } catch (const store_failure&) {
      expel(feed, at);
    }
    if (feed.state == learner_feed::phase::records) send_backlog(feed, at);
  }
  tell_refusals(at);
}

void core::begin_checkpoint(learner_feed& feed, const step_context& at) {
  ++counters_.checkpoints;
  feed.state = learner_feed::phase::checkpoint;
  if (!mutant(mutation::checkpoint_without_sessions)) feed.sessions = sessions_.rows();
  for (session_row& row : feed.sessions) drop_large_outcomes(effects_of_version(feed.version), row);
  feed.next_part = 0;
  feed.next_from.clear();
  feed.parts = at.objects.parts();
  // With a disk there are records that are not committed yet. They follow the checkpoint. The sessions already include
  // them, and count each record only once.
  feed.sent = log_.committed().seq;
  feed.position = log_.committed().seq;  // the records after this one stay in memory
  feed.told = 0;
  ++feed.parts_sent;
  encode(scratch_, epoch(), checkpoint_part{.base = log_.committed(), .sessions = {}, .objects = {}});
  send(feed.stream, at);
}

/// Returns the next frame of a checkpoint. Nothing while the objects for it are being copied.
std::optional<checkpoint_part> core::next_part(learner_feed& feed, const step_context& at) {
  checkpoint_part part;
  std::size_t weight = 0;
  const auto fill = [&](auto& from, auto& into) {
    while (!from.empty() && into.size() < checkpoint_items_max) {
      weight += weight_of(from.front());
      if (!into.empty() && weight > config_.append_bytes_max) break;
      into.push_back(std::move(from.front()));
      from.pop_front();
    }
  };
  if (!feed.sessions.empty()) {
    part.what = checkpoint_part::stage::sessions;
    fill(feed.sessions, part.sessions);
    return part;
  }
  if (feed.copying != 0) return std::nullopt;
  if (feed.objects.empty() && feed.next_part < at.objects.parts()) {
    feed.copying = next_copy_++;
    at.out.copy({feed.copying, feed.next_part, std::exchange(feed.next_from, {}), commit_});
    return std::nullopt;
  }
  part.what = feed.objects.empty() ? checkpoint_part::stage::end : checkpoint_part::stage::objects;
  fill(feed.objects, part.objects);
  return part;
}

void core::copied(copy_id which, copied_range result) {
  if (disk_copy_.copying == which) return disk_copy_.take(std::move(result));
  if (backup_ && backup_->copying == which) return backup_->take(std::move(result));
  const auto feed =
      std::find_if(feeds_.begin(), feeds_.end(), [&](const learner_feed& f) { return f.copying == which; });
  if (feed == feeds_.end()) return;
  feed->copying = 0;
  feed->objects.assign(std::make_move_iterator(result.objects.begin()), std::make_move_iterator(result.objects.end()));
  if (!result.rest) ++feed->next_part;
  if (result.rest) feed->next_from = std::move(*result.rest);
}

void core::copy_failed(copy_id which, const step_context& at) {
  if (disk_copy_.copying == which) return disk_copy_.end();
  if (backup_ && backup_->copying == which) return end_backup(errc::store_failed, at);
  const auto feed =
      std::find_if(feeds_.begin(), feeds_.end(), [&](const learner_feed& f) { return f.copying == which; });
  if (feed != feeds_.end()) expel(*feed, at);
}

/// Makes the next view leave out the learner. It begins anew after a pause that grows each time.
void core::expel(learner_feed& feed, const step_context& at) {
  ++counters_.learners_expelled;
  feed.lags = true;
  feed.position = 0;
  if (feed.stream != 0) drop(connection::stream(feed.stream), at);
}

void core::send_parts(learner_feed& feed, const step_context& at) {
  while (feed.takes_parts()) {
    const std::optional<checkpoint_part> part = next_part(feed, at);
    if (!part) return;
    ++feed.parts_sent;
    encode(scratch_, epoch(), *part);
    send(feed.stream, at);
    if (part->what != checkpoint_part::stage::end) continue;
    feed.state = learner_feed::phase::records;
    return;
  }
}

void core::send_backlog(learner_feed& feed, const step_context& at) {
  while (!feed.congested && feed.sent < log_.last_seq() && feed.in_flight < config_.link_bytes_max) {
    const std::uint64_t first = feed.sent + 1;
    const bool are_committed = first <= log_.committed().seq;
    const auto committed = are_committed ? log_.committed_after(feed.sent) : std::vector<record>{};
    const std::uint64_t end = are_committed ? first + committed.size() : log_.last_seq() + 1;
    append_encoder records{scratch_, epoch(), first, feed.version};
    for (std::uint64_t seq = first; seq < end && records.count() < append_records_max; ++seq) {
      const record& next = are_committed ? committed[static_cast<std::size_t>(seq - first)] : log_.at(seq).record;
      if (records.count() > 0 && records.size() + next.weight() > config_.append_bytes_max) break;
      records.add(next);
    }
    records.finish();
    feed.sends(records.count(), records.size());
    ++counters_.append_frames;
    send(feed.stream, at);
  }
  const std::uint64_t committed = std::min(commit_, feed.sent);
  if (feed.told >= committed || feed.congested) return;
  feed.told = committed;
  encode_committed(scratch_, epoch(), committed);
  send(feed.stream, at);
}

/// R11: drops old records that no learner needs. If the others are still too large, the slowest learner is expelled by
/// the next view and begins anew after a pause. So no learner ever misses a record.
void core::trim_log(const step_context& at) {
  // A part of the limit is for records that no learner needs. A replica that returns soon may need them.
  constexpr std::size_t recent_part = 8;
  const std::size_t recent_max = config_.backlog_bytes_max / recent_part;
  if (log_.recent_weight() <= recent_max) return;
  std::uint64_t needed_after = commit_;
  learner_feed* slowest = nullptr;
  for (learner_feed& feed : feeds_) {
    if (!feed.has_claim() || feed.position > needed_after) continue;
    needed_after = feed.position;
    slowest = &feed;
  }
  log_.trim(needed_after, recent_max);
  if (slowest == nullptr || log_.weight_after(needed_after) <= config_.backlog_bytes_max) return;
  expel(*slowest, at);
}

// --- the way to a learner ---

/// Connects to the learners that are connected to this tail and have not answered yet. As replicas they must accept
/// connections at their addresses. Otherwise the chain would stop until it drops them again.
void core::reach_learners(const step_context& at) {
  for (learner_feed& feed : feeds_) {
    if (feed.is_reached || feed.stream == 0) continue;
    tend(feed.path, at);
    const bool is_reported = std::count(unreachable_.begin(), unreachable_.end(), feed.id.node) > 0;
    if (is_reported || !seems_unreachable(feed, at.now)) continue;
    if (unreachable_.size() == view_replicas_max) unreachable_.erase(unreachable_.begin());
    unreachable_.push_back(feed.id.node);
    at.out.deliver(
        {.what = event::kind::learner_unreachable, .epoch = epoch(), .other = feed.id, .at = feed.path.to()});
  }
}

/// Whether a learner that is connected to this tail has not answered at its address for long. The address is probably
/// wrong or blocked.
bool core::seems_unreachable(const learner_feed& feed, time_point now) const noexcept {
  const std::optional<time_point> since = feed.path.down_since();
  const bool is_short = short_at_ && *short_at_ + 2 * config_.reconnect_max > now;
  const bool was_tried = since && *since != time_point::min();
  return !feed.is_reached && feed.stream != 0 && was_tried && *since + config_.failed_after <= now && !is_short;
}

/// Whether another node that could be admitted waits for the place of this learner.
bool core::is_wanted_by_others(const learner_feed& feed, time_point now) const {
  return std::any_of(candidates_.begin(), candidates_.end(), [&](const candidate& other) {
    const node_id& node = other.who.id.node;
    const bool is_barred = std::find(view_.kept_out.begin(), view_.kept_out.end(), node) != view_.kept_out.end();
    return node != feed.id.node && !is_barred && !repair_.kept_out_until(node, now);
  });
}

/// A process has answered at a learner's address.
void core::note_reached(learner_feed& feed, const replica_id& by, const step_context& at) {
  feed.is_reached = by.node == feed.id.node;
  if (feed.is_reached) std::erase(unreachable_, by.node);
  feed.path.close(at.now, random_, at.out);
}

// --- promotion ---

bool core::has_caught_up(const learner_feed& feed) const noexcept {
  if (mutant(mutation::learner_not_caught_up)) return feed.stream != 0;
  const bool is_complete = feed.parts_taken == feed.parts_sent || mutant(mutation::checkpoint_counts_early);
  const bool counts_disk = waits_for_disks() && !mutant(mutation::append_counts_held);
  const std::uint64_t holds = counts_disk ? feed.synced : feed.position;
  return feed.is_fed() && is_complete && holds >= opening_.frozen_last();
}

void core::tend_promotion(const step_context& at) {
  if (!managed_ || !is_tail() || proposal_) return;
  if (opening_.is_frozen()) {
    const learner_feed* const feed = promoting_ ? feed_of(*promoting_) : nullptr;
    if (feed != nullptr && has_caught_up(*feed)) {
      if (auto next = with_tail(view_, feed->id, opening_.is_open())) return propose(std::move(*next), at);
    }
    if (feed == nullptr || opening_.frozen_at() + config_.freeze_max <= at.now) thaw(at);
    return;
  }
  if (at.now < promote_at_ || at.now < propose_at_) return;
  const learner_feed* best = nullptr;
  for (const learner_feed& feed : feeds_) {
    const bool is_complete = feed.parts_taken == feed.parts_sent || mutant(mutation::checkpoint_counts_early);
    const bool is_near = feed.is_fed() && is_complete && feed.position + lag_max > log_.last_seq();
    if (!feed.is_reached || (!is_near && !mutant(mutation::learner_not_caught_up))) continue;
    // A learner whose disk is full would never catch up.
    if (best == nullptr || (waits_for_disks() && feed.synced > best->synced)) best = &feed;
  }
  if (best == nullptr) return;
  opening_.freeze(log_.last_seq(), at.now);
  promoting_ = best->id;
  ++counters_.freezes;
  tend_promotion(at);
}

// --- as a learner ---

/// R15: handles the tail's welcome, whether it admits this node or not. So a spare raises its alarm at once, too.
void core::compare_with_chain(const welcome& of_tail, const step_context& at) {
  if (!of_tail.branches || !disk_.on_disk()) return;
  const branch_history of_chain{*of_tail.branches};
  if (of_chain.has_committed(known_committed(), of_tail.last) && !of_chain.has_parted_from(branches_, log_.last()))
    return;
  if (save_unshared(of_chain, of_tail.last, at)) forget_all(at);
}

/// This log is a part of the tail's from now on, so it has the same branch points.
void core::follow_tail(const step_context& at) {
  if (!offered_) return;
  const bool differs = *offered_ != branches_;
  branches_ = *std::exchange(offered_, std::nullopt);
  if (differs) keep(kept_branches{branches_.points()}, at);
}

/// R15: saves what the chain lacks, before the log is erased. Returns false if that is impossible. This node then
/// stays out of the chain.
bool core::save_unshared(const branch_history& of_chain, const version& at_tail, const step_context& at) {
  if (!disk_.on_disk() || mutant(mutation::erases_unshared_data)) return true;
  if (of_chain.has_committed(known_committed(), at_tail) && !of_chain.has_parted_from(branches_, known_committed())) {
    if (auto end = of_chain.left_out(log_, branches_, at_tail, view_.epoch)) keep(*std::move(end), at);
    return true;
  }
  if (!disk_.has_engine()) {
    keep(kept_aside{known_committed()}, at);
    return true;
  }
  drop_opened(to_tail_, at);
  withholds_ = true;
  at.out.deliver({event::kind::not_serving, view_.epoch, {}});
  return false;
}

void core::forget_all(const step_context& at) {
  log_.restart({});
  sessions_.clear();
  dirty_.clear();
  lifetimes_.clear();
  at.objects.clear();
  commit_ = 0;
  read_back_ = 0;
  found_committed_ = {};
  is_whole_ = true;
  parts_taken_ = 0;
  disk_copy_.end();
  keep(kept_nothing{}, at);
  disk_.holds_nothing();
  keep_branches(at);
}

void core::handle_checkpoint(const connection& from, const bytes& frame, const step_context& at) {
  auto part = decode_checkpoint(frame, value_size_in_log_max());
  if (!part || !is_learner() || from.number != to_tail_.number()) return malformed(from, at);
  const bool begins = part->what == checkpoint_part::stage::begin;
  if (begins == !is_whole_) return malformed(from, at);
  if (begins && !save_unshared(offered_ ? *offered_ : branches_, part->base, at)) return;
  ++parts_taken_;
  if (begins) {
    const std::uint64_t parts = parts_taken_;
    forget_all(at);
    follow_tail(at);
    parts_taken_ = parts;
    is_whole_ = false;
    objects_received_ = 0;
    checkpoint_base_ = part->base;
    keep(kept_checkpoint{checkpoint_base_}, at);
    if (disk_.has_engine()) keep(kept_elsewhere{}, at);
    keep_branches(at);
  }
  if (disk_.on_disk()) keep(kept_part{part->sessions, disk_.has_engine() ? std::vector<object>{} : part->objects}, at);
  for (session_row& row : part->sessions) sessions_.restore(std::move(row));
  for (const object& each : part->objects) {
    if (detail::crc32c(*each.newest.value) != each.newest.checksum) {
      ++counters_.checksum_mismatches;
      return drop(from, at);
    }
    if (at.direct != nullptr) {
      at.direct->write({each.key.text(), each.newest.version, &*each.newest.value, each.newest.checksum}, true);
    } else {
      at.objects.apply_committed(each.key.text(), each.newest);
    }
    if (is_reserved(each.key.text())) lifetimes_.note(each.key, each.newest, at.now);
    // The object may include the effect of a record after the checkpoint. So there is no version here for an earlier
    // watermark.
    if (!mutant(mutation::serves_before_checkpoint)) read_back_ = std::max(read_back_, each.newest.version.seq);
  }
  objects_received_ += part->objects.size();
  if (part->what != checkpoint_part::stage::end) return;
  log_.restart(checkpoint_base_);
  commit_ = checkpoint_base_.seq;
  static_cast<void>(disk_.notes_commit(commit_));  // the checkpoint says so
  is_whole_ = true;
  keep(kept_whole{}, at);
  disk_.holds(commit_);
}

void core::handle_committed(const connection& from, const bytes& frame, const step_context& at) {
  const auto watermark = decode_committed(frame);
  const bool may_be_told = is_learner() || (is_head() && has_tail_link());
  if (!watermark || !may_be_told || from.number != to_tail_.number() || *watermark > log_.last_seq()) {
    return malformed(from, at);
  }
  if (is_learner()) {
    follow_tail(at);
    return advance_commit(*watermark, at);
  }
  // At the head, the record stays until the acknowledgement arrives from the successor: the log limits what the other
  // replicas hold. Callers in this process wait for that, too. They would read at once, and the object is still dirty.
  for (std::uint64_t seq = commit_ + 1; seq <= *watermark; ++seq) {
    log_entry& entry = log_.at(seq);
    entry.waiting.erase_if([&](const asker& who) {
      if (who.stream != 0) answer_record(who, entry.record, at);
      return who.stream != 0;
    });
  }
}

void core::report_position(const step_context& at) {
  if (!to_tail_.can_send()) return;
  // Without reports the tail soon sends no more. Otherwise this process would hold in memory what a slow disk has not
  // written yet.
  if (disk_.unwritten() > config_.link_bytes_max) return;
  const version last = is_whole_ ? log_.last() : version{};
  // Nobody waits for the disk of a learner that has none.
  const std::uint64_t synced = disk_.on_disk() ? std::min(disk_.synced(), last.seq) : last.seq;
  const learner_position now{.last = last, .parts = parts_taken_, .synced = synced};
  if (now.last == reported_.last && now.parts == reported_.parts && now.synced == reported_.synced) return;
  reported_ = now;
  encode(scratch_, epoch(), now);
  send(to_tail_.number(), at);
}

}  // namespace artillery::replication
