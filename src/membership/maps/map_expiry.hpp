#pragma once

#include "membership/step_context.hpp"

// Converts the expiries of keys between this node's clock and the remaining times in a message (M9, M10). The clock
// is monotonic, and includes suspended time. A receiver counts from the first bytes of a frame, and keeps the earlier
// expiry if an entry arrives twice.

namespace artillery::membership {

/// Whether both this node and that member support expiries, receipts and refusals. `row` may be null.
[[nodiscard]] bool shares_expiry_with(const member_row* row, const step_context& step) noexcept;

/// Prepares the deltas of a message that is sent now.
void export_expiries(map_message& message, const step_context& step) noexcept;
/// Prepares a message that began to arrive at `arrival`. If it `may_be_old`, its expiries are only upper bounds.
void import_expiries(map_message& message, time_point arrival, bool may_be_old, const step_context& step) noexcept;

}  // namespace artillery::membership
