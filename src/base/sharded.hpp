#pragma once

#include <cstddef>
#include <utility>
#include <vector>

#include "base/indexed.hpp"

namespace artillery::detail {

/// An `indexed` table for millions of rows. It grows and shrinks one shard at a time, so no call takes long. `Hash`
/// must be keyed already. Each change invalidates pointers to rows.
template <class Row, class Hash>
class sharded {
public:
  using key_type = typename indexed<Row, Hash>::key_type;

  [[nodiscard]] std::size_t size() const noexcept { return size_; }
  [[nodiscard]] bool empty() const noexcept { return size_ == 0; }

  [[nodiscard]] const Row* find(const key_type& key) const noexcept {
    return empty() ? nullptr : shards_[shard_of(key)].find(key);
  }
  /// The row's key must not be in the table yet.
  void insert(Row row) {
    shards_.resize(shards_count);
    indexed<Row, Hash>& shard = shards_[shard_of(row.key)];
    shard.insert(std::move(row));
    ++size_;
  }
  void erase(const key_type& key) {
    if (empty()) return;
    indexed<Row, Hash>& shard = shards_[shard_of(key)];
    if (shard.erase(key)) --size_;
    shard.shrink();
  }

private:
  static constexpr std::size_t shards_count = 256;

  [[nodiscard]] static std::size_t shard_of(const key_type& key) noexcept { return Hash{}(key) % shards_count; }

  std::vector<indexed<Row, Hash>> shards_;  // none before the first row
  std::size_t size_ = 0;
};

}  // namespace artillery::detail
