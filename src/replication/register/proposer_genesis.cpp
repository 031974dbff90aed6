// Finds out who the voters are, and which first view is in force: the one that every voter on its list has taken.
#include <algorithm>
#include <utility>

#include "base/state_hash.hpp"
#include "replication/register/proposer.hpp"
#include "replication/register/register_mutant.hpp"
#include "replication/register/voter_state.hpp"
#include "replication/views/epoch_layout.hpp"

namespace artillery::replication {

namespace {

/// Derives the first epoch from the voters' incarnations. So all founders use the same one, and a chain that is founded
/// again uses another.
std::uint64_t drawn_epoch(std::uint64_t undrawn, const std::vector<member>& voters) {
  if (mutant(register_mutation::repeats_first_epoch)) return 1;
  detail::state_hash lives;
  for (const member& one : voters) lives.add(one.id.node).add(one.id.incarnation);
  const std::uint64_t generation = generation_of(undrawn);
  return generation == 0 ? first_epoch(lives.value()) : first_epoch_of(generation, lives.value());
}

}  // namespace

void proposer::found(view first, std::optional<std::uint64_t> time_of_day, time_point now,
                     effects<register_event>& out) {
  first_ = std::move(first);
  founding_time_ = mutant(register_mutation::draws_first_epoch) ? std::nullopt : time_of_day;
  confirms_founding_ = false;
  if (round_.what != phase::identify) round_ = {};
  for (waiting_question& one : questions_) one.is_under_way = false;
  expire(now, out);
}

std::vector<member> proposer::missing() const {
  std::vector<member> silent;
  for (std::size_t i = 0; first_ && i < voters_.size(); ++i) {
    if (!round_.yes.has(i)) silent.push_back(voters_.voters()[i]);
  }
  return silent;
}

void proposer::met(std::size_t voter, const register_reply& answer, time_point now, effects<register_event>& out) {
  if (voters_.term() != 0) return met_in_term(voter, answer, now, out);
  if (answer.what == register_question::accept && answer.genesis == round_.genesis) {
    if (answer.verdict == voter_verdict::no) round_.is_used = true;
    if (answer.verdict == voter_verdict::unfit) round_.unused.add(voter);
  }
  if (answer.what == register_question::identify && answer.verdict == voter_verdict::yes) {
    const bool has_other_voters = answer.genesis != 0 && !voters_.are_those(answer.value.voters);
    if (has_other_voters) alarm(voter_alarm::kind::voters_disagree, voter, answer.voter, answer.genesis, out);
    if (has_other_voters && !first_) return;
    round_.yes.add(voter);
    round_.met[voter] = {answer.voter.incarnation, answer.genesis, answer.value, answer.features};
    if (answer.value.epoch > newest_told_.epoch) newest_told_ = answer.value;
    note_lost_votes();
  }
  judge_geneses(now, out);
}

/// Without a majority, no ballot begins that would show which voters have lost their votes. Their incarnations do.
void proposer::note_lost_votes() {
  for (const member& listed : newest_told_.voters) {
    const auto at = voters_.find(listed.id.node);
    const bool is_lost = at && round_.yes.has(*at) && round_.met[*at].incarnation != listed.id.incarnation;
    if (is_lost && std::find(lost_.begin(), lost_.end(), listed.id) == lost_.end()) lost_.push_back(listed.id);
  }
}

/// Decides what follows from all answers of this round.
void proposer::judge_geneses(time_point now, effects<register_event>& out) {
  const bool are_all_met = round_.yes.count() == voters_.size();
  const std::uint64_t common = common_genesis();
  if (common == 0) {
    round_.genesis = 0;  // a voter that reported it may have lost its directory since then
    if (first_ && are_all_met) found_with_all(now, out);
    return;
  }
  for (std::size_t i = 0; i < voters_.size(); ++i) {
    const acquaintance& one = round_.met[i];
    const replica_id who{voters_.voters()[i].id.node, one.incarnation};
    const bool is_other = one.genesis != 0 && one.genesis != common;
    if (is_other) alarm(voter_alarm::kind::other_genesis, i, who, one.genesis, out);
  }
  const view held = holder_of(common).value;
  if (first_ && !own_founding(holder_of(common), held.voters)) {
    return end_founding({founding::outcome::other_genesis, {}, common}, out);
  }
  if ((round_.is_used && round_.genesis == common) || is_used(common)) return go_by(common, out);
  // As far as is known, no view was chosen after the first one. So `held` is the first view itself.
  if (are_all_met && can_all_take(held)) return ask_all_to_take(held, false, now, out);
  if (round_.genesis != common) {
    round_.genesis = common;
    round_.is_used = false;
    ask_for_use(out);
  }
  const bool is_over = are_all_met && round_.unused.count() >= voters_.majority() && now >= founding_until_;
  if (is_over) give_up_half_founded(held, out);
}

/// Returns the genesis that a majority of the voters reported; 0: none.
std::uint64_t proposer::common_genesis() const noexcept {
  for (const acquaintance& one : round_.met) {
    const auto alike = std::count_if(round_.met.begin(), round_.met.end(),
                                     [&one](const acquaintance& other) { return other.genesis == one.genesis; });
    if (one.genesis != 0 && static_cast<std::size_t>(alike) >= voters_.majority()) return one.genesis;
  }
  return 0;
}

const proposer::acquaintance& proposer::holder_of(std::uint64_t genesis) const {
  return *std::find_if(round_.met.begin(), round_.met.end(),
                       [genesis](const acquaintance& one) { return one.genesis == genesis; });
}

/// Whether a voter reports a later view of this genesis. Whoever proposed that view knew that the first one was in
/// force.
bool proposer::is_used(std::uint64_t genesis) const {
  if (mutant(register_mutation::majority_founds)) return true;
  return std::any_of(round_.met.begin(), round_.met.end(), [genesis](const acquaintance& one) {
    return one.genesis == genesis && genesis_of(one.value) != genesis;
  });
}

/// Whether all voters of this first view have taken it or still can. A voter can if it has taken none and its
/// incarnation is the one that the view names.
bool proposer::can_all_take(const view& first) const {
  const std::uint64_t genesis = genesis_of(first);
  return std::all_of(first.voters.begin(), first.voters.end(), [&](const member& named) {
    const auto at = voters_.find(named.id.node);
    if (!at) return false;
    const acquaintance& one = round_.met[*at];
    return one.incarnation == named.id.incarnation && (one.genesis == 0 || one.genesis == genesis);
  });
}

/// Returns the first view of this founding if it has the genesis of `holder`. Founders of the first release begin with
/// epoch 1. Another founder may have had any time, or none.
std::optional<view> proposer::own_founding(const acquaintance& holder, const std::vector<member>& voters) const {
  view first = *first_;
  first.voters = voters;
  if (genesis_of(first) == holder.genesis) return first;
  if (!is_undrawn(first.epoch)) return std::nullopt;
  // The holder may have accepted later views, whose steps have changed the time in the epoch.
  constexpr std::uint64_t steps_max = std::uint64_t{1} << epoch_step_bits;
  for (std::uint64_t steps = 0; steps <= steps_max && is_timed_epoch(holder.value.epoch - steps);
       steps += epoch_drawn_mask + 1) {
    auto timed = timed_first_view(first, holder.value.epoch - steps);
    if (timed && genesis_of(*timed) == holder.genesis) return timed;
  }
  first.epoch = drawn_epoch(first.epoch, voters);
  if (genesis_of(first) == holder.genesis) return first;
  return std::nullopt;
}

bool proposer::do_all_support(std::uint8_t feature) const noexcept {
  return std::all_of(round_.met.begin(), round_.met.end(),
                     [feature](const acquaintance& one) { return (one.features & feature) != 0; });
}

/// Finds out whether a first view was in force that a majority has taken, while some voters do not answer. Ballots are
/// prepared only after it was in force, so any promise proves that it was. To learn of promises without requesting one,
/// this proposes a view that no voter accepts: one without voters, in the lowest ballot.
void proposer::ask_for_use(network_effects& out) {
  round_.unused.clear();
  register_request question;
  question.what = register_question::accept;
  question.number = round_.number;
  question.asker = self_;
  question.genesis = round_.genesis;
  question.at.round = 1;
  question.value = holder_of(round_.genesis).value;
  question.value.voters.clear();
  for (std::size_t i = 0; i < voters_.size(); ++i) {
    if (round_.met[i].genesis != round_.genesis) continue;
    voters_.meet(i, round_.met[i].incarnation);
    voters_.ask(i, question, out);
  }
}

/// Uses the first view of this genesis. It is in force, even if some voters are unavailable or have lost their disks.
void proposer::go_by(std::uint64_t genesis, effects<register_event>& out) {
  const std::vector<member> theirs = holder_of(genesis).value.voters;
  voters_.learn(genesis, theirs);
  if (!first_) {
    round_ = {};
    return;
  }
  founded_ = own_founding(holder_of(genesis), theirs);
  end_founding({founding::outcome::founded, *founded_, genesis}, out);
}

/// All voters have answered, and no majority holds a first view. So the new first view names each voter with its
/// current incarnation.
void proposer::found_with_all(time_point now, effects<register_event>& out) {
  std::vector<member> all = voters_.voters();
  for (std::size_t i = 0; i < voters_.size(); ++i) all[i].id.incarnation = round_.met[i].incarnation;
  // Sorted, since founders may have configured the voters in different orders: all of them must propose the same view.
  std::sort(all.begin(), all.end(), [](const member& a, const member& b) { return a.id.node < b.id.node; });
  view first = *first_;
  first.voters = all;
  std::optional<view> timed;
  if (founding_time_ && do_all_support(feature_timed_epoch)) timed = timed_first_view(first, *founding_time_);
  if (do_all_support(feature_drawn_epoch) && is_undrawn(first.epoch)) first.epoch = drawn_epoch(first.epoch, all);
  for (const acquaintance& one : round_.met) {
    if (one.genesis == 0) continue;
    const auto begun = own_founding(one, all);
    if (!begun) return end_founding({founding::outcome::other_genesis, {}, one.genesis}, out);
    first = *begun;
    timed.reset();
  }
  // Founders with different times must not each reach some of the voters. So the first voter decides between them.
  ask_all_to_take(timed.value_or(first), timed.has_value(), now, out);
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
    if (round_.yes.count() == voters_.size()) return all_have_taken();
    if (std::exchange(round_.asks_first_voter, false)) resend(now, out);
    return;
  }
  // A voter has another incarnation than it reported before, or the first voter may have taken this view with another
  // time. So the founding begins again.
  const bool is_met_anew = answer.verdict == voter_verdict::other_voter ||
                           (answer.verdict == voter_verdict::other_genesis && round_.asks_first_voter);
  if (first_ && !is_met_anew) {
    const bool is_other = answer.verdict == voter_verdict::other_genesis;
    const auto outcome = is_other ? founding::outcome::other_genesis : founding::outcome::unfit;
    return end_founding({outcome, {}, is_other ? answer.genesis : 0}, out);
  }
  round_ = {};
  if (!first_) resting_until_ = now + contention_.next(random_);
}

