#pragma once

#include <array>

#include "base/knob.hpp"

/// The capacities of a client's queues: see `client_config`. The last argument is the range in which simulations vary a
/// knob.
namespace artillery::replication::knobs {

/// Operations that wait to be sent.
inline constexpr detail::setting_knob queue_max{"queue_max", {64, 4'096}};
/// Writes that were sent, and have no answer yet.
inline constexpr detail::setting_knob writes_in_flight_max{"writes_in_flight_max", {4, 128}};
/// Their size.
inline constexpr detail::setting_knob write_bytes_in_flight_max{"write_bytes_in_flight_max", {4 << 10, 1 << 20}};
/// Reads that were sent, and have no answer yet.
inline constexpr detail::setting_knob reads_in_flight_max{"reads_in_flight_max", {2, 32}};

inline constexpr auto all = std::to_array<const detail::knob_range*>(
    {&queue_max, &writes_in_flight_max, &write_bytes_in_flight_max, &reads_in_flight_max});

}  // namespace artillery::replication::knobs
