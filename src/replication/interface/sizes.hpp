#pragma once

#include <optional>

#include "artillery/bytes.hpp"
#include "artillery/replication/figures.hpp"

namespace artillery::replication {

/// Returns the plan that stores this size. The head applies it only if the size follows the stored one.
[[nodiscard]] bytes plan_of_size(const chain_size& next);

/// Converts a size to and from the value of its reserved object. A serial of 0 cannot be decoded.
[[nodiscard]] bytes size_to_bytes(const chain_size& size);
[[nodiscard]] std::optional<chain_size> size_from_bytes(bytes_view in);

}  // namespace artillery::replication
