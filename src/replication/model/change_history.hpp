#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "replication/model/query.hpp"
#include "replication/wire/record.hpp"

namespace artillery::replication {

/// The newest committed changes of the application's objects, for watches. They are encoded in blocks, which take
/// little memory and are dropped as a whole.
class change_history {
public:
  /// Drops all changes. The history is complete again for the records after `seq`.
  void restart(std::uint64_t seq);
  /// Adds the changes of the next committed record, unless it lies before the start.
  void add(const record& next);
  /// Drops the oldest changes while all weigh more than `bytes_max`.
  void trim(std::size_t bytes_max);

  /// Every committed change after this record is here.
  [[nodiscard]] std::uint64_t start() const noexcept { return start_; }
  [[nodiscard]] std::size_t weight() const noexcept { return weight_; }
  /// Weight of all changes that were ever added.
  [[nodiscard]] std::uint64_t added() const noexcept { return added_; }

  /// Appends the changes of `range` after the record `seq` to `into`, for as many whole records as one reply takes.
  /// Returns the last record that it has looked at, or `commit` if it has reached the end.
  [[nodiscard]] std::uint64_t read(const key_range& range, std::uint64_t seq, std::uint64_t commit, query_result& into);

private:
  struct place {
    std::uint64_t seq = 0;
    std::size_t offset = 0;
  };
  struct block {
    std::vector<place> changes;
    std::vector<std::byte> text;
    std::vector<bytes> large;  // values that are shared, not copied
    std::size_t weight = 0;
    std::uint32_t reads = 0;            // until it has `by_key`
    std::vector<std::uint32_t> by_key;  // the indexes of the changes, sorted by their keys; empty at first
  };

  [[nodiscard]] block& open_block();
  /// Returns the indexes of the changes in the range, in ascending order. Nothing if it is as fast to examine all.
  [[nodiscard]] static std::optional<std::vector<std::uint32_t>> look_up(block& in, const key_range& range);
  /// Returns the size of the change, or 0 if its key is not in the range.
  static std::size_t take(const block& from, const place& at, const key_range& range, query_result& into);

  std::deque<block> blocks_;  // none is empty
  block spare_;               // memory for the next one
  std::uint64_t start_ = 0;
  std::size_t weight_ = 0;
  std::uint64_t added_ = 0;
};

}  // namespace artillery::replication
