#include "replication/register/acceptor.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "base/assert.hpp"
#include "base/state_hash.hpp"
#include "replication/register/register_mutant.hpp"
#include "replication/views/epoch_layout.hpp"
#include "replication/views/opening.hpp"

namespace artillery::replication {

namespace {

bool is_listed(const std::vector<member>& members, const replica_id& who) noexcept {
  return std::any_of(members.begin(), members.end(), [&who](const member& one) { return one.id == who; });
}

/// Renewals and reports describe the moment at which they are answered. So their answers are not prepared in advance.
bool is_answered_late(register_question what) noexcept {
  return what == register_question::renew || what == register_question::report;
}

}  // namespace

acceptor::acceptor(std::uint32_t cluster, voter_state durable, time_point started)
    : cluster_{cluster}, state_{std::move(durable)}, started_{started} {
  if (mutant(register_mutation::forgets_promise_on_restart)) state_.promised = state_.accepted;
  durable_ = state_;
  note_value();
}

void acceptor::write_anew(network_effects& out) {
  if (mutant(register_mutation::votes_by_what_it_read)) return;
  durable_.reset();
  if (writes_.empty()) persist(out);
}

void acceptor::receive(const connection& from, bytes_view datagram, time_point now, network_effects& out) {
  std::error_code error;
  auto question = decode_register_request(datagram, cluster_, error);
  if (!question) {
    ++counters_.malformed;
    return;
  }
  if (question->chain != state_.chain) {
    ++counters_.other_chain;
    return;
  }
  const std::size_t room = question->what == register_question::renew ? waiting_max / 2 : waiting_max;
  if (waiting_.size() >= room && !needs_no_write(*question)) {
    ++counters_.overflows;
    return;
  }
  take(from, std::move(*question), now, out);
}

void acceptor::take(const connection& from, register_request question, time_point now, network_effects& out) {
  register_reply answer = reply_to(question);
  answer.verdict = fence(question);
  if (answer.verdict == voter_verdict::later_term) answer.value = state_.basis;
  const bool is_for_us = answer.verdict == voter_verdict::yes;
  if (!is_for_us) ++counters_.strangers;
  if (is_for_us && leaps(question)) {
    ++counters_.malformed;
    return;
  }
  if (is_for_us && is_answered_late(question.what)) {
    if (!is_settled() && !needs_no_write(question)) {
      waiting_.push_back({last_, from, std::move(question), std::nullopt});
      return;
    }
    question.what == register_question::renew ? renew(question, answer, now) : report(question, answer, now);
    return send(from, answer, out);
  }
  if (is_for_us) {
    switch (question.what) {
      case register_question::identify:
        // Not a hand-over, which may never be chosen.
        answer.value = state_.basis.epoch == 0 ? state_.value : state_.basis;
        if (question.asks_features)
          answer.features = feature_drawn_epoch | feature_terms | feature_timed_epoch | feature_short_lease;
        break;
      case register_question::found:
        question.term == 0 ? found(question, answer) : begin_term(question, answer, now);
        break;
      case register_question::prepare: prepare(question, answer); break;
      case register_question::accept: accept(question, answer); break;
      case register_question::renew:
      case register_question::report: break;
    }
  }
  if (std::exchange(is_changed_, false)) persist(out);
  if (is_settled() || mutant(register_mutation::answers_before_persisted)) {
    send(from, answer, out);
  } else {
    waiting_.push_back({last_, from, std::move(question), std::move(answer)});
  }
}

void acceptor::completed(operation op, std::error_code error, time_point now, network_effects& out) {
  ARTILLERY_INVARIANT(!writes_.empty() && writes_.front().op == op);
  voter_state written = std::move(writes_.front().state);
  writes_.pop_front();
  if (error && !mutant(register_mutation::votes_after_failed_write)) return write_failed(now, out);
  durable_ = std::move(written);
  rewrite_at_.reset();
  rewrite_pause_ = rewrite_pause_min;
  while (!waiting_.empty() && waiting_.front().after <= op) {
    waiting_answer next = std::move(waiting_.front());
    waiting_.pop_front();
    if (next.answer) {
      send(next.to, *next.answer, out);
    } else {
      take(next.to, std::move(next.question), now, out);
    }
  }
}

void acceptor::write_failed(time_point now, network_effects& out) {
  ++counters_.failed_writes;
  if (!writes_.empty()) return;  // the next write includes this state
  rewrite_at_ = now + rewrite_pause_;
  rewrite_pause_ = std::min(2 * rewrite_pause_, rewrite_pause_max);
  std::deque<waiting_answer> waiting = std::exchange(waiting_, {});
  if (!durable_) return;
  state_ = *durable_;
  note_value();
  for (waiting_answer& each : waiting) {
    if (!each.answer) take(each.to, std::move(each.question), now, out);
  }
}

void acceptor::expire(time_point now, network_effects& out) {
  if (rewrite_at_ && *rewrite_at_ <= now && writes_.empty()) persist(out);
}

std::optional<time_point> acceptor::next_deadline() const noexcept {
  return writes_.empty() ? rewrite_at_ : std::nullopt;
}

/// Whether a ballot is too far above all promises to be real. Such a ballot comes from a damaged datagram or a faulty
/// sender. Each one that is dropped raises the limit by `leap_max`, in case other voters have promised such a ballot:
/// then its proposer repeats the question until it is accepted.
bool acceptor::leaps(const register_request& question) noexcept {
  const std::uint64_t from = std::max(state_.promised.round, reach_);
  if (question.at.round <= from || question.at.round - from <= leap_max) return false;
  if (mutant(register_mutation::promises_any_round)) return false;
  reach_ = from + leap_max;
  return true;
}

/// Whether this is a renewal or a report that the state on disk answers, even while a write is in progress.
bool acceptor::needs_no_write(const register_request& question) const noexcept {
  if (!durable_ || !is_answered_late(question.what) || fence(question) != voter_verdict::yes) return false;
  if (have_same_vote(*durable_, state_) || mutant(register_mutation::reports_unwritten_vote)) return true;
  return question.what == register_question::renew &&
         renews_during_write(*durable_, state_, question.asker, question.epoch);
}

/// Returns yes if the question is meant for this voter.
voter_verdict acceptor::fence(const register_request& question) const noexcept {
  if (question.what == register_question::identify) return voter_verdict::yes;
  const bool is_of_this_chain = state_.is_founded() && question.genesis == state_.genesis;
  const bool is_behind = is_of_this_chain && question.term < state_.term;
  const bool ignores_term =
      mutant(question.what == register_question::found ? register_mutation::takes_earlier_term
                                                       : register_mutation::messages_without_term);
  if (is_behind && !ignores_term) return voter_verdict::later_term;
  const bool is_this_life =
      question.voter == state_.self.incarnation || mutant(register_mutation::votes_without_its_disk);
  if (!is_this_life) return voter_verdict::other_voter;
  if (question.what == register_question::found) return voter_verdict::yes;
  if (!state_.is_founded()) return voter_verdict::not_founded;
  if (!is_of_this_chain) return voter_verdict::other_genesis;
  const bool is_ahead = question.term > state_.term && !ignores_term;
  return is_ahead ? voter_verdict::earlier_term : voter_verdict::yes;
}

/// Takes the first view, in the lowest ballot. A chain is founded only when all voters have taken its first view. So a
/// voter without one in a founded chain has lost its disk. It cannot take that view again, since the view names its
/// former incarnation.
void acceptor::found(const register_request& question, register_reply& answer) {
  const view& first = question.value;
  if (state_.is_founded()) {
    if (question.genesis != state_.genesis) answer.verdict = voter_verdict::other_genesis;
    return;
  }
  const bool names_this_voter =
      is_listed(first.voters, state_.self) || mutant(register_mutation::votes_without_its_disk);
  const bool may_begin = begins_chain(first.epoch) || is_timed_epoch(first.epoch);
  if (first.chain != state_.chain || !may_begin || question.genesis != genesis_of(first) || !names_this_voter) {
    answer.verdict = voter_verdict::unfit;
    return;
  }
  state_.genesis = question.genesis;
  state_.value = first;
  answer.genesis = state_.genesis;
  changed();
}

/// Takes the first view of a later term. The asker knows that it was chosen. Ballots are compared within a term only,
/// so it is accepted in the lowest one. Leases of earlier terms were requested before anybody began this term. So its
/// beginning counts as a yes to every replica.
void acceptor::begin_term(const register_request& question, register_reply& answer, time_point now) {
  const view& first = question.value;
  if (state_.is_founded() && question.genesis != state_.genesis) {
    answer.verdict = voter_verdict::other_genesis;
    return;
  }
  if (question.term == state_.term && !mutant(register_mutation::takes_term_again)) return;
  const bool names_this_voter =
      is_listed(first.voters, state_.self) || mutant(register_mutation::votes_without_its_disk);
  if (question.genesis == 0 || first.chain != state_.chain || first.epoch != question.term || !names_this_voter) {
    answer.verdict = voter_verdict::unfit;
    return;
  }
  const bool was_voter = state_.is_founded();
  const bool keeps_ballot = mutant(register_mutation::keeps_ballot_across_terms) && state_.value == first;
  if (!keeps_ballot && !(was_voter && mutant(register_mutation::keeps_view_across_terms))) {
    state_.promised = {};
    state_.accepted = {};
    state_.value = first;
  }
  state_.genesis = question.genesis;
  state_.term = question.term;
  state_.basis = first;
  const bool is_silent =
      mutant(register_mutation::term_without_yes) || (was_voter && mutant(register_mutation::old_voters_without_yes));
  if (!is_silent) forgotten_ = now;
  answer.genesis = state_.genesis;
  answer.term = state_.term;
  changed();
}

void acceptor::prepare(const register_request& question, register_reply& answer) {
  if (question.at < state_.promised) {
    ++counters_.refusals;
    answer.verdict = voter_verdict::no;
    answer.at = state_.promised;
    return;
  }
  if (question.at > state_.promised) {
    state_.promised = question.at;
    ++counters_.promises;
    changed();
  }
  answer.at = state_.accepted;
  answer.value = state_.value;
}

void acceptor::accept(const register_request& question, register_reply& answer) {
  const bool is_promised_away = question.at < state_.promised && !mutant(register_mutation::accepts_below_promise);
  if (is_promised_away) {
    ++counters_.refusals;
    answer.verdict = voter_verdict::no;
    answer.at = state_.promised;
    return;
  }
  // Each ballot has only one view. What the genesis fixed never changes.
  const bool is_other_view = question.at == state_.accepted && question.value != state_.value;
  if (is_other_view || !is_same_register(question.value, state_.value) || question.value.voters.empty()) {
    answer.verdict = voter_verdict::unfit;
    return;
  }
  if (question.at == state_.accepted) return;
  if (mutant(register_mutation::yes_forgotten_on_accept) && question.value.epoch != state_.value.epoch) yeses_.clear();
  if (state_.term == 0) {
    const bool is_hand_over = !are_same_voters(question.value.voters, state_.voters());
    if (is_hand_over && state_.basis.epoch == 0) state_.basis = state_.value;
    if (!is_hand_over) state_.basis = {};
  }
  state_.promised = question.at;
  state_.accepted = question.at;
  state_.value = question.value;
  ++counters_.accepts;
  changed();
}

void acceptor::renew(const register_request& question, register_reply& answer, time_point now) {
  answer.epoch = durable_->value.epoch;
  // The voters of the next term decide whether the epoch of a hand-over is in force.
  const bool has_ended = durable_->has_hand_over() && !mutant(register_mutation::renews_hand_over);
  const bool is_in_force = (question.epoch == durable_->value.epoch && !has_ended) ||
                           (question.epoch < durable_->value.epoch && mutant(register_mutation::renews_older_epoch));
  const bool is_member = is_listed(durable_->value.replicas, question.asker) ||
                         mutant(register_mutation::renews_strangers) ||
                         (question.epoch < durable_->value.epoch && mutant(register_mutation::renews_older_epoch));
  if (!is_in_force || !is_member) {
    ++counters_.renewals_refused;
    answer.verdict = voter_verdict::no;
    return;
  }
  ++counters_.renewals;
  time_point date = now - backdating(question.length, state_.value);
  if (mutant(register_mutation::dates_without_drift))
    date -= gate_length(question.length, state_.value.drift_ppm) - question.length;
  note_yes(question.asker, question.epoch, date);
}

void acceptor::report(const register_request& question, register_reply& answer, time_point now) {
  ++counters_.reports;
  answer.at = state_.accepted;
  answer.epoch = state_.value.epoch;
  answer.quiet = quiet_before(question.epoch, question.whom, now);
}

void acceptor::note_yes(const replica_id& who, std::uint64_t epoch, time_point date) {
  // This yes replaces the replica's earlier ones to this epoch or a later one, since it counts wherever they did. It
  // takes the latest of their dates: a long lease may outlast a short one that follows it.
  const auto is_replaced = [&](const last_yes& earlier) { return earlier.who == who && earlier.epoch >= epoch; };
  for (const last_yes& each : yeses_) {
    if (is_replaced(each) && !mutant(register_mutation::keeps_last_date)) date = std::max(date, each.at);
  }
  std::erase_if(yeses_, is_replaced);
  yeses_.push_back({who, epoch, date});
  if (yeses_.size() <= yeses_max) return;
  forgotten_ = std::max(forgotten_, yeses_.front().at);
  yeses_.erase(yeses_.begin());
}

/// Returns the time since the last yes to any replica in `whom` for an epoch before `epoch`. An empty `whom` means all
/// replicas. What an earlier process of this voter answered is not known. So the start of this process counts as a yes
/// to every replica.
duration acceptor::quiet_before(std::uint64_t epoch, const std::vector<replica_id>& whom,
                                time_point now) const noexcept {
  time_point last = mutant(register_mutation::restart_forgets_yes) ? time_point{} : started_;
  if (mutant(register_mutation::start_counts_short)) last -= backdating(state_.value.lease / 20, state_.value);
  last = std::max(last, forgotten_);
  for (const last_yes& yes : yeses_) {
    const bool is_asked_for = whom.empty() || std::find(whom.begin(), whom.end(), yes.who) != whom.end();
    if (is_asked_for && yes.epoch < epoch) last = std::max(last, yes.at);
  }
  return std::max(now - last, duration::zero());
}

register_reply acceptor::reply_to(const register_request& question) const {
  register_reply answer;
  answer.what = question.what;
  answer.number = question.number;
  answer.chain = state_.chain;
  answer.genesis = state_.genesis;
  answer.term = state_.term;
  answer.voter = state_.self;
  return answer;
}

void acceptor::note_value() {
  has_first_view_ = genesis_of(state_.value) == state_.genesis;
}

void acceptor::persist(network_effects& out) {
  note_value();
  const std::array file{bytes::copy(encode_voter(state_))};
  writes_.push_back({++last_, state_});
  out.persist(last_, file);
}

void acceptor::send(const connection& to, const register_reply& answer, network_effects& out) {
  encode(scratch_, cluster_, answer);
  out.send(to, scratch_);
}

std::uint64_t acceptor::hash(time_point now) const {
  detail::state_hash h;
  h.add(encode_voter(state_)).add(started_, now).add(writes_.size()).add(durable_.has_value());
  h.add(rewrite_at_, now).add(reach_);
  for (const last_yes& yes : yeses_) {
    h.add(yes.who.node).add(yes.who.incarnation).add(yes.epoch).add(yes.at, now);
  }
  h.add(forgotten_, now);
  std::vector<std::byte> encoded;
  for (const waiting_answer& each : waiting_) {
    h.add(last_ - each.after).add(each.to.number).add(each.to.peer);
    encode(encoded, cluster_, each.question);
    h.add(encoded);
    h.add(each.answer.has_value());
    if (each.answer) encode(encoded, cluster_, *each.answer);
    h.add(encoded);
  }
  return h.value();
}

}  // namespace artillery::replication
