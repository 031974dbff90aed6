#include "replication/views/learner_feeds.hpp"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <utility>

#include "replication/mutant.hpp"
#include "replication/store/store_failure.hpp"
#include "replication/wire/record_limits.hpp"

namespace artillery::replication {

namespace {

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

/// Decides how a learner that has just connected continues. If all that it lacks is in memory here, these records
/// follow. Otherwise they come from the disk, or the learner begins anew.
void place_learner(learner_feed& feed, const learner_position& stands, const ledger& data) {
  if (!data.log().can_continue(stands.last) || has_large_record(data.log(), stands.last.seq, feed.version)) {
    const bool tries_disk = feed.disk.begin(stands.last, feed.version, data.log());
    feed.state = tries_disk ? learner_feed::phase::from_disk : learner_feed::phase::waits;
    feed.position = 0;
    return;
  }
  feed.state = learner_feed::phase::records;
  feed.sent = stands.last.seq;
  feed.position = stands.last.seq;
  feed.synced = stands.synced;
}

void send_from_disk(learner_feed& feed, const ledger& data, copy_id& next_copy, const replica_step& step) {
  const disk_feed::outcome next = feed.disk.send(feed.stream, data.log(), next_copy, step);
  if (next == disk_feed::outcome::needs_checkpoint) feed.state = learner_feed::phase::waits;
  if (next != disk_feed::outcome::reached_memory) return;
  feed.state = learner_feed::phase::records;
  feed.sent = feed.disk.sent();
  feed.position = feed.disk.confirmed();
}

void send_checkpoint_base(learner_feed& feed, const ledger& data, const replica_step& step) {
  ++step.counters.checkpoints;
  feed.state = learner_feed::phase::checkpoint;
  if (!mutant(mutation::checkpoint_without_sessions)) feed.sessions = data.sessions().rows();
  for (session_row& row : feed.sessions) drop_large_outcomes(effects_of_version(feed.version), row);
  feed.next_part = 0;
  feed.next_from.clear();
  feed.parts = step.objects.parts();
  feed.objects_in_all = step.objects.size();
  // With a disk there are records that are not committed yet. They follow the checkpoint. The sessions already include
  // them, and count each record only once.
  feed.sent = data.log().committed().seq;
  feed.position = data.log().committed().seq;  // the records after this one stay in memory
  feed.told = 0;
  ++feed.parts_sent;
  step.send(feed.stream, checkpoint_part{.base = data.log().committed(), .sessions = {}, .objects = {}});
}

/// Returns the next frame of a checkpoint. Nothing while the objects for it are being copied.
std::optional<checkpoint_part> next_checkpoint_part(learner_feed& feed, const ledger& data, copy_id& next_copy,
                                                    const replica_step& step) {
  checkpoint_part part;
  std::size_t weight = 0;
  const auto fill = [&](auto& from, auto& into) {
    while (!from.empty() && into.size() < checkpoint_items_max) {
      weight += weight_of(from.front());
      if (!into.empty() && weight > step.config.append_bytes_max) break;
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
  if (feed.objects.empty() && feed.next_part < step.objects.parts()) {
    feed.copying = next_copy++;
    feed.erased = {};  // all records that were sent are committed, so this copy has their effects
    step.out.copy({feed.copying, feed.next_part, std::exchange(feed.next_from, {}), data.commit()});
    return std::nullopt;
  }
  part.what = feed.objects.empty() ? checkpoint_part::stage::end : checkpoint_part::stage::objects;
  fill(feed.objects, part.objects);
  feed.objects_sent += part.objects.size();
  if (!mutant(mutation::part_revives_erased)) feed.erased.remove_from(part.objects);
  if (feed.interleaves()) part.progress = checkpoint_progress{feed.copied(), feed.progress.remaining()};
  return part;
}

/// Writers are not slowed below their floor. So the records get the whole link before the backlog overflows.
bool are_records_urgent(const learner_feed& feed, const ledger& data, const replica_config& config) noexcept {
  return feed.in_flight != 0 && feed.is_saturated &&
         data.log().weight_after(feed.position) > config.backlog_bytes_max / 8 * 5;
}

void send_checkpoint_parts(learner_feed& feed, const ledger& data, copy_id& next_copy, const replica_step& step) {
  while (feed.takes_parts() && !are_records_urgent(feed, data, step.config)) {
    const std::optional<checkpoint_part> part = next_checkpoint_part(feed, data, next_copy, step);
    if (!part) return;
    ++feed.parts_sent;
    step.send(feed.stream, *part);
    if (part->what != checkpoint_part::stage::end) continue;
    feed.state = learner_feed::phase::records;
    feed.erased = {};
    feed.progress = {};
    return;
  }
}

/// `last`: the newest record, or the newest committed one.
void send_records_up_to(std::uint64_t last, learner_feed& feed, const ledger& data, const replica_step& step) {
  while (!feed.congested && feed.sent < last && feed.in_flight < step.config.link_bytes_max) {
    const std::uint64_t first = feed.sent + 1;
    const bool are_committed = first <= data.log().committed().seq;
    const auto committed = are_committed ? data.log().committed_after(feed.sent) : std::vector<record>{};
    const std::uint64_t end = are_committed ? first + committed.size() : data.log().last_seq() + 1;
    append_encoder records{step.scratch, step.place.epoch(), first, feed.version};
    for (std::uint64_t seq = first; seq < end && records.count() < append_records_max; ++seq) {
      const record& next = are_committed ? committed[static_cast<std::size_t>(seq - first)] : data.log().at(seq).record;
      if (records.count() > 0 && records.size() + next.weight() > step.config.append_bytes_max) break;
      records.add(next);
      if (!feed.is_fed()) feed.erased.note(next);
    }
    records.finish();
    feed.sends(records.count(), records.size());
    ++step.counters.append_frames;
    step.send_encoded(feed.stream);
  }
  feed.is_saturated = feed.sent < last;
}

/// Records and parts have separate limits for what is in flight, so neither starves the other.
void send_records_between_parts(learner_feed& feed, const ledger& data, const replica_step& step) {
  // A record of a session that the learner lacks would not enter its table.
  if (!feed.sessions.empty() && !mutant(mutation::records_before_sessions)) return;
  if (feed.interleaves() && feed.erased.weight() <= step.config.backlog_bytes_max)
    send_records_up_to(data.commit(), feed, data, step);
}

void send_backlog(learner_feed& feed, const ledger& data, const replica_step& step) {
  send_records_up_to(data.log().last_seq(), feed, data, step);
  const std::uint64_t committed = std::min(data.commit(), feed.sent);
  if (feed.told >= committed || feed.congested) return;
  feed.told = committed;
  encode_committed(step.scratch, step.place.epoch(), committed);
  step.send_encoded(feed.stream);
}

void measure_learner(learner_feed& feed, const ledger& data, const replica_step& step) {
  constexpr std::uint32_t million = 1'000'000;
  const std::uint64_t last = data.log().last_seq();
  feed.delay.update(feed.position >= feed.delay.target(), last, step.now);
  feed.progress.update(feed.is_fed() ? last - feed.position : million - feed.copied(million), step.now);
  // On a slow link, even a few records take longer than a freeze.
  const bool is_near = feed.is_near(last, step.config.freeze_max, step.now) &&
                       (feed.position >= last || feed.delay.is_below(step.config.freeze_max, step.now));
  if (is_near || !feed.is_fed()) feed.near_at = step.now;
  const bool stagnates = feed.near_at + progress_estimate::period <= step.now && !feed.progress.remaining();
  const std::size_t kept = feed.is_saturated ? data.log().weight_after(feed.position) : 0;
  // A learner has stalled if it reports no progress within this time and two of its fsyncs.
  // TCP alone pauses for 200 ms after a lost packet, and free writers fill the backlog in less than a second.
  const duration pause_max =
      std::max(step.config.freeze_max, feed.probation == duration{0} ? step.config.failed_after : duration{0});
  feed.throttle.update({.commit = data.commit(),
                        .position = feed.position,
                        .parts = feed.parts_taken,
                        .receiving_at = feed.receiving_at,
                        .is_awaited = feed.sent > feed.position || feed.is_saturated,
                        .is_healthy = feed.its_disk.is_fast() && feed.is_reached && !feed.stays_slow,
                        .falls_behind = stagnates || kept > step.config.backlog_bytes_max / 2,
                        .has_recovered = !feed.is_fed() && kept < step.config.backlog_bytes_max / 4,
                        .is_near = is_near,
                        .probation = feed.probation,
                        .shares_writers = step.config.is_one_of_many},
                       pause_max + 2 * feed.its_disk.sync_time(), step.now);
}

}  // namespace

void learner_feeds::begin_epoch(const link_table& links, const replica_step& step) {
  std::vector<learner_feed> before = std::exchange(feeds_, {});
  if (!step.place.is_tail()) return;
  for (const member& each : step.place.view().learners) {
    const auto known =
        std::find_if(before.begin(), before.end(), [&](const learner_feed& f) { return f.id == each.id; });
    if (known != before.end() && known->stream != 0) {
      feeds_.push_back(std::move(*known));
      continue;
    }
    feeds_.push_back({.id = each.id,
                      .since = step.now,
                      .path = links.link_to(each),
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

learner_feed* learner_feeds::find(const replica_id& who) noexcept {
  const auto found = std::find_if(feeds_.begin(), feeds_.end(), [&](const learner_feed& f) { return f.id == who; });
  return found == feeds_.end() ? nullptr : &*found;
}

const learner_feed* learner_feeds::find(const replica_id& who) const noexcept {
  const auto found = std::find_if(feeds_.begin(), feeds_.end(), [&](const learner_feed& f) { return f.id == who; });
  return found == feeds_.end() ? nullptr : &*found;
}

const learner_feed* learner_feeds::copying_on(std::uint64_t stream) const noexcept {
  const auto found = std::ranges::find(feeds_, stream, &learner_feed::stream);
  return found != feeds_.end() && found->is_copying() ? &*found : nullptr;
}

void learner_feeds::connected(std::uint64_t stream, const hello& peer, time_point now) noexcept {
  learner_feed& feed = *find(peer.from);
  feed.stream = stream;
  feed.opened_in = peer.epoch;
  feed.since = now;
  feed.near_at = now;
  feed.version = peer.speaks;
}

void learner_feeds::link_changed(std::uint64_t stream, link_state state) noexcept {
  for (learner_feed& feed : feeds_) {
    if (feed.stream != stream || feed.stream == 0) continue;
    if (state == link_state::congested) feed.congested = true;
    if (state == link_state::writable) feed.congested = false;
  }
}

void learner_feeds::lost(const accepted_link& link, const replica_step& step) {
  learner_feed* const found = find(link.from);
  if (found == nullptr || found->stream != link.key) return;
  learner_feed& feed = *found;
  if (feed.state == learner_feed::phase::checkpoint && !feed.lags)
    report_abandoned(feed, copy_failure::link_lost, step);
  const bool was_fed = feed.parts_sent > feed.parts_taken || feed.sent > feed.position;
  const bool gets_on = feed.is_fed() && feed.position > feed.stood;
  const bool refuses = link.version < stream_version_with_settings && was_fed && !gets_on;
  feed.refusals = refuses ? feed.refusals + 1 : 0;
  feed.stood = feed.position;
  feed.lost(step.now);
  if (feed.refusals < refusal::times_max || feed.lags) return;
  feed.lags = true;
  ++step.counters.learners_expelled;
}

void learner_feeds::send_refusals(const replica_step& step) {
  for (learner_feed& feed : feeds_) {
    if (feed.refusals < refusal::times_max) continue;
    feed.refusals = 0;
    step.out.deliver({.what = event::kind::value_refused, .epoch = step.place.epoch(), .other = feed.id});
  }
}

bool learner_feeds::on_position(std::uint64_t stream, const learner_position& position, const ledger& data,
                                time_point now) {
  const auto feed =
      std::find_if(feeds_.begin(), feeds_.end(), [&](const learner_feed& f) { return f.stream == stream; });
  if (feed == feeds_.end() || position.parts > feed->parts_sent) return false;
  feed->parts_taken = position.parts;
  feed->its_disk.report(position.sync_time, now);
  if (feed->state == learner_feed::phase::from_disk) return feed->disk.confirm(position.last.seq);
  if (feed->state == learner_feed::phase::away) {
    place_learner(*feed, position, data);
    return true;
  }
  // Until it has the first part of a checkpoint, it reports the log that the checkpoint replaces.
  if (feed->state == learner_feed::phase::waits || (feed->parts_sent > 0 && feed->parts_taken == 0)) return true;
  if (position.last.seq > feed->sent) return false;
  feed->confirmed(position.last.seq);
  feed->synced = std::max(feed->synced, position.synced);
  return true;
}

void learner_feeds::on_pong(std::uint64_t stream, time_point now) noexcept {
  for (learner_feed& feed : feeds_) {
    // Nobody waits for the slow link of a node that was dropped for being slow.
    if (feed.stream == stream && feed.probation == duration{0}) feed.receiving_at = now;
  }
}

bool learner_feeds::synchronise(learner_feed& feed, bool tail_commits, const ledger& data, copy_id& next_copy,
                                const replica_step& step) {
  if (feed.state == learner_feed::phase::from_disk && !feed.congested) send_from_disk(feed, data, next_copy, step);
  // The checkpoint would fail, after the learner has erased what may be the last intact copy.
  if (feed.state == learner_feed::phase::waits && data.is_damaged() && !mutant(mutation::copies_damaged_store))
    return false;
  const bool is_settled = data.log().empty() || step.place.waits_for_disks();
  try {
    if (feed.state == learner_feed::phase::waits && tail_commits && is_settled) send_checkpoint_base(feed, data, step);
    if (feed.state == learner_feed::phase::checkpoint) send_checkpoint_parts(feed, data, next_copy, step);
  } catch (const store_failure&) {
    return false;
  }
  if (feed.state == learner_feed::phase::checkpoint) send_records_between_parts(feed, data, step);
  // R3: records that may be uncommitted need a stream of this epoch.
  if (feed.is_fed() && (feed.opened_in == step.place.epoch() || mutant(mutation::takes_other_epochs)))
    send_backlog(feed, data, step);
  return true;
}

void learner_feeds::measure(const ledger& data, const replica_step& step) {
  for (learner_feed& feed : feeds_) {
    if (feed.is_fed() || feed.state == learner_feed::phase::checkpoint) measure_learner(feed, data, step);
  }
}

copy_failure learner_feeds::cause_of_lag(const learner_feed& feed, time_point now) noexcept {
  if (feed.stream == 0) return copy_failure::link_lost;
  if (!feed.interleaves()) return copy_failure::older_release;
  if (!feed.its_disk.is_fast()) return copy_failure::slow_disk;
  return feed.throttle.has_stalled(now) ? copy_failure::stalled : copy_failure::outrun;
}

void learner_feeds::report_abandoned(const learner_feed& feed, copy_failure cause, const replica_step& step) {
  step.out.deliver({.what = event::kind::copy_abandoned,
                    .epoch = step.place.epoch(),
                    .other = feed.id,
                    .own = step.config.backlog_bytes_max,
                    .at = feed.path.to(),
                    .cause = cause});
}

learner_feed* learner_feeds::awaiting(copy_id which) noexcept {
  const auto found =
      std::find_if(feeds_.begin(), feeds_.end(), [&](const learner_feed& f) { return f.copying == which; });
  return found == feeds_.end() ? nullptr : &*found;
}

void learner_feeds::copied(copy_id which, copied_range result) {
  learner_feed* const feed = awaiting(which);
  if (feed == nullptr) return;
  feed->copying = 0;
  feed->objects.assign(std::make_move_iterator(result.objects.begin()), std::make_move_iterator(result.objects.end()));
  if (!result.rest) ++feed->next_part;
  if (result.rest) feed->next_from = std::move(*result.rest);
}

learner_feed* learner_feeds::trim_log(ledger& data, const replica_config& config) {
  // A part of the limit is for records that no learner needs. A replica that returns soon may need them.
  constexpr std::size_t recent_part = 8;
  const std::size_t recent_max = config.backlog_bytes_max / recent_part;
  if (data.log().recent_weight() <= recent_max) return nullptr;
  std::uint64_t needed_after = data.commit();
  learner_feed* slowest = nullptr;
  for (learner_feed& feed : feeds_) {
    if (!feed.has_claim() || feed.position > needed_after) continue;
    needed_after = feed.position;
    slowest = &feed;
  }
  data.trim(needed_after, recent_max);
  if (slowest == nullptr || data.log().weight_after(needed_after) <= config.backlog_bytes_max) return nullptr;
  return slowest;
}

bool learner_feeds::seems_unreachable(const learner_feed& feed, const link_table& links,
                                      const replica_step& step) noexcept {
  const std::optional<time_point> since = feed.path.down_since();
  const bool was_tried = since && *since != time_point::min();
  return feed.is_to_be_reached() && was_tried && *since + step.config.failed_after <= step.now && !links.is_short(step);
}

void learner_feeds::report_if_unreachable(const learner_feed& feed, const link_table& links, const replica_step& step) {
  const bool is_reported = std::count(unreachable_.begin(), unreachable_.end(), feed.id.node) > 0;
  if (is_reported || !seems_unreachable(feed, links, step)) return;
  if (unreachable_.size() == view_replicas_max) unreachable_.erase(unreachable_.begin());
  unreachable_.push_back(feed.id.node);
  step.out.deliver(
      {.what = event::kind::learner_unreachable, .epoch = step.place.epoch(), .other = feed.id, .at = feed.path.to()});
}

void learner_feeds::note_reached(learner_feed& feed, const replica_id& by, const replica_step& step) {
  feed.is_reached = by.node == feed.id.node;
  if (feed.is_reached) std::erase(unreachable_, by.node);
  feed.path.close(step.now, step.random, step.out);
}

void learner_feeds::describe(replica_status& into, const ledger& data) const {
  for (const learner_feed& feed : feeds_) {
    const std::uint64_t lag = feed.is_fed() ? data.log().last_seq() - feed.position : 0;
    const bool is_reached = std::count(unreachable_.begin(), unreachable_.end(), feed.id.node) == 0;
    into.learners.push_back({feed.id, feed.stream != 0, feed.is_fed(), lag, feed.copied(), is_reached,
                             feed.progress.remaining(), feed.throttle.limit().has_value(), feed.objects_sent});
    if (feed.state != learner_feed::phase::from_disk) continue;
    into.learners.back().has_checkpoint = true;
    into.learners.back().copied = 100;
    into.learners.back().lag = data.log().last_seq() - feed.disk.confirmed();
  }
}

void learner_feeds::hash(detail::state_hash& into, time_point now) const {
  into.add(feeds_.size());
  for (const learner_feed& feed : feeds_) {
    into.add(feed.id.node)
        .add(feed.stream)
        .add(feed.opened_in)
        .add(feed.state)
        .add(feed.congested)
        .add(feed.lags)
        .add(feed.next_part);
    into.add(feed.copying != 0)
        .add(feed.sessions.size())
        .add(feed.objects.size())
        .add(feed.parts_sent)
        .add(feed.parts_taken)
        .add(feed.sent)
        .add(feed.position)
        .add(feed.told)
        .add(feed.synced)
        .add(feed.is_reached);
    into.add(feed.erased.weight()).add(feed.is_saturated);
    feed.throttle.hash(into, now);
    feed.disk.hash(into);
    if (!feed.is_reached) feed.path.hash(into, now);
  }
}

}  // namespace artillery::replication
