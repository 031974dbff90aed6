#pragma once

#include <cstdint>
#include <variant>
#include <vector>

#include "replication/views/view_authority.hpp"

namespace artillery::replication {

/// Result of the founding of a register.
struct founding {
  enum class outcome : std::uint8_t {
    founded,        ///< every voter took the first view, or a majority had it already
    other_genesis,  ///< voters hold another first view: this chain was founded by another node. Their state was not
                    ///< changed
    unfit           ///< the view does not fit a voter: no first epoch, or another chain. That voter was not changed
  };
  outcome what = outcome::founded;
  view first;                 ///< for `founded`: with the voters' incarnations at which they took it
  std::uint64_t genesis = 0;  ///< for `founded`; for `other_genesis`: that of the voters
};

/// Reason why the register does not work as it is configured. Reported once for each voter.
struct voter_alarm {
  enum class kind : std::uint8_t {
    other_genesis,    ///< the voter holds another first view: this chain was founded twice
    lost,             ///< not the voter that was founded: its directory was lost or exchanged. It never votes again
    voters_disagree,  ///< the voter was founded with other voters than are configured here
    wrong_node,       ///< the process at the voter's address is another node
    out_of_rounds,    ///< the voter promised the last possible ballot, and can accept no other view
    half_founded  ///< the founding of the chain has not ended, and cannot: this voter will never take its first view
  };
  kind what = kind::lost;
  member configured;          ///< the voter that is meant
  replica_id voter;           ///< as it reports itself
  std::uint64_t genesis = 0;  ///< as it reports

  friend bool operator==(const voter_alarm&, const voter_alarm&) = default;
};

/// A question that gets no answer. (Reports always get an answer, and so do compare-and-swaps that may have been
/// proposed: it says that the outcome is not known.)
struct given_up {
  question_id id = 0;
  bool is_late = false;  ///< true: no answer in time; false: too many questions wait
};

/// A node that was asked whether it can vote.
struct met_voter {
  member voter;               ///< its incarnation is that of its directory; 0: no answer
  bool has_answered = false;  ///< as the voter that it is
  bool knows_terms = false;   ///< its release can change voters
  std::uint64_t genesis = 0;  ///< of the chain that it votes on; 0: none
};

/// Result of `proposer::survey`: one entry for each node, in the order in which they were named.
struct voters_met {
  question_id id = 0;
  std::vector<met_voter> voters;
};

using register_event = std::variant<authority_answer, founding, voter_alarm, given_up, voters_met>;

}  // namespace artillery::replication
