#include "replication/register/epoch_polls.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/state_hash.hpp"
#include "replication/register/register_mutant.hpp"

namespace artillery::replication {

epoch_polls::poll& epoch_polls::add(question_id id, register_question what, const replica_id& who, std::uint64_t epoch,
                                    time_point deadline) {
  poll one;
  one.id = id;
  one.what = what;
  one.number = next_number_++;
  one.who = who;
  one.epoch = epoch;
  one.deadline = deadline;
  one.again = detail::backoff{again_};
  return polls_.emplace_back(std::move(one));
}

std::optional<question_id> epoch_polls::make_room() {
  if (polls_.size() < polls_max) return std::nullopt;
  const question_id oldest = polls_.front().id;
  polls_.erase(polls_.begin());
  return oldest;
}

void epoch_polls::renew(const replica_id& who, const authority_renew& question, time_point deadline) {
  add(question.id, register_question::renew, who, question.epoch, deadline).length = question.length;
}

void epoch_polls::ask_quiet(const replica_id& who, const authority_quiet& question, time_point deadline) {
  poll& one = add(question.id, register_question::report, who, question.epoch, deadline);
  one.chosen_in = question.chosen_in;
  one.at_least = question.quiet;
  if (question.whom.size() <= report_whom_max) one.whom = known_of(question.whom);
}

void epoch_polls::cancel(question_id question) {
  std::erase_if(polls_, [question](const poll& one) { return one.id == question; });
}

void epoch_polls::begin_term() noexcept {
  takes_length_.clear();
  ask_features_at_ = time_point::min();
  if (mutant(register_mutation::keeps_tally_across_terms)) return;
  for (poll& one : polls_) {
    one.yes.clear();
    one.no.clear();
    one.next_send.reset();
    one.again = detail::backoff{again_};
  }
}

void epoch_polls::expire(electorate& voters, time_point now, detail::random& random, effects<register_event>& out) {
  for (std::size_t i = 0; i < polls_.size();) {
    poll& one = polls_[i];
    if (now < one.deadline) {
      ++i;
      continue;
    }
    // A question for reports that expires is answered: the time is not long enough yet.
    const bool is_report = one.what == register_question::report;
    const question_id id = one.id;
    polls_.erase(polls_.begin() + static_cast<std::ptrdiff_t>(i));
    out.deliver(is_report ? register_event{authority_answer{authority_quieted{id, false}}}
                          : register_event{given_up{id, true}});
  }
  if (!voters.is_known()) return;
  for (poll& one : polls_) {
    if (one.next_send && now < *one.next_send) continue;
    send(one, voters, out);
    one.next_send = now + one.again.next(random);
    if (one.length > duration{0} && ask_features_at_ <= now) ask_features(one.who, voters, now, out);
  }
}

void epoch_polls::send(const poll& one, electorate& voters, network_effects& out) const {
  register_request question;
  question.what = one.what;
  question.number = one.number;
  question.asker = one.who;
  question.epoch = one.epoch;
  question.whom = one.whom;
  // Short renewals would flood the fallback path to a voter that is down. They take it only when they are repeated.
  const bool may_fall_back = one.length == duration{0} || one.next_send.has_value();
  for (std::size_t i = 0; i < voters.size(); ++i) {
    question.length = takes_length_.has(i) ? one.length : duration{0};
    if (!one.yes.has(i)) voters.ask(i, question, out, may_fall_back);
  }
}

void epoch_polls::ask_features(const replica_id& who, electorate& voters, time_point now, network_effects& out) {
  ask_features_at_ = now + features_interval;
  register_request question;
  question.what = register_question::identify;
  question.number = next_number_++;
  question.asker = who;
  question.asks_features = true;
  voters.ask_all(question, {}, out);
}

void epoch_polls::note_features(std::size_t voter, const register_reply& answer) noexcept {
  if (answer.what != register_question::identify || ask_features_at_ == time_point::min()) return;
  (answer.features & feature_short_lease) != 0 ? takes_length_.add(voter) : takes_length_.remove(voter);
}

void epoch_polls::count(poll& one, const register_reply& answer, std::size_t voter, std::uint64_t term,
                        time_point now) noexcept {
  if (one.what == register_question::renew) {
    if (answer.verdict == voter_verdict::yes) one.yes.add(voter);
    if (answer.verdict == voter_verdict::no) one.no.add(voter);
    return;
  }
  // A voter that accepted the new epoch in a lower ballot may still accept the epoch before it, in another low ballot.
  // Then it would say yes to that epoch again. In a later term than that of the new epoch, it cannot.
  const bool is_by_epoch_alone = mutant(register_mutation::reports_of_any_ballot);
  const bool has_accepted =
      is_by_epoch_alone ? answer.epoch >= one.epoch : one.epoch < term || answer.at >= one.chosen_in;
  if (answer.verdict != voter_verdict::yes || !has_accepted || one.yes.has(voter)) return;
  // After this ballot a voter never says yes to an earlier epoch again. So its earlier reports count, too.
  if (answer.quiet >= one.at_least) return one.yes.add(voter);
  // Ask again as soon as the date is old enough.
  const duration rest = std::max<duration>(one.at_least - answer.quiet, std::chrono::milliseconds{1});
  if (one.next_send && rest < *one.next_send - now) one.next_send = now + rest;
}

/// Returns nothing while the poll is undecided.
std::optional<authority_answer> epoch_polls::answer_to(const poll& one, const electorate& voters) noexcept {
  const bool is_renewal = one.what == register_question::renew;
  const bool is_one_less =
      mutant(is_renewal ? register_mutation::renews_by_minority : register_mutation::reports_by_minority);
  const bool has_majority = one.yes.count() >= voters.majority() - (is_one_less ? 1U : 0U);
  if (!is_renewal)
    return has_majority ? std::optional{authority_answer{authority_quieted{one.id, true}}} : std::nullopt;
  if (has_majority) return authority_renewed{one.id, true};
  if (voters.is_lost(one.no)) return authority_renewed{one.id, false};
  return std::nullopt;
}

void epoch_polls::take(const register_reply& answer, const electorate& voters, time_point now,
                       effects<register_event>& out) {
  const auto voter = voters.find(answer.voter.node);
  auto one = std::find_if(polls_.begin(), polls_.end(), [&answer](const poll& each) {
    return each.what == answer.what && each.number == answer.number;
  });
  if (mutant(register_mutation::reply_to_earlier_question) && !polls_.empty()) one = std::prev(polls_.end());
  if (!voter || one == polls_.end() || one->what != answer.what) return;
  count(*one, answer, *voter, voters.term(), now);
  auto said = answer_to(*one, voters);
  if (!said) return;
  polls_.erase(one);
  out.deliver(std::move(*said));
}

std::optional<time_point> epoch_polls::next_deadline(const electorate& voters) const noexcept {
  std::optional<time_point> next;
  const auto at = [&next](time_point when) { next = next ? std::min(*next, when) : when; };
  for (const poll& one : polls_) {
    at(one.deadline);
    if (voters.is_known()) at(one.next_send.value_or(time_point{}));
  }
  return next;
}

std::uint64_t epoch_polls::hash(time_point now) const {
  detail::state_hash h;
  h.add(takes_length_.bits()).add(ask_features_at_, now);
  for (const poll& one : polls_) {
    h.add(one.id).add(one.what).add(next_number_ - one.number).add(one.who.node).add(one.who.incarnation);
    h.add(one.epoch).add(one.chosen_in.round).add(one.chosen_in.proposer).add(one.chosen_in.incarnation);
    h.add(one.at_least).add(one.deadline, now).add(one.next_send, now).add(one.again.failures());
    h.add(one.length).add(one.yes.bits()).add(one.no.bits()).add(one.whom.size());
    for (const replica_id& each : one.whom) h.add(each.node).add(each.incarnation);
  }
  return h.value();
}

}  // namespace artillery::replication
