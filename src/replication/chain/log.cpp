#include "replication/chain/log.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"

namespace artillery::replication {

void log::append(log_entry&& next) {
  note_start(next.record.version());
  weight_ += next.record.weight();
  entries_.push_back(std::move(next));
}

void log::pass(const record& next) {
  ARTILLERY_INVARIANT(entries_.empty());
  note_start(next.version());
  recent_.push(next);
}

void log::note_start(const version& next) {
  if (!starts_.empty() && starts_.back().epoch == next.epoch) return;
  starts_.push_back(next);
  if (starts_.size() <= starts_max) return;
  epoch_before_ = starts_.front().epoch;
  starts_.pop_front();
}

log_entry log::commit_front() {
  ARTILLERY_INVARIANT(!entries_.empty());
  log_entry first = entries_.take_front();
  weight_ -= first.record.weight();
  recent_.push(first.record);
  return first;
}

void log::restart(const version& base) {
  backlog none;
  none.restart(base);
  continue_after(std::move(none));
}

void log::continue_after(backlog recent) {
  *this = {};
  recent_ = std::move(recent);
  epoch_before_ = committed().epoch;
}

bool log::can_continue(const version& from) const {
  if (from.seq == 0) return committed().seq == 0;
  return recent_.knows(from) || knows(from);
}

const log_entry& log::at(std::uint64_t seq) const {
  ARTILLERY_INVARIANT(holds(seq));
  return entries_[static_cast<std::size_t>(seq - committed().seq - 1)];
}

log_entry& log::at(std::uint64_t seq) {
  return const_cast<log_entry&>(std::as_const(*this).at(seq));  // NOLINT: *this is not const
}

bool log::knows(const version& which) const {
  if (which == committed()) return true;
  return holds(which.seq) && at(which.seq).record.epoch == which.epoch;
}

std::optional<bool> log::was_assigned_by(std::uint64_t seq, std::uint64_t epoch) const noexcept {
  ARTILLERY_INVARIANT(seq <= last_seq());
  const auto start = std::find_if(starts_.rbegin(), starts_.rend(), [&](const version& s) { return s.seq <= seq; });
  if (start != starts_.rend()) return start->epoch <= epoch;
  return epoch_before_ <= epoch ? std::optional{true} : std::nullopt;
}

void log::attach(std::uint64_t seq, const asker& who) {
  detail::short_list<asker>& waiting = at(seq).waiting;
  if (std::find(waiting.begin(), waiting.end(), who) != waiting.end()) return;
  if (waiting.size() == waiting_max)
    waiting.erase_if([&, oldest = waiting.front()](const asker& a) { return a == oldest; });
  waiting.push_back(who);
}

void log::forget(std::uint64_t stream) {
  for (std::size_t i = 0; i < entries_.size(); ++i)
    entries_[i].waiting.erase_if([&](const asker& a) { return a.stream == stream; });
}

/// Leaves out `starts_`: only session tokens need it, and runs that compare hashes use none.
void log::hash(detail::state_hash& into, time_point now) const {
  recent_.hash(into);
  into.add(entries_.size());
  for (std::size_t i = 0; i < entries_.size(); ++i) {
    const log_entry& entry = entries_[i];
    const record& r = entry.record;
    into.add(r.what).add(r.seq).add(r.epoch).add(r.session).add(r.number).add(r.lowest).add(r.result.applied);
    into.add(r.result.version.epoch).add(r.result.version.seq);
    into.add(r.effects.size());
    for (const object_effect& effect : r.effects) {
      into.add(effect.what).add(effect.key.view()).add(effect.value.view()).add(effect.checksum);
    }
    into.add(entry.waiting.size());
    for (const asker& who : entry.waiting) {
      into.add(who.stream).add(who.request);
      if (who.puts != 0) into.add(who.puts);
    }
    into.add(entry.arrived, now);
  }
}

}  // namespace artillery::replication
