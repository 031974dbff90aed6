#pragma once

#include "artillery/bytes.hpp"

namespace artillery::sim {

/// Converts a message that this release sends or receives to that of a release whose streams support version 1 only. A
/// core behind this conversion never sends what came with a later version, and reports no data on its disk.
[[nodiscard]] bytes as_older_release(const bytes& message);

/// Whether a replica of such a release, with this `value_size_max`, would close the stream because of this message.
[[nodiscard]] bool older_release_refuses(const bytes& message, std::size_t value_size_max);

/// Whether this is a frame of the kind `settings`.
[[nodiscard]] bool is_settings(bytes_view message) noexcept;

}  // namespace artillery::sim