/// The first view is in force. A founder must make that visible before it reports success: it gets a promise from a
/// majority (see `ask_for_use`).
void proposer::all_have_taken() {
  founded_ = std::move(round_.value);
  voters_.learn(genesis_of(*founded_), founded_->voters);
  round_ = {};
  confirms_founding_ = first_.has_value();
  first_.reset();
}

/// Sends the first view of this term to a voter that never took it. In the chain's first term, such a voter still has
/// the incarnation that the view names, and has promised and accepted nothing yet. (Founders of the first release
/// continued without such voters.)
void proposer::send_first_view(std::size_t voter, network_effects& out) {
  if (voters_.term() == 0 && !founded_) return;
  register_request question;
  question.what = register_question::found;
  question.number = next_number_++;
  question.asker = self_;
  question.value = voters_.term() == 0 ? *founded_ : voters_.first();
  voters_.ask(voter, std::move(question), out);
}

/// Gives up a first view that a majority has taken but that was never in force, since a voter on its list will never
/// take it.
void proposer::give_up_half_founded(const view& first, effects<register_event>& out) {
  const std::uint64_t genesis = genesis_of(first);
  for (std::size_t i = 0; i < voters_.size(); ++i) {
    const acquaintance& one = round_.met[i];
    const replica_id who{voters_.voters()[i].id.node, one.incarnation};
    if (one.genesis != genesis) alarm(voter_alarm::kind::half_founded, i, who, one.genesis, out);
  }
  if (first_) end_founding({founding::outcome::other_genesis, {}, genesis}, out);
}

void proposer::end_founding(founding result, effects<register_event>& out) {
  first_.reset();
  round_ = {};
  out.deliver(std::move(result));
}

void proposer::alarm(voter_alarm::kind what, std::size_t voter, const replica_id& who, std::uint64_t genesis,
                     effects<register_event>& out) {
  if (alarmed_.has(voter)) return;
  alarmed_.add(voter);
  out.deliver(voter_alarm{what, voters_.voters()[voter], who, genesis});
}

}  // namespace artillery::replication
