#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/clock.hpp"
#include "artillery/effects.hpp"
#include "base/backoff.hpp"
#include "base/random.hpp"
#include "replication/register/ballot_schedule.hpp"
#include "replication/register/electorate.hpp"
#include "replication/register/epoch_polls.hpp"
#include "replication/register/founding_procedure.hpp"
#include "replication/register/question_queue.hpp"
#include "replication/register/register_event.hpp"
#include "replication/register/view_learner.hpp"
#include "replication/register/voter_census.hpp"
#include "replication/register/voter_monitor.hpp"
#include "replication/register/voter_survey.hpp"

namespace artillery::replication {

struct proposer_config {
  std::string cluster = "default";
  std::uint64_t chain = 1;
  node_id node;  ///< id of this node, which is part of its ballots
  /// Nodes of the voters, and the addresses at which they listen. Incarnations may be 0: then the voters are asked for
  /// them. If the list is empty, see `use_voters`.
  std::vector<member> voters;
  /// Whether voters may listen at other addresses than these, and even at those of other voters. `locate` corrects
  /// them.
  bool voters_move = false;
  std::uint64_t genesis = 0;  ///< of the first view; 0: the voters are asked for it
  voter_paths paths;          ///< how questions reach the voters
  /// Pause before an unanswered question is repeated. A round trip should fit into it.
  detail::backoff_limits resend{std::chrono::milliseconds{30}, std::chrono::milliseconds{500}};
  /// Pause after another proposer's higher ballot has interrupted this one.
  detail::backoff_limits contention{std::chrono::milliseconds{10}, std::chrono::milliseconds{500}};
  /// Time after which a question is given up. Reads and renewals then end without an answer (`given_up`).
  /// It begins anew while the round waits only for disks, up to `proposer::disk_patience_factor` times its length.
  duration patience = std::chrono::seconds{3};
};

struct proposer_counters {
  std::uint64_t ballots = 0;      ///< begun
  std::uint64_t contentions = 0;  ///< ballots that failed because of a higher one
  std::uint64_t short_reads = 0;  ///< reads that needed only promises
  std::uint64_t looks = 0;        ///< reads that were begun without a ballot
  std::uint64_t given_up = 0;     ///< questions that expired without an answer
  std::uint64_t dropped = 0;      ///< questions beyond `questions_max`
  std::uint64_t malformed = 0;
};

/// The authority over a chain's views that uses a register held by voters: a proposer of CASPaxos (arXiv 1802.07000) as
/// a pure state machine. Copyable.
///
/// Reads and compare-and-swaps use ballots, one after another in the order in which they were asked. So a read has a
/// ballot above everything that this process proposed before. A read needs no ballot, and causes no write at the
/// voters, while a majority holds the same view. `epoch_polls` handles renewals and reports.
///
/// A view that lists other voters is a hand-over: it ends the term of the present voters. Once it is chosen, this
/// process tells the next voters, and repeats there what still waits for an answer.
///
/// A ballot counts as refused as soon as a majority has answered with at least one refusal, since the other voters may
/// have failed. If a slow disk has delayed a refusal, the proposer only reads for as long again. Otherwise three
/// proposers could interrupt each other for ever.
class proposer {
public:
  /// Maximum number of waiting reads and compare-and-swaps. Further ones are dropped, as if they were lost.
  static constexpr std::size_t questions_max = 64;
  /// A question waits for slow disks for at most this many times `patience`.
  static constexpr int disk_patience_factor = 20;

  /// `check(config)` must have passed. `random` must differ from that of every other process, former ones included: it
  /// gives this process its incarnation in ballots.
  proposer(const proposer_config& config, detail::random random);

  /// Returns `errc::invalid_configuration` if something is wrong with a configuration.
  [[nodiscard]] static std::error_code check(const proposer_config& config) noexcept;
  /// The same for a list of voters. It must not be empty or too long, and no node may occur twice. Each needs an id and
  /// an address.
  [[nodiscard]] static std::error_code check(const std::vector<member>& voters) noexcept;

  /// This node has a vote in the chain with this genesis. A former voter may be in a later term of another one by now.
  void stay_with(std::uint64_t genesis) noexcept { own_genesis_ = genesis; }
  /// Sets the voters of a proposer that was configured without any. Until then questions wait. `check(voters)` must
  /// have passed.
  void use_voters(std::vector<member> voters, time_point now, effects<register_event>& out);

  /// Sets where these nodes listen now, if they are voters. Questions are sent there from the next repetition on.
  void locate(const std::vector<member>& places) noexcept { voters_.locate(places); }

  /// `who`: this replica, with the incarnation under which it renews.
  void ask(const replica_id& who, const authority_question& question, time_point now, effects<register_event>& out);
  /// Drops a question whose answer is no longer needed. What it proposed may still be chosen.
  void forget(question_id question);
  /// Makes `first` the first view of the chain. Adds the configured voters with the incarnations that they report.
  /// Derives the epoch from these incarnations if all voters support that. Every voter must answer and take the view.
  /// The event `founding` reports the result. Several nodes may do this at once with equal views, and again at any
  /// later time. Once the view is in force, this works even if some voters are unavailable.
  void found(view first, time_point now, effects<register_event>& out) { found(std::move(first), {}, now, out); }
  /// The same with a timed epoch, if there is a time and all voters support that. `time_of_day`: in microseconds since
  /// 1970. If founders have different times, the one counts that reaches the first voter first.
  void found(view first, std::optional<std::uint64_t> time_of_day, time_point now, effects<register_event>& out);

  /// Asks these nodes who they are. The event `voters_met` has the result. A new survey replaces the one in progress.
  /// If one of the nodes is in a later term of this chain, this process continues there.
  void survey(question_id id, std::vector<member> whom, time_point now, effects<register_event>& out);

