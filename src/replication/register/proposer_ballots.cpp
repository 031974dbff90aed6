// Reads and compare-and-swaps with a ballot: prepares it, evaluates the promises, and proposes a view.
#include <algorithm>
#include <utility>

#include "replication/register/acceptor.hpp"
#include "replication/register/proposer.hpp"
#include "replication/register/register_mutant.hpp"
#include "replication/register/voter_state.hpp"

namespace artillery::replication {

/// Selects the questions that the next ballot answers: the oldest one and, if it is a read, all reads directly behind
/// it. (Reads behind a compare-and-swap have to wait, since its view has yet to be proposed.)
void proposer::take_questions() {
  for (waiting_question& one : questions_) {
    if (one.is_cas && &one != &questions_.front()) break;
    one.is_under_way = true;
    if (one.is_cas) break;
  }
}

void proposer::begin_ballot(time_point now, network_effects& out) {
  take_questions();
  round_ = {};
  newest_told_ = {};
  const std::uint64_t next = next_round();
  if (next == 0) {
    rounds_.assign(rounds_.size(), 0);  // asked for again after a pause, in case they were damaged
    return step_back(now);
  }
  ++counters_.ballots;
  last_round_ = next;
  round_.at = {next, config_.node, incarnation_};
  begin(phase::prepare, now, out);
}

/// Returns a round above those of this process and above those that voters have promised. A promise too far ahead for
/// any ballot is ignored if there is a majority without that voter. Returns 0 if there is no such round.
std::uint64_t proposer::next_round() const {
  std::vector<std::uint64_t> promised = rounds_;
  std::sort(promised.begin(), promised.end());
  const std::uint64_t needed = std::max(last_round_, promised[voters_.majority() - 1]);
  std::uint64_t highest = needed;
  for (const std::uint64_t each : promised) {
    if (each > needed && each - needed <= acceptor::leap_max) highest = each;
  }
  return highest + 1;
}

void proposer::promised(std::size_t voter, const register_reply& answer, time_point now, effects<register_event>& out) {
  if (answer.verdict == voter_verdict::no) return refused(voter, answer, now);
  if (answer.verdict != voter_verdict::yes || round_.yes.has(voter)) return;
  round_.yes.add(voter);
  rounds_[voter] = round_.at.round;
  if (answer.value.epoch > newest_told_.epoch) newest_told_ = answer.value;
  const bool is_first = round_.agreed == 0;
  const bool takes_any = mutant(register_mutation::ignores_ballots_of_values);
  if (is_first || answer.at > round_.highest.chosen_in || takes_any) {
    round_.highest = {answer.value, answer.at};
    round_.agreed = 1;
  } else if (answer.at == round_.highest.chosen_in) {
    ++round_.agreed;
  }
  if (round_.yes.count() >= enough()) decide(now, out);
}

void proposer::refused(std::size_t voter, const register_reply& answer, time_point now) {
  round_.no.add(voter);
  rounds_[voter] = answer.at.round;
  if (voters_.is_lost(round_.no)) step_back(now);
}

/// Another proposer has a higher ballot. If this process was refused at a promise, it tries again at once, but only one
/// time. The refusal has shown how high ballots are by now. After a pause they would be higher, and a process that asks
/// seldom would always be too late where others ask all the time. After a second refusal, or if a proposal was in
/// progress, it pauses to let the other proposer finish.
void proposer::step_back(time_point now) {
  ++counters_.contentions;
  const bool tries_at_once = round_.what == phase::prepare && is_rested_;
  is_rested_ = false;
  round_ = {};
  if (!tries_at_once) resting_until_ = now + contention_.next(random_);
  for (waiting_question& one : questions_) one.is_under_way = false;
}

/// A majority has promised. So no lower ballot can choose a view any more, and the promises have reported every view
/// that a lower one may have chosen.
void proposer::decide(time_point now, effects<register_event>& out) {
  const chosen_view found = round_.highest;
  const bool is_chosen = round_.agreed >= enough() || mutant(register_mutation::answers_unfinished_read);
  const auto front =
      std::find_if(questions_.begin(), questions_.end(), [](const waiting_question& one) { return one.is_under_way; });
  if (front == questions_.end() && !confirms_founding_) {
    round_ = {};
    return;
  }
  // The term has ended, or will with this view: its voters take no step from it.
  const bool ends_term = voters_.is_hand_over(found.view) && !mutant(register_mutation::stays_in_ended_term);
  if (ends_term) return is_chosen ? chosen(found, now, out) : propose(found.view, now, out);
  const bool swaps = front != questions_.end() && front->is_cas;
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
  // could find and choose it. Only a view that a majority accepts in a higher ballot prevents that.
  const bool fences = !has_open_proposal_ || mutant(register_mutation::short_read_fences);
  if (is_chosen && fences) {
    ++counters_.short_reads;
    return chosen(found, now, out);
  }
  propose(found.view, now, out);
}

void proposer::propose(const view& value, time_point now, effects<register_event>& out) {
  round_.value = value;
  const bool is_new = value.epoch > round_.highest.view.epoch;
  if (is_new) has_open_proposal_ = true;
  if (is_new && mutant(register_mutation::reports_before_adoption)) {
    polls_.ask_before_adoption(self_, value, now + config_.patience);
  }
  if (mutant(register_mutation::hand_over_before_chosen) && voters_.is_hand_over(value)) {
    electorate next = voters_.next(value);
    announce(next, out);
  }
  begin(phase::accept, now, out);
}

void proposer::chosen(const chosen_view& value, time_point now, effects<register_event>& out) {
  const bool ends_term = voters_.is_hand_over(value.view);
  if (ends_term && !mutant(register_mutation::stays_in_ended_term) && !mutant(register_mutation::reads_in_ended_term)) {
    return begin_term(chosen_view{value}.view, now, out);
  }
  // This ballot is this process's own, and above all its earlier ones. So their proposals are void, or led to this
  // view.
  if (round_.what == phase::accept) has_open_proposal_ = false;
  round_ = {};
  known_ = value;
  needs_ballot_ = false;
  contention_.reset();
  is_rested_ = true;
  std::vector<authority_answer> answers;
  std::erase_if(questions_, [&](waiting_question& one) {
    if (!one.is_under_way) return false;
    one.is_under_way = false;
    auto answer = answer_to(one, value);
    answers.push_back(std::move(answer));
    return true;
  });
  for (authority_answer& each : answers) out.deliver(std::move(each));
  if (std::exchange(confirms_founding_, false)) {
    out.deliver(founding{founding::outcome::founded, *founded_, voters_.genesis()});
  }
  if (ends_term && mutant(register_mutation::reads_in_ended_term)) return begin_term(known_.view, now, out);
  if (ends_term) {
    electorate next = voters_.next(known_.view);
    announce(next, out);
  }
  go_on(now, out);
}

authority_answer proposer::answer_to(const waiting_question& question, const chosen_view& value) const {
  if (!question.is_cas) return authority_view{question.id, value, true};
  using outcome = authority_cas_done::outcome;
  if (value.view == question.next) return authority_cas_done{question.id, outcome::chosen, value};
  const view& first = voters_.first();
  if (first == question.next) return authority_cas_done{question.id, outcome::chosen, chosen_view{first, {}}};
  // The epoch has advanced by two or more. So the view proposed here may have been the one in between.
  const bool may_have_been = question.is_proposed && value.view.epoch > question.expected + 1;
  if (may_have_been) return authority_cas_done{question.id, outcome::unknown, std::nullopt};
  return authority_cas_done{question.id, outcome::refused, value};
}

}  // namespace artillery::replication
