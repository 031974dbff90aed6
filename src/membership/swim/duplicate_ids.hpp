#pragma once

#include <optional>

#include "membership/step_context.hpp"

namespace artillery::membership {

// Detects *twins*: two running processes with one node id, for example because a machine was copied. The process that
// was started later stays a member (see `local_member`). Each function returns the ping to send next, if any.

/// Handles a claim that replaces a member by a later process. The earlier one may still run at another address.
[[nodiscard]] std::optional<check> twin_of_restarted(const member_row& row, const claim& heard);
/// Handles a claim that a running process sent about itself. A later process may run at another address.
[[nodiscard]] std::optional<check> twin_of_sender(const claim& heard, const step_context& step);
/// Handles the ack to such a ping, and reports a `conflict` once both processes have answered.
[[nodiscard]] std::optional<check> confirm_twin(const check& found, member_table& members, const step_context& step);

}  // namespace artillery::membership
