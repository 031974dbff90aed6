#include "replication/views/disk_feed.hpp"

#include <algorithm>
#include <utility>

#include "replication/model/appends.hpp"

namespace artillery::replication {
namespace {

/// A checkpoint also makes the learner erase its copy, so it must save much. The log may include a partial copy, too.
bool is_copy_clearly_smaller(const log_batch& batch) noexcept {
  constexpr std::uint64_t factor = 4;
  constexpr std::uint64_t margin = std::uint64_t{1} << 20U;
  return batch.copy_bytes && batch.bytes_left > factor * *batch.copy_bytes + margin;
}

}  // namespace

bool disk_feed::begin(const version& last, std::uint8_t speaks, const log& records) noexcept {
  // Older releases take neither suffixes nor large records.
  if (speaks < stream_version_with_large_records || last.seq == 0 || last.seq >= records.committed().seq) return false;
  speaks_ = speaks;
  sent_ = last;
  confirmed_ = last.seq;
  return true;
}

disk_feed::outcome disk_feed::send(std::uint64_t stream, const log& records, copy_id& next_copy,
                                   const replica_step& step) {
  // In other modes the disk may lack committed records, or still have a log that this replica has erased.
  if (has_given_up_ || step.place.view().storage != storage_mode::disk) return outcome::needs_checkpoint;
  while (!unsent_.empty() && in_flight_ < step.config.link_bytes_max) send_frame(stream, step);
  if (records.can_continue(sent_)) {
    unsent_ = std::vector<record>{};
    return outcome::reached_memory;
  }
  if (!unsent_.empty() || reading_ != 0) return outcome::continues;
  if (sent_.seq >= records.committed().seq) return outcome::needs_checkpoint;  // disk and memory disagree
  reading_ = next_copy++;
  const bool has_log =
      step.out.read_log({reading_, sent_, records.committed().seq, step.config.link_bytes_max, cursor_});
  return has_log ? outcome::continues : outcome::needs_checkpoint;
}

void disk_feed::send_frame(std::uint64_t stream, const replica_step& step) {
  append_encoder some{step.scratch, step.place.epoch(), sent_.seq + 1, speaks_};
  for (; !unsent_.empty() && some.count() < append_records_max; unsent_.pop_back()) {
    const record& next = unsent_.back();
    if (some.count() > 0 && some.size() + next.weight() > step.config.append_bytes_max) break;
    some.add(next);
    sent_ = next.version();
    if (has_appends(next)) last_suffix_ = next.seq;
  }
  some.finish();
  unconfirmed_.push_back({sent_.seq, some.size()});
  in_flight_ += some.size();
  ++step.counters.append_frames;
  step.counters.records_from_disk += some.count();
  step.send_encoded(stream);
  encode_committed(step.scratch, step.place.epoch(), sent_.seq);
  step.send_encoded(stream);
}

void disk_feed::take(log_batch batch) {
  reading_ = 0;
  cursor_ = batch.next;
  has_given_up_ = batch.gap != log_gap::none;
  if (has_given_up_ || batch.records.empty()) return;
  // A learner's objects may be newer than its log, after a checkpoint or with an engine. It then cannot complete a
  // suffix, ends the stream, and returns with the record before it.
  const record& first = batch.records.front();
  const bool was_refused = std::exchange(is_first_batch_, false) && first.seq <= last_suffix_ && has_appends(first);
  has_given_up_ = was_refused || is_copy_clearly_smaller(batch);
  if (has_given_up_) return;
  unsent_ = std::move(batch.records);
  std::reverse(unsent_.begin(), unsent_.end());
}

bool disk_feed::confirm(std::uint64_t seq) {
  if (seq > sent_.seq) return false;
  confirmed_ = std::max(confirmed_, seq);
  auto end = unconfirmed_.begin();
  for (; end != unconfirmed_.end() && end->last <= seq; ++end) in_flight_ -= end->weight;
  unconfirmed_.erase(unconfirmed_.begin(), end);
  return true;
}

disk_feed disk_feed::after_loss() const {
  disk_feed next;
  next.last_suffix_ = last_suffix_;
  return next;
}

void disk_feed::hash(detail::state_hash& into) const {
  into.add(sent_.epoch).add(sent_.seq).add(confirmed_).add(in_flight_).add(reading_ != 0).add(unsent_.size());
  into.add(cursor_.segment).add(cursor_.offset).add(cursor_.seq);
  into.add(last_suffix_).add(is_first_batch_).add(has_given_up_);
}

}  // namespace artillery::replication
