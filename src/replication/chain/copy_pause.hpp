#pragma once

#include <cstdint>
#include <optional>

#include "base/state_hash.hpp"
#include "replication/replica_step.hpp"

namespace artillery::replication {

/// What a learner lacked for its copy.
enum class copy_shortage : std::uint8_t { memory, disk };

/// Keeps a node out of the chain after it has discarded a copy that did not fit. Without the copy it has room again,
/// and the tail may not know the size of the data. So the same copy would otherwise begin again at once.
class copy_pause {
public:
  /// Each pause is twice as long as the last, until the node has become a replica.
  void begin(copy_shortage cause, const replica_step& step) noexcept;
  void poll(const replica_step& step) noexcept;

  [[nodiscard]] bool is_over() const noexcept { return !ends_at_; }
  void describe(replica_status& into, const replica_config& config) const;

  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept { return ends_at_; }
  void hash(detail::state_hash& into, time_point now) const;

private:
  std::optional<time_point> ends_at_;
  duration length_{};
  copy_shortage cause_ = copy_shortage::memory;
};

}  // namespace artillery::replication
