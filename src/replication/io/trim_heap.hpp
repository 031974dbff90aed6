#pragma once

#include "artillery/clock.hpp"

namespace artillery::replication {

/// Returns the free pages of this process's heap to the system. By itself, glibc returns only the end of the heap.
/// Other allocators need no such call. The result is the processor time that it took.
duration trim_heap() noexcept;

}  // namespace artillery::replication
