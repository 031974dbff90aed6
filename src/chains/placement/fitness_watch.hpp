#pragma once

#include <optional>

#include "chains/placement/host_list.hpp"
#include "chains/step.hpp"

namespace artillery::chains {

/// Derives the `host_fitness` of this node from the disks, stores and memory of its replicas.
class fitness_watch {
public:
  [[nodiscard]] host_fitness update(step& at);
  /// Returns `host_tag::is_loading`.
  [[nodiscard]] bool update_loading(step& at);

private:
  std::optional<time_point> troubled_since_;
  std::optional<time_point> loads_since_;
  time_point rests_until_ = time_point::min();
  duration rest_{};
};

}  // namespace artillery::chains
