#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "artillery/clock.hpp"
#include "replication/register/electorate.hpp"
#include "replication/register/register_event.hpp"
#include "replication/register/voter_state.hpp"

namespace artillery::sim {

/// One process of a member, from its start to its end.
struct member_life {
  std::size_t member = 0;
  std::uint64_t life = 0;

  friend auto operator<=>(const member_life&, const member_life&) = default;
};

/// Checks what voters and members say in a run of the register. Times are true times. There is one function for each
/// invariant. Violations are kept in the order in which they were found. `term`: that of the question which a voter
/// answers; 0 is the first one.
///
/// The invariants are: one first view, one view per epoch, durable promises, reads that are linearizable and fence,
/// final refusals, and the order of terms. No lease of an excluded node may outlive a gate.
class register_checks {
public:
  /// `voters`: length of each list of voters. `others`: number of voters that are not on the first list. `founded`: the
  /// first view, if the register was founded before the run.
  explicit register_checks(std::size_t voters, std::size_t others = 0, const replication::view* founded = nullptr);

  // --- answers of voters; `durable` is what their disk certainly holds ---
  void founded(std::size_t voter, const replication::view& first, const replication::voter_state& durable,
               time_point now);
  /// The voter has begun the term with this first view.
  void began_term(std::size_t voter, const replication::view& first, const replication::voter_state& durable,
                  time_point now);
  void promised(std::size_t voter, std::uint64_t term, const replication::ballot& at,
                const replication::chosen_view& told, const replication::voter_state& durable, time_point now);
  void accepted(std::size_t voter, std::uint64_t term, const replication::ballot& at, const replication::view& value,
                const replication::voter_state& durable, time_point now);
  void said_yes(std::size_t voter, const replication::replica_id& asker, std::uint64_t epoch,
                const replication::voter_state& durable, time_point now);
  /// The voter's disk certainly holds this state. A proposer that asks the voter uses the first view in it.
  void holds(std::size_t voter, const replication::voter_state& durable, time_point now);
  /// The voter started with this state. Anything that it accepted without reporting it counts from now on.
  void came_back(std::size_t voter, const replication::voter_state& durable, time_point now);
  /// The voter lost its disk. From now on it is another voter, which must not answer.
  void lost(std::size_t voter) { voters_[voter].is_lost = true; }

  // --- questions of members, and their answers ---
  void asked_read(const member_life& who, replication::question_id id);
  void asked_cas(const member_life& who, const replication::authority_cas& question);
  void told(const member_life& who, const replication::authority_answer& answer, time_point now);
  void told_founded(const replication::view& first, time_point now);
  /// A proposer uses this first view from now on.
  void goes_by(std::uint64_t genesis, time_point now);

  // --- leases and gates ---
  struct lease {
    replication::replica_id holder;
    std::uint64_t epoch = 0;
    std::string who;
  };
  /// Reports a violation if the view of an open tail leaves out the holder of this lease.
  void no_lease_outlives_gate(const lease& held, time_point now);
  void opened(const replication::view& in, time_point now);
  [[nodiscard]] std::size_t openings() const noexcept { return opened_.size(); }
  void fail(std::string_view invariant, time_point now, const std::string& what);

  [[nodiscard]] const std::vector<std::string>& violations() const noexcept { return violations_; }
  /// Newest epoch in which a majority accepted a view; 0: none.
  [[nodiscard]] std::uint64_t newest() const noexcept { return chosen_.empty() ? 0 : chosen_.rbegin()->first; }
  /// Number of views that were chosen after the first one.
  [[nodiscard]] std::uint64_t steps() const noexcept { return newest() - std::min(newest(), first_epoch_); }
  [[nodiscard]] const replication::view* view_of(std::uint64_t epoch) const;
  /// The voters of each term that was chosen, by term. Empty before the founding.
  [[nodiscard]] const std::map<std::uint64_t, std::vector<replication::member>>& terms() const noexcept {
    return terms_;
  }
  /// Genesis of the first view that all of its voters have taken; 0: none.
  [[nodiscard]] std::uint64_t genesis() const noexcept { return in_force_; }

private:
  struct voter_record {
    std::uint64_t term = 0;
    replication::ballot promised;  // this and what follows: in that term
    std::set<replication::ballot> accepted;
    replication::view value;  // the last one accepted
    std::uint64_t genesis = 0;
    bool is_lost = false;
  };
  struct ballot_record {
    replication::view value;
    replication::tally by;
    bool is_chosen = false;
  };
  /// A question of a member's process. `order` is its number among all questions of that process.
  struct asked {
    bool is_cas = false;
    std::uint64_t order = 0;
    std::uint64_t newest_then = 0;  // for a read
    std::uint64_t expected = 0;
    replication::view next;
    std::optional<std::uint64_t> read_epoch;  // set once a read was answered
    bool is_refused = false;
  };
  using asked_id = std::pair<member_life, replication::question_id>;

  using ballot_id = std::pair<std::uint64_t, replication::ballot>;  // with its term

  [[nodiscard]] bool is_in_term(std::size_t voter, std::uint64_t term, time_point now);
  void promises_hold(std::size_t voter, const replication::ballot& at, time_point now);
  void note_vote(std::size_t voter, std::uint64_t term, const replication::ballot& at, const replication::view& value,
                 time_point now);
  [[nodiscard]] bool is_hand_over(std::uint64_t term, const replication::view& value) const;
  void lost_voters_are_silent(std::size_t voter, time_point now);
  void note_chosen(const ballot_id& in, const replication::view& value, time_point now);
  void epochs_follow_ballots(const ballot_id& in, std::uint64_t epoch, time_point now);
  [[nodiscard]] std::string_view why_void(const asked_id& which, const asked& proposal) const;
  void nothing_void_is_chosen(const replication::view& value, time_point now);
  [[nodiscard]] bool is_wanted_by_others(const asked& proposal) const;
  void answers_are_chosen(const replication::chosen_view& told, time_point now);

  std::vector<voter_record> voters_;
  std::size_t majority_;
  std::uint64_t first_epoch_ = 0;
  std::uint64_t in_force_ = 0;  // genesis
  std::map<std::uint64_t, std::vector<replication::member>> terms_;
  std::map<ballot_id, ballot_record> ballots_;
  std::map<std::uint64_t, ballot_record> geneses_;  // by genesis
  std::map<std::uint64_t, replication::view> chosen_;
  std::map<asked_id, asked> questions_;
  std::map<member_life, std::uint64_t> orders_;
  std::vector<replication::view> opened_;
  std::vector<std::string> violations_;
};

}  // namespace artillery::sim
