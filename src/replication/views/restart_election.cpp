#include "replication/views/restart_election.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include "replication/mutant.hpp"

namespace artillery::replication {

restart_election::restart_election(const view& listed_in, const replica_id& self, const version& last,
                                   duration patience, time_point now)
    : epoch_{listed_in.epoch}, last_{last}, patience_{patience}, patient_until_{now + patience}, not_before_{now} {
  bool is_before = true;
  for (const member& each : listed_in.replicas) {
    if (each.id.node == self.node) is_before = false;
    if (each.id.node != self.node) peers_.push_back({.who = each, .is_before = is_before});
  }
}

endpoint restart_election::ask_next() {
  const auto awaited = std::find_if(peers_.begin(), peers_.end(), [](const peer& each) { return each.is_awaited; });
  const std::size_t next = awaited == peers_.end() ? turn_ : static_cast<std::size_t>(awaited - peers_.begin());
  asked_ = next;
  turn_ = (next + 1) % peers_.size();
  return peers_[next].who.at;
}

bool restart_election::is_urgent() const noexcept {
  // Each replica that serves proposes a view when it is asked. One proposal is enough.
  const auto may_serve = [](const peer& each) { return each.answers && !each.is_compared && !each.has_greeted; };
  return std::any_of(peers_.begin(), peers_.end(), [](const peer& each) { return each.is_awaited; }) &&
         std::none_of(peers_.begin(), peers_.end(), may_serve);
}

void restart_election::answered(const welcome& answer, time_point now) {
  // After a change of addresses, this may not be the replica that was asked.
  const auto from = std::find_if(peers_.begin(), peers_.end(),
                                 [&](const peer& each) { return each.who.id.node == answer.from.node; });
  if (from == peers_.end()) return;
  const bool is_listed = from->who.id == answer.from;
  const bool is_reading = answer.status == reply_status::busy;
  if (!is_listed && answer.epoch != epoch_ && !is_reading) return;
  if (asked_ == static_cast<std::size_t>(from - peers_.begin())) asked_.reset();
  from->is_awaited = false;
  from->is_reading = is_reading;
  if (is_reading) return;
  from->answers = true;
  from->last = is_listed && !mutant(mutation::shorter_log_restarts) ? answer.last : version{};
  const bool is_older = answer.speaks < stream_version_with_branches;
  from->is_compared = !is_listed || answer.status == reply_status::unsettled || (is_older && from->has_greeted);
  if (is_higher(from->last)) patient_until_ = std::max(patient_until_, now + patience_);
}

void restart_election::attempt_ended(time_point now) {
  if (!asked_) return;
  peer& silent = peers_[*std::exchange(asked_, std::nullopt)];
  silent.is_awaited = false;
  silent.answers = false;
  silent.is_reading = false;
  not_before_ = std::max(not_before_, now + duration{1});  // this step has no further look at the restart
}

void restart_election::greeted(const hello& by) {
  const auto from =
      std::find_if(peers_.begin(), peers_.end(), [&](const peer& each) { return each.who.id == by.from; });
  // Only the first hello counts. Otherwise a replica that cannot be reached would be awaited for ever.
  if (from == peers_.end() || std::exchange(from->has_greeted, true)) return;
  if (by.speaks < stream_version_with_branches) from->is_compared = true;  // it never tells its position
  from->is_awaited = !from->is_compared;
}

bool restart_election::is_higher(const version& last) const noexcept {
  return std::tie(last.epoch, last.seq) > std::tie(last_.epoch, last_.seq);
}

std::optional<time_point> restart_election::restarts_at() const noexcept {
  bool wins = true;
  for (const peer& each : peers_) {
    if (each.is_awaited || each.is_reading || (each.answers && is_higher(each.last))) return std::nullopt;
    const bool wins_tie = each.is_before && each.last == last_;
    const bool goes_first = each.is_before && mutant(mutation::shorter_log_restarts);
    wins = wins && each.is_compared && !is_higher(each.last) && !wins_tie && !goes_first;
  }
  return wins ? not_before_ : std::max(not_before_, patient_until_);
}

bool restart_election::proves_damage(const welcome& answer) const noexcept {
  const bool is_listed =
      std::any_of(peers_.begin(), peers_.end(), [&](const peer& each) { return each.who.id == answer.from; });
  // A log that ends in an earlier epoch proves nothing: it may be an older copy, from before its replica joined.
  return is_listed && answer.epoch == epoch_ && is_higher(answer.last) && answer.commit > last_.seq &&
         !mutant(mutation::shorter_log_restarts);
}

void restart_election::hash(detail::state_hash& into, time_point now) const {
  into.add(patient_until_, now).add(not_before_, now).add(turn_).add(asked_.value_or(peers_.size()));
  for (const peer& each : peers_) {
    into.add(each.is_awaited).add(each.has_greeted).add(each.is_compared).add(each.answers).add(each.is_reading);
    into.add(each.last.epoch).add(each.last.seq);
  }
}

}  // namespace artillery::replication
