#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "base/state_hash.hpp"
#include "replication/chain/log.hpp"

namespace artillery::replication {

/// The writes that a replica has passed on towards the head for clients that cannot reach it, until the replies come.
/// Each gets a request number of its own on the link to the predecessor.
class forwarded_writes {
public:
  /// Maximum number of writes.
  static constexpr std::size_t writes_max = 4096;

  /// Returns true if another write of this weight may be passed on. All writes together may weigh `weight_max`, but a
  /// single one is always allowed.
  [[nodiscard]] bool has_room(std::size_t weight, std::size_t weight_max) const noexcept {
    return waiting_.empty() || (waiting_.size() < writes_max && weight_ + weight <= weight_max);
  }
  /// Adds a write. Returns its number on the link to the predecessor.
  [[nodiscard]] std::uint64_t add(const asker& who, std::size_t weight);
  /// Removes the write that a reply answers. Returns who waits for the reply, or nothing if nobody does any more.
  [[nodiscard]] std::optional<asker> take(std::uint64_t number);
  /// Call this when the stream of a client or successor is closed. Its writes still count until they are answered.
  void forget(std::uint64_t stream) noexcept;
  /// Removes all writes. Returns everyone who still waits. Call this when the link to the predecessor has ended.
  [[nodiscard]] std::vector<asker> take_all();

  void hash(detail::state_hash& into) const;

private:
  struct write {
    std::uint64_t number = 0;
    asker who;  // stream 0: nobody waits any more
    std::size_t weight = 0;
  };

  std::deque<write> waiting_;  // in the order of `number`
  std::size_t weight_ = 0;
  std::uint64_t next_ = 1;
};

}  // namespace artillery::replication
