#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/replication/key_range.hpp"

namespace artillery::replication {

/// Ranges of keys in which scans have found only deletion markers, so that later scans can skip them. RocksDB keeps a
/// marker for each erased key until a compaction removes it, and its iterators visit each marker.
///
/// Invariant: a range has no object in any state of the database from its `since` on. States are identified by
/// RocksDB's sequence numbers. All functions are thread-safe.
class empty_ranges {
public:
  /// Beyond this number, the older half of the ranges is forgotten.
  static constexpr std::size_t ranges_max = 1024;

  /// Announces keys that get a value. Create it before the write, and destroy it afterwards. One at a time.
  class writing {
  public:
    writing(empty_ranges& of, std::vector<bytes> keys);
    writing(const writing&) = delete;
    writing& operator=(const writing&) = delete;
    ~writing();

  private:
    empty_ranges& of_;
  };

  /// One scan. Create it before the scan's snapshot, so that it records all writes that the snapshot lacks.
  class scanning {
  public:
    explicit scanning(empty_ranges& of);
    scanning(const scanning&) = delete;
    scanning& operator=(const scanning&) = delete;
    ~scanning();

    /// Returns the first known range, in this order, that overlaps `range` and is empty in `state`.
    [[nodiscard]] std::optional<key_range> first_in(const key_range& range, key_order order, std::uint64_t state) const;
    /// Records that `range` has no object in `state`.
    void found_empty(const key_range& range, std::uint64_t state);

  private:
    friend class empty_ranges;
    empty_ranges& of_;
    std::vector<bytes> written_;  // since the scan began
    bool has_missed_writes_ = false;
  };

private:
  struct extent {
    bytes to;  // empty: no end
    std::uint64_t since = 0;
  };
  using table = std::map<bytes, extent>;  // by first key; the ranges do not overlap

  [[nodiscard]] table::iterator first_ending_after(const bytes& key);
  void add(key_range range, std::uint64_t since);
  void cut_out(const std::vector<bytes>& sorted_keys);
  void forget_old();

  std::mutex mutex_;
  table ranges_;
  std::vector<bytes> in_flight_;  // sorted
  std::vector<scanning*> scans_;
};

}  // namespace artillery::replication
