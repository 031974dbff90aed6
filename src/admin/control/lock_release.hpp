#pragma once

#include <string>

#include "artillery/clock.hpp"

namespace artillery::admin::control {

/// Waits until a locked file is closed, which releases the lock, or removed. Returns false at the deadline, or if the
/// system cannot watch the file.
[[nodiscard]] bool wait_for_release(const std::string& path, artillery::time_point deadline);

}  // namespace artillery::admin::control
