#pragma once

#include <string>
#include <system_error>
#include <variant>

#include "artillery/logging.hpp"
#include "artillery/replication/voters.hpp"
#include "replication/register/voter_state.hpp"
#include "replication/views/view_authority.hpp"

// What a `quorum_core` reports to its driver.

namespace artillery::replication {

/// A question gets no answer.
struct question_failed {
  question_id id = 0;
  /// errc::timed_out; errc::would_overflow; errc::outcome_unknown (this process uses other voters now).
  std::error_code error;
};

/// Result of `quorum_core::found`. For the errors, see `quorum_authority::async_found`.
struct founding_ended {
  std::error_code error;
  view first;
};

/// Result of `quorum_core::force`. For the errors, see `quorum_authority::async_force`.
struct force_ended {
  question_id id = 0;
  std::error_code error;
  forced_register begun;
};

/// Result of `quorum_core::change_voter`. For the errors, see `quorum_authority::async_change_voter`.
struct voter_change_ended {
  question_id id = 0;
  std::error_code error;
  view now;
};

/// The driver must keep `former` in another file if it is founded, replace the voter's file durably by `next`, and then
/// call `quorum_core::exchanged`. No `persist` is in progress. Until then the core drops datagrams and has no deadline.
struct vote_exchange {
  voter_state former;
  voter_state next;
};

/// A line for the log.
struct quorum_notice {
  log_level level = log_level::info;
  std::string text;
};

/// The driver logs a `quorum_alarm` as an error, too.
using quorum_core_event = std::variant<authority_answer, question_failed, founding_ended, force_ended,
                                       voter_change_ended, vote_exchange, quorum_alarm, quorum_notice>;

}  // namespace artillery::replication
