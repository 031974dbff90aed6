#pragma once

#include <cstddef>
#include <cstdint>

#include "artillery/detail/enum_names.hpp"
#include "base/mutant.hpp"
#include "replication/mutant.hpp"

namespace artillery::replication {

/// Mutants of the register: deliberate mistakes that are easy to make. mutant.hpp has those of the chain. The register
/// has its own list, since its own simulation must find them.
enum class register_mutation : std::uint8_t {
  none,
  answers_before_persisted,    ///< R13: a voter answers before its disk has the state
  forgets_promise_on_restart,  ///< R13: a restarted voter has forgotten every promise above the ballot that it accepted
  votes_without_its_disk,      ///< R13: a voter that lost its disk is treated as the former one
  votes_after_failed_write,    ///< R13: a voter continues as if a failed write had succeeded
  reports_unwritten_vote,      ///< R13: a report names an accepted ballot that is not on disk yet
  accepts_below_promise,       ///< a voter accepts ballots below its promise
  ignores_accepted_values,     ///< a proposer proposes its own view, whatever the promises report
  ignores_ballots_of_values,   ///< a proposer uses the view that was reported last, not that of the highest ballot
  minority_counts,             ///< one voter less than a majority is enough
  answers_unfinished_read,     ///< a read returns the view that it found, chosen or not
  short_read_fences,           ///< R9: a read answered by promises alone is assumed to void earlier proposals
  read_joins_ballot_under_way,  ///< a read is answered by a ballot that began before it
  renews_older_epoch,           ///< R6: a voter says yes to an epoch that it has left
  renews_strangers,             ///< R6: a voter says yes to a replica that is not in the view
  renews_by_minority,           ///< R6: one yes less than a majority is enough
  reply_to_earlier_question,    ///< R6: a yes to an earlier question counts for the newest one
  restart_forgets_yes,          ///< R8: a voter's start does not count as a yes
  start_counts_short,           ///< R8: a voter's start counts as a yes to a short lease only
  keeps_last_date,              ///< R8: a voter keeps the date of the last yes, though an earlier lease lasts longer
  dates_without_drift,          ///< R8: a voter dates a yes back without allowing for the drift of clocks
  reports_by_minority,          ///< R8: one report less than a majority is enough
  yes_forgotten_on_accept,      ///< R8: a voter that accepts another epoch forgets when it last said yes
  ballots_without_incarnation,  ///< a restarted process uses the ballots of its earlier incarnation again
  reports_of_any_ballot,        ///< R8: reports count by epoch alone
  votes_by_what_it_read,        ///< R13: a voter answers after a start from a file that may have been in a cache only
  promises_any_round,         ///< a ballot may be any number of rounds above the promise, up to the last possible round
  majority_founds,            ///< a first view counts as in force when a majority of its voters has taken it
  looks_by_minority,          ///< a read without a ballot needs one voter less than a majority
  learns_from_minority,       ///< a read without a ballot returns a newer view that no majority has accepted
  looks_past_own_proposal,    ///< R9: a read without a ballot is assumed to void earlier proposals
  repeats_first_epoch,        ///< a chain that is founded again repeats the versions of the former one
  draws_first_epoch,          ///< a founding ignores the time of day, so a later chain may have lower versions
  forced_in_memory,           ///< a forced chain acknowledges its first writes before they are on disk
  hand_over_by_next_voters,   ///< one of the next voters counts for the majority that chooses the hand-over
  hand_over_before_chosen,    ///< the next voters begin their term when the hand-over is proposed
  stays_in_ended_term,        ///< a proposer takes steps from a hand-over with the voters of the ended term
  reads_in_ended_term,        ///< a read is answered with a hand-over that was found in the ended term
  renews_hand_over,           ///< a voter that accepted a hand-over says yes to its epoch before its term began
  takes_term_again,           ///< a voter begins its own term again, and forgets the views since
  takes_earlier_term,         ///< a voter begins an earlier term than its own
  keeps_view_across_terms,    ///< a voter that stays a voter keeps the view and ballot that it accepted last
  keeps_ballot_across_terms,  ///< a voter keeps the ballot in which it accepted the hand-over
  term_without_yes,           ///< R8: the beginning of a voter's term does not count as a yes
  old_voters_without_yes,     ///< the same, but only if it was a voter before
  keeps_tally_across_terms,   ///< a ballot continues with the promises of the earlier voters
  messages_without_term       ///< a voter answers questions of any term
};

inline constexpr std::size_t register_mutations =
    static_cast<std::size_t>(register_mutation::messages_without_term) + 1;
/// Whether runs of seeds find this mutant. Three mutants need an order of messages that does not occur in thousands of
/// seeds, and two need a register that is founded twice. tests/sim/explore_register_mutants_test.cpp finds them.
/// Only the simulation of whole nodes finds `forced_in_memory`. tests/sim/short_lease_mutants_test.cpp finds those of
/// short leases.
[[nodiscard]] constexpr bool is_found_by_seeds(register_mutation which) noexcept {
  return which != register_mutation::ballots_without_incarnation && which != register_mutation::reports_of_any_ballot &&
         which != register_mutation::repeats_first_epoch && which != register_mutation::draws_first_epoch &&
         which != register_mutation::forced_in_memory && which != register_mutation::keeps_ballot_across_terms &&
         which != register_mutation::start_counts_short && which != register_mutation::keeps_last_date &&
         which != register_mutation::dates_without_drift;
}

/// Whether a chain that uses the register soon shows the mistake, too: by leases that outlive gates (I6), or by two
/// views of one epoch.
[[nodiscard]] constexpr bool shows_in_a_chain(register_mutation which) noexcept {
  switch (which) {
    case register_mutation::ignores_accepted_values:
    case register_mutation::minority_counts:
    case register_mutation::renews_by_minority:
    case register_mutation::reports_by_minority:
    case register_mutation::yes_forgotten_on_accept: return true;
    default: return false;
  }
}

inline constexpr auto register_mutation_names = detail::enumerator_names<register_mutation, register_mutations>();

using detail::mutant;

}  // namespace artillery::replication
