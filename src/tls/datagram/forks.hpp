#pragma once

#include <cstdint>

namespace artillery::tls {

/// Returns a number that differs between this process, its forks, and theirs. Any thread. Throws `std::system_error` if
/// the system has no memory to count forks.
[[nodiscard]] std::uint32_t fork_count();

}  // namespace artillery::tls
