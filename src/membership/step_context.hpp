#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "artillery/effects.hpp"
#include "membership/counters.hpp"
#include "membership/notice.hpp"
#include "membership/swim/local_member.hpp"
#include "membership/swim/member_table.hpp"

namespace artillery::membership {

/// What the parts share during one input. No part can be changed through it: a function that changes another part names
/// that part as a parameter.
struct step_context {
  time_point now;
  const config& settings;
  const local_member& self;
  const member_table& members;
  detail::random& random;
  counters& counted;
  effects<event>& out;
  std::vector<driver_notice>& notices;
};

/// Reports two processes with one id, name or address to the application, the older one first.
inline void report_conflict(member one, member other, const step_context& step) {
  ++step.counted.conflicts;
  if (other.boot < one.boot) std::swap(one, other);
  step.out.deliver(conflict{std::move(one), std::move(other)});
}

/// Returns the sender of an event, message or reply. Returns null, and counts the drop, if the application has not been
/// notified of that process.
[[nodiscard]] inline const member_row* known_sender(short_name name, std::uint64_t boot, const step_context& step) {
  const member_row* row = step.members.find(name);
  if (row != nullptr && row->standing.boot == boot && row->introduced) return row;
  ++step.counted.dropped_unknown_origin;
  return nullptr;
}

}  // namespace artillery::membership
