#include "replication/register/proposer.hpp"

#include <algorithm>
#include <utility>

#include "artillery/error.hpp"
#include "base/assert.hpp"
#include "base/codec/wire.hpp"
#include "base/state_hash.hpp"
#include "replication/register/register_mutant.hpp"
#include "replication/register/voter_state.hpp"

namespace artillery::replication {

proposer::proposer(const proposer_config& config, detail::random random)
    : config_{config},
      random_{random.fork("jitter")},
      voters_{detail::cluster_tag(config.cluster), config.chain, config.voters, config.paths},
      self_{config.node, 0},
      ballots_{config.node,
               mutant(register_mutation::ballots_without_incarnation) ? 0 : random.fork("incarnation").next(),
               config.voters.size(), config.contention},
      next_number_{random.fork("numbers").next()},
      polls_{config.resend, random.fork("polls").next()} {
  if (config.genesis != 0) voters_.learn(config.genesis, config.voters);
}

std::error_code proposer::check(const proposer_config& config) noexcept {
  const std::error_code fault = errc::invalid_configuration;
  if (config.node.is_none() || config.patience <= duration::zero() || config.resend.first <= duration::zero())
    return fault;
  if (config.genesis != 0) {
    if (config.voters.empty()) return fault;
    for (const member& one : config.voters) {
      if (one.id.incarnation == 0) return fault;
    }
  }
  return config.voters.empty() ? std::error_code{} : check(config.voters);
}

std::error_code proposer::check(const std::vector<member>& voters) noexcept {
  const std::error_code fault = errc::invalid_configuration;
  if (voters.empty() || voters.size() > view_replicas_max) return fault;
  for (std::size_t i = 0; i < voters.size(); ++i) {
    if (voters[i].id.node.is_none() || voters[i].at.is_none()) return fault;
    for (std::size_t k = 0; k < i; ++k) {
      if (voters[k].id.node == voters[i].id.node || voters[k].at == voters[i].at) return fault;
    }
  }
  return {};
}

void proposer::use_voters(std::vector<member> voters, time_point now, effects<register_event>& out) {
  ARTILLERY_INVARIANT(voters_.size() == 0);
  config_.voters = std::move(voters);
  use({detail::cluster_tag(config_.cluster), config_.chain, config_.voters, config_.paths});
  round_ = {};
  expire(now, out);
}

void proposer::ask(const replica_id& who, const authority_question& question, time_point now,
                   effects<register_event>& out) {
  self_ = who;
  const time_point deadline = now + config_.patience;
  const time_point latest = now + disk_patience_factor * std::min<duration>(config_.patience, std::chrono::hours{1});
  const bool is_poll =
      std::holds_alternative<authority_renew>(question) || std::holds_alternative<authority_quiet>(question);
  if (is_poll) {
    if (const auto oldest = polls_.make_room()) out.deliver(given_up{*oldest, false});
  }
  if (const auto* renewal = std::get_if<authority_renew>(&question)) {
    polls_.renew(who, *renewal, deadline);
  } else if (const auto* quiet = std::get_if<authority_quiet>(&question)) {
    polls_.ask_quiet(who, *quiet, deadline);
  } else if (questions_.size() == questions_max) {
    ++counters_.dropped;
    return out.deliver(given_up{std::visit([](const auto& one) { return one.id; }, question), false});
  } else if (const auto* read = std::get_if<authority_read>(&question)) {
    const bool joins = mutant(register_mutation::read_joins_ballot_under_way) && round_.what >= phase::prepare;
    questions_.add({.id = read->id, .deadline = deadline, .deadline_max = latest, .is_under_way = joins});
  } else if (const auto* cas = std::get_if<authority_cas>(&question)) {
    questions_.add({.id = cas->id,
                    .is_cas = true,
                    .expected = cas->expected,
                    .next = cas->next,
                    .deadline = deadline,
                    .deadline_max = latest});
  }
  expire(now, out);
}

void proposer::forget(question_id question) {
  polls_.cancel(question);
  questions_.cancel(question);
  drop_unneeded_round();
}

void proposer::receive(const connection& from, bytes_view datagram, time_point now, effects<register_event>& out) {
  const auto answer = voters_.take(datagram);
  if (!answer) {
    ++counters_.malformed;
    return;
  }
  if (learns_of_term(*answer, now, out)) return;
  const bool is_writing = answer->verdict == voter_verdict::writing;
  if (!is_writing && survey_ && survey_->take(*answer)) return go_on_surveying(now, out);
  const auto voter = voters_.find(answer->voter.node);
  // Two nodes have the same id, or a node listens at the address of another voter. So questions would not reach the
  // intended voter.
  if (const auto there = voters_.find_at(from.peer); there && there != voter && !config_.voters_move) {
    return monitor_.alarm(voter_alarm::kind::wrong_node, *there, answer->voter, answer->genesis, voters_, out);
  }
  if (!voter) return;
  voters_.heard(*voter, from);
  if (is_writing) {
    if (round_.what != phase::idle && answer->number == round_.number) on_writing(*voter, now);
    return;
  }
  const member& expected = voters_.voters()[*voter];
  // The question was meant for the voter that listened at this address before.
  if (answer->verdict == voter_verdict::other_voter && answer->voter.incarnation == expected.id.incarnation) return;
  if (answer->what != register_question::identify && voters_.is_known()) {
    monitor_.check(*voter, *answer, voters_, out);
    // In the chain's first term, a voter that never took the first view still has the incarnation that the view names.
    // It has promised and accepted nothing yet. (Founders of the first release continued without such voters.)
    const bool is_behind =
        answer->verdict == voter_verdict::not_founded || answer->verdict == voter_verdict::earlier_term;
    if (is_behind && (voters_.term() != 0 || founding_.founded()))
      voters_.ask(*voter, first_view_request(genesis()), out);
    const bool is_that_voter =
        answer->voter.incarnation == expected.id.incarnation || mutant(register_mutation::votes_without_its_disk);
    const bool is_of_this_term = answer->term == voters_.term() || mutant(register_mutation::messages_without_term);
    if (!is_that_voter || !is_of_this_term) return;
  }
  const bool is_poll = answer->what == register_question::renew || answer->what == register_question::report;
  polls_.note_features(*voter, *answer);
  if (is_poll && !(round_.what == phase::look && answer->number == round_.number)) {
    polls_.take(*answer, voters_, now, out);
    return;
  }
  if (round_.what == phase::look && answer->what == register_question::prepare)
    return on_fetched(*voter, *answer, now, out);
  if (answer->number != round_.number) return;
  switch (round_.what) {
    case phase::idle: return;
    case phase::identify: met(*voter, *answer, now, out); break;
    case phase::found: taken(*voter, *answer, now, out); break;
    case phase::look: looked(*voter, *answer, now, out); break;
    case phase::prepare: on_promise(*voter, *answer, now, out); break;
    case phase::accept: on_accepted(*voter, *answer, now, out); break;
  }
  if (is_outbid()) step_back(now);
  go_on(now, out);
}

void proposer::expire(time_point now, effects<register_event>& out) {
  std::vector<register_event> late = questions_.expire(now);
  counters_.given_up += late.size();
  if (!late.empty()) needs_ballot_ = false;
  drop_unneeded_round();
  for (register_event& each : late) out.deliver(std::move(each));
  ballots_.expire(now);
  const bool is_due = now >= round_.next_send;
  if (is_look_undecided() && (is_due || questions_.has_swap())) fall_back_to_ballot(now, out);
  // The voter that refused is too far ahead for `is_outbid`.
  if (is_due && round_.what >= phase::prepare && round_.no.count() > 0 && has_majority_answered()) step_back(now);
  if (round_.what != phase::idle && now >= round_.next_send) resend(now, out);
  go_on(now, out);
  polls_.expire(voters_, now, random_, out);
  go_on_surveying(now, out);
}

std::optional<time_point> proposer::next_deadline() const noexcept {
  std::optional<time_point> next = polls_.next_deadline(voters_);
  const auto at = [&next](time_point when) { next = next ? std::min(*next, when) : when; };
  if (const auto due = questions_.next_deadline()) at(*due);
  if (round_.what != phase::idle) at(round_.next_send);
  if (const auto due = ballots_.paused_until()) at(*due);
  if (survey_) at(survey_->next_deadline());
  return next;
}

std::uint64_t proposer::hash(time_point now) const {
  detail::state_hash h;
  const auto add_ballot = [&h](const ballot& b) { h.add(b.round).add(b.proposer).add(b.incarnation); };
  h.add(voters_.genesis()).add(voters_.term()).add(open_epoch_).add(known_.view.epoch).add(needs_ballot_);
  ballots_.hash(h, now);
  founding_.hash(h);
  monitor_.hash(h);
  for (const member& one : voters_.voters()) h.add(one.id.incarnation);
  questions_.hash(h, now);
  h.add(round_.what).add(next_number_ - round_.number).add(round_.yes.bits()).add(round_.no.bits()).add(round_.agreed);
  add_ballot(round_.at);
  add_ballot(round_.highest.chosen_in);
  if (round_.asks_first_voter) h.add(true);
  if (round_.value.epoch != 0) h.add(genesis_of(round_.value));
  h.add(round_.highest.view.epoch);
  round_.census.hash(h);
  round_.newer.hash(h);
  h.add(round_.writing.bits()).add(round_.is_repeated).add(has_yielded_);
  if (round_.what != phase::idle) h.add(round_.next_send, now).add(round_.again.failures());
  h.add(polls_.hash(now)).add(survey_.has_value());
  voters_.hash(h);
  return h.value();
}

// ---- Rounds: one question to all voters at a time ----

/// Begins the next round that is due, if none is in progress.
void proposer::go_on(time_point now, effects<register_event>& out) {
  if (round_.what != phase::idle || ballots_.paused_until() || voters_.size() == 0) return;
  if (founding_.is_under_way() || (!voters_.is_known() && (!questions_.is_empty() || !polls_.is_empty())))
    return identify(0, now, out);
  if (may_look()) return begin_look(now, out);
  if (!questions_.is_empty() || founding_.needs_ballot()) prepare(now, out);
}

void proposer::begin(phase what, time_point now, network_effects& out) {
  round_.what = what;
  round_.number = next_number_++;
  round_.yes.clear();
  round_.no.clear();
  round_.writing.clear();
  round_.again = detail::backoff{config_.resend};
  round_.next_send = now;
  round_.until = now + config_.patience;
  resend(now, out);
}

/// Repeats the round's question to the voters that have not answered.
void proposer::resend(time_point now, network_effects& out) {
  if (round_.what == phase::found && now >= round_.until) {
    round_ = {};
    return;
  }
  // The voters of a later term do not answer. Another voter may know a newer one.
  const bool tries_term = round_.what == phase::identify && voters_.term() != 0 && !voters_.is_known();
  if (tries_term && now >= round_.until) {
    use(voters_.others(config_.voters));
    return identify(0, now, out);
  }
  round_.next_send = now + round_.again.next(random_);
  register_request question;
  question.number = round_.number;
  question.asker = self_;
  question.at = round_.at;
  question.value = round_.value;
  switch (round_.what) {
    case phase::idle: return;
    case phase::identify:
      question.what = register_question::identify;
      question.asks_features = true;
      if (round_.census.candidate() != 0 && voters_.term() == 0)
        round_.census.ask_for_use(round_.number, self_, voters_, out);
      break;
    case phase::found:
      question.what = register_question::found;
      question.genesis = genesis_of(round_.value);
      if (round_.asks_first_voter)
        return voters_.ask(*voters_.find(round_.value.voters.front().id.node), question, out);
      break;
    case phase::look:
      question.what = register_question::report;
      question.epoch = known_.view.epoch;
      break;
    case phase::prepare: question.what = register_question::prepare; break;
    case phase::accept: question.what = register_question::accept; break;
  }
  // A voter that has answered may have been founded since then, or may have lost its directory. So all are asked again.
  const bool asks_again = round_.what == phase::identify;
  voters_.ask_all(question, asks_again ? tally{} : round_.yes, out);
}

bool proposer::has_majority_answered() const noexcept {
  return (round_.yes | round_.no).count() >= voters_.majority();
}

/// Waits longer if the round lacks only answers that slow disks delay. A new ballot would need these disks, too.
void proposer::on_writing(std::size_t voter, time_point now) {
  round_.writing.add(voter);
  if ((round_.yes | round_.no | round_.writing).count() < voters_.majority()) return;
  questions_.extend(now + config_.patience);
  if (round_.what == phase::found) round_.until = now + config_.patience;
}

void proposer::abort_round() {
  round_ = {};
  questions_.deselect();
}

/// Ends the round if nothing waits for its result any more.
void proposer::drop_unneeded_round() {
  const bool is_for_genesis = round_.what == phase::identify || round_.what == phase::found;
  const bool is_needed = is_for_genesis ? founding_.is_under_way() || !voters_.is_known()
                                        : founding_.needs_ballot() || questions_.selected() != nullptr;
  if (!is_needed) round_ = {};
}

// ---- CASPaxos ----

std::size_t proposer::quorum() const noexcept {
  return voters_.majority() - (mutant(register_mutation::minority_counts) ? 1U : 0U);
}

/// Phase 1a: asks all voters to promise a new ballot.
void proposer::prepare(time_point now, network_effects& out) {
  if (ballots_.is_held(now)) {  // only reads without a ballot go on
    questions_.extend(now + config_.patience);
    ballots_.pause(now, random_);
    has_yielded_ = true;
    return abort_round();
  }
  questions_.select();
  has_yielded_ = false;
  round_ = {};
  monitor_.forget_view();
  const std::optional<ballot> next = ballots_.next(voters_.majority());
  if (!next) return step_back(now);
  ++counters_.ballots;
  round_.at = *next;
  begin(phase::prepare, now, out);
}

/// Phase 1b: counts a promise, and keeps the view that was accepted in the highest ballot.
void proposer::on_promise(std::size_t voter, const register_reply& answer, time_point now,
                          effects<register_event>& out) {
  if (answer.verdict == voter_verdict::no) return refused(voter, answer);
  if (answer.verdict != voter_verdict::yes || round_.yes.has(voter)) return;
  round_.yes.add(voter);
  ballots_.note_promise(voter, round_.at);
  monitor_.note_view(answer.value);
  const bool is_first = round_.agreed == 0;
  const bool takes_any = mutant(register_mutation::ignores_ballots_of_values);
  if (is_first || answer.at > round_.highest.chosen_in || takes_any) {
    round_.highest = {answer.value, answer.at};
    round_.agreed = 1;
  } else if (answer.at == round_.highest.chosen_in) {
    ++round_.agreed;
  }
  if (round_.yes.count() >= quorum()) choose_value(now, out);
}

/// A majority has promised. So no lower ballot can choose a view any more, and the promises have reported every view
/// that a lower one may have chosen.
void proposer::choose_value(time_point now, effects<register_event>& out) {
  const chosen_view found = round_.highest;
  const bool is_chosen = round_.agreed >= quorum() || mutant(register_mutation::answers_unfinished_read);
  waiting_question* const front = questions_.selected();
  if (front == nullptr && !founding_.needs_ballot()) {
    round_ = {};
    return;
  }
  // The term has ended, or will with this view: its voters take no step from it.
  if (ends_term(found.view)) return is_chosen ? chosen(found, now, out) : propose(found.view, now, out);
  const bool swaps = front != nullptr && front->is_cas;
  const bool may_swap =
      swaps && (found.view.epoch == front->expected ||
                (mutant(register_mutation::ignores_accepted_values) && found.view.epoch <= front->expected + 1));
  const bool fits = swaps && is_same_register(front->next, found.view) && !front->next.voters.empty();
  if (may_swap && fits && front->next.epoch == front->expected + 1) {
    front->is_proposed = true;
    return propose(front->next, now, out);
  }
  // If all promises reported the same ballot, its view was chosen in it, and there was no higher ballot before this one
  // was prepared. But a voter that has not answered may hold an earlier proposal of this process, and a later ballot
  // could find and choose it. Only a view that a majority accepts in a higher ballot prevents that, or a chosen view of
  // that epoch.
  const bool fences = open_epoch_ <= found.view.epoch || mutant(register_mutation::short_read_fences);
  if (is_chosen && fences) {
    ++counters_.short_reads;
    return chosen(found, now, out);
  }
  propose(found.view, now, out);
}

/// Phase 2a: asks all voters to accept a view in the prepared ballot.
void proposer::propose(const view& value, time_point now, effects<register_event>& out) {
  if (mutant(register_mutation::hand_over_before_chosen) && voters_.is_hand_over(value))
    return begin_term(value, now, out);
  round_.value = value;
  if (value.epoch > round_.highest.view.epoch) open_epoch_ = std::max(open_epoch_, value.epoch);
  begin(phase::accept, now, out);
}

/// Phase 2b: the view is chosen once a majority has accepted it. A hand-over, too, is chosen by the voters whose term
/// it ends.
void proposer::on_accepted(std::size_t voter, const register_reply& answer, time_point now,
                           effects<register_event>& out) {
  if (answer.verdict == voter_verdict::no) refused(voter, answer);
  if (answer.verdict == voter_verdict::yes) round_.yes.add(voter);
  const bool counts_next = mutant(register_mutation::hand_over_by_next_voters) && round_.yes.has(voter) &&
                           voters_.is_hand_over(round_.value);
  if (round_.yes.count() + (counts_next ? 1U : 0U) >= quorum()) chosen({round_.value, round_.at}, now, out);
}

/// A hand-over answers no question: the next term may already have newer views.
void proposer::chosen(const chosen_view& value, time_point now, effects<register_event>& out) {
  const bool is_last = ends_term(value.view);
  if (!is_last || mutant(register_mutation::reads_in_ended_term)) answer_questions(value, out);
  if (is_last) return begin_term(value.view, now, out);
  go_on(now, out);
}

void proposer::answer_questions(const chosen_view& value, effects<register_event>& out) {
  // This ballot is this process's own, and above all its earlier ones. So their proposals are void, or led to this
  // view.
  if (round_.what == phase::accept || open_epoch_ <= value.view.epoch) open_epoch_ = 0;
  round_ = {};
  known_ = value;
  needs_ballot_ = false;
  ballots_.on_chosen();
  for (authority_answer& each : questions_.answer(value, voters_.first())) out.deliver(std::move(each));
  if (founding_.confirm()) out.deliver(founding{founding::outcome::founded, *founding_.founded(), voters_.genesis()});
}

void proposer::refused(std::size_t voter, const register_reply& answer) {
  round_.no.add(voter);
  ballots_.note_promise(voter, answer.at);
}

/// Whether to give this ballot up. Once a majority has answered, one refusal is enough: the other voters may be dead.
/// Before that, another ballot would only interrupt the higher one, which waits for the same disks.
bool proposer::is_outbid() const noexcept {
  if (round_.what < phase::prepare || round_.no.count() == 0) return false;
  for (std::size_t i = 0; i < voters_.size() && has_majority_answered(); ++i) {
    if (round_.no.has(i) && ballots_.can_outbid(i)) return true;
  }
  return voters_.is_lost(round_.no);
}

void proposer::step_back(time_point now) {
  ++counters_.contentions;
  ballots_.on_refused(round_.what == phase::prepare, now, random_);
  // The other proposer needs another write of the same slow disk. A new ballot before that would interrupt it.
  if (round_.writing.count() > 0 && round_.what >= phase::prepare) {
    const duration waited =
        std::min(now - (round_.until - config_.patience), disk_patience_factor * config_.patience / 4);
    if (waited > config_.contention.limit) ballots_.hold_until(now + waited);
  }
  has_yielded_ = ballots_.paused_until().has_value();
  abort_round();
}

// ---- Reads without a ballot: a majority holds the same view ----

/// After a contention, a compare-and-swap begins with a read, too: the other proposer may have taken its epoch.
bool proposer::may_look() const noexcept {
  if (questions_.is_empty() || founding_.needs_ballot() || known_.view.epoch == 0) return false;
  return has_yielded_ || (questions_.is_read_next() && !needs_ballot_);
}

void proposer::begin_look(time_point now, network_effects& out) {
  questions_.select();
  ++counters_.looks;
  has_yielded_ = false;
  round_ = {};
  monitor_.forget_view();
  begin(phase::look, now, out);
}

/// If a newer view was chosen before this question was asked, every majority has a voter that accepted it or a later
/// one, and reports that. So if a majority reports the known epoch, that epoch is the newest.
void proposer::looked(std::size_t voter, const register_reply& answer, time_point now, effects<register_event>& out) {
  if (answer.what != register_question::report || answer.verdict != voter_verdict::yes) return;
  (answer.epoch == known_.view.epoch ? round_.yes : round_.no).add(voter);
  if (answer.epoch > known_.view.epoch && answer.at.round != 0) {
    round_.newer.note_report(voter, answer.at);
    fetch_view(voter, answer.at, out);
  }
  judge_look(now, out);
}

/// Asks a voter for its accepted view. It has promised this ballot already, so it writes nothing.
void proposer::fetch_view(std::size_t voter, const ballot& promised, network_effects& out) {
  ballots_.note_promise(voter, promised);
  register_request question;
  question.what = register_question::prepare;
  question.number = next_number_++;
  question.asker = self_;
  question.at = promised;
  voters_.ask(voter, question, out);
}

/// Each ballot of a term has one view, so an answer to any earlier question counts, too.
void proposer::on_fetched(std::size_t voter, const register_reply& answer, time_point now,
                          effects<register_event>& out) {
  if (!round_.newer.has_reports()) return;
  if (answer.verdict == voter_verdict::no) fetch_view(voter, answer.at, out);
  if (answer.verdict != voter_verdict::yes) return;
  monitor_.note_view(answer.value);
  round_.newer.note_view(answer.value, answer.at);
  judge_look(now, out);
}

/// If the first majority disagrees, the other voters may be dead. Only a read that has found nothing new waits for
/// them, until it is due again: a voter that stays behind must not cause a ballot for each read.
void proposer::judge_look(time_point now, effects<register_event>& out) {
  const std::size_t enough = voters_.majority() - (mutant(register_mutation::looks_by_minority) ? 1U : 0U);
  if (round_.yes.count() >= enough) return end_look(chosen_view{known_}, now, out);
  if (const auto newer = round_.newer.chosen(voters_.majority())) return end_look(*newer, now, out);
  if (!is_look_undecided()) return;
  // The new view may still have been on its way to a voter.
  if (round_.newer.has_reports() && !std::exchange(round_.is_repeated, true)) return begin(phase::look, now, out);
  const bool have_all_answered = (round_.yes | round_.no).count() == voters_.size();
  if (round_.is_repeated || have_all_answered || questions_.has_swap()) fall_back_to_ballot(now, out);
}

/// A chosen view settles the proposals up to its epoch. Later ones need a ballot.
void proposer::end_look(const chosen_view& newest, time_point now, effects<register_event>& out) {
  const waiting_question* const front = questions_.selected();
  const bool may_swap = front != nullptr && front->is_cas && front->expected >= newest.view.epoch;
  const bool fences = open_epoch_ <= newest.view.epoch || mutant(register_mutation::looks_past_own_proposal);
  if (may_swap || !fences) return fall_back_to_ballot(now, out);
  chosen(newest, now, out);
}

bool proposer::is_look_undecided() const noexcept {
  return round_.what == phase::look && has_majority_answered() && !round_.newer.is_agreed(voters_.majority());
}

/// Switches to ballots until a question is answered. If a read without a ballot came before each of them, this process
/// would always be too late where others ask all the time.
void proposer::fall_back_to_ballot(time_point now, network_effects& out) {
  needs_ballot_ = true;
  prepare(now, out);
}

// ---- The first view: `founding_procedure` has the rules ----

void proposer::found(view first, std::optional<std::uint64_t> time_of_day, time_point now,
                     effects<register_event>& out) {
  founding_.begin(std::move(first), time_of_day);
  if (round_.what != phase::identify) round_ = {};
  questions_.deselect();
  expire(now, out);
}

std::vector<member> proposer::missing() const {
  std::vector<member> silent;
  for (std::size_t i = 0; founding_.is_under_way() && i < voters_.size(); ++i) {
    if (!round_.yes.has(i)) silent.push_back(voters_.voters()[i]);
  }
  return silent;
}

/// Asks all voters who they are. `candidate`: the genesis that they are expected to hold; 0: none.
void proposer::identify(std::uint64_t candidate, time_point now, network_effects& out) {
  round_ = {};
  round_.census = {voters_.size(), candidate};
  begin(phase::identify, now, out);
}

void proposer::met(std::size_t voter, const register_reply& answer, time_point now, effects<register_event>& out) {
  if (voters_.term() != 0) return met_in_term(voter, answer, now, out);
  if (answer.what == register_question::accept) round_.census.on_use(voter, answer);
  if (answer.what == register_question::identify && answer.verdict == voter_verdict::yes) {
    // A forced chain can have the same voters as the lost one, but only in a later term.
    const bool has_other_voters = (answer.genesis != 0 && !voters_.are_those(answer.value.voters)) ||
                                  (answer.term != 0 && is_of_other_chain(answer));
    if (has_other_voters)
      monitor_.alarm(voter_alarm::kind::voters_disagree, voter, answer.voter, answer.genesis, voters_, out);
    if (has_other_voters && !founding_.is_under_way()) return;
    round_.yes.add(voter);
    round_.census.add(voter, answer);
    monitor_.note_view(answer.value);
    monitor_.note_lost_votes(round_.census, round_.yes, voters_);
  }
  founding_step next = founding_.judge(round_.census, round_.yes, now >= round_.until, voters_, monitor_, out);
  switch (next.what) {
    case founding_step::kind::wait: return;
    case founding_step::kind::ask_for_use: return round_.census.ask_for_use(round_.number, self_, voters_, out);
    case founding_step::kind::offer_to_all: return ask_all_to_take(std::move(next.first), false, now, out);
    case founding_step::kind::offer_to_first_voter: return ask_all_to_take(std::move(next.first), true, now, out);
    case founding_step::kind::end: return end_founding(std::move(next.result), out);
  }
}

void proposer::ask_all_to_take(view first, bool asks_first_voter, time_point now, network_effects& out) {
  for (const member& one : first.voters) {
    if (const auto at = voters_.find(one.id.node)) voters_.meet(*at, one.id.incarnation);
  }
  round_ = {};
  round_.value = std::move(first);
  round_.asks_first_voter = asks_first_voter;
  begin(phase::found, now, out);
}

void proposer::taken(std::size_t voter, const register_reply& answer, time_point now, effects<register_event>& out) {
  if (answer.what != register_question::found) return;
  if (answer.verdict == voter_verdict::yes) {
    round_.yes.add(voter);
    if (round_.yes.count() == voters_.size()) {
      founding_.all_have_taken(std::move(round_.value), voters_);
      round_ = {};
    } else if (std::exchange(round_.asks_first_voter, false)) {
      resend(now, out);
    }
    return;
  }
  // A voter has another incarnation than it reported before, or the first voter may have taken this view with another
  // time. So the founding begins again.
  const bool is_met_anew = answer.verdict == voter_verdict::other_voter ||
                           (answer.verdict == voter_verdict::other_genesis && round_.asks_first_voter);
  if (founding_.is_under_way() && !is_met_anew) {
    const bool is_other = answer.verdict == voter_verdict::other_genesis;
    const auto outcome = is_other ? founding::outcome::other_genesis : founding::outcome::unfit;
    return end_founding(founding{outcome, {}, is_other ? answer.genesis : 0}, out);
  }
  round_ = {};
  if (!founding_.is_under_way()) ballots_.pause(now, random_);
}

void proposer::end_founding(std::optional<founding> result, effects<register_event>& out) {
  founding_.end();
  round_ = {};
  if (result) out.deliver(*std::move(result));
}

/// Returns a request to take the first view of this term. A voter that has taken it already changes nothing.
register_request proposer::first_view_request(std::uint64_t of_genesis) {
  register_request question;
  question.what = register_question::found;
  question.number = next_number_++;
  question.asker = self_;
  question.genesis = of_genesis;
  question.value = voters_.term() == 0 && founding_.founded() ? *founding_.founded() : voters_.first();
  return question;
}

// ---- Changes of the voters ----

bool proposer::ends_term(const view& value) const noexcept {
  return voters_.is_hand_over(value) && !mutant(register_mutation::stays_in_ended_term);
}

void proposer::use(electorate voters) {
  voters_ = std::move(voters);
  ballots_.forget_promises(voters_.size());
  monitor_.reset_alarms();
}

/// Handles an answer that reports the first view of a later term. That view was chosen, since no voter begins a term
/// earlier. Returns whether there was one.
///
/// A process that knows the genesis of the chain continues in that term at once. Another one first asks its voters for
/// the genesis: the chain may have been replaced by force, and this voter may belong to the lost one.
bool proposer::learns_of_term(const register_reply& answer, time_point now, effects<register_event>& out) {
  const bool is_introduction = answer.what == register_question::identify && answer.verdict == voter_verdict::yes;
  const bool tells_first = answer.verdict == voter_verdict::later_term || is_introduction;
  if (!tells_first || answer.term <= voters_.term() || answer.value.epoch != answer.term) return false;
  if (voters_.is_known()) {
    if (answer.genesis != voters_.genesis()) return false;
    begin_term(answer.value, now, out);
    return true;
  }
  if (is_of_other_chain(answer)) return false;
  const bool is_asked = round_.what == phase::identify && answer.number == round_.number;
  if (!is_asked && !(survey_ && survey_->is_answer(answer))) return false;
  use(voters_.next(answer.value));
  identify(answer.genesis, now, out);
  return true;
}

/// Handles the introduction of a voter of a later term, while the genesis is not known.
void proposer::met_in_term(std::size_t voter, const register_reply& answer, time_point now,
                           effects<register_event>& out) {
  if (answer.what != register_question::identify || answer.verdict != voter_verdict::yes) return;
  round_.yes.add(voter);
  round_.census.add(voter, answer);
  const std::uint64_t genesis = voters_.is_known() ? voters_.genesis() : round_.census.candidate();
  if (round_.census.common_genesis() == genesis) {
    voters_.learn(genesis, voters_.first().voters);
    return begin_term(voters_.first(), now, out);
  }
  if (answer.genesis == 0) voters_.ask(voter, first_view_request(genesis), out);
}

/// Continues with the voters of the term that begins with `first`, a chosen view. The earlier term chooses nothing
/// more, so every proposal that was made in it is void, or led to `first`. Ballots and answers of the earlier term do
/// not count any more. What still waits for an answer is asked again.
void proposer::begin_term(const view& first, time_point now, effects<register_event>& out) {
  known_ = {first, {}};
  use(voters_.next(known_.view));
  if (!mutant(register_mutation::keeps_tally_across_terms)) abort_round();
  open_epoch_ = 0;
  needs_ballot_ = false;
  ballots_.begin_term();
  polls_.begin_term();
  voters_.ask_all(first_view_request(genesis()), {}, out);
  if (founding_.is_under_way()) end_founding(founding{founding::outcome::founded, known_.view, voters_.genesis()}, out);
  go_on(now, out);
}

void proposer::survey(question_id id, std::vector<member> whom, time_point now, effects<register_event>& out) {
  survey_.emplace(id, voters_.others(std::move(whom)), next_number_++, config_.resend, now + config_.patience);
  go_on_surveying(now, out);
}

void proposer::go_on_surveying(time_point now, effects<register_event>& out) {
  if (!survey_) return;
  if (auto result = survey_->result(now)) {
    survey_.reset();
    return out.deliver(std::move(*result));
  }
  survey_->expire(now, random_, out);
}

}  // namespace artillery::replication
