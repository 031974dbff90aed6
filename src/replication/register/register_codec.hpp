#pragma once

#include "artillery/replication/types.hpp"
#include "base/codec/cursor.hpp"
#include "replication/views/view_authority.hpp"

// Encodings that the register's messages and the voter's file share.

namespace artillery::replication {

void put_ballot(detail::writer& out, const ballot& value);
[[nodiscard]] ballot take_ballot(detail::reader& in) noexcept;

/// For views that pass `check_view`. `take_view` fails for any other view.
void put_view(detail::writer& out, const view& value);
[[nodiscard]] view take_view(detail::reader& in);

}  // namespace artillery::replication
