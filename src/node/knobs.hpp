#pragma once

#include <array>
#include <chrono>

#include "artillery/node/types.hpp"
#include "base/knob.hpp"

/// The capacities and policy timers of a node. The last argument is the range in which simulations vary a knob.
namespace artillery::detail::knobs {

using namespace std::chrono_literals;

/// In a leave or a drain: how long other nodes have to find the chain. One that has just started looks for it first.
inline constexpr timer_knob newcomers_wait{"newcomers_wait", 5s, {2s, 20s}};
/// How long the last copy on a disk waits for a chain that can admit no successor. It only adds a wait.
inline constexpr timer_knob stuck_chain_wait{"stuck_chain_wait", leave_options::default_timeout, {10s, 2min}};
/// How long a needed voter does so. The nodes read the view several times in this time.
inline constexpr timer_knob outdated_view_wait{"outdated_view_wait", 2s, {2s, 10s}};
/// Time for the entries that a leaving leader has accepted. No event reports the end of its term.
inline constexpr timer_knob resignation_max{"resignation_max", 10s, {50ms, 20s}};
/// Maximum time for leaving, once the node no longer waits for another copy.
inline constexpr timer_knob going_max{"going_max", 6s, {1s, 20s}};
/// Time before a loss is reported if nodes may be about to return. A node that has just started does not know the
/// others yet.
inline constexpr timer_knob unseen_settle{"unseen_settle", 10s, {2s, 30s}};
/// Time for which the head of a shrinking chain waits for an absent node that it must keep.
inline constexpr timer_knob kept_absence_max{"kept_absence_max", 10s, {1s, 30s}};
/// The pause after a failed hand-over of a vote doubles up to this time.
inline constexpr timer_knob hand_over_pause_max{"hand_over_pause_max", 8s, {500ms, 20s}};
/// A resize is refused for a lack of nodes only after this many rounds, unless all members have answered.
inline constexpr capacity_knob resize_rounds_max{"resize_rounds_max", 3, {1, 6}};
/// A survey names at most this many members, since it must fit into a datagram. Otherwise it asks all.
inline constexpr capacity_knob surveyed_by_name_max{"surveyed_by_name_max", 24, {1, 6}};
/// The same for a query for findings.
inline constexpr capacity_knob named_members_max{"named_members_max", 32, {1, 6}};

inline constexpr auto all = std::to_array<const knob_range*>(
    {&newcomers_wait, &stuck_chain_wait, &outdated_view_wait, &resignation_max, &going_max, &unseen_settle,
     &kept_absence_max, &hand_over_pause_max, &resize_rounds_max, &surveyed_by_name_max, &named_members_max});

}  // namespace artillery::detail::knobs
