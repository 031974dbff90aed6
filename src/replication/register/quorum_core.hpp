#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <system_error>
#include <vector>

#include "artillery/effects.hpp"
#include "artillery/replication/voters.hpp"
#include "base/random.hpp"
#include "replication/register/force_procedure.hpp"
#include "replication/register/quorum_event.hpp"
#include "replication/register/register_core.hpp"
#include "replication/register/voter_change_procedure.hpp"

namespace artillery::replication {

/// Everything that a `quorum_authority` decides, as a pure state machine around `register_core`: which voters to ask,
/// the founding, changes of the voters, and the replacement of a lost register. Copyable.
///
/// The functions are those of `quorum_authority`, which documents them. The caller chooses the ids of its calls, from 1
/// to `call_id_max`. Each call with an id ends with exactly one event that has this id. A time of day is in
/// microseconds since 1970.
class quorum_core {
public:
  using sink = effects<quorum_core_event>;
  /// Higher ids are those of this core's own questions.
  static constexpr question_id call_id_max = question_id{1} << 63U;

  /// `config.voters` may be empty. `random` must differ from that of every other process, former ones included.
  quorum_core(const proposer_config& config, detail::random random);

  /// Makes this process a voter with the state that was `found` in its file. For an empty directory, that is a state
  /// with only `chain` and `self`, whose incarnation is new. If no voters are known yet, those in the file are used.
  /// `bind` is for messages to operators. May be called once.
  void vote(const voter_state& found, const endpoint& bind, time_point now, sink& out);

  // --- which voters to ask; the lists must be valid (`proposer::check`) ---
  void use_voters(const std::vector<voter_address>& voters, time_point now, sink& out);
  void change_voters(const std::vector<voter_address>& voters, time_point now, sink& out);
  void follow_voters(const std::vector<voter_address>& voters, time_point now, sink& out);
  void locate_voters(const std::vector<voter_address>& places);
  void leave_register(sink& out);
  /// Ignores all other processes from now on. The stored vote stays.
  void stop_voting() noexcept { has_stopped_voting_ = true; }

  // --- calls ---
  /// Begins the founding, or joins the one in progress if that has the same view. Unless an error is returned, the
  /// founding ends with one `founding_ended` for all its callers.
  [[nodiscard]] std::error_code found(view first, std::optional<std::uint64_t> time_of_day, time_point now, sink& out);
  /// Ends with an `authority_answer` or `question_failed`. `who`: the replica that renews, or else this node.
  void ask(const replica_id& who, const authority_question& question, time_point now, sink& out);
  /// Ends with `voter_change_ended`.
  void change_voter(question_id id, const voter_request& what, time_point now, sink& out);
  /// Ends with `force_ended`, after a `vote_exchange` unless the force is refused.
  void force(question_id id, const view& known, const replica_id& survivor, const endpoint& reached_at,
             std::uint64_t time_of_day, time_point now, sink& out);
  void force_from_copy(question_id id, const surviving_copy& copy, std::uint64_t time_of_day, time_point now,
                       sink& out);

  // --- inputs of the driver ---
  void receive(const connection& from, bytes_view datagram, time_point now, sink& out);
  void completed(operation op, std::error_code error, time_point now, sink& out);
  /// Result of a `vote_exchange`. `kept`: path of the file with the former vote, if there is one.
  void exchanged(std::error_code error, std::string kept, time_point now, sink& out);
  void expire(time_point now, sink& out);
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept;

  /// `is_running` is always true.
  [[nodiscard]] quorum_status status() const;
  /// The voters that this process began with; empty: not known yet. Their incarnations are 0.
  [[nodiscard]] const std::vector<member>& voters() const noexcept { return config_.voters; }
  /// The proposer and the voter, for counters and checks.
  [[nodiscard]] const register_core& parts() const noexcept { return register_; }

private:
  /// Calls `input(effects<register_event>&)`, and then handles the events that it caused.
  template <class Input>
  void run(time_point now, sink& out, Input input);
  void handle(const authority_answer& answer, time_point now, sink& out);
  void handle(const given_up& what, time_point now, sink& out);
  void handle(const founding& result, time_point now, sink& out);
  void handle(const voter_alarm& alarm, time_point now, sink& out);
  void handle(const voters_met& met, time_point now, sink& out);

  void use_members(std::vector<member> voters, time_point now, sink& out);
  void ask_for_procedure(authority_question question, time_point now, sink& out);
  void drop_questions(time_point now, sink& out);
  void continue_change(voter_change_procedure::step next, time_point now, sink& out);
  void begin_force(question_id id, force_request request, time_point now, sink& out);
  void decide_force(std::error_code read, time_point now, sink& out);
  void end_leaving(std::error_code error, time_point now, sink& out);
  void end_force(std::error_code error, forced_register begun, sink& out);
  [[nodiscard]] bool is_exchanging() const noexcept { return leaving_ || (forcing_ && forcing_->first()); }

  proposer_config config_;
  detail::random random_;  // for registers that replace this one
  register_core register_;
  std::vector<member> places_;   // where nodes listen now; may include nodes that are no voters
  std::set<question_id> asked_;  // the caller's questions that wait for an answer
  std::optional<view> founding_;
  bool has_stopped_voting_ = false;
  // At most one of these three is in progress.
  std::optional<voter_state> leaving_;  // the unused vote that is being written
  std::optional<force_procedure> forcing_;
  std::optional<voter_change_procedure> changing_;
  question_id own_question_ = call_id_max;  // the last one of these procedures
};

/// The incarnations in the result are 0: not known yet.
[[nodiscard]] std::vector<member> as_members(const std::vector<voter_address>& voters);

}  // namespace artillery::replication