  void receive(const connection& from, bytes_view datagram, time_point now, effects<register_event>& out);
  void expire(time_point now, effects<register_event>& out);
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept;

  /// Identifies the first view that the voters hold; 0 while that is not known.
  [[nodiscard]] std::uint64_t genesis() const noexcept { return voters_.genesis(); }
  /// During a founding: the voters that have not answered yet.
  [[nodiscard]] std::vector<member> missing() const;
  /// Voters whose nodes have answered last that they do not have that vote.
  [[nodiscard]] const std::vector<replica_id>& lost() const noexcept { return monitor_.lost(); }
  /// The newest view that voters reported when they were last asked, chosen or not; epoch 0: none.
  [[nodiscard]] const view& newest_told() const noexcept { return monitor_.newest_view(); }
  [[nodiscard]] const proposer_counters& counters() const noexcept { return counters_; }
  [[nodiscard]] std::uint64_t hash(time_point now) const;

private:
  enum class phase : std::uint8_t { idle, identify, found, look, prepare, accept };
  /// One question to all voters, and their answers.
  struct round {
    phase what = phase::idle;
    std::uint64_t number = 0;
    ballot at;
    view value;                     // for `found` and `accept`
    bool asks_first_voter = false;  // for `found`: the others are asked after the first voter has taken the view
    tally yes;
    tally no;
    tally writing;  // their answers wait for their disks
    time_point next_send;
    detail::backoff again;
    chosen_view highest;       // for `prepare`: accepted in the highest ballot that promises reported
    std::size_t agreed = 0;    // for `prepare`: number of promises that reported that ballot
    view_learner newer;        // for `look`: voters with a later epoch than the known one
    bool is_repeated = false;  // for `look`: the voters disagreed the first time
    voter_census census;       // for `identify`
    time_point until;          // for `identify` and `found`: when the round times out
  };

  // Rounds
  void go_on(time_point now, effects<register_event>& out);
  void begin(phase what, time_point now, network_effects& out);
  void resend(time_point now, network_effects& out);
  [[nodiscard]] bool has_majority_answered() const noexcept;
  void on_writing(std::size_t voter, time_point now);
  void abort_round();
  void drop_unneeded_round();

  // CASPaxos
  [[nodiscard]] std::size_t quorum() const noexcept;
  void prepare(time_point now, network_effects& out);
  void on_promise(std::size_t voter, const register_reply& answer, time_point now, effects<register_event>& out);
  void choose_value(time_point now, effects<register_event>& out);
  void propose(const view& value, time_point now, effects<register_event>& out);
  void on_accepted(std::size_t voter, const register_reply& answer, time_point now, effects<register_event>& out);
  void chosen(const chosen_view& value, time_point now, effects<register_event>& out);
  void answer_questions(const chosen_view& value, effects<register_event>& out);
  void refused(std::size_t voter, const register_reply& answer);
  [[nodiscard]] bool is_outbid() const noexcept;
  void step_back(time_point now);

  // Reads without a ballot
  [[nodiscard]] bool may_look() const noexcept;
  void begin_look(time_point now, network_effects& out);
  void looked(std::size_t voter, const register_reply& answer, time_point now, effects<register_event>& out);
  void fetch_view(std::size_t voter, const ballot& promised, network_effects& out);
  void on_fetched(std::size_t voter, const register_reply& answer, time_point now, effects<register_event>& out);
  void judge_look(time_point now, effects<register_event>& out);
  void end_look(const chosen_view& newest, time_point now, effects<register_event>& out);
  [[nodiscard]] bool is_look_undecided() const noexcept;
  void fall_back_to_ballot(time_point now, network_effects& out);

  // The first view
  void identify(std::uint64_t candidate, time_point now, network_effects& out);
  void met(std::size_t voter, const register_reply& answer, time_point now, effects<register_event>& out);
  void ask_all_to_take(view first, bool asks_first_voter, time_point now, network_effects& out);
  void taken(std::size_t voter, const register_reply& answer, time_point now, effects<register_event>& out);
  void end_founding(std::optional<founding> result, effects<register_event>& out);
  [[nodiscard]] bool is_of_other_chain(const register_reply& answer) const noexcept {
    return own_genesis_ != 0 && answer.genesis != own_genesis_;
  }
  [[nodiscard]] register_request first_view_request(std::uint64_t of_genesis);

  // Changes of the voters
  [[nodiscard]] bool ends_term(const view& value) const noexcept;
  void use(electorate voters);
  [[nodiscard]] bool learns_of_term(const register_reply& answer, time_point now, effects<register_event>& out);
  void met_in_term(std::size_t voter, const register_reply& answer, time_point now, effects<register_event>& out);
  void begin_term(const view& first, time_point now, effects<register_event>& out);
  void go_on_surveying(time_point now, effects<register_event>& out);

  proposer_config config_;
  std::uint64_t own_genesis_ = 0;  // 0: any
  detail::random random_;
  electorate voters_;
  replica_id self_;  // as in its last question
  ballot_schedule ballots_;
  std::uint64_t next_number_;
  question_queue questions_;
  round round_;
  chosen_view known_;             // the newest view that this process knows; epoch 0: none
  std::uint64_t open_epoch_ = 0;  // of the newest view proposed here whose outcome is not known; 0: none
  bool has_yielded_ = false;      // to another proposer, whose view may answer the current questions
  bool needs_ballot_ = false;     // a read without a ballot did not answer the current questions
  founding_procedure founding_;
  epoch_polls polls_;
  std::optional<voter_survey> survey_;
  voter_monitor monitor_;
  proposer_counters counters_;
};

}  // namespace artillery::replication
