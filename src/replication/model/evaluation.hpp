#pragma once

#include "base/random.hpp"
#include "replication/model/appends.hpp"
#include "replication/model/draft.hpp"
#include "replication/model/request.hpp"
#include "replication/wire/record.hpp"

// What the head makes of a request, and of the passing time. All functions throw `store_failure`.

namespace artillery::replication {

/// Sets the effects, the result and the outcome of the record. A refused request has no effects, but is a record all
/// the same: it may depend on writes that are not committed yet, and a repeated request must get the same answer.
/// `random` draws the ids of sessions.
void evaluate_plan(const write_plan& plan, const head_state& on, append_buffers& appends, detail::random& random,
                   record& into);

/// Makes `into` a record that only reports the refusal.
void refuse_plan(objection why, record& into);

/// Sets the effects of a record that erases some of what has expired, and has a reading of the clock if one is due.
void evaluate_expiry(const head_state& on, record& into);

/// Runs a command, and returns its result. Throws `plan_refused`.
[[nodiscard]] bytes run_command(const command_call& call, draft& changes);

}  // namespace artillery::replication
