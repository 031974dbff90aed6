#pragma once

#include <cstddef>

namespace artillery::replication {

/// Whether this many replicas are enough to give up a further copy so that writes go on.
template <class Config>
[[nodiscard]] bool are_enough_copies(std::size_t replicas, const Config& config) noexcept {
  return replicas >= 2 && replicas >= config.replicas_min && 2 * replicas > config.replicas_wanted;
}

}  // namespace artillery::replication
