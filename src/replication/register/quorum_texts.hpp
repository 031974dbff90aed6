#pragma once

#include <cstdint>
#include <string>

#include "artillery/replication/voters.hpp"
#include "replication/register/register_event.hpp"

// Messages for operators about voters.

namespace artillery::replication {

/// Returns the alarm for the application, which says what is wrong and what to do.
[[nodiscard]] quorum_alarm alarm_of(const voter_alarm& alarm);

/// Explains that the voters of this chain hold another first view than a founder proposed.
[[nodiscard]] std::string text_of_other_founding(std::uint64_t chain);

}  // namespace artillery::replication
