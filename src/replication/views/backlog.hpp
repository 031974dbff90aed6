#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

#include "artillery/replication/types.hpp"
#include "base/state_hash.hpp"
#include "replication/wire/message.hpp"
#include "replication/wire/record.hpp"

namespace artillery::replication {

/// The newest committed records, without gaps. A replica that holds everything up to the first one can continue from
/// there (R11). They are encoded, since they are seldom read: they take less memory so, and are dropped many at once.
class backlog {
public:
  /// Clears the backlog. The next record follows `base`.
  void restart(const version& base);
  void push(const record& next);
  /// Drops old records while the others weigh more than `bytes_max`, but none after `needed_after`.
  void trim(std::uint64_t needed_after, std::size_t bytes_max);

  [[nodiscard]] version last() const noexcept { return last_; }
  /// Whether the record of this very version is kept, or was dropped last. If so, every record after it is still here.
  [[nodiscard]] bool knows(const version& which) const;
  /// Returns the next records after `seq`, at least one. There must be one.
  [[nodiscard]] std::vector<record> after(std::uint64_t seq) const;
  [[nodiscard]] std::size_t weight() const noexcept { return weight_; }
  /// About the weight of the records after `seq`. At most some records before these are kept.
  [[nodiscard]] std::size_t weight_after(std::uint64_t seq) const noexcept;

  void hash(detail::state_hash& into) const;

private:
  /// Records of one epoch.
  struct block {
    version first;
    std::uint32_t count = 0;
    std::size_t weight = 0;
    frame encoded{};

    [[nodiscard]] std::uint64_t last_seq() const noexcept { return first.seq + count - 1; }
  };

  [[nodiscard]] const block* block_with(std::uint64_t seq) const noexcept;

  version base_;
  version last_;
  std::deque<block> blocks_;
  frame spare_;  // memory for the next block
  std::size_t weight_ = 0;
};

}  // namespace artillery::replication
