#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/state_hash.hpp"
#include "replication/replica_step.hpp"

namespace artillery::replication {

/// S4: a head that is about to be dropped, or may have been, holds new writes for at most `authority_timeout`. The
/// chain would never get their records, and the head would need a whole copy to return.
class held_writes {
public:
  struct held_write {
    connection from;
    bytes frame;
  };

  /// Returns whether new writes must wait: the head retires, or its lease has lapsed for a beat.
  [[nodiscard]] bool must_wait(time_point lease_until, const replica_step& step) noexcept;
  /// Returns false if there is no room.
  [[nodiscard]] bool hold(const connection& from, const bytes& frame, const replica_config& config);
  [[nodiscard]] bool empty() const noexcept { return writes_.empty(); }
  [[nodiscard]] std::vector<held_write> release() noexcept;

  /// The end of the wait, while it lasts.
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept { return until_; }
  void hash(detail::state_hash& into, time_point now) const {
    into.add(in_doubt_).add(until_, now).add(writes_.size());
  }

private:
  std::uint64_t leased_in_ = 0;  // the last epoch with a lease
  bool in_doubt_ = false;
  std::optional<time_point> until_;
  std::vector<held_write> writes_;
  std::size_t weight_ = 0;
};

}  // namespace artillery::replication
