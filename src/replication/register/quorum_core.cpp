#include "replication/register/quorum_core.hpp"

#include <algorithm>
#include <utility>

#include "artillery/error.hpp"
#include "base/assert.hpp"
#include "replication/register/forced_view.hpp"
#include "replication/register/quorum_texts.hpp"
#include "replication/views/epoch_layout.hpp"

namespace artillery::replication {

namespace {

/// Passes on what concerns the network and the disk, and collects the events.
class register_collector final : public effects<register_event> {
public:
  explicit register_collector(network_effects& out) noexcept : out_{out} {}

  using network_effects::send;
  void send(const connection& to, bytes_view header, std::span<const bytes> body) override {
    out_.send(to, header, body);
  }
  void open(std::uint64_t number, const endpoint& to) override { out_.open(number, to); }
  void close(std::uint64_t number) override { out_.close(number); }
  void persist(operation op, std::span<const bytes> slices) override { out_.persist(op, slices); }
  // If g++ 12 inlines this, it falsely reports the other types of the variant as uninitialized.
  [[gnu::noinline]] void deliver(register_event event) override { events.push_back(std::move(event)); }

  std::vector<register_event> events;

private:
  network_effects& out_;
};

std::vector<member> without_incarnations(std::vector<member> voters) {
  for (member& one : voters) one.id.incarnation = 0;
  return voters;
}

/// Whether the chain of this voter is past its founding. The first view of a forced chain lists `unknown_reader`.
bool is_past_founding(const acceptor& voter) {
  const voter_state& vote = voter.state();
  const std::vector<replica_id>& readers = vote.value.readers;
  const bool is_forced = std::find(readers.begin(), readers.end(), unknown_reader) != readers.end();
  return vote.is_founded() && (is_forced || !voter.has_first_view());
}

}  // namespace

std::vector<member> as_members(const std::vector<voter_address>& voters) {
  std::vector<member> all;
  all.reserve(voters.size());
  for (const voter_address& one : voters) all.push_back({{one.node, 0}, one.at});
  return all;
}

quorum_core::quorum_core(const proposer_config& config, detail::random random)
    : config_{config}, random_{random.fork("later")}, register_{config, random.fork("proposer")} {}

template <class Input>
void quorum_core::run(time_point now, sink& out, Input input) {
  register_collector collected{out};
  input(collected);
  for (const register_event& event : collected.events)
    std::visit([&](const auto& one) { handle(one, now, out); }, event);
}

void quorum_core::vote(const voter_state& found, const endpoint& bind, time_point now, sink& out) {
  register_.vote(found, now, out);
  // A vote that holds only the first view counts, too: a majority may have chosen later views without this voter.
  if (found.is_founded()) register_.stay_with(found.genesis);
  if (found.promised.round + 1 == 0)
    out.deliver(alarm_of({voter_alarm::kind::out_of_rounds, {found.self, bind}, found.self, found.genesis}));
  if (voters().empty() && !found.voters().empty()) use_members(without_incarnations(found.voters()), now, out);
}

// --- which voters to ask ---

void quorum_core::use_voters(const std::vector<voter_address>& voters, time_point now, sink& out) {
  if (config_.voters.empty()) return use_members(as_members(voters), now, out);
  const bool are_same = std::equal(voters.begin(), voters.end(), config_.voters.begin(), config_.voters.end(),
                                   [this](const voter_address& a, const member& b) {
                                     return a.node == b.id.node && (a.at == b.at || config_.voters_move);
                                   });
  if (are_same) return;
  out.deliver(quorum_notice{log_level::warning, "another list of voters was ignored: the voters are already known"});
}

/// The vote here may have been used since the start. The node then stays with that chain, as it would after a restart.
void quorum_core::use_members(std::vector<member> voters, time_point now, sink& out) {
  if (const acceptor* const voter = register_.voter(); voter != nullptr && voter->state().is_founded()) {
    register_.stay_with(voter->state().genesis);
    const std::vector<member>& own = voter->state().voters();
    const auto is_own = [&own](const member& one) {
      return std::ranges::any_of(own, [&one](const member& each) { return each.id.node == one.id.node; });
    };
    if (!own.empty() && (voters.size() != own.size() || !std::ranges::all_of(voters, is_own)))
      voters = without_incarnations(own);
  }
  config_.voters = std::move(voters);
  run(now, out, [&](register_collector& inner) {
    register_.use_voters(config_.voters, now, inner);
    register_.locate(places_);
  });
}

void quorum_core::change_voters(const std::vector<voter_address>& voters, time_point now, sink& out) {
  std::vector<member> next = as_members(voters);
  if (config_.voters.empty()) return use_members(std::move(next), now, out);
  const acceptor* const voter = register_.voter();
  const bool is_bound = founding_ || forcing_ || (voter != nullptr && voter->state().is_founded());
  // A forced chain may have the same voters that the lost one had. The proposer must still forget the lost chain.
  if (next == config_.voters && (is_bound || register_.proposer().genesis() == 0)) return;
  if (is_bound) {
    return out.deliver(quorum_notice{
        log_level::warning, "the voters of another chain were ignored: this node stays a voter of its own chain"});
  }
  config_.voters = std::move(next);
  config_.genesis = 0;
  register_.ask_others(config_, detail::random{random_.next()});
  register_.locate(places_);
  drop_questions(now, out);
}

/// Asks these nodes who they are. A voter of a later term replies with the first view of its term.
void quorum_core::follow_voters(const std::vector<voter_address>& voters, time_point now, sink& out) {
  if (changing_) return;  // its own survey is in progress
  // The other founders may have used the vote here before this node knew them.
  if (this->voters().empty()) return use_members(as_members(voters), now, out);
  run(now, out, [&](register_collector& inner) { register_.survey(0, as_members(voters), now, inner); });
}

void quorum_core::locate_voters(const std::vector<voter_address>& places) {
  places_ = as_members(places);
  register_.locate(places_);
}

/// The new incarnation keeps this voter's later answers from counting in the register that it has left.
void quorum_core::leave_register(sink& out) {
  const acceptor* const voter = register_.voter();
  if (leaving_ || forcing_ || changing_ || voter == nullptr || !voter->is_settled()) return;
  if (voter->state().genesis == 0 && register_.proposer().genesis() == 0) return;
  voter_state unused;
  unused.chain = config_.chain;
  unused.self = {config_.node, random_.next() | 1U};
  leaving_ = unused;
  out.deliver(vote_exchange{voter->state(), std::move(unused)});
}

void quorum_core::end_leaving(std::error_code error, time_point now, sink& out) {
  voter_state unused = std::exchange(leaving_, std::nullopt).value();
  if (error) return register_.write_anew(out);  // the disk may hold either vote
  config_.voters.clear();
  config_.genesis = 0;
  register_.begin_again(config_, detail::random{random_.next()}, std::move(unused), now);
  drop_questions(now, out);
}

// --- the founding ---

std::error_code quorum_core::found(view first, std::optional<std::uint64_t> time_of_day, time_point now, sink& out) {
  const bool is_first =
      first.chain == config_.chain && is_undrawn(first.epoch) && first.voters.empty() && !check_view(first);
  if (!is_first) return errc::invalid_argument;
  if (founding_) return *founding_ == first ? std::error_code{} : make_error_code(errc::already_running);
  founding_ = first;
  run(now, out, [&](register_collector& inner) { register_.found(std::move(first), time_of_day, now, inner); });
  return {};
}

void quorum_core::handle(const founding& result, time_point /*now*/, sink& out) {
  founding_.reset();
  switch (result.what) {
    case founding::outcome::founded:
      out.deliver(quorum_notice{log_level::info, "the chain is bootstrapped"});
      return out.deliver(founding_ended{{}, result.first});
    case founding::outcome::unfit: return out.deliver(founding_ended{errc::invalid_argument, {}});
    case founding::outcome::other_genesis:
      out.deliver(quorum_notice{log_level::error, text_of_other_founding(config_.chain)});
      return out.deliver(founding_ended{errc::genesis_mismatch, {}});
  }
}

// --- questions ---

void quorum_core::ask(const replica_id& who, const authority_question& question, time_point now, sink& out) {
  const question_id id = std::visit([](const auto& one) { return one.id; }, question);
  ARTILLERY_INVARIANT(id <= call_id_max);
  asked_.insert(id);
  run(now, out, [&](register_collector& inner) { register_.ask(who, question, now, inner); });
}

void quorum_core::ask_for_procedure(authority_question question, time_point now, sink& out) {
  std::visit([this](auto& one) { one.id = ++own_question_; }, question);
  run(now, out, [&](register_collector& inner) { register_.ask({config_.node, 0}, question, now, inner); });
}

void quorum_core::handle(const authority_answer& answer, time_point now, sink& out) {
  const question_id id = std::visit([](const auto& one) { return one.id; }, answer);
  if (asked_.erase(id) != 0) return out.deliver(answer);
  if (id != own_question_) return;
  if (forcing_) return decide_force({}, now, out);
  if (changing_) continue_change(changing_->answered(answer), now, out);
}

void quorum_core::handle(const given_up& what, time_point now, sink& out) {
  const std::error_code error = what.is_late ? errc::timed_out : errc::would_overflow;
  if (asked_.erase(what.id) != 0) return out.deliver(question_failed{what.id, error});
  if (what.id != own_question_) return;
  if (forcing_) return decide_force(error, now, out);
  if (changing_) continue_change(changing_->failed(error), now, out);
}

/// Ends all questions to the former register. The outcome of its proposals will never be known.
void quorum_core::drop_questions(time_point now, sink& out) {
  for (const question_id id : std::exchange(asked_, {})) out.deliver(question_failed{id, errc::outcome_unknown});
  if (changing_) continue_change(changing_->attempt(), now, out);
  if (!founding_) return;
  founding_.reset();
  out.deliver(founding_ended{errc::genesis_mismatch, {}});
}

void quorum_core::handle(const voter_alarm& alarm, time_point /*now*/, sink& out) {
  out.deliver(alarm_of(alarm));
}

// --- a change of the voters ---

void quorum_core::change_voter(question_id id, const voter_request& what, time_point now, sink& out) {
  if (changing_ || forcing_ || leaving_) return out.deliver(voter_change_ended{id, errc::already_running, {}});
  changing_.emplace(id, what);
  continue_change(changing_->attempt(), now, out);
}

void quorum_core::handle(const voters_met& met, time_point now, sink& out) {
  if (changing_ && met.id == own_question_)
    continue_change(changing_->surveyed(met.voters, register_.proposer().genesis()), now, out);
}

void quorum_core::continue_change(voter_change_procedure::step next, time_point now, sink& out) {
  if (auto* question = std::get_if<authority_question>(&next)) return ask_for_procedure(std::move(*question), now, out);
  if (auto* survey = std::get_if<voter_change_procedure::survey>(&next)) {
    const question_id id = ++own_question_;
    return run(now, out, [&](register_collector& inner) { register_.survey(id, std::move(survey->whom), now, inner); });
  }
  auto& result = std::get<voter_change_procedure::result>(next);
  if (!result.explanation.empty())
    out.deliver(quorum_notice{log_level::warning, "the voters were not changed: " + result.explanation});
  if (!result.error) {
    const std::string count = std::to_string(result.now.voters.size());
    out.deliver(quorum_notice{log_level::info, "the chain has " + count + " voters from now on"});
  }
  const question_id id = changing_->call();
  changing_.reset();
  out.deliver(voter_change_ended{id, result.error, std::move(result.now)});
}

// --- a register that replaces a lost one ---

void quorum_core::force(question_id id, const view& known, const replica_id& survivor, const endpoint& reached_at,
                        std::uint64_t time_of_day, time_point now, sink& out) {
  begin_force(id, {{known, {survivor, {}}, false, reached_at}, false, time_of_day}, now, out);
}

void quorum_core::force_from_copy(question_id id, const surviving_copy& copy, std::uint64_t time_of_day, time_point now,
                                  sink& out) {
  begin_force(id, {copy, true, time_of_day}, now, out);
}

void quorum_core::begin_force(question_id id, force_request request, time_point now, sink& out) {
  if (forcing_ || founding_ || changing_ || leaving_) return out.deliver(force_ended{id, errc::already_running, {}});
  std::vector<member> listed = without_incarnations(request.copy.basis.voters);
  force_procedure procedure{id, std::move(request), now};
  if (const auto error = procedure.objection_at_start(register_)) return out.deliver(force_ended{id, error, {}});
  // The voters of the basis may be alive, even if this process was never told to use them.
  const bool are_usable = config_.voters_move ? !listed.empty() : !proposer::check(listed);
  if (voters().empty() && are_usable) use_members(std::move(listed), now, out);
  forcing_ = std::move(procedure);
  ask_for_procedure(authority_read{}, now, out);
}

void quorum_core::decide_force(std::error_code read, time_point now, sink& out) {
  const std::error_code error = forcing_->decide(read, register_, now, random_);
  if (forcing_->awaits_vote()) return ask_for_procedure(authority_read{}, now, out);
  if (error) return end_force(error, {}, out);
  out.deliver(vote_exchange{register_.voter()->state(), first_vote(*forcing_->first())});
}

void quorum_core::exchanged(std::error_code error, std::string kept, time_point now, sink& out) {
  ARTILLERY_INVARIANT(is_exchanging());
  if (leaving_) return end_leaving(error, now, out);
  if (error) {
    register_.write_anew(out);  // the disk may hold either vote
    return end_force(error, {}, out);
  }
  view first = *forcing_->first();
  const voter_state vote = first_vote(first);
  proposer_config config = config_;
  config.voters = first.voters;
  config.genesis = vote.genesis;
  config_.voters = without_incarnations(first.voters);
  register_.begin_again(config, detail::random{random_.next()}, vote, now);
  register_.locate(places_);
  drop_questions(now, out);
  out.deliver(
      quorum_notice{log_level::warning, "a new register replaces the lost one, with this node as its only voter" +
                                            (kept.empty() ? "" : "; its vote for the lost one is kept in " + kept)});
  end_force({}, {std::move(first), std::move(kept)}, out);
}

void quorum_core::end_force(std::error_code error, forced_register begun, sink& out) {
  const question_id id = forcing_->call();
  forcing_.reset();
  out.deliver(force_ended{id, error, std::move(begun)});
}

// --- inputs of the driver ---

void quorum_core::receive(const connection& from, bytes_view datagram, time_point now, sink& out) {
  if (is_exchanging() || has_stopped_voting_) return;
  run(now, out, [&](register_collector& inner) { register_.receive(from, datagram, now, inner); });
}

void quorum_core::completed(operation op, std::error_code error, time_point now, sink& out) {
  run(now, out, [&](register_collector& inner) { register_.completed(op, error, now, inner); });
  if (!forcing_ || !forcing_->awaits_vote() || !register_.voter()->is_settled()) return;
  ++own_question_;  // the second read no longer counts
  decide_force(errc::timed_out, now, out);
}

void quorum_core::expire(time_point now, sink& out) {
  if (is_exchanging()) return;
  run(now, out, [&](register_collector& inner) { register_.expire(now, inner); });
}

std::optional<time_point> quorum_core::next_deadline() const noexcept {
  return is_exchanging() ? std::nullopt : register_.next_deadline();
}

quorum_status quorum_core::status() const {
  quorum_status now;
  now.is_running = true;
  now.genesis = register_.proposer().genesis();
  for (const member& one : register_.proposer().missing()) now.missing.push_back(one.id.node);
  now.lost = register_.proposer().lost();
  const acceptor* const voter = register_.voter();
  if (voter == nullptr) return now;
  const voter_state& vote = voter->state();
  now.votes = !voter->is_failing();
  now.epoch = vote.value.epoch;
  now.voted_genesis = vote.genesis;
  for (const member& one : vote.value.voters) now.voters.push_back(one.id.node);
  now.has_served = is_past_founding(*voter);
  return now;
}

}  // namespace artillery::replication
