#pragma once

#include <array>
#include <chrono>

#include "artillery/node/types.hpp"
#include "base/knob.hpp"

/// The capacities and policy timers of sharding. The last argument is the range in which simulations vary a knob.
namespace artillery::chains::knobs {

using namespace std::chrono_literals;

/// Without a table, no replica can withdraw. The others then drop it when it is gone.
inline constexpr detail::timer_knob withdrawal_time_max{"withdrawal_time_max", 2s, {300ms, 10s}};
/// A copy without progress for this long has stalled.
inline constexpr detail::timer_knob stall_timeout{"stall_timeout", 30s, {5s, 1min}};
/// A learner also gets the time for which it has made progress, up to this limit.
inline constexpr detail::timer_knob stall_extension_max{"stall_extension_max", 10min, {2s, 1min}};
/// A copy to a node that the tail cannot reach for this long has stalled.
inline constexpr detail::timer_knob unreachable_timeout{"unreachable_timeout", 10s, {2s, 30s}};
/// A copy that starts over more often must get further than before.
inline constexpr detail::capacity_knob copy_restarts_max{"copy_restarts_max", 3, {1, 6}};
/// After an abandoned move, the planner avoids the node for this long. The time doubles with each recurrence.
inline constexpr detail::timer_knob rest_min{"rest_min", 1min, {5s, 1min}};
/// Replicas move away from a node whose trouble has lasted this long.
inline constexpr detail::timer_knob unfit_patience{"unfit_patience", 10s, {2s, 30s}};
/// Pause between two erasures of nodes. In a network partition, a second planner may register those that this one
/// erases.
inline constexpr detail::timer_knob erasure_interval{"erasure_interval", 10s, {1s, 30s}};
/// A head gives up its place only in a view that has lasted this long, so that it adds to no other trouble.
inline constexpr detail::timer_knob head_change_calm{"head_change_calm", 5s, {1s, 20s}};
/// Time before an unwanted learner is dropped. The tail may not know yet that a new learner is wanted.
inline constexpr detail::timer_knob unwanted_learner_time{"unwanted_learner_time", 3s, {1s, 10s}};
/// A node that has been absent for longer than this is no witness that an accuser fails to reach.
inline constexpr detail::timer_knob witness_absence_max{"witness_absence_max", 30s, {3s, 1min}};
/// Number of moves in which a node takes part at a time.
inline constexpr detail::capacity_knob moves_max{"moves_max", 2, {1, 4}};
/// The planner adds no further step to a write of the table that has this many changes and conditions.
inline constexpr detail::capacity_knob table_changes_max{"table_changes_max", 80, {2, 8}};

inline constexpr auto all = std::to_array<const detail::knob_range*>(
    {&withdrawal_time_max, &stall_timeout, &stall_extension_max, &unreachable_timeout, &copy_restarts_max, &rest_min,
     &unfit_patience, &erasure_interval, &head_change_calm, &unwanted_learner_time, &witness_absence_max, &moves_max,
     &table_changes_max});

}  // namespace artillery::chains::knobs
