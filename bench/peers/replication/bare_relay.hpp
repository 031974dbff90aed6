#pragma once

#include <cstddef>

#include "artillery/clock.hpp"
#include "measurement.hpp"

namespace peers::replication {

/// The floor for large values: three threads that each receive a whole value over TCP and pass it on. The last one
/// answers with a byte. They neither check nor keep anything. `depth` values are in flight.
[[nodiscard]] storage::measurement measure_relay(std::size_t value_size, std::size_t depth, artillery::duration length);

}  // namespace peers::replication
